/**
 * Replays the requests to a service in time, with machines that take a while to start and cost each started hour.
 *
 * Pure. A machine is a queue with four servers, whose waiting time is Sakasegawa's approximation. What all machines
 * cannot answer waits, until its client gives up.
 */
import { affordable, countMachine, type Ledger, ledger, monthStart, spendingOf } from '../budgets/spending.ts'
import { DemandMeter } from '../demand/demand-meter.ts'
import { LoadHistory } from '../demand/load-history.ts'
import { type Decision, isChange } from '../scaling/decision.ts'
import { decideOn, growthIn, type Inputs } from '../scaling/decision-log.ts'
import type { Policy } from '../scaling/policy.ts'
import type { SimulatedStep } from '../scaling/simulation.ts'
import { OutageWatch } from './outage-watch.ts'
import { type Growth, isSlow, type Waits } from './wait-policy.ts'
import type { SimulatedService } from './wait-simulation.ts'

export interface Replay {
  readonly policy: Policy & { readonly drainSeconds: number }
  readonly service: SimulatedService
  /** Requests a second, and how long each number holds. */
  readonly loads: readonly number[]
  readonly everySeconds: number
  readonly startSeconds: number
  /** Whether a calm pool decides only once a minute, so that weeks take seconds. */
  readonly isCoarse?: boolean
}

export interface ReplayedStep extends SimulatedStep {
  /** Time above the target within this step. */
  readonly slowSeconds: number
  /** Cents so far, and with what the present machines cost until the end of the month. */
  readonly spent: number
  readonly committed: number
}

/** The code that decides, so that another release can be put in its place. */
export interface Decider { readonly decideOn: typeof decideOn, readonly growthIn: typeof growthIn }

type Machine = Inputs['machines'][number] & { readonly pool: string, readonly ordered: number, readonly price: number }

export const TICK_SECONDS = 5
/** The forecast needs a reading in each minute. */
const CALM_TICK_SECONDS = 60
const PATIENCE_SECONDS = 30
const SERVERS = 4
/** Beyond it, the waiting time is that of the requests which are left over. */
const UTILISATION_MAX = 0.97
/** The start of a month, so that a budget is whole. */
const START = Date.UTC(2030, 0, 1)
const POOL = 'replayed'
const NO_CAPACITIES: ReadonlyMap<string, number> = new Map()

export function * replayTrace (replay: Replay, decider: Decider = { decideOn, growthIn }): Generator<ReplayedStep> {
  const pool = new ReplayedPool(replay, decider)
  let seconds = 0
  for (const [at, load] of replay.loads.entries()) {
    const reasons: string[] = []
    let slowSeconds = 0
    const end = Math.ceil((at + 1) * replay.everySeconds / TICK_SECONDS) * TICK_SECONDS
    while (seconds < end) {
      const { change, reasons: why } = pool.tick(load, START + seconds * 1_000)
      if (isChange(change)) reasons.push(...why)
      if (pool.isSlow) slowSeconds += TICK_SECONDS
      seconds = Math.min(end, seconds + (replay.isCoarse && pool.isCalm ? CALM_TICK_SECONDS : TICK_SECONDS))
    }
    yield { ...pool.figures(load, START + seconds * 1_000), slowSeconds, reason: [...new Set(reasons)].join('; ') }
  }
}

class ReplayedPool {
  readonly #replay: Replay
  readonly #decider: Decider
  readonly #meter = new DemandMeter(new LoadHistory())
  readonly #outages = new OutageWatch()
  #machines: readonly Machine[] = []
  #created = 0
  #ledger: Ledger = ledger.parse({})
  /** A ledger has one month, so these are the cents of the earlier ones. */
  #billed = 0
  #monthEnd = monthStart(START, 1)
  #queued = 0
  #slowSince: number | null = null
  #growth: Growth | null = null

  constructor (replay: Replay, decider: Decider) {
    this.#replay = replay
    this.#decider = decider
    this.#add(replay.policy.minimum, 'ready', START)
  }

