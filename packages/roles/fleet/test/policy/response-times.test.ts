/**
 * Goal: a pool grows while a route is slow compared with its baseline, stops when that does not help, and shrinks when
 * the load falls. Method: a table of situations, and machines that answer a known number of requests a second.
 */
import type { MachineState } from '@hivemind/contracts'
import t from 'tap'
import type { Change } from '../../src/policy/change.ts'
import { decide, type Policy, type ScaledMachine, type Statistic } from '../../src/policy/load-policy.ts'
import type { Demand, Growth, Waits } from '../../src/policy/wait-policy.ts'
import { simulate } from '../../src/simulation/simulator.ts'

const POLICY: Policy = {
  minimum: 1,
  maximum: 6,
  connections: 50,
  freeLow: 25,
  freeHigh: 50,
  idleSeconds: 60,
  price: 0,
  budget: 0,
  waitMultiplier: 2,
  slowSeconds: 10
}
const NOW = 700_000
const WAITS: Waits = {
  route: 'shop',
  medianMs: 50,
  baselineMs: 50,
  perSecond: 100,
  open: 4,
  slowSince: null,
  growth: null
}
const SLOW = { medianMs: 120, slowSince: 500_000 }
const GROWTH: Growth = { machines: 1, perSecond: 100, medianMs: 120 }
const DEMAND: Demand = { perSecond: 100, peak: 100, capacity: 100, origin: 'measured', outside: 0 }
const FORECAST = { method: 'days', perSecond: 400, minutes: 3, error: 5, naiveError: 9 } as const
const FAST_TEXT = 'route shop: median 50 ms, baseline 50 ms'
const EACH_TEXT = 'as each carries 100 (measured)'
const SLOW_TEXT = 'route shop: median 120 ms, baseline 50 ms, above 2 times that'

const textOf = ({ create, drain, keep }: Change): string =>
  [
    ...(create > 0 ? [`create ${create}`] : []),
    ...drain.map(name => `drain ${name}`),
    ...keep.map(name => `keep ${name}`)
  ].join(', ') || 'nothing'

function decideOn(states: string, waits: Waits | string, policy: Partial<Policy> = {}): string {
  const machines: readonly ScaledMachine[] = states
    .split(' ')
    .map((state, at) => ({ name: `m${at}`, state: state as MachineState, since: 0 }))
  const statistics = new Map<string, Statistic>(machines.map(({ name }) => [name, { active: 1, capacity: 50 }]))
  const { change, reasons } = decide({ ...POLICY, ...policy }, statistics, machines, NOW, waits)
  return `${textOf(change)}: ${reasons.join('; ')}`
}

