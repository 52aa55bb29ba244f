/**
 * Goal: the policy grows and shrinks a pool in time, within its limits, and only decides on what it knows. Method: a
 * table of situations, and random loads on a pool that follows each decision.
 */
import type { MachineState } from '@hivemind/contracts'
import * as fc from 'fast-check'
import t from 'tap'
import type { Change } from '../../src/policy/change.ts'
import {
  decide,
  machineLimitOf,
  type Policy,
  type ScaledMachine,
  type Statistic
} from '../../src/policy/load-policy.ts'

const POLICY: Policy = {
  minimum: 1,
  maximum: 5,
  connections: 10,
  freeLow: 5,
  freeHigh: 8,
  idleSeconds: 60,
  price: 0,
  budget: 0,
  waitMultiplier: 2,
  slowSeconds: 10
}
const NOW = 500_000

/** Machines: `ready 7` has 7 of 10 connections, `ready ?` a late report; `ready -` is silent, `ready x` dead. */
function decideOn(text: string, policy: Partial<Policy> = {}, since = 0): string {
  const rows = text
    .split(', ')
    .filter(row => row !== '')
    .map((row, at) => {
      const [state, active] = row.split(' ') as [MachineState, string?]
      const statistic: Statistic =
        active === undefined || active === '?'
          ? 'unknown'
          : active === '-' || active === 'x'
            ? 'silent'
            : { active: Number(active), capacity: 10 }
      return { machine: { name: `m${at}`, state, since, reachable: active !== 'x' }, statistic }
    })
  const statistics = new Map(rows.map(({ machine, statistic }) => [machine.name, statistic]))
  const { change, reasons } = decide(
    { ...POLICY, ...policy },
    statistics,
    rows.map(({ machine }) => machine),
    NOW
  )
  return `${textOf(change)}: ${reasons.join('; ')}`
}

const textOf = ({ create, drain, keep }: Change): string =>
  [
    ...(create > 0 ? [`create ${create}`] : []),
    ...drain.map(name => `drain ${name}`),
    ...keep.map(name => `keep ${name}`)
  ].join(', ') || 'nothing'