  get isSlow (): boolean { return this.#slowSince !== null }
  get isCalm (): boolean { return !this.isSlow && this.#queued === 0 && this.#ready === this.#machines.length }
  get #ready (): number { return this.#machines.filter(({ state }) => state === 'ready').length }

  figures (load: number, now: number): Omit<ReplayedStep, 'slowSeconds' | 'reason'> {
    this.#closeMonth(now)
    const { spent, committed } = spendingOf(null, this.#machines, this.#ledger, now)
    return {
      connections: load, machines: this.#machines.length,
      spent: this.#billed + spent, committed: this.#billed + committed,
      free: Math.max(0, Math.round(this.#ready * this.#replay.service.perMachine - load))
    }
  }

  tick (load: number, now: number): Decision {
    const { policy, startSeconds } = this.#replay
    this.#closeMonth(now)
    this.#advance(now)
    const waits = this.#answer(load, now)
    const { route, medianMs, baselineMs, perSecond } = waits
    this.#meter.observe({
      waits, routes: [{ route, medianMs, baselineMs, requests: perSecond }], capacities: NO_CAPACITIES,
      machines: this.#ready, outside: 0, startMs: startSeconds * 1_000
    }, policy, now)
    this.#outages.observe({ answered: perSecond, failed: 0, unseen: 0 }, now)
    const known = { ...waits, demand: this.#meter.demand, outage: this.#outages.sign(policy, now) }
    const inputs = { at: now, policy, machines: this.#machines, waits: known }
    const wanted = this.#decider.decideOn(inputs)
    if (!isChange(wanted.change)) return wanted
    const budgets = policy.budget === 0 ? [] : [{ cents: policy.budget, pool: null }]
    const limited = { ...policy, affordable: affordable(policy.price, budgets, this.#machines, this.#ledger, now) }
    const decision = this.#decider.decideOn({ ...inputs, policy: limited })
    const { create, drain, keep } = decision.change
    this.#growth = this.#decider.growthIn({ ...inputs, change: decision.change }) ?? this.#growth
    this.#machines = this.#machines.map(one => drain.includes(one.name) ? { ...one, state: 'draining', since: now }
      : keep.includes(one.name) ? { ...one, state: 'ready', since: now } : one)
    this.#add(create, 'booting', now)
    return decision
  }

  #closeMonth (now: number): void {
    if (now < this.#monthEnd) return
    this.#billed += spendingOf(null, this.#machines, this.#ledger, this.#monthEnd - 1).spent
    this.#monthEnd = monthStart(now, 1)
  }

  #add (count: number, state: Machine['state'], now: number): void {
    this.#machines = [...this.#machines, ...Array.from({ length: count }, () => ({
      name: `m${this.#created++}`, pool: POOL, state, since: now, ordered: now, price: this.#replay.policy.price,
      statistic: { active: 0, capacity: 0 }, ageMs: 0
    }))]
  }

  #advance (now: number): void {
    const {
      policy: { drainSeconds },
      startSeconds
    } = this.#replay
    const gone = this.#machines.filter(
      ({ state, since }) => state === 'draining' && now - since >= drainSeconds * 1_000
    )
    for (const machine of gone) this.#ledger = countMachine(this.#ledger, machine, [], now) ?? this.#ledger
    this.#machines = this.#machines.filter(one => !gone.includes(one)).map(one =>
      one.state === 'booting' && now - one.since >= startSeconds * 1_000 ? { ...one, state: 'ready', since: now } : one)
  }

  /** What the balancers report. Requests that were given up are in no report. */
  #answer (load: number, now: number): Waits {
    const { policy, service: { route, baselineMs, perMachine } } = this.#replay
    const most = Math.max(1, this.#ready) * perMachine
    const answered = Math.min(most, load + this.#queued / TICK_SECONDS)
    const left = Math.max(0, this.#queued + (load - answered) * TICK_SECONDS)
    // A request is open until its client gives up, also if its turn would never come.
    this.#queued = Math.min(Math.max(load, most) * PATIENCE_SECONDS, left)
    const busy = Math.min(UTILISATION_MAX, answered / most)
    const handlingMs = baselineMs * (1 + busy ** (Math.sqrt(2 * (SERVERS + 1)) - 1) / (SERVERS * (1 - busy)))
    const medianMs = Math.round(10 * (handlingMs + 1_000 * Math.min(PATIENCE_SECONDS, this.#queued / most))) / 10
    this.#slowSince = isSlow({ medianMs, baselineMs }, policy) ? this.#slowSince ?? now : null
    return {
      route, baselineMs, medianMs, perSecond: Math.round(10 * answered) / 10, slowSince: this.#slowSince,
      open: Math.round(this.#queued + answered * handlingMs / 1_000), growth: this.#growth
    }
  }
}
