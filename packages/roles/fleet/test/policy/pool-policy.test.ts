/** Spares, refreshes, pools without connections, and machines that hold data, as tables. */
import { MACHINE_STATES, type MachineState } from '@hivemind/contracts'
import * as fc from 'fast-check'
import t from 'tap'
import { causeOfDecision } from '../../src/policy/decision-log.ts'
import { decide, type Policy, type PoolState, type Statistic } from '../../src/policy/load-policy.ts'
import { decidePool } from '../../src/policy/pool-policy.ts'

const POLICY: Policy = {
  minimum: 1,
  maximum: 3,
  connections: 10,
  freeLow: 5,
  freeHigh: 8,
  idleSeconds: 60,
  price: 0,
  budget: 0,
  waitMultiplier: 2,
  slowSeconds: 10
}

/**
 * Machines are a, b, c. `ready 7` has 7 of 10 connections, and `80%` is its CPU load. The node of one that is `away` is
 * unreachable, and one that is `dead` is silent too. One that is `new`, or is there `for:a`, has the generation 1.
 */
function poolOf(text: string, policy: Partial<Policy>): PoolState {
  const rows = text.split(', ').map((row, at) => {
    const [state, ...words] = row.split(' ') as [MachineState, ...string[]]
    const [active, cpu, replaces] = [/ (\d+)(?: |$)/, /(\d+)%/, /for:(\w)/].map(form => form.exec(row)?.[1])
    const statistic: Statistic = words.includes('dead')
      ? 'silent'
      : active === undefined
        ? 'unknown'
        : { active: Number(active), capacity: 10, cpuPercent: cpu === undefined ? undefined : Number(cpu) }
    return {
      name: 'abcdef'.charAt(at),
      state,
      statistic,
      replaces,
      since: words.includes('overdue') ? -900_000 : 0,
      reachable: !/away|dead/.test(row),
      spare: words.includes('spare'),
      holdsData: words.includes('data'),
      generation: /new|for:/.test(row) ? 1 : undefined
    }
  })
  const statistics = new Map(rows.map(({ name, statistic }) => [name, statistic]))
  return { policy: { ...POLICY, ...policy }, statistics, machines: rows, now: 500_000 }
}

function decideOn(text: string, policy: Partial<Policy>): string {
  const { change, obstacles = {} } = decidePool(poolOf(text, policy))
  return [...Object.entries(change), ...Object.entries(obstacles).map(([key, value]) => [`! ${key}`, value])]
    .filter(([, value]) => value !== 0 && String(value) !== '')
    .map(([key, value]) => (value === true ? key : `${key} ${value}`))
    .join(', ')
}

const SPARE = { spares: 1 }
const REFRESH = { refresh: { generation: 1 }, minimum: 2, maximum: 2 }
const TABLE: ReadonlyArray<readonly [title: string, machines: string, policy: Partial<Policy>, expected: string]> = [
  ['a missing spare is ordered', 'ready 0', SPARE, 'create 1, spare'],
  ['a spare is no surplus', 'ready 0, ready 0 spare', SPARE, ''],
  ['a spare takes over from a full machine', 'ready 9, ready 0 spare', SPARE, 'promote b'],
  [
    'it does so at the maximum and without money',
    'ready 9, ready 0 spare',
    { ...SPARE, maximum: 2, affordable: 0, price: 5, budget: 10 },
    'promote b'
  ],
  ['it does not wait for the reports of a lost machine', 'ready 3 away, ready 0 spare', SPARE, 'promote b, demote a'],
  ['a lost machine uses up one spare', 'ready 3 away spare, ready 0, ready 0 spare', { spares: 2 }, ''],
  ['a machine that is only on its way becomes the spare', 'wanted, ready 0 spare', SPARE, 'promote b, demote a'],
  ['a lost spare is not used', 'ready 9, ready dead spare', SPARE, 'create 1'],
  ['a lost spare is replaced', 'ready 0, ready dead spare', SPARE, 'create 1, spare'],
  ['a spare that boots counts for the maximum', 'ready 9, booting spare', { ...SPARE, maximum: 2 }, ''],
  [
    'a budget forbids a spare',
    'ready 0',
    { ...SPARE, affordable: 0 },
    '! spares 0 of 1 spares; the budget allows 0 more machines'
  ],
  ['a lower budget takes the spare first', 'ready 1, ready 0 spare', { ...SPARE, price: 5, budget: 5 }, 'drain b'],
  ['of two spares the unused one goes', 'ready 0, ready 2 spare, ready 0 spare', SPARE, 'drain c'],
  ['a paused pool orders no spare', 'ready 0', { ...SPARE, paused: 'night' }, ''],

  ['a refresh orders one machine above the maximum', 'ready 1, ready 1', REFRESH, 'create 1, replaces a'],
  ['the old machine stays while the new one boots', 'ready 1, ready 1, booting for:a', REFRESH, ''],
  ['it stays until the new one reports', 'ready 1, ready 1, ready for:a', REFRESH, ''],
  ['then it is drained for good', 'ready 1, ready 1, ready 0 for:a', REFRESH, 'drain a, retire'],
  ['the next one waits for its place', 'draining 1, ready 1, ready 0 for:a', REFRESH, ''],
  ['the next one follows', 'ready 1, ready 0 for:f', REFRESH, 'create 1, replaces a'],
  ['a refresh ends', 'ready 1 new, ready 0 new', REFRESH, ''],
  [
    'a spare is replaced first, by a spare',
    'ready 1, ready 0 spare',
    { ...REFRESH, ...SPARE, minimum: 1 },
    'create 1, replaces b, spare'
  ],
  [
    'a spare that was used meanwhile is replaced by one in use',
    'ready 1, ready 1, ready 0 spare for:a',
    REFRESH,
    'promote c'
  ],
  [
    'a refresh keeps the budget',
    'ready 1, ready 1',
    { ...REFRESH, affordable: 0 },
    '! refresh the budget allows no further machine'
  ],
  ['a failed machine stops it', 'ready 1, ready 1, failed for:a', REFRESH, 'failure machine c did not start'],
  [
    'so does one that never gets ready',
    'ready 1, ready 1, joined overdue for:a',
    REFRESH,
    'drain c, retire, failure machine c did not start'
  ],
  [
    'a stopped refresh orders nothing',
    'ready 1, ready 1',
    { ...REFRESH, refresh: { generation: 1, failure: 'x' } },
    ''
  ],
  ['load comes before a refresh', 'ready 9, ready 9, booting for:a', { ...REFRESH, maximum: 3 }, 'create 1'],

  ['a pool without load keeps its minimum', 'ready 10, ready 10', { scaleBy: 'none', minimum: 2 }, ''],
  ['it has no more than that', 'ready 10, ready 9', { scaleBy: 'none' }, 'drain b'],
  ['a pool grows with its CPU load', 'ready 0 90%, ready 0 70%', { scaleBy: 'cpu' }, 'create 1'],
  ['it waits for a machine on its way', 'ready 0 90%, booting', { scaleBy: 'cpu' }, ''],
  ['a spare does not lower the average', 'ready 0 90%, ready 0 1% spare', { scaleBy: 'cpu', ...SPARE }, 'promote b'],
  ['it stays when fewer machines would be busy', 'ready 0 30%, ready 0 30%', { scaleBy: 'cpu' }, ''],
  ['it shrinks when they would not', 'ready 1 20%, ready 0 20%', { scaleBy: 'cpu' }, 'drain b'],
  ['an unknown CPU load is not zero', 'ready 0 1%, ready 0', { scaleBy: 'cpu' }, ''],

  ['a pool shrinks by a machine without data', 'ready 0 data, ready 1', {}, 'drain b'],
  ['it names one that it keeps for its data', 'ready 0 data, ready 1 data', {}, '! surplus a'],
  ['a lower maximum drains no data', 'ready 0 data', { minimum: 0, maximum: 0 }, '! surplus a'],
  ['a refresh leaves out a machine with data', 'ready 1 data, ready 1 new', REFRESH, '! outdated a']
]
for (const [title, machines, policy, expected] of TABLE)
  t.test(title, async t => {
    t.equal(decideOn(machines, policy), expected)
  })

