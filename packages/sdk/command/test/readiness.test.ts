/** Which silent holders a command waits for after it has enabled a role. */
import type { Role } from '@hivemind/api'
import t from 'tap'
import { readinessOf } from '../src/roles/readiness.ts'

const ROLE = { name: 'dns', holdingCount: 1, holding: [], bootstrapRequires: [], revision: 1 } as unknown as Role

for (const [title, row, expected] of [
  ['an unreachable holder is not awaited, whatever the message', { problem: 'gone', isUnreachable: true }, 'ready'],
  ['any other silent holder is awaited', { problem: 'the network is unreachable', isUnreachable: false }, 'starting']
] as const) {
  t.test(title, async t => {
    t.equal(readinessOf(ROLE, [{ node: 'b', here: null, ...row }]).state, expected)
  })
}
