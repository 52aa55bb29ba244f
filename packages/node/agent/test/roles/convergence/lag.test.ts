/** When a node or a role counts as having followed a command, and how callers share their questions. */
import { nodeId } from '@hivemind/base'
import type { HeldRoleProgress, NodeProgress } from '@hivemind/role/protocol'
import t from 'tap'
import { agentLag, roleLag } from '../../../src/roles/convergence/lag.ts'
import { sharedQuestion } from '../../../src/roles/convergence/progress.ts'

t.test('an agent lags until it has the log, and the services that its roles watch', async t => {
  const goal = { index: 7, services: new Map([[nodeId('b'), [2, 5] as const]]) }
  const rows: ReadonlyArray<readonly [number, NodeProgress['received'], string?]> = [
    [6, null, 'log'], [7, null], [7, {}, 'services'], [7, { b: [2, 4] }, 'services'], [7, { b: [1, 9] }, 'services'],
    [7, { b: [2, 5] }], [8, { b: [3, 1] }]
  ]
  for (const [appliedIndex, received, cause] of rows)
    t.equal(agentLag(nodeId('a'), { appliedIndex, received, published: null, roles: [] }, goal)?.cause, cause)
})

t.test('a role lags until it has reconciled the view that had the change', async t => {
  const counts = (reconciled: number, newest: number, more = {}) =>
    ({ reconciled, newest, keepsFailing: false, isPending: false, ...more })
  const first = { role: 'nginx', changedAgoMs: 100, views: counts(4, 5) }
  const rows: ReadonlyArray<readonly [string, HeldRoleProgress['views'], string?]> = [
    ['at work', counts(4, 5), 'working'],
    ['done', counts(5, 5)],
    ['at work on later changes', counts(5, 9)],
    ['has left a reload for later', counts(5, 5, { isPending: true }), 'working'],
    ['fails', counts(4, 5, { keepsFailing: true }), 'failing'],
    ['restarts', 'starting', 'starting'],
    ['at work in a new process', counts(0, 1), 'working'],
    ['done in a new process', counts(1, 1)],
    ['sleeps', 'asleep']
  ]
  for (const [what, views, cause] of rows) t.equal(roleLag(first, { ...first, views }, 100)?.cause, cause, what)
  t.equal(roleLag(first, first, 99), null, 'has got nothing since the command began')
})

t.test('callers share the next question, and never one that has begun', async t => {
  const [begun, answered] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  let asked = 0
  const question = sharedQuestion(async () => {
    const nth = ++asked
    begun.resolve()
    await answered.promise
    return nth
  })
  const early = [question(), question()]
  await begun.promise
  const late = [question(), question()]
  answered.resolve()
  t.strictSame(await Promise.all([...early, ...late]), [1, 1, 2, 2])
})
