/** The log tells whether release 0.1.2 has made a key that nobody saw. */
import type { Control } from '@hivemind/control'
import t from 'tap'
import { draftOf } from '../../src/calls/drafts.ts'
import { RecoveryKeyCheck } from '../../src/monitoring/recovery-key-findings.ts'

const member = '12D3KooWa' as never
const key = '1'.repeat(32)
const note = { actor: 'leader', reason: '' }
const founder = { id: member, name: 'a', addresses: ['127.0.0.1:7400'], version: '0.1.2' }
const CREATED = draftOf('cluster-created', { cluster: 'C1' as never, name: 'test', founder }, note)
const DEMOTED = draftOf('voter-unwanted', { member }, note)
const BY_ROLE = { actor: 'role:hypervisor@b', reason: '' }

for (const [what, between, writer, count] of [
  ['a role writes first after the founder was demoted', [DEMOTED], BY_ROLE, 1],
  ['a role writes first while the founder votes', [], BY_ROLE, 0],
  ['an admin, who is shown the key, writes first', [DEMOTED], { actor: 'root@b', reason: '' }, 0],
  ['a later release uses the key of init', [DEMOTED], { ...BY_ROLE, reason: 'the first secret needs a key' }, 0]
] as const) {
  t.test(`there are ${count} findings when ${what}`, async t => {
    const log = [CREATED, ...between, draftOf('secret-key-changed', { key, from: '' }, writer)]
    const control = { keys: new Map(), secretKeys: new Map([[key, { id: key, index: log.length }]]) } as Control
    const check = new RecoveryKeyCheck()
    await check.refresh(control, {
      firstIndex: () => 1,
      readableIndex: () => log.length,
      readLog: async (index: number) => [{ envelope: { ...log[index - 1], at: 0 } }],
      objects: { catchUp: async () => true, latest: async () => between.map((_, at) => at + 2) }
    } as never)
    t.equal(check.findings(control).length, count)
  })
}
