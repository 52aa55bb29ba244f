/**
 * Goal: a pool grows when its clients give up, stays within a limit when its database hangs, and ignores impatient
 * clients. Method: replays in time with default settings, and the whole role with reports of two balancers.
 */
import { POOL } from '@hivemind/contracts'
import t from 'tap'
import { isOverloaded } from '../../src/policy/wait-policy.ts'
import { mergeReports } from '../../src/reports/service-load.ts'
import { DroppingQueue, FinishingQueue, type Queue, type Served, TICK_SECONDS } from '../../src/simulation/queues.ts'
import { replayTrace } from '../../src/simulation/simulator.ts'
import { makeFleet, type Rows } from '../web-fleet.ts'

const ORDER = { provider: 'local', region: 'r', size: 's', image: 'i', service: 'shop', maximum: 100 }
const SERVICE = { route: 'shop', baselineMs: 250, perMachine: 12 }
const PATIENCE_SECONDS = 3
const START_SECONDS = 90
const TICKS_PER_MINUTE = 60 / TICK_SECONDS

const minutes = (count: number, load: number): number[] => Array(count * TICKS_PER_MINUTE).fill(load)
/** A slow start of the day, from which the pool learns its capacity, and the time to shrink again. */
const LEARNING = [...minutes(5, 11.5), ...minutes(40, 6)]

type Fault = (served: Served, load: number) => Served
interface Situation {
  readonly before: readonly number[]
  readonly loads: readonly number[]
  readonly minimum?: number
  readonly queue?: Queue
  readonly fault?: Fault
  readonly baselineMs?: number
}

/** @returns the ticks of `loads`, during which the fault is in effect */
function replay(situation: Situation) {
  const { before, loads, minimum = 1, queue = new FinishingQueue(SERVICE, PATIENCE_SECONDS), fault } = situation
  const ticks: Array<Served & { readonly ready: number }> = []
  const watched: Queue = {
    hasBacklog: true,
    serve(load, ready) {
      const healthy = queue.serve(load, ready)
      const served = ticks.length < before.length ? healthy : (fault?.(healthy, load) ?? healthy)
      ticks.push({ ...served, ready })
      return served
    }
  }
  const steps = replayTrace({
    policy: POOL.schema.parse({ ...ORDER, minimum }),
    service: { ...SERVICE, baselineMs: situation.baselineMs ?? SERVICE.baselineMs },
    loads: [...before, ...loads],
    everySeconds: TICK_SECONDS,
    startSeconds: START_SECONDS,
    queue: watched
  })
  return [...steps].map((step, at) => ({ ...step, ...(ticks[at] as (typeof ticks)[number]) })).slice(before.length)
}
const mostMachines = (situation: Situation): number => Math.max(...replay(situation).map(({ machines }) => machines))

const HISTORIES = { 'an unknown': minutes(5, 6), 'a known': LEARNING }
for (const [capacity, before] of Object.entries(HISTORIES)) {
  for (const Model of [FinishingQueue, DroppingQueue])
    t.test(`2.5 times ${capacity} capacity gets enough machines in one order: ${Model.name}`, async t => {
      const ticks = replay({ before, loads: minutes(60, 30), queue: new Model(SERVICE, PATIENCE_SECONDS) })
      const ordered = ticks.findIndex(({ machines }) => machines > 1)
      t.ok(ordered >= 0 && ordered < TICKS_PER_MINUTE, `ordered after ${ordered * TICK_SECONDS} s`)
      const later = ticks.slice(ticks.findIndex(({ ready }) => ready >= 3))
      t.ok(later.length > 57 * TICKS_PER_MINUTE, 'they are ready within three minutes')
      t.equal(Math.max(...later.map(({ abandoned }) => abandoned)), 0, 'no request fails, also when the pool shrinks')
      t.ok(Math.max(...ticks.map(({ machines }) => machines)) <= 5)
    })

  const hang: Fault = (_, load) => ({ answered: 0, medianMs: null, abandoned: load, waitedMs: 3_000, open: 3 * load })
  t.test(`a hung database gets at most four times the machines, with ${capacity} capacity`, async t => {
    t.equal(mostMachines({ before, loads: minutes(180, 6), fault: hang }), 4)
    t.equal(mostMachines({ before, loads: minutes(180, 600), fault: hang }), 4, 'also if clients retry')
  })

  t.test(`impatient clients order nothing, with ${capacity} capacity`, async t => {
    const leaving =
      (abandoned: number, waitedMs: number): Fault =>
      served => ({ ...served, abandoned, waitedMs, open: served.open + (abandoned * waitedMs) / 1_000 })
    for (const load of [0, 6]) {
      const situation = { before, loads: minutes(30, load) }
      for (const seconds of [1, 3, 30])
        t.equal(mostMachines({ ...situation, fault: leaving(1 / seconds, seconds * 1_000) }), 1, 'one slow client')
      for (const ms of [5, 800])
        t.equal(mostMachines({ ...situation, fault: leaving(1_000, ms) }), 1, 'dropped requests')
    }
    const slowRoute = { before: minutes(5, 6), loads: minutes(30, 6), baselineMs: 1_000 }
    t.equal(mostMachines({ ...slowRoute, fault: leaving(100, 1_500) }), 1, 'clients that leave before the target')
  })
}

