/** When a node or a role counts as having followed a command, and how callers share their questions. */
import { nodeId } from '@hivemind/base'
import { start } from '@hivemind/control'
import type { HeldRoleProgress, NodeProgress } from '@hivemind/role/protocol'
import t from 'tap'
import { Convergence } from '../../../src/roles/convergence/convergence.ts'
import { agentLag, roleLag } from '../../../src/roles/convergence/lag.ts'
import { sharedQuestion } from '../../../src/roles/convergence/progress.ts'
import { VERSION } from '../../../src/version.ts'

t.test('an agent lags until it has the log, and the services that its roles watch', async t => {
  const goal = { index: 7, services: new Map([[nodeId('b'), [2, 5] as const]]) }
  const rows: ReadonlyArray<readonly [number, NodeProgress['received'], string?]> = [
    [6, null, 'log'],
    [7, null],
    [7, {}, 'services'],
    [7, { b: [2, 4] }, 'services'],
    [7, { b: [1, 9] }, 'services'],
    [7, { b: [2, 5] }],
    [8, { b: [3, 1] }]
  ]
  for (const [appliedIndex, received, cause] of rows)
    t.equal(agentLag(nodeId('a'), { appliedIndex, received, published: null, roles: [] }, goal)?.cause, cause)
})

t.test('a role lags until it has reconciled the view that had the change', async t => {
  const counts = (reconciled: number, newest: number, more = {}) => ({
    reconciled,
    newest,
    keepsFailing: false,
    isPending: false,
    ...more
  })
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
  const begun = Promise.withResolvers<void>()
  const answered = Promise.withResolvers<void>()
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

t.test('a role that is reported as failing is not awaited on its next holder, until it has worked there', async t => {
  const self = nodeId('a')
  const control = start()
  control.members.set(self, { id: self, name: 'a', version: VERSION } as never)
  control.roles.set('job', { id: 'job', holders: 1, members: [] } as never)
  const problems = async () => ({ problems: [{ role: '', type: 'role-failing', object: 'role/job' }] }) as never
  for (const [reconciled, lagging] of [
    [0, [{ node: 'a', role: 'job', cause: 'failing' }]],
    [1, []]
  ] as const) {
    let questions = 0
    async function ask(): Promise<NodeProgress> {
      const views = { reconciled: ++questions > 10 ? 2 : reconciled, newest: 2, keepsFailing: false, isPending: false }
      return { appliedIndex: 1, received: null, published: null, roles: [{ role: 'job', changedAgoMs: 0, views }] }
    }
    const wait = { beganMs: 0, endMs: performance.now() + 60_000, committed: async () => 1 }
    t.strictSame(await new Convergence({ self, control: () => control, problems, ask }).wait(wait), lagging)
  }
})