const TABLE: ReadonlyArray<readonly [string, string, Partial<Waits> | string, string, Partial<Policy>?]> = [
  ['a slow route gets a machine', 'ready', SLOW, `create 1: ${SLOW_TEXT}`],
  [
    'a large pool grows by a quarter',
    'ready ready ready ready ready ready ready ready',
    SLOW,
    `create 2: ${SLOW_TEXT}`,
    { maximum: 20 }
  ],
  [
    'a route that is slow for a moment gets none',
    'ready',
    { ...SLOW, slowSince: NOW - 9_999 },
    `nothing: ${SLOW_TEXT}, for less than 10 s`
  ],
  [
    'one machine after the other is created',
    'ready booting',
    SLOW,
    `nothing: ${SLOW_TEXT}; 1 machines are on their way`
  ],
  ['a machine that is being drained is kept before one is bought', 'ready draining', SLOW, `keep m1: ${SLOW_TEXT}`],
  [
    'the pool stops growing when the last machine did not help',
    'ready ready',
    { ...SLOW, growth: GROWTH },
    `nothing: ${SLOW_TEXT}; the last machine helped by less than 5 %`
  ],
  [
    'it has helped if more requests are answered',
    'ready ready',
    { ...SLOW, growth: GROWTH, perSecond: 105 },
    `create 1: ${SLOW_TEXT}`
  ],
  [
    'it has helped if they take less time',
    'ready ready',
    { ...SLOW, growth: { ...GROWTH, medianMs: 127 } },
    `create 1: ${SLOW_TEXT}`
  ],
  [
    'it has helped if the route was fast for a while since then',
    'ready ready',
    { ...SLOW, growth: GROWTH, slowSince: 600_001 },
    `create 1: ${SLOW_TEXT}`
  ],
  [
    'a machine that is drained because of the maximum is not kept',
    'ready draining',
    SLOW,
    `nothing: ${SLOW_TEXT}; the maximum is 1 machines`,
    { maximum: 1 }
  ],
  ['the maximum limits', 'ready', SLOW, `nothing: ${SLOW_TEXT}; the maximum is 1 machines`, { maximum: 1 }],
  [
    'the budget limits',
    'ready',
    SLOW,
    `nothing: ${SLOW_TEXT}; the budget allows 0 more machines`,
    { price: 400, budget: 799 }
  ],
  ['a late report prevents a decision', 'ready', 'no current report from a', 'nothing: no current report from a'],
  [
    'an unknown baseline prevents a decision',
    'ready ready',
    { baselineMs: null },
    'nothing: route shop has no baseline'
  ],
  [
    'requests without answers prevent a decision',
    'ready ready',
    { medianMs: null, perSecond: 0 },
    'nothing: route shop has too few answers'
  ],
  [
    'a pool without requests shrinks',
    'ready ready',
    { medianMs: null, perSecond: 0, open: 0 },
    'drain m0: route shop: no requests, baseline 50 ms; 0 requests a second need fewer than 2 machines'
  ],
  [
    'a pool stays if fewer machines would be slow again',
    'ready ready',
    { growth: GROWTH, perSecond: 71 },
    'nothing: route shop: median 50 ms, baseline 50 ms'
  ],
  [
    'a pool shrinks when fewer machines suffice',
    'ready ready',
    { growth: GROWTH, perSecond: 70 },
    'drain m0: route shop: median 50 ms, baseline 50 ms; 70 requests a second need fewer than 2 machines'
  ],
  [
    'the limit for that is rounded as in recorded decisions',
    'ready ready ready ready ready ready',
    { growth: { ...GROWTH, perSecond: 38 }, perSecond: 133 },
    `nothing: ${FAST_TEXT}`
  ],
  [
    'a ceiling makes a route slow below its multiplier',
    'ready',
    { ...SLOW, medianMs: 90 },
    'create 1: route shop: median 90 ms, baseline 50 ms, above the ceiling of 80 ms',
    { ceilingMs: 80 }
  ],
  [
    'the demand orders what is missing, beside machines on their way',
    'ready booting',
    { demand: { ...DEMAND, perSecond: 400 } },
    `create 3: ${FAST_TEXT}; 400 requests a second need 5 machines, ${EACH_TEXT}`
  ],
  [
    'nodes outside the pool carry their part',
    'ready',
    { demand: { ...DEMAND, perSecond: 400, outside: 3 } },
    `create 1: ${FAST_TEXT}; 400 requests a second need 2 machines beside 3 other nodes, ${EACH_TEXT}`
  ],
  [
    'a forecast adds machines',
    'ready ready',
    { demand: { ...DEMAND, forecast: FORECAST } },
    `create 3: ${FAST_TEXT}; 100 requests a second, and 400 ± 5 in 3 minutes by earlier days, ` +
      `need 5 machines, ${EACH_TEXT}`
  ],
  [
    'a forecast removes none',
    'ready ready',
    { demand: { ...DEMAND, forecast: { ...FORECAST, perSecond: 0 } } },
    `nothing: ${FAST_TEXT}`
  ],
  [
    'a pool stays as large as the idle time has needed it',
    'ready ready',
    { demand: { ...DEMAND, perSecond: 1 } },
    `nothing: ${FAST_TEXT}`
  ],
  [
    'a slow pool grows although the demand says that it is too large',
    'ready ready ready',
    { ...SLOW, demand: DEMAND },
    `create 1: ${SLOW_TEXT}`
  ],
  [
    'announced machines stay',
    'ready ready',
    { perSecond: 0, open: 0 },
    'nothing: route shop: median 50 ms, baseline 50 ms; 0 requests a second need fewer than 2 machines',
    { announced: { machines: 2, name: 'sale' } }
  ],
  [
    'announced machines are created without any load',
    'ready',
    'no current report from a',
    'create 2: 1 machines, and 3 are announced for sale',
    { announced: { machines: 3, name: 'sale' } }
  ]
]

for (const [title, machines, waits, expected, policy] of TABLE) {
  t.test(title, async t => {
    t.equal(decideOn(machines, typeof waits === 'string' ? waits : { ...WAITS, ...waits }, policy), expected)
  })
}

/** A small machine that is least used, and a large one. */
function decideOnSizes(perSecond: number, policy: Partial<Policy>, holdsData = false): Change {
  const machines: readonly ScaledMachine[] = [
    { name: 'small', state: 'ready', since: 0, price: 400 },
    { name: 'large', state: 'ready', since: 0, price: 1_300, weight: 4, holdsData }
  ]
  const statistics = new Map(machines.map(({ name, weight = 1 }) => [name, { active: weight, capacity: 0 }]))
  const waits = { ...WAITS, demand: { ...DEMAND, perSecond, peak: perSecond } }
  return decide({ ...POLICY, price: 400, ...policy }, statistics, machines, NOW, waits).change
}

t.test('a large machine goes before a small one that would carry the load', async t => {
  t.same(decideOnSizes(10, {}).drain, ['large'])
})

t.test('a large machine goes for good when the budget is lowered, unless it holds data', async t => {
  t.same(decideOnSizes(400, { budget: 1_700 }).drain, [])
  t.match(decideOnSizes(400, { budget: 1_200 }), { drain: ['large'], retire: true })
  t.same(decideOnSizes(400, { budget: 1_200 }, true).drain, [])
})

t.test('a steady load leads to a steady pool that carries it, from above and from below', async t => {
  const service = { route: 'shop', baselineMs: 50, perMachine: 100 }
  for (let load = 10; load <= 600; load += 35) {
    const steps = simulate(POLICY, [load, 600, load, load, load, 0, load, load, load], service)
    const counts = [3, 4, 7, 8].map(at => steps[at]?.machines ?? 0)
    t.equal(new Set(counts.slice(0, 2)).size + new Set(counts.slice(2)).size, 2, `${load} requests: ${counts.join()}`)
    t.ok(
      counts.every(machines => machines * 100 >= load),
      `${load} requests: ${counts.join()}`
    )
  }
})
