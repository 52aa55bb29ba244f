/**
 * The workloads of the simulator. A workload is a model of clients and machines: it turns a number of connections, or
 * of requests a second, into the reports that real machines and balancers would send. Pure.
 */
import { DemandMeter } from '../demand/demand-meter.ts'
import { LoadHistory } from '../demand/load-history.ts'
import type { Policy } from '../policy/load-policy.ts'
import { type Growth, isSlow, type Waits } from '../policy/wait-policy.ts'
import { OutageWatch } from '../reports/outage-watch.ts'

export interface SimulatedService {
  readonly route: string
  readonly baselineMs: number
  /** Requests a second that one machine answers. */
  readonly perMachine: number
}

/** What a workload sees of the simulated pool. */
export interface PoolUsage {
  /** The number of machines that are ready. */
  readonly ready: number
  /** The connections that the machines have reported last. */
  readonly connections: number
  readonly growth: Growth | null
}

export interface Reports {
  /** The report of the machine with this index, for a pool that follows connections. */
  readonly usageOf?: (index: number) => { readonly active: number; readonly capacity: number }
  /** The report of the balancers, for a pool that follows a service. */
  readonly waits?: Waits
}

export interface Workload {
  report(load: number, pool: PoolUsage, now: number): Reports
  /** How much more load the pool could carry. */
  free(load: number, pool: PoolUsage): number
}

/** Connections are spread evenly over the machines, as far as they fit. */
export const connectionWorkload = ({ connections: capacity }: Policy): Workload => ({
  report: (load, { ready }) => ({
    usageOf: index => ({ active: Math.min(capacity, Math.floor((load + index) / ready)), capacity })
  }),
  free: (_load, { ready, connections }) => ready * capacity - connections
})

/** An overloaded service takes this many times as long as the policy allows. */
const OVERLOAD_FACTOR = 2

/** Each machine answers a known number of requests a second. If more arrive, all requests are slow. */
export const thresholdWorkload = (policy: Policy, { route, baselineMs, perMachine }: SimulatedService): Workload => ({
  report(load, { ready, growth }) {
    const isOverloaded = load > ready * perMachine
    const waits: Waits = {
      route,
      baselineMs,
      growth,
      open: 0,
      medianMs: isOverloaded ? baselineMs * policy.waitMultiplier * OVERLOAD_FACTOR : baselineMs,
      perSecond: Math.min(load, ready * perMachine),
      slowSince: isOverloaded ? 0 : null,
      demand: { perSecond: load, peak: load, capacity: perMachine, origin: 'measured', outside: 0 }
    }
    return { waits }
  },
  free: (load, { ready }) => Math.max(0, ready * perMachine - load)
})

/** The time that each report of a `QueueWorkload` covers. */
export const TICK_SECONDS = 5
const CLIENT_TIMEOUT_SECONDS = 30
const SERVERS = 4
/** The formula for the waiting time has no limit near 1. Above this value, the backlog accounts for the wait. */
const UTILISATION_MAX = 0.97
const NO_CAPACITIES: ReadonlyMap<string, number> = new Map()

/**
 * Each machine is a queue with four servers, whose waiting time is Sakasegawa's approximation. Requests that the
 * machines cannot answer wait in a backlog until their clients give up. The policy is not told the capacity of a
 * machine: it must learn that from the reports, as in a real pool.
 */
export class QueueWorkload implements Workload {
  readonly #policy: Policy
  readonly #service: SimulatedService
  readonly #startMs: number
  readonly #meter = new DemandMeter(new LoadHistory())
  readonly #outages = new OutageWatch()
  #backlog = 0
  #slowSince: number | null = null

  /** @param startMs - the time that a machine takes to start, which is how far the forecast must look ahead */
  constructor(policy: Policy, service: SimulatedService, startMs: number) {
    this.#policy = policy
    this.#service = service
    this.#startMs = startMs
  }

  get isSlow(): boolean {
    return this.#slowSince !== null
  }

  get keepsUp(): boolean {
    return !this.isSlow && this.#backlog === 0
  }

  report(load: number, pool: PoolUsage, now: number): Reports {
    const waits = this.#answer(load, pool, now)
    const { route, medianMs, baselineMs, perSecond } = waits
    this.#meter.observe(
      {
        waits,
        routes: [{ route, medianMs, baselineMs, requests: perSecond }],
        capacities: NO_CAPACITIES,
        machines: pool.ready,
        outside: 0,
        startMs: this.#startMs
      },
      this.#policy,
      now
    )
    this.#outages.observe({ answered: perSecond, failed: 0, unseen: 0 }, now)
    return { waits: { ...waits, demand: this.#meter.demand, outage: this.#outages.sign(this.#policy, now) } }
  }

  free(load: number, { ready }: PoolUsage): number {
    return Math.max(0, Math.round(ready * this.#service.perMachine - load))
  }

  /** Answer the requests of one tick. Requests whose clients have given up are in no report. */
  #answer(load: number, { ready, growth }: PoolUsage, now: number): Waits {
    const { route, baselineMs, perMachine } = this.#service
    const capacity = Math.max(1, ready) * perMachine
    const answered = Math.min(capacity, load + this.#backlog / TICK_SECONDS)
    const left = Math.max(0, this.#backlog + (load - answered) * TICK_SECONDS)
    // A request is open until its client gives up, even if its turn would never come.
    this.#backlog = Math.min(Math.max(load, capacity) * CLIENT_TIMEOUT_SECONDS, left)
    const busy = Math.min(UTILISATION_MAX, answered / capacity)
    const handlingMs = baselineMs * (1 + busy ** (Math.sqrt(2 * (SERVERS + 1)) - 1) / (SERVERS * (1 - busy)))
    const backlogMs = 1_000 * Math.min(CLIENT_TIMEOUT_SECONDS, this.#backlog / capacity)
    const medianMs = Math.round(10 * (handlingMs + backlogMs)) / 10
    this.#slowSince = isSlow({ medianMs, baselineMs }, this.#policy) ? (this.#slowSince ?? now) : null
    return {
      route,
      baselineMs,
      medianMs,
      perSecond: Math.round(10 * answered) / 10,
      slowSince: this.#slowSince,
      open: Math.round(this.#backlog + (answered * handlingMs) / 1_000),
      growth
    }
  }
}
