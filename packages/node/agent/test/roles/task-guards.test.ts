/**
 * Goal: an attempt runs only for its own applied start, and its result reaches the log.
 * Method: the real task runner and state machine. The test ends the actions, and decides what the leader answers.
 */
import { ifError } from 'node:assert'
import { readdirSync } from 'node:fs'
import { setImmediate as settle } from 'node:timers/promises'
import { type ErrorDetails, index, nodeId, term } from '@hivemind/base'
import { type EntryBodies, errorOf, rowKey } from '@hivemind/control'
import type { ActionResult } from '@hivemind/role/protocol'
import t, { type Test } from 'tap'
import { until } from '../../../../../test/rig/until.ts'
import { TaskRunner } from '../../src/roles/task-runner.ts'
import { MANIFEST } from '../http/fixtures/applied.ts'
import { MemoryLog } from './consumers/memory-log.ts'

const SELF = nodeId('a')
const DONE: ActionResult = { outcome: 'done', result: 1, problem: '' }
const INTERRUPTED: ActionResult = { outcome: 'interrupted', result: null, problem: 'the role stopped' }

function makeNode(t: Test) {
  const log = new MemoryLog(false)
  const { control } = log
  control.members.set(SELF, { ...control.members.get(SELF), version: '0.1.7' } as never)
  log.write('role-enabled', {
    ...MANIFEST,
    role: 'web',
    holders: 0,
    source: { type: 'path', at: '/r' },
    members: [],
    from: 0,
    actions: [
      { name: 'fill', about: '', repeatable: true },
      { name: 'charge', about: '', repeatable: false }
    ]
  })
  const world = {
    canAct: true,
    wakes: 0,
    origin: Promise.resolve({}),
    /** Errors with which the leader answers the next writes. */
    errors: [] as ErrorDetails[],
    /** The leader answers that a start is in this entry, which the node has yet to apply. */
    startIndex: null as number | null
  }
  const runs: Array<(result: ActionResult) => void> = []
  const starts: Array<EntryBodies['task-begun']> = []
  const directory = t.testdir()
  const tasks = new TaskRunner({
    self: { id: SELF, name: 'a' },
    directory,
    control: () => control,
    degraded: () => false,
    log: { warn() {} },
    withhold: () => 'withheld',
    originOf: () => world.origin,
    actionRunner: () => ({
      canAct: world.canAct,
      wake() {
        world.wakes++
      },
      act: () =>
        new Promise(end => {
          runs.push(end)
        })
    }),
    async request(request) {
      const [draft] = request.type === 'propose' ? request.drafts : []
      if (draft?.type === 'task-begun') starts.push(draft.body as EntryBodies['task-begun'])
      const failure = world.errors.shift()
      if (failure !== undefined) return { type: 'refused', error: failure }
      const isLate = draft?.type === 'task-begun' && world.startIndex !== null
      const { error, index: at } = isLate
        ? { error: null, index: index(world.startIndex ?? 0) }
        : log.write(draft?.type as never, draft?.body as never)
      const applied = { type: 'applied', index: at, term: term(1), epoch: control.epoch, txid: '' } as const
      return { type: 'proposed', results: [error === null ? applied : { type: 'refused', error }] }
    }
  })
  t.teardown(() => tasks.stop())
  const reconcile = async (): Promise<void> => {
    tasks.reconcile()
    await settle()
  }
  const add = async (id: string, action = 'fill'): Promise<void> => {
    const task = { id, role: 'web', action, input: {}, members: [], any: false, queue: '', holds: false, triesMax: 1 }
    ifError(log.write('task-added', task).error)
    await reconcile()
  }
  const end = async (result: ActionResult): Promise<void> => {
    runs[0]?.(result)
    await settle()
  }
  const row = () => control.ledger.get(rowKey('T1', SELF))
  return { log, world, tasks, runs, starts, directory, reconcile, add, end, row }
}

t.test('only the start of an action that must not be repeated is marked as once', async t => {
  const { add, starts } = makeNode(t)
  await add('T1', 'charge')
  await add('T2', 'fill')
  t.strictSame(
    starts.map(({ task, once }) => [task, once]),
    [
      ['T1', true],
      ['T2', undefined]
    ]
  )
})

t.test('a role that cannot act is woken, and gets no attempt until it can', async t => {
  const { world, add, reconcile, starts, runs } = makeNode(t)
  world.canAct = false
  await add('T1')
  t.strictSame([starts.length, world.wakes], [0, 1])
  world.canAct = true
  await reconcile()
  t.equal(runs.length, 1)
})