t.test('a pool without spares or a refresh follows only its load, so old decisions replay', async t => {
  const load = fc.constantFrom('', ' 0', ' 6', ' 10', ' 3 away', ' dead', ' overdue')
  const machines = fc.array(fc.tuple(fc.constantFrom(...MACHINE_STATES), load), { minLength: 1, maxLength: 6 })
  await fc.assert(
    fc.property(machines, fc.nat(4), fc.nat(2), (rows, maximum, affordable) => {
      const pool = poolOf(rows.map(row => row.join('')).join(', '), { maximum, affordable })
      const whole = decidePool(pool)
      const byLoad = decide(pool.policy, pool.statistics, pool.machines, pool.now)
      return JSON.stringify([whole.change, whole.reasons]) === JSON.stringify([byLoad.change, byLoad.reasons])
    }),
    { seed: 1, numRuns: 500 }
  )
  t.pass()
})

/** The pool was last changed by entry 5, a machine has failed with entry 7, and a node is unreachable since 8. */
const CAUSES: ReadonlyArray<readonly [title: string, machines: string, policy: Partial<Policy>, cause?: number]> = [
  ['growth for load is a measurement', 'ready 9', {}],
  ['so is a drain for lack of it', 'ready 0, ready 0', {}],
  ['and the use of a spare', 'ready 9, ready 0 spare', SPARE],
  ['the minimum is from the pool', 'ready 0', { minimum: 2 }, 5],
  ['so is a lower maximum', 'ready 9, ready 9', { maximum: 1 }, 5],
  ['and a missing spare', 'ready 0', SPARE, 5],
  ['and a spare too many', 'ready 0, ready 0 spare', {}, 5],
  ['and a refresh', 'ready 1, ready 1', REFRESH, 5],
  ['a machine that has failed is replaced', 'failed', {}, 7],
  ['so is one whose node is lost', 'ready dead', {}, 8]
]

t.test('a decision names what has led to it', async t => {
  for (const [title, text, policy, cause] of CAUSES) {
    const pool = poolOf(text, policy)
    const machines = pool.machines.map(one => ({ ...one, pool: 'px', row: { changedIndex: 7 }, ageMs: 0 }))
    const nodes = machines.filter(({ reachable }) => !reachable).map(({ name }) => ({ name, failedIndex: 8 }))
    const inputs = { pool: 'px', at: pool.now, policy: pool.policy, machines } as never
    const grounds = causeOfDecision({ name: 'px', changedIndex: 5 }, inputs, decidePool(pool), {
      machines,
      nodes
    } as never)
    t.match(grounds.reason, /; so pool px will (create|drain|use) 1/, title)
    t.equal(grounds.cause, cause, title)
  }
})