t.test('a few clients that abandon a quiet route do not make a busy service overloaded', async t => {
  const quiet = {
    route: 'quiet',
    requests: 0,
    medianMs: null,
    baselineMs: 50,
    abandoned: { requests: 20, medianMs: 3_000 }
  }
  const isOverloadedBeside = (requests: number): boolean => {
    const routes = [quiet, { route: 'shop', requests, medianMs: 50, baselineMs: 50 }]
    return isOverloaded(mergeReports([{ routes, perSecond: requests / 10, open: {} }], POOL.schema.parse(ORDER)).times)
  }
  t.strictSame([isOverloadedBeside(100), isOverloadedBeside(1_000)], [true, false])
})

t.test('a large pool gets what the overload needs at once, and shrinks when it is over', async t => {
  const ticks = replay({ before: minutes(5, 60), loads: [...minutes(20, 300), ...minutes(240, 30)], minimum: 10 })
  t.equal(ticks[3 * TICKS_PER_MINUTE]?.abandoned, 0)
  t.equal(ticks.at(-1)?.machines, 10)
})

t.test('a pool whose machines keep answering grows beyond four times its size', async t => {
  const queue = new DroppingQueue(SERVICE, PATIENCE_SECONDS)
  t.equal(replay({ before: minutes(5, 6), loads: minutes(10, 100), queue }).at(-1)?.abandoned, 0)
})

t.test('growth stops when a slow database answers no more with more machines', async t => {
  const fault: Fault = (_, load) => ({ answered: 2, medianMs: 2_900, abandoned: load - 2, waitedMs: 3_000, open: 18 })
  t.equal(mostMachines({ before: minutes(5, 6), loads: minutes(60, 6), fault }), 2)
})

t.test('the limit outlasts a new holder and a short recovery, and the problem says what the pool does', async t => {
  const { cluster, world, follow } = makeFleet({ budget: 0 })
  const problems = async (): Promise<string> =>
    (await cluster.problems()).map(({ severity, type, cause }) => `${severity} ${type}: ${cause}`).join('\n')
  await follow(50, 6)
  world.isHung = true
  await follow(50, 2)
  t.match(await problems(), /^critical pool-overloaded: .* shop.test give up .* is about to get more machines$/)
  const causes = new Set<string>()
  for (let step = 0; step < 40; step++) {
    await follow(50, 1)
    causes.add((await problems()).replace(/.* pool web /, ''))
  }
  t.match([...causes].slice(-2), ['has just got more machines', 'has stopped growing'])
  t.equal(await follow(50, 1), 4)
  t.match(await problems(), /has stopped growing/)
  cluster.restart().grant()
  t.equal(await follow(50, 20), 4)
  world.isHung = false
  await follow(150, 1)
  t.equal(await problems(), '')
  world.isHung = true
  t.equal(await follow(50, 20), 4)
  await cluster.ask('pool-change', { name: 'web', maximum: 4 })
  await follow(50, 1)
  t.match(await problems(), /has reached its maximum or its budget$/)
  const history = (await cluster.ask('scale-history', { count: 1_000 })) as Rows
  t.same([...new Set(history.map(({ replay }) => replay))], ['same'])
})
