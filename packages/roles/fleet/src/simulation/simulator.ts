/**
 * The simulator behind `hivemind scale simulate`: runs the real policy on a pool of simulated machines. In each round a
 * workload (`workloads.ts`) reports on the pool, the policy decides, and the pool applies the change. Pure.
 *
 * `simulate` shows the size at which the pool settles for each load, with machines that are ready at once.
 * `replayTrace` follows the loads in time, with machines that take a while to start and cost each started hour.
 */

import { type Change, isChange } from '../policy/change.ts'
import { decideOn, growthIn, type Inputs } from '../policy/decision-log.ts'
import { decide, type Policy, type ScaledMachine } from '../policy/load-policy.ts'
import type { Growth } from '../policy/wait-policy.ts'
import {
  affordable,
  type BilledMachine,
  countMachine,
  type Ledger,
  ledger,
  monthStart,
  type Spending,
  spendingOf
} from '../spending.ts'
import { DroppingQueue, type Queue, TICK_SECONDS } from './queues.ts'
import {
  connectionWorkload,
  type PoolUsage,
  QueueWorkload,
  type SimulatedService,
  thresholdWorkload,
  type Workload
} from './workloads.ts'

/** The state of the pool after one load. */
export interface SimulatedStep {
  /** The load: connections, or requests a second for a pool with a service. */
  readonly connections: number
  readonly machines: number
  readonly free: number
  readonly reason: string
}

type Machine = ScaledMachine &
  BilledMachine & {
    readonly statistic: { readonly active: number; readonly capacity: number }
    readonly ageMs: number
  }

class SimulatedPool implements PoolUsage {
  machines: readonly Machine[] = []
  growth: Growth | null = null
  readonly #policy: Policy
  readonly #workload: Workload
  #created = 0

  constructor(policy: Policy, workload: Workload) {
    this.#policy = policy
    this.#workload = workload
  }

  get ready(): number {
    return this.machines.filter(({ state }) => state === 'ready').length
  }

  get connections(): number {
    return this.machines.reduce((sum, { statistic }) => sum + statistic.active, 0)
  }

  /** Put a load on the pool. @returns the inputs of the policy's next decision */
  observe(load: number, now: number): Omit<Inputs, 'pool'> {
    const { usageOf, waits } = this.#workload.report(load, this, now)
    if (usageOf !== undefined)
      this.machines = this.machines.map((one, index) => ({ ...one, statistic: usageOf(index) }))
    return { at: now, policy: this.#policy, machines: this.machines, waits }
  }

  apply({ create, drain, keep }: Change, now: number): void {
    const drained = new Set(drain)
    this.#enter('ready', now, ({ name }) => keep.includes(name))
    this.#enter('draining', now, ({ name }) => drained.has(name))
    this.add(create, 'booting', now)
  }

  add(count: number, state: Machine['state'], now: number): void {
    this.machines = [
      ...this.machines,
      ...Array.from({ length: count }, () => ({
        name: `m${this.#created++}`,
        pool: 'simulated',
        state,
        since: now,
        ordered: now,
        price: this.#policy.price,
        statistic: { active: 0, capacity: 0 },
        ageMs: 0
      }))
    ]
  }

  /** Finish the starts and drains that have lasted for the given times. @returns the deleted machines */
  advance(now: number, startMs = 0, drainMs = 0): readonly Machine[] {
    const isDrained = ({ state, since }: Machine): boolean => state === 'draining' && now - since >= drainMs
    const deleted = this.machines.filter(isDrained)
    this.machines = this.machines.filter(machine => !isDrained(machine))
    this.#enter('ready', now, ({ state, since }) => state === 'booting' && now - since >= startMs)
    return deleted
  }

  #enter(state: Machine['state'], since: number, isChosen: (machine: Machine) => boolean): void {
    this.machines = this.machines.map(machine => (isChosen(machine) ? { ...machine, state, since } : machine))
  }
}

/** A pool that follows connections settles in two or three rounds. A pool with a service drains one machine a round. */
const ROUNDS_MAX = { connections: 10, service: 100 }

/**
 * Let an empty pool settle at one load after the other.
 *
 * @param service - absent for a pool that follows connections
 */
export function simulate(policy: Policy, loads: readonly number[], service?: SimulatedService): SimulatedStep[] {
  const workload = service === undefined ? connectionWorkload(policy) : thresholdWorkload(policy, service)
  const roundsMax = service === undefined ? ROUNDS_MAX.connections : ROUNDS_MAX.service
  // A round lasts longer than any delay of the policy, so that the policy never decides to wait.
  const roundMs = 1_000 * (60 + Math.max(policy.idleSeconds, policy.slowSeconds))
  const pool = new SimulatedPool(policy, workload)
  let now = 0
  return loads.map(load => {
    const reasons: string[] = []
    for (let round = 0; round < roundsMax; round++) {
      now += roundMs
      const { machines, waits } = pool.observe(load, now)
      const statistics = new Map(machines.map(({ name, statistic }) => [name, statistic]))
      const { change, reasons: why } = decide(policy, statistics, machines, now, waits)
      if (isChange(change) || round === 0) reasons.push(...why)
      if (!isChange(change)) break
      if (typeof waits === 'object' && change.create > 0 && machines.length > 0)
        pool.growth = { machines: machines.length, perSecond: waits.perSecond, medianMs: waits.medianMs ?? 0 }
      pool.apply(change, now)
      pool.advance(now)
    }
    const reason = (service === undefined ? reasons : [...new Set(reasons)]).join('; ')
    return { connections: load, machines: pool.machines.length, free: workload.free(load, pool), reason }
  })
}

