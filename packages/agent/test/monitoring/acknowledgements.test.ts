/** An acknowledgement covers the problem that the admin saw, and no other. */
import { ACKNOWLEDGEMENT_KIND } from '@hivemind/base'
import type { ClusterProblem } from '@hivemind/role/protocol'
import t from 'tap'
import {
  acknowledgementsIn,
  endedAcknowledgements,
  withAcknowledgements
} from '../../src/monitoring/acknowledgements.ts'

const SEEN = {
  role: 'nginx',
  type: 'no-instance',
  object: 'route/shop',
  severity: 'warning',
  nodes: ['b'],
  nodeCount: 1
} as const
const PROBLEM: ClusterProblem = { ...SEEN, cause: 'it has none', remedy: 'Start one.', since: 0 }
const ROW = {
  id: 'R1',
  kind: ACKNOWLEDGEMENT_KIND,
  version: 1,
  changedAt: 0,
  definition: { ...SEEN, forMs: 60_000, reason: 'known' }
}
const STORED = acknowledgementsIn([ROW])

t.test('an acknowledged problem is info, and comes after the others', async t => {
  const other = { ...PROBLEM, object: 'route/blog', since: 5 }
  const acknowledged = { severity: 'warning', until: '1970-01-01T00:01:00.000Z', reason: 'known' }
  t.same(withAcknowledgements([PROBLEM, other], STORED, 1), [other, { ...PROBLEM, severity: 'info', acknowledged }])
})

t.test('another, a worse or a wider problem counts, and so does the same one when the time is up', async t => {
  for (const change of [{ role: 'dns' }, { type: 'test-fails' }, { severity: 'critical' }, { nodeCount: 2 }] as const)
    t.same(withAcknowledgements([{ ...PROBLEM, ...change }], STORED, 1), [{ ...PROBLEM, ...change }])
  t.same(withAcknowledgements([PROBLEM], STORED, 60_000), [PROBLEM])
})

t.test('a resource of another kind or form acknowledges nothing', async t => {
  t.same(
    acknowledgementsIn([
      { ...ROW, kind: 'note' },
      { ...ROW, definition: { ...ROW.definition, forMs: 'ever' } }
    ]),
    []
  )
})

t.test('an acknowledgement ends with its time or its problem, but not while that may last unseen', async t => {
  const failing = { ...PROBLEM, role: '', type: 'role-failing', object: 'role/nginx' }
  for (const [what, problems, down, now, ends] of [
    ['it lasts', [PROBLEM], [], 30_000, false],
    ['it has ended', [], ['c'], 30_000, true],
    ['the time is up', [PROBLEM], [], 60_000, true],
    ['the leader may not have heard of it yet', [], [], 5_000, false],
    ['its node is down', [], ['b'], 30_000, false],
    ['its role fails', [failing], [], 30_000, false]
  ] as const) t.equal(endedAcknowledgements(STORED, problems, down, now).length, Number(ends), what)
})
