/** The rule about raw writes. */
import t from 'tap'
import { durabilityProblems } from '../../tidy/durability.ts'

const linesIn = (path: string, names: string): readonly number[] =>
  durabilityProblems({ path: `packages/${path}`, text: `\nimport { ${names} } from 'node:fs'` }).map(({ line }) => line)

t.test('a raw write on a node needs a decision', async t => {
  t.same(linesIn('roles/dns/src/new.ts', 'readFileSync,\n  writeFileSync'), [2])
  t.same(linesIn('node/agent/src/new.ts', 'renameSync'), [2])
})

t.test('reads, clients, tests and listed sources need none', async t => {
  t.same(linesIn('roles/dns/src/new.ts', 'readFileSync'), [])
  for (const path of ['roles/dns/src/client/new.ts', 'roles/dns/test/new.ts', 'node/agent/src/offline.ts'])
    t.same(linesIn(path, 'writeFileSync'), [])
})