const TABLE: ReadonlyArray<readonly [title: string, machines: string, expected: string, policy?: Partial<Policy>]> = [
  ['an empty pool gets its minimum', '', 'create 2: 0 machines, below the minimum', { minimum: 2 }],
  ['the minimum needs no reports', 'ready ?', 'create 1: 1 machines, below the minimum', { minimum: 2 }],
  ['a full pool grows', 'ready 9', 'create 1: 1 free connections, below 5'],
  [
    'machines on their way count',
    'ready 9, booting',
    'nothing: 11 free connections, 10 of them on machines that are not ready'
  ],
  [
    'several machines are created at once',
    'ready 10',
    'create 3: 0 free connections, below 25',
    { freeLow: 25, freeHigh: 30 }
  ],
  ['a late report prevents a decision', 'ready 10, ready ?', 'nothing: no current report from m1'],
  ['a silent machine has no free connections', 'ready 8, ready 8, ready -', 'create 1: 4 free connections, below 5'],
  [
    'silence of most machines prevents a decision',
    'ready 10, ready -, ready -',
    'nothing: most machines are silent: m1, m2'
  ],
  ['a pool whose only machine has died is repaired', 'ready x', 'create 1: 0 machines, below the minimum'],
  [
    'a dead machine does not count for the minimum',
    'ready 0, ready x',
    'create 1: 1 machines, below the minimum',
    { minimum: 2 }
  ],
  [
    'a dead machine does not count for the maximum',
    'ready 9, ready x',
    'create 1: 1 free connections, below 5',
    { maximum: 2 }
  ],
  [
    'each place of a dead machine is given away once',
    'ready 9, ready x, ready x, ready x',
    'nothing: 1 free connections, below 5; the maximum is 2 machines',
    { maximum: 2 }
  ],
  [
    'dead machines count for the budget',
    'ready 9, ready x',
    'nothing: 1 free connections, below 5; the budget allows 0 more machines',
    { price: 400, budget: 800 }
  ],
  [
    'a dead machine is not kept instead of a new one',
    'ready 0, draining x',
    'create 1: 1 machines, below the minimum',
    { minimum: 2 }
  ],
  ['a drain is cancelled before a machine is bought', 'ready 9, draining 2', 'keep m1: 1 free connections, below 5'],
  ['a full machine is not kept', 'ready 9, draining 10', 'create 1: 1 free connections, below 5'],
  [
    'the maximum counts machines until they are gone',
    'ready 10, deleting 0',
    'nothing: 0 free connections, below 5; the maximum is 2 machines',
    { maximum: 2 }
  ],
  [
    'the budget limits',
    'ready 10, ready 10',
    'nothing: 0 free connections, below 5; the budget allows 0 more machines',
    { price: 400, budget: 1_199 }
  ],
  [
    'what was spent limits too',
    'ready 10',
    'create 1: 0 free connections, below 25; the budget allows 1 more machines',
    { freeLow: 25, affordable: 1 }
  ],
  ['a paused pool stays as it is', 'ready 10', 'nothing: paused: load test', { paused: 'load test' }],
  [
    'a lower maximum drains the least used',
    'ready 5, ready 3, ready 4',
    'drain m1: 3 machines, and 2 are allowed',
    { maximum: 2 }
  ],
  ['an idle pool shrinks', 'ready 1, ready 0', 'drain m1: 19 free connections, and 8 are enough'],
  [
    'an idle pool cancels an order before it drains a machine',
    'ready 1, ready 0, wanted',
    'drain m2: 19 free connections, and 8 are enough'
  ],
  [
    'a lower maximum cancels an order, and keeps the machine that works',
    'ready 0, wanted',
    'drain m1: 2 machines, and 1 are allowed',
    { maximum: 1 }
  ],
  [
    'a lower budget takes orders first, and then machines that boot',
    'ready 0, joined, booting, requested, wanted',
    'drain m4, drain m3, drain m2: 5 machines, and 2 are allowed',
    { price: 400, budget: 800 }
  ],
  [
    'a pool without a ready machine shrinks too',
    'booting, wanted',
    'drain m1: 2 machines, and 1 are allowed',
    { maximum: 1 }
  ],
  [
    'a machine that may never arrive replaces none',
    'ready 0, wanted',
    'nothing: 20 free connections, 10 of them on machines that are not ready',
    { freeHigh: 0 }
  ],
  ['room on voters drains no machine', 'ready 9, ready 9', 'nothing: 102 free connections', { outside: 100 }],
  ['the last machines stay', 'ready 0, ready 0', 'nothing: 20 free connections', { minimum: 2 }],
  ['users of a drained machine must fit on the others', 'ready 5, ready 3', 'nothing: 12 free connections']
]

for (const [title, machines, expected, policy] of TABLE)
  t.test(title, async t => {
    t.equal(decideOn(machines, policy), expected)
  })

t.test('a machine that is not ready after 15 minutes no longer counts as capacity', async t => {
  const machines: readonly ScaledMachine[] = [{ name: 'm0', state: 'joined', since: 0 }]
  const { change } = decide({ ...POLICY, minimum: 0 }, new Map(), machines, 900_000)
  t.equal(textOf(change), 'create 1')
  const ready = ['m1', 'm2'].map(name => ({ name, state: 'ready' as const, since: 0 }))
  const statistics = new Map(ready.map(({ name }) => [name, { active: 0, capacity: 10 }]))
  t.equal(textOf(decide(POLICY, statistics, [...machines, ...ready], 899_999).change), 'nothing')
  t.match(textOf(decide(POLICY, statistics, [...machines, ...ready], 900_000).change), /^drain m\d$/)
})

