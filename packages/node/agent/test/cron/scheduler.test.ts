/**
 * Goal: the leader's agent proposes the jobs that are due; other agents propose nothing. Method: the real scheduler
 * over a state with a clock that the test moves, whose drafts are applied as the leader would.
 */
import { clusterId, index, nodeId, term, type WallMs, wallMs } from '@hivemind/base'
import { type CronBodies, type EntryBodies, type EntryType, jitterOf, start, step } from '@hivemind/control'
import type { Request } from '@hivemind/kernel'
import t from 'tap'
import { noteOf } from '../../src/cron/results.ts'
import { Scheduler } from '../../src/cron/scheduler.ts'

const at = (text: string): WallMs => wallMs(Date.parse(text))

/** A leader whose clock the test moves. */
function leader() {
  const control = start()
  const apply = (type: string, body: unknown, actor = '') =>
    step(control, {
      index: index(control.appliedIndex + 1),
      term: term(1),
      kind: 'command',
      envelope: {
        type,
        body,
        version: 1,
        txid: '',
        actor,
        cause: '',
        reason: '',
        trace: '',
        session: '',
        sequence: 0,
        at: conditions.now
      }
    }).error
  const fact = <Type extends EntryType>(type: Type, body: EntryBodies[Type]) => apply(type, body)
  const conditions = { now: at('2026-01-01T00:00Z'), leads: true }
  fact('cluster-created', {
    cluster: clusterId('c'),
    name: 'test',
    founder: { id: nodeId('a'), name: 'a', addresses: [], version: '1' }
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
  const add = (id: string, over: Partial<CronBodies['cron-added']> = {}) =>
    fact('cron-added', {
      id,
      schedule: '0 * * * *',
      zone: 'UTC',
      catchUp: 'last',
      overlaps: true,
      jitterMs: 0,
      task: { role: 'web', action: 'fill', input: {}, members: [], any: false, queue: '', holds: false, triesMax: 1 },
      ...over
    })
  const proposed: CronBodies['cron-ticked'][] = []
  const make = () =>
    new Scheduler({
      control: () => control,
      leads: () => conditions.leads,
      now: () => conditions.now,
      log: { warn() {} } as never,
      async request(request: Request) {
        for (const { type, body, actor } of request.type === 'propose' ? request.drafts : []) {
          proposed.push(body as CronBodies['cron-ticked'])
          apply(type, body, actor)
        }
        return { type: 'proposed', results: [] }
      }
    })
  return { control, conditions, add, fact, proposed, make }
}
const nextTurn = (): Promise<void> => new Promise(resolve => setImmediate(resolve))

t.test('a leader proposes a due job once, and other agents propose nothing', async t => {
  const { control, conditions, add, make, proposed } = leader()
  t.equal(add('hourly'), null)
  const one = make()
  const other = make()
  conditions.now = at('2026-01-01T00:59:59Z')
  one.proposeDue()
  conditions.leads = false
  conditions.now = at('2026-01-01T01:00:00Z')
  one.proposeDue()
  t.same(proposed, [], 'neither too early nor by a follower')
  conditions.leads = true
  one.proposeDue()
  other.proposeDue()
  await nextTurn()
  one.proposeDue()
  t.same([...control.tasks.keys()], [`hourly.${at('2026-01-01T01:00Z') / 1_000}`], 'two leaders add one task')
  conditions.now = at('2026-01-01T05:30:00Z')
  one.proposeDue()
  await nextTurn()
  t.match(control.jobs.get('hourly')?.history.at(-1), { missed: 3, scheduled: at('2026-01-01T05:00Z') })
  t.equal(control.tasks.size, 2, 'one task stands for all missed runs')
})

t.test('a random delay is the same for every leader, and within its limit', async t => {
  const { control, conditions, add, make } = leader()
  add('late', { jitterMs: 600_000 })
  const due = at('2026-01-01T01:00Z')
  const delay = jitterOf({ id: 'late', jitterMs: 600_000 }, due)
  t.ok(delay > 0 && delay <= 600_000)
  conditions.now = wallMs(due + delay - 1)
  make().proposeDue()
  await nextTurn()
  t.equal(control.tasks.size, 0)
  conditions.now = wallMs(due + delay)
  make().proposeDue()
  await nextTurn()
  t.equal(control.tasks.size, 1)
})

t.test('one task makes up for more missed runs than one tick covers', async t => {
  const { control, conditions, add, make, proposed } = leader()
  add('often', { schedule: '*/5 * * * *' })
  conditions.now = at('2026-01-09T00:03Z')
  const scheduler = make()
  for (let round = 0; round < 5; round++) {
    scheduler.proposeDue()
    await nextTurn()
  }
  t.ok(proposed.length > 1)
  t.same([...control.tasks.keys()], [`often.${at('2026-01-09T00:00Z') / 1_000}`])
  t.equal(
    proposed.reduce((sum, { missed }) => sum + missed, 0),
    8 * 24 * 12 - 1
  )
})

t.test('a hung run blocks its job also after it has left the history, until it ends', async t => {
  const { control, conditions, add, fact, make } = leader()
  add('hung', { overlaps: false })
  const scheduler = make()
  const runsAfter = async (hours: number): Promise<number | undefined> => {
    for (let hour = 0; hour < hours; hour++) {
      conditions.now = wallMs(conditions.now + 3_600_000)
      scheduler.proposeDue()
      await nextTurn()
    }
    return control.jobs.get('hung')?.runs
  }
  t.equal(await runsAfter(50), 1)
  t.equal(control.jobs.get('hung')?.history.map(noteOf).at(-1), 'an earlier run is not over yet')
  fact('task-cancelled', { task: [...control.tasks.keys()][0] ?? '' })
  t.equal(await runsAfter(1), 2)
})
