/** Queries in the documentation reach the name server that the same example sets up. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { config } from '../src/config.ts'

const root = join(import.meta.dirname, '../../../..')
const page = 'docs/how-to/dns.md'

t.test(`dig asks the right port in ${page}`, t => {
  const blocks = readFileSync(join(root, page), 'utf8')
    .split('```')
    .filter((_, place) => place % 2 === 1)
  // A zone transfer asks another name server, whose records are imported.
  const examples = blocks.filter(block => /^dig .*@/m.test(block) && !block.includes('AXFR'))
  t.ok(examples.length > 0)
  for (const block of examples) {
    const [, set = config.parse({}).listen] = /--set listen=(\S+)/.exec(block) ?? []
    const [, asked = '53'] = /^dig .*-p (\d+)/m.exec(block) ?? []
    t.equal(asked, String(set).split(':').at(-1), block)
  }
  t.end()
})
