/**
 * Goal: a node starts the attempts that it is assigned, runs each once and reports the result. An attempt of an earlier
 * process of the agent was interrupted, unless its result is on disk. A cancelled task is aborted.
 * Method: the real task runner over a state to which its own drafts are applied as the leader would; the actions of the
 * role end when the test says so.
 */

import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { clusterId, type ErrorDetails, index, nodeId, term, wallMs } from '@hivemind/base'
import {
  type Control,
  type Draft,
  type EntryBodies,
  type EntryType,
  errorOf,
  rowKey,
  start,
  step
} from '@hivemind/control'
import type { Request } from '@hivemind/kernel'
import type { ActionRequest, ActionResult } from '@hivemind/role/protocol'
import t from 'tap'
import { until } from '../../../../../test/rig/until.ts'
import { TaskRunner } from '../../src/roles/task-runner.ts'

const SELF = nodeId('a')
const root = mkdtempSync(join(tmpdir(), 'hm-agent-tasks-'))
t.teardown(() => rmSync(root, { recursive: true, force: true }))

const done = (result: unknown): ActionResult => ({ outcome: 'done', result, problem: '' })

interface Run {
  readonly act: ActionRequest
  readonly cancel: AbortSignal
  readonly end: (result: ActionResult) => void
}

/** The member of a cluster of one, whose agent can be started several times. */
function makeNode(directory = mkdtempSync(join(root, 'm-'))) {
  const control: Control = start()
  const apply = (draft: Pick<Draft, 'type' | 'body'> & Partial<Draft>): ErrorDetails | null =>
    step(control, {
      index: index(control.appliedIndex + 1),
      term: term(1),
      kind: 'command',
      envelope: {
        version: 1,
        txid: '',
        actor: '',
        cause: '',
        reason: '',
        trace: '',
        session: '',
        sequence: 0,
        at: wallMs(1),
        ...draft
      }
    }).error
  const fact = <Type extends EntryType>(type: Type, body: EntryBodies[Type]) => apply({ type, body })
  fact('cluster-created', {
    cluster: clusterId('c'),
    name: 'test',
    founder: { id: SELF, name: 'a', addresses: [], version: '1' }
  })
  fact('role-enabled', {
    role: 'web',
    version: '1.0.0',
    source: { type: 'path', at: '/r' },
    holders: 0,
    members: [],
    performs: [],
    requires: [],
    bootstrapRequires: [],
    degraded: 'stop',
    watches: { members: false, resources: [] },
    proposes: { events: [], resources: [], keys: [] },
    config: {},
    from: 0,
    actions: [{ name: 'fill', about: '', repeatable: true }]
  })
  const add = (id: string, queue = '', triesMax = 1): void => {
    fact('task-added', {
      id,
      role: 'web',
      action: 'fill',
      input: { id },
      members: [],
      any: false,
      queue,
      holds: false,
      triesMax
    })
  }
  const state = (id: string) => control.ledger.get(rowKey(id, SELF))
  const conditions = { degraded: false, hasNoLeader: false, cancelsTasks: false, refusalsLeft: 0 }
  const startAgent = () => {
    const runs: Run[] = []
    const tasks = new TaskRunner({
      withhold: (_role, _subject, error) => error,
      originOf: async () => ({}),
      self: { id: SELF, name: 'a' },
      directory,
      control: () => control,
      degraded: () => conditions.degraded,
      log: { warn() {} } as never,
      actionRunner: () => ({
        canAct: true,
        wake() {},
        act: async (act, cancel) =>
          await new Promise<ActionResult>(end => {
            runs.push({ act, cancel, end })
          })
      }),
      async request(request: Request) {
        if (conditions.refusalsLeft > 0) {
          conditions.refusalsLeft--
          return { type: 'refused', error: errorOf('HIVE_TASK_ORDER', 'the node is busy') }
        }
        await new Promise(resolve => setImmediate(resolve))
        const unheard = { ...errorOf('HIVE_TASK_ORDER', 'no leader is known'), retry: 'yes' } as const
        if (conditions.hasNoLeader) return { type: 'refused', error: unheard }
        const [draft] = request.type === 'propose' ? request.drafts : []
        const error = draft === undefined ? null : apply(draft)
        const place = { index: control.appliedIndex, term: term(1), epoch: control.epoch, txid: '' }
        if (conditions.cancelsTasks && draft?.type === 'task-begun')
          fact('task-cancelled', { task: (draft.body as EntryBodies['task-begun']).task })
        tasks.reconcile()
        if (error !== null) return { type: 'proposed', results: [{ type: 'refused', error }] }
        return { type: 'proposed', results: [{ type: 'applied', ...place }] }
      }
    })
    return { tasks, runs }
  }
  return { control, fact, add, state, conditions, startAgent, directory }
}