t.test('machines stay, or are kept, as far as the budget covers their own prices', async t => {
  const policy = { ...POLICY, price: 900, budget: 1_300 }
  const machine = (state: MachineState, price: number): ScaledMachine => ({ name: 'm', state, since: 0, price })
  const cheap = [machine('ready', 400), machine('ready', 400)]
  t.equal(machineLimitOf(policy, cheap), 2)
  t.equal(machineLimitOf(policy, [...cheap, ...cheap]), 3)
  t.equal(machineLimitOf(policy, [...cheap, machine('draining', 400)]), 3)
  t.equal(machineLimitOf(policy, [...cheap, machine('draining', 400), machine('draining', 900)]), 2)
})

t.test('a pool shrinks only when nothing has changed for a while', async t => {
  t.match(decideOn('ready 0, ready 0', {}, NOW - 59_999), /^nothing/)
  t.match(decideOn('ready 0, ready 0', {}, NOW - 60_000), /^drain/)
})

const policies = fc
  .record({
    minimum: fc.nat(3),
    maximum: fc.nat(8),
    connections: fc.integer({ min: 1, max: 20 }),
    freeLow: fc.integer({ min: 1, max: 30 }),
    more: fc.nat(20),
    idleSeconds: fc.nat(3),
    price: fc.nat(3),
    budget: fc.nat(20)
  })
  .map(({ more, ...policy }): Policy => ({ ...POLICY, ...policy, freeHigh: policy.freeLow + more }))

/** A pool that follows each decision; machines are ready, or gone, at the next step. */
class Pool {
  machines: ScaledMachine[] = []
  readonly #policy: Policy
  #created = 0
  now = 0

  constructor(policy: Policy) {
    this.#policy = policy
  }

  /** Connections fill one machine after the other; those that are being drained lose theirs. */
  follow(connections: number): Change {
    this.now += 1_000
    let left = connections
    const statistics = new Map<string, Statistic>(
      this.machines.map(({ name, state }) => {
        const active = state === 'ready' ? Math.min(left, this.#policy.connections) : 0
        left -= active
        return [name, { active, capacity: this.#policy.connections }]
      })
    )
    const { change } = decide(this.#policy, statistics, this.machines, this.now)
    const enter = (machine: ScaledMachine, state: MachineState): ScaledMachine =>
      machine.state === state ? machine : { ...machine, state, since: this.now }
    this.machines = this.machines
      .filter(({ name, state }) => state !== 'draining' || change.keep.includes(name))
      .map(machine => enter(machine, change.drain.includes(machine.name) ? 'draining' : 'ready'))
    for (let at = 0; at < change.create; at++)
      this.machines.push({ name: `m${this.#created++}`, state: 'booting', since: this.now })
    return change
  }
}

t.test('no load brings a pool above its maximum or its budget', async () => {
  await fc.assert(
    fc.property(policies, fc.array(fc.nat(200), { maxLength: 30 }), (policy, loads) => {
      const pool = new Pool(policy)
      return loads.every(load => {
        pool.follow(load)
        const { length } = pool.machines
        return length <= policy.maximum && (policy.budget === 0 || length * policy.price <= policy.budget)
      })
    }),
    { seed: 34, numRuns: 500 }
  )
})

t.test('a steady load leads to a steady pool, with enough free connections if the limits allow them', async () => {
  await fc.assert(
    fc.property(policies, fc.array(fc.nat(150), { maxLength: 10 }), fc.nat(150), (policy, before, load) => {
      const pool = new Pool(policy)
      for (const earlier of before) pool.follow(earlier)
      for (let step = 0; step < 60; step++) pool.follow(load)
      const steady = Array.from({ length: 20 }, () => textOf(pool.follow(load))).every(change => change === 'nothing')
      const free = pool.machines.length * policy.connections - load
      return steady && (free >= policy.freeLow || pool.machines.length === machineLimitOf(policy))
    }),
    { seed: 34, numRuns: 500 }
  )
})