t.test('at most 16 attempts run at once', async t => {
  const { add, end, runs } = makeNode(t)
  for (let count = 1; count <= 18; count++) await add(`T${count}`)
  t.equal(runs.length, 16)
  await end(DONE)
  t.equal(runs.length, 17)
})

for (const [whose, offset, expected] of [
  ['its own', 0, 1],
  ['another', 1, 0]
] as const) {
  t.test(`an attempt ${expected === 1 ? 'runs' : 'does not run'} when ${whose} start is applied`, async t => {
    const { log, world, add, reconcile, starts, runs } = makeNode(t)
    world.startIndex = log.applied.value + 2 + offset
    await add('T1', 'charge')
    world.wakes = 0
    await reconcile()
    t.strictSame([starts.length, runs.length, world.wakes], [1, 0, 1], 'the role stays awake for the start')
    log.write('task-begun', starts[0] as never)
    await reconcile()
    await reconcile()
    t.equal(runs.length, expected)
  })
}

for (const cause of ['the task is cancelled', 'the role stops']) {
  t.test(`an action does not run if ${cause} just after its start`, async t => {
    const { log, world, add, reconcile, runs } = makeNode(t)
    const origin = Promise.withResolvers<object>()
    world.origin = origin.promise
    await add('T1')
    if (cause === 'the role stops') world.canAct = false
    else log.write('task-cancelled', { task: 'T1' })
    await reconcile()
    origin.resolve({})
    await settle()
    t.equal(runs.length, 0)
  })
}

t.test('a result stays on the disk, and is reported again, while its fate is unknown', async t => {
  const { world, add, end, row, runs, directory } = makeNode(t)
  await add('T1')
  world.errors.push({ ...errorOf('HIVE_TASK_ORDER', 'no answer'), changed: 'unknown', retry: 'no' })
  await end(DONE)
  t.strictSame(readdirSync(directory), ['T1.1.json'])
  await until('the report', () => row()?.state === 'done')
  t.strictSame([runs.length, readdirSync(directory)], [1, []])
})

t.test('a stopped runner starts nothing, and leaves an interrupted attempt to the next agent', async t => {
  const { tasks, add, end, row, starts } = makeNode(t)
  await add('T1')
  tasks.stop()
  await add('T2')
  await end(INTERRUPTED)
  t.strictSame([starts.length, row()?.state], [1, 'begun'])
})

t.test('a stopped runner still reports an attempt that has succeeded', async t => {
  const { tasks, add, end, row } = makeNode(t)
  await add('T1')
  tasks.stop()
  await end(DONE)
  t.equal(row()?.state, 'done')
})

t.test('the error of a failed action is withheld from the log', async t => {
  const { add, end, row } = makeNode(t)
  await add('T1')
  await end({ outcome: 'failed', result: null, problem: 'the password is wrong' })
  t.equal(row()?.problem, 'withheld')
})

t.test('a result that the log cannot store fails the task', async t => {
  const { add, end, row } = makeNode(t)
  await add('T1')
  await end({ ...DONE, result: 'x'.repeat(1e6) })
  t.equal(row()?.state, 'failed')
})

t.test('a runner that stops before the log has a result leaves it on the disk', async t => {
  const { world, tasks, add, end, row, directory } = makeNode(t)
  await add('T1')
  world.errors.push({ ...errorOf('HIVE_TASK_ORDER', 'no leader is known'), retry: 'yes' })
  tasks.stop()
  await end(DONE)
  t.strictSame([row()?.state, readdirSync(directory)], ['begun', ['T1.1.json']])
})

t.test('a result that the log refuses for good is deleted', async t => {
  const { world, add, end, directory } = makeNode(t)
  await add('T1')
  world.errors.push({ ...errorOf('HIVE_TASK_ORDER', 'it has ended'), changed: 'no', retry: 'no' })
  await end(DONE)
  t.strictSame(readdirSync(directory), [])
})

t.test('a result that is refused for lack of space is reported again', async t => {
  const { world, add, end, row, runs, directory } = makeNode(t)
  await add('T1')
  world.errors.push(errorOf('HIVE_LOW_SPACE', 'the disk of voter a is nearly full'))
  await end(DONE)
  t.strictSame(readdirSync(directory), ['T1.1.json'])
  await until('the report', () => row()?.state === 'done')
  t.equal(runs.length, 1)
})

t.test('a start that is refused is tried again', async t => {
  const { world, add, reconcile, starts, runs } = makeNode(t)
  world.errors.push(errorOf('HIVE_TASK_ORDER', 'no leader is known'))
  await add('T1')
  await reconcile()
  t.strictSame([starts.length, runs.length], [2, 1])
})
