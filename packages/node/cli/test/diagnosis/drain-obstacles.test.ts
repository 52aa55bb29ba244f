/** What `node drain` says about data that does not move. */
import type { ClusterProblem } from '@hivemind/api'
import t from 'tap'
import { obstaclesOf } from '../../src/commands/cluster/node/drain.ts'

const problem = (type: string, fields: Partial<ClusterProblem> = {}): ClusterProblem => ({
  role: '',
  type,
  object: 'vm/db',
  severity: 'warning',
  cause: type,
  remedy: '',
  since: '',
  nodes: [],
  nodeCount: 0,
  ...fields
})

t.test('a drain names the worst obstacle, after its root cause', async t => {
  const kept = problem('kept-disks', { impact: 'aside' })
  const full = problem('full', { object: 'node/b' })
  const muted = { severity: 'critical', until: '', reason: '', by: 'order' } as const
  for (const [problems, expected] of [
    [[problem('lost', { severity: 'critical' }), problem('slow')], 'lost'],
    [[problem('slow'), problem('lost', { severity: 'info', muted })], 'lost'],
    [[problem('stuck'), kept], 'stuck'],
    [[kept], 'kept-disks (hivemind vm disks)'],
    [[problem('stuck', { causedBy: full }), full], 'node/b: full; so stuck']
  ] as const)
    t.equal(obstaclesOf(problems).get('vm/db'), expected)
})