export interface Replay {
  readonly policy: Policy & { readonly drainSeconds: number }
  readonly service: SimulatedService
  /** Requests a second. Each number holds for `everySeconds`. */
  readonly loads: readonly number[]
  readonly everySeconds: number
  /** The time from the order of a machine until it is ready. */
  readonly startSeconds: number
  /** Whether a steady pool decides only once a minute, so that weeks are replayed in seconds. */
  readonly isCoarse?: boolean
  /** How machines and clients behave under overload; a `DroppingQueue` by default. It serves only one replay. */
  readonly queue?: Queue
}

/** The costs are counted from the start of the replay. */
export interface ReplayedStep extends SimulatedStep, Spending {
  /** How long the response time was above its target during this step. */
  readonly slowSeconds: number
}

/** The functions that decide. A benchmark passes those of another release, to compare the two. */
export interface Decider {
  readonly decideOn: typeof decideOn
  readonly growthIn: typeof growthIn
}

/** The forecast needs a reading in each minute. */
const COARSE_TICK_SECONDS = 60
/** A replay begins with a month, so that it has the whole budget. */
const START = Date.UTC(2030, 0, 1)

/** Replay the requests to a service in ticks of a few seconds. The pool begins with its minimum of machines. */
export function* replayTrace(replay: Replay, decider: Decider = { decideOn, growthIn }): Generator<ReplayedStep> {
  const {
    policy,
    service,
    loads,
    everySeconds,
    startSeconds,
    isCoarse = false,
    queue = new DroppingQueue(service)
  } = replay
  const workload = new QueueWorkload(policy, service, startSeconds * 1_000, queue)
  const pool = new SimulatedPool(policy, workload)
  const bill = new Bill(pool)
  let now = START
  pool.add(policy.minimum, 'ready', now)

  /** @returns the reasons for a change of the pool; none if it stays as it is */
  function tick(load: number): readonly string[] {
    bill.closeMonth(now)
    bill.addDeleted(pool.advance(now, startSeconds * 1_000, policy.drainSeconds * 1_000), now)
    const inputs = pool.observe(load, now)
    // Most ticks change nothing, and need not compute what the budget allows.
    if (!isChange(decider.decideOn(inputs).change)) return []
    const limited = { ...policy, affordable: bill.affordable(policy, now) }
    const { change, reasons } = decider.decideOn({ ...inputs, policy: limited })
    pool.growth = decider.growthIn({ ...inputs, change }) ?? pool.growth
    pool.apply(change, now)
    return isChange(change) ? reasons : []
  }

  for (const [index, load] of loads.entries()) {
    const end = START + 1_000 * Math.ceil(((index + 1) * everySeconds) / TICK_SECONDS) * TICK_SECONDS
    const reasons = new Set<string>()
    let slowSeconds = 0
    while (now < end) {
      for (const reason of tick(load)) reasons.add(reason)
      if (workload.isSlow) slowSeconds += TICK_SECONDS
      const maySkip = isCoarse && !workload.isSlow && !queue.hasBacklog && pool.ready === pool.machines.length
      now = Math.min(end, now + 1_000 * (maySkip ? COARSE_TICK_SECONDS : TICK_SECONDS))
    }
    yield {
      connections: load,
      machines: pool.machines.length,
      ...bill.total(now),
      free: workload.free(load, pool),
      slowSeconds,
      reason: [...reasons].join('; ')
    }
  }
}

/** What the machines of a replay cost. A ledger covers only one month, so earlier months are added up beside it. */
class Bill {
  readonly #pool: SimulatedPool
  #ledger: Ledger = ledger.parse({})
  #earlierCents = 0
  #monthEnd = monthStart(START, 1)

  constructor(pool: SimulatedPool) {
    this.#pool = pool
  }

  closeMonth(now: number): void {
    if (now < this.#monthEnd) return
    this.#earlierCents += spendingOf(null, this.#pool.machines, this.#ledger, this.#monthEnd - 1).spent
    this.#monthEnd = monthStart(now, 1)
  }

  addDeleted(machines: readonly Machine[], now: number): void {
    for (const machine of machines) this.#ledger = countMachine(this.#ledger, machine, [], now) ?? this.#ledger
  }

  /** How many more machines the budget of the pool allows. */
  affordable({ price, budget }: Policy, now: number): number {
    const budgets = budget === 0 ? [] : [{ cents: budget, pool: null }]
    return affordable(price, budgets, this.#pool.machines, this.#ledger, now)
  }

  total(now: number): Spending {
    this.closeMonth(now)
    const { spent, committed } = spendingOf(null, this.#pool.machines, this.#ledger, now)
    return { spent: this.#earlierCents + spent, committed: this.#earlierCents + committed }
  }
}
