/** Text tests of the applied state: `text/*.txt`. REWRITE=1 writes them anew. */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { runFile } from '../../../../test/rig/fixtures/text-tests.ts'
import { Harness } from './fixtures/harness.ts'

const folder = join(import.meta.dirname, 'text')

for (const name of readdirSync(folder)
  .filter(file => file.endsWith('.txt'))
  .sort()) {
  t.test(`the state behaves as in ${name}`, async t => {
    const harness = new Harness()
    runFile(
      join(folder, name),
      command => harness.perform(command),
      (found, expected, title) => {
        t.equal(found, expected, title)
      }
    )
  })
}
