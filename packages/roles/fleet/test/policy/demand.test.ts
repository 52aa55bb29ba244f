/**
 * Goal: a pool computes its size from the demand on its service, and neither a forecast nor a slow database misleads
 * it. Method: tables for the pure parts, and replays in time.
 */
import { POOL, type RouteReport } from '@hivemind/contracts'
import t from 'tap'
import { capacityOf, learnFast, learnSlow, RouteMix, UNLEARNED } from '../../src/demand/capacity.ts'
import { Forecaster, highestOf } from '../../src/demand/forecast.ts'
import { DAY_MS, DAYS_KEPT, LoadHistory, MINUTE_MS, SLOT_MS } from '../../src/demand/load-history.ts'
import { decideOn, growthIn } from '../../src/policy/decision-log.ts'
import { cheapestMix } from '../../src/policy/growth.ts'
import { type Decider, replayTrace } from '../../src/simulation/simulator.ts'

const ORDER = { provider: 'local', region: 'r', size: 's', image: 'i', service: 'shop', minimum: 1, maximum: 40 }
const MIX = { baselineMs: 50, calibrated: null }
const NOW = 100 * DAY_MS
const EMPTY = { capacity: null, forecast: null, machines: null }

const times = (count: number, load: number): number[] => Array.from({ length: count }, () => load)
/** One load for each minute, at machines that answer 100 requests a second. */
const replay = (loads: readonly number[], settings = {}, decider?: Decider) => [
  ...replayTrace(
    {
      policy: POOL.schema.parse({ ...ORDER, price: 672, ...settings }),
      loads,
      everySeconds: 60,
      startSeconds: 90,
      service: { route: 'shop', baselineMs: 50, perMachine: 100 }
    },
    decider
  )
]
const WITHOUT_DEMAND: Decider = {
  growthIn,
  decideOn: ({ waits, ...inputs }) =>
    decideOn({ ...inputs, waits: typeof waits === 'object' ? { ...waits, demand: undefined } : waits })
}