t.test('tasks of a queue run one after the other, each once', async t => {
  const { add, state, startAgent, directory } = makeNode()
  const { tasks, runs } = startAgent()
  add('T1', 'q')
  add('T2', 'q')
  add('T3')
  tasks.reconcile()
  tasks.reconcile()
  await until('the first ones', () => runs.length === 2)
  t.same(
    runs.map(({ act }) => act.task),
    ['T1', 'T3']
  )
  t.same(runs[0]?.act, { task: 'T1', attempt: 1, action: 'fill', input: { id: 'T1' } })
  runs[0]?.end(done('full'))
  await until('the next one', () => runs.length === 3)
  t.match(state('T1'), { state: 'done', result: 'full', attempt: 1, member: SELF })
  runs[2]?.end({ outcome: 'failed', result: null, problem: 'it leaks' })
  await until('its failure', () => state('T2')?.state === 'failed')
  t.match(state('T2'), { problem: 'it leaks' })
  t.same(readdirSync(directory), [], 'a reported result is deleted')
  tasks.stop()
})

t.test('an attempt of an earlier process was interrupted, unless its result is on disk', async t => {
  const { add, state, conditions, startAgent } = makeNode()
  const first = startAgent()
  add('T1')
  add('T2')
  first.tasks.reconcile()
  await until('both', () => first.runs.length === 2)
  conditions.hasNoLeader = true // The result of the first task cannot be reported.
  first.runs[0]?.end(done(1))
  await new Promise(resolve => setTimeout(resolve, 20))
  first.tasks.stop()
  conditions.hasNoLeader = false
  const second = startAgent()
  second.tasks.reconcile()
  await until('the outcome', () => state('T1')?.state === 'done')
  t.match(state('T1'), { attempt: 1, result: 1 })
  await until('the second attempt', () => second.runs.length === 1)
  t.match(second.runs[0]?.act, { task: 'T2', attempt: 2 })
  second.runs[0]?.end(done(2))
  await until('its end', () => state('T2')?.state === 'done')
  t.equal(second.runs.length, 1, 'a task with a saved result does not run again')
  second.tasks.stop()
})

t.test('a cancelled task is aborted, and no task starts without a quorum', async t => {
  const { add, fact, state, conditions, startAgent } = makeNode()
  const { tasks, runs } = startAgent()
  conditions.degraded = true
  add('T1')
  tasks.reconcile()
  await new Promise(resolve => setTimeout(resolve, 20))
  t.equal(runs.length, 0)
  conditions.degraded = false
  tasks.reconcile()
  await until('its run', () => runs.length === 1)
  fact('task-cancelled', { task: 'T1' })
  tasks.reconcile()
  t.ok(runs[0]?.cancel.aborted)
  runs[0]?.end({ outcome: 'interrupted', result: null, problem: 'aborted' })
  await new Promise(resolve => setTimeout(resolve, 20))
  t.equal(state('T1')?.state, 'cancelled')
  tasks.stop()
})

t.test('attempts that end before their start is applied do not count against the limit', async t => {
  const { add, state, conditions, startAgent } = makeNode()
  const { tasks, runs } = startAgent()
  conditions.cancelsTasks = true
  const cancelled = Array.from({ length: 20 }, (_, at) => `C${at}`)
  for (const id of cancelled) add(id)
  tasks.reconcile()
  await until('all to be cancelled', () => cancelled.every(id => state(id)?.state === 'cancelled'))
  conditions.cancelsTasks = false
  add('T1')
  tasks.reconcile()
  await until('its run', () => runs.length === 1)
  t.equal(runs[0]?.act.task, 'T1')
  tasks.stop()
})

t.test('a start that is refused at once is not repeated before the next reconcile', async t => {
  const { add, conditions, startAgent } = makeNode()
  const { tasks, runs } = startAgent()
  conditions.refusalsLeft = 100
  add('T1')
  tasks.reconcile()
  await new Promise(resolve => setImmediate(resolve))
  t.equal(conditions.refusalsLeft, 99)
  conditions.refusalsLeft = 0
  tasks.reconcile()
  await until('its run', () => runs.length === 1)
  tasks.stop()
})

t.test('the pause after a failed try doubles up to a minute', async t => {
  let nowMs = 0
  t.capture(performance, 'now', () => nowMs)
  const { add, state, startAgent } = makeNode()
  const { tasks, runs } = startAgent()
  const stateAfter = async (ms: number): Promise<string | undefined> => {
    nowMs += ms
    tasks.reconcile()
    await new Promise(resolve => setImmediate(resolve))
    return state('T1')?.state
  }
  add('T1', '', 6)
  t.equal(await stateAfter(0), 'begun')
  for (const [tries, pauseMs] of [5_000, 10_000, 20_000, 40_000, 60_000].entries()) {
    runs[tries]?.end({ outcome: 'failed', result: null, problem: 'it leaks' })
    await until('the failure', () => state('T1')?.tries === tries + 1)
    t.equal(await stateAfter(pauseMs - 1), 'waiting')
    t.equal(await stateAfter(1), 'begun')
  }
  tasks.stop()
})

t.test('waiting tasks are read again only after a change that concerns tasks', async t => {
  const { control, fact, add, startAgent } = makeNode()
  const { tasks, runs } = startAgent()
  for (let nth = 0; nth < 200; nth++) add(`T${nth}`, nth % 2 === 0 ? 'q' : '')
  tasks.reconcile()
  await until('all that run at once', () => runs.length === 16)
  const reads = t.capture(control.tasks, 'get', control.tasks.get)
  fact('key-claimed', { key: 'port-80', holder: 'ann' })
  tasks.reconcile()
  t.equal(reads().length, runs.length)
  runs[0]?.end(done(null))
  await until('the next one', () => runs.length === 17)
  tasks.stop()
})
