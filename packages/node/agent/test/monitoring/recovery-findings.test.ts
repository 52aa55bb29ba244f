/** The remedies that a node without a leader offers when a single member reports a recovery or other voters. */
import type { Kernel } from '@hivemind/kernel'
import t from 'tap'
import { oldLogFindings } from '../../src/monitoring/recovery-findings.ts'

const findings = (more: object): ReturnType<typeof oldLogFindings> =>
  oldLogFindings({
    self: 'm',
    name: 'm',
    phase: 'member',
    tick: 10_000,
    leaderSeenAt: 0,
    open: new Set(['r']),
    evictionNotice: null,
    otherLineages: new Map(),
    doubtedPeers: new Set(),
    vouchedPeers: new Set(),
    control: { voters: ['a'], lineage: 0, members: new Map([['r', { name: 'r', addresses: ['10.0.0.7:7400'] }]]) },
    ...more
  } as unknown as Kernel)

t.test('only the report of a later epoch hints at a recovery', async t => {
  t.match(findings({ evictionNotice: { from: 'r', code: 'HIVE_EPOCH_STALE' } }), [{ type: 'old-log' }])
  t.same(findings({ evictionNotice: { from: 'r', code: 'HIVE_MEMBER_CUT' } }), [])
})

t.test('a member that names other voters is shown with the command that vouches for it', async t => {
  t.match(findings({ doubtedPeers: new Set(['r']) }), [
    { type: 'unknown-voters', remedy: 'hivemind agent start --peer 10.0.0.7:7400' }
  ])
})
