/** known-failures.md lists failures of other Raft implementations. Each row links the tests that cover it. */
import { existsSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import t from 'tap'

const here = fileURLToPath(new URL('./', import.meta.url))
const ROWS = 29

t.test('each known failure of Raft links existing tests', async t => {
  const rows = new Map(
    readFileSync(`${here}known-failures.md`, 'utf8')
      .split('\n')
      .map(line => /^\| (RF\d+) \| .+ \| (.+) \|$/.exec(line))
      .filter(found => found !== null)
      .map(([, row = '', tests = '']) => [row, tests])
  )
  t.same(
    [...rows.keys()],
    Array.from({ length: ROWS }, (_, at) => `RF${at + 1}`)
  )
  for (const [row, tests] of rows) {
    const paths = [...tests.matchAll(/\]\((.+?)\)/g)].map(([, path = '']) => path)
    t.ok(paths.length > 0, `${row} has a test`)
    for (const path of paths) t.ok(existsSync(here + path), `${row}: ${path}`)
  }
})