t.test('a burst gets all its machines at once, also the first one, and they go when it is over', async t => {
  const steps = replay([...times(5, 50), ...times(15, 800), ...times(20, 50)])
  t.match(steps[5], { machines: 9, reason: /80\d requests a second need 9 machines, as each carries 100 \(m/ })
  t.same(
    steps.slice(12, 20).filter(({ slowSeconds }) => slowSeconds > 0),
    []
  )
  t.equal(steps.at(-1)?.machines, 1)
})

t.test('on a ramp the machines are ordered before they are needed, by the trend', async t => {
  const loads = Array.from({ length: 60 }, (_, minute) => 50 + 20 * minute)
  const slow = (steps: ReturnType<typeof replay>): number =>
    steps.slice(15).reduce((sum, { slowSeconds }) => sum + slowSeconds, 0)
  t.equal(slow(replay(loads)), 0)
  t.ok(slow(replay(loads, {}, WITHOUT_DEMAND)) > 300)
  t.match(
    replay(loads)
      .map(({ reason }) => reason)
      .join(),
    /in 3 minutes by the trend, need/
  )
})

t.test('a computed size stays within the budget', async t => {
  const steps = replay([...times(5, 50), ...times(10, 2_000)], { budget: 4 * 672 })
  t.equal(Math.max(...steps.map(({ machines }) => machines)), 4)
  t.ok(steps.every(({ committed }) => committed <= 4 * 672))
})

t.test('a peak that is shorter than --slow orders nothing', async t => {
  const steps = replay([...times(12, 150), ...times(40, 130), 600, ...times(5, 130)], { slowSeconds: 600 })
  t.equal(steps.at(-1)?.machines, steps[50]?.machines)
})

t.test('a capacity is measured when the service is slow, and follows what it carries later', async t => {
  const slow = learnSlow(UNLEARNED, 80, MIX, NOW)
  t.same(capacityOf(slow, MIX, NOW), { perSecond: 80, origin: 'measured' })
  t.match(capacityOf(slow, { ...MIX, baselineMs: 100 }, NOW), { perSecond: 40 }, 'requests take twice as long')
  t.match(capacityOf(learnFast(slow, 90 * 50, NOW), MIX, NOW), { perSecond: 90 })
  t.same(capacityOf(slow, { ...MIX, calibrated: 70 }, NOW), { perSecond: 70, origin: 'calibrated' })
  t.equal(capacityOf(slow, MIX, NOW + 7 * DAY_MS), null)
})

t.test('a service that is slow under a load that it has carried has no capacity for a day', async t => {
  const calibrated = { ...MIX, calibrated: 100 }
  for (const learned of [
    learnSlow(learnFast(UNLEARNED, 70 * 50, NOW), 20, MIX, NOW),
    learnSlow(UNLEARNED, 20, calibrated, NOW)
  ]) {
    t.equal(capacityOf(learnSlow(learned, 65, MIX, NOW), calibrated, NOW + DAY_MS - 1), null)
    t.match(capacityOf(learned, calibrated, NOW + DAY_MS), { perSecond: 100 })
  }
})

t.test('routes count by their frequency, their time and their capacity', async t => {
  const route = (name: string, requests: number, baselineMs: number | null): RouteReport => ({
    route: name,
    requests,
    baselineMs,
    medianMs: null
  })
  const routes = [route('page', 90, 10), route('search', 10, 110), route('untested', 50, null)]
  const mix = (capacities: Record<string, number>) =>
    new RouteMix().of(routes, new Map(Object.entries(capacities)), NOW)
  t.same(mix({}), { baselineMs: 20, calibrated: null })
  t.equal(mix({ page: 400 })?.calibrated?.toFixed(0), '200')
  t.equal(mix({ page: 900, search: 10 })?.calibrated?.toFixed(1), '90.9')
})

/** The forecast that counts after so many minutes of a load. */
function forecastAfter(minutes: number, loadAt: (minute: number) => number) {
  const history = new LoadHistory()
  const forecaster = new Forecaster(history)
  for (let minute = 0; minute < minutes; minute++) {
    const load = loadAt(minute)
    history.add({ ...EMPTY, load }, minute * MINUTE_MS)
    forecaster.add(minute, load, 3)
  }
  const all = forecaster.forecasts(minutes * MINUTE_MS)
  return { all, used: highestOf(all), stale: forecaster.forecasts((minutes + 5) * MINUTE_MS) }
}

t.test('a load that comes at the same time each day, or each week, is forecast', async t => {
  const isOpen = (minute: number): boolean => minute % 1_440 >= 540 && minute % 1_440 < 600
  t.match(forecastAfter(2 * 1_440 + 538, minute => (isOpen(minute) ? 500 : 100)).used, {
    method: 'days',
    perSecond: 500
  })
  const mondays = (minute: number): number => (isOpen(minute) && minute % (7 * 1_440) < 1_440 ? 500 : 100)
  t.match(forecastAfter(14 * 1_440 + 538, mondays).used, { method: 'weeks', perSecond: 500 })
})

t.test('a forecast is ignored while it is worse than none, and after a gap in the reports', async t => {
  const { all, used } = forecastAfter(60, minute => (minute % 3 === 0 ? 200 : 100))
  t.match(all, [{ method: 'trend', naiveError: 0 }])
  t.equal(used, undefined)
  t.match(
    forecastAfter(60, minute => 10 * minute),
    { used: { perSecond: 620 }, stale: { length: 0 } }
  )
})

t.test('the history keeps fifteen days, each of which fits into a resource', async t => {
  const history = new LoadHistory()
  const most = { load: 9_999_999.5, capacity: 9_999_999.5, forecast: 9_999_999.5, machines: 99.99 }
  for (let at = 0; at <= 20 * DAY_MS; at += SLOT_MS) history.add(most, at)
  t.equal(history.days.length, DAYS_KEPT)
  t.ok(history.days.every(day => JSON.stringify(day).length < 12_000))
})

t.test('no mix of sizes that carries a load is cheaper than the chosen one', async t => {
  const wrong = times(500, 0).flatMap((_, at) => {
    // The periods have no common factor, so the prices meet in ever new ways.
    const [small = 0, medium = 0, large = 0] = [11, 29, 59].map(period => 1 + ((at * 7) % period))
    const offers = [
      { size: 's', weight: 1, price: small },
      { size: 'm', weight: 3, price: medium },
      { size: 'l', weight: 5, price: large }
    ]
    const wanted = 1 + (at % 12)
    const chosen = cheapestMix(offers, wanted).flatMap(size => offers.filter(one => one.size === size))
    const sum = (field: 'weight' | 'price'): number => chosen.reduce((all, one) => all + one[field], 0)
    const prices = [0, 1, 2, 3, 4].flatMap(m =>
      [0, 1, 2, 3].map(l => m * medium + l * large + Math.max(0, wanted - 3 * m - 5 * l) * small)
    )
    return sum('weight') >= wanted && sum('price') === Math.min(...prices) ? [] : [{ offers, wanted }]
  })
  t.same(wrong, [])
})
