/**
 * The workloads of the simulator. A workload is a model of clients and machines: it turns a number of connections, or
 * of requests a second, into the reports that real machines and balancers would send. Pure.
 */
import { ABANDONED_MS_MIN, type RouteReport } from '@hivemind/contracts'
import { DemandMeter } from '../demand/demand-meter.ts'
import { LoadHistory } from '../demand/load-history.ts'
import type { Policy } from '../policy/load-policy.ts'
import { type Growth, isOverloaded, isSlow, REPORTED_MS, type Waits } from '../policy/wait-policy.ts'
import { OutageWatch } from '../reports/outage-watch.ts'
import { OverloadWatch } from '../reports/overload-watch.ts'
import { mergeReports, type ServiceLoad } from '../reports/service-load.ts'
import type { Queue, Served } from './queues.ts'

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
    const isFull = load > ready * perMachine
    const waits: Waits = {
      route,
      baselineMs,
      growth,
      open: 0,
      medianMs: isFull ? baselineMs * policy.waitMultiplier * OVERLOAD_FACTOR : baselineMs,
      perSecond: Math.min(load, ready * perMachine),
      slowSince: isFull ? 0 : null,
      demand: { perSecond: load, peak: load, capacity: perMachine, origin: 'measured', outside: 0 }
    }
    return { waits }
  },
  free: (load, { ready }) => Math.max(0, ready * perMachine - load)
})

const NO_CAPACITIES: ReadonlyMap<string, number> = new Map()

/**
 * The reports of a balancer on a queue (`queues.ts`), read as the role reads them. The policy is not told the capacity
 * of a machine: it must learn that from the reports, as in a real pool.
 */
export class QueueWorkload implements Workload {
  readonly #policy: Policy
  readonly #service: SimulatedService
  readonly #startMs: number
  readonly #queue: Queue
  readonly #meter = new DemandMeter(new LoadHistory())
  readonly #outages = new OutageWatch()
  readonly #overloads = new OverloadWatch()
  #slowSince: number | null = null

  /** @param startMs - the time that a machine takes to start, which is how far the forecast must look ahead */
  constructor(policy: Policy, service: SimulatedService, startMs: number, queue: Queue) {
    this.#policy = policy
    this.#service = service
    this.#startMs = startMs
    this.#queue = queue
  }

  get isSlow(): boolean {
    return this.#slowSince !== null
  }

  report(load: number, { ready, growth }: PoolUsage, now: number): Reports {
    const { times, routes } = this.#measure(this.#queue.serve(load, Math.max(1, ready)))
    this.#slowSince = isSlow(times, this.#policy) ? (this.#slowSince ?? now) : null
    this.#overloads.observe(times, ready, now)
    const waits = { ...times, growth, slowSince: this.#slowSince, beforeOverload: this.#overloads.before }
    const reading = { waits, routes, capacities: NO_CAPACITIES, machines: ready, outside: 0, startMs: this.#startMs }
    this.#meter.observe(reading, this.#policy, now)
    this.#outages.observe({ answered: times.perSecond, failed: 0, unseen: 0, isOverloaded: isOverloaded(times) }, now)
    return { waits: { ...waits, demand: this.#meter.demand, outage: this.#outages.sign(this.#policy, now) } }
  }

  free(load: number, { ready }: PoolUsage): number {
    return Math.max(0, Math.round(ready * this.#service.perMachine - load))
  }

  #measure({ answered, medianMs, abandoned, waitedMs, open }: Served): ServiceLoad {
    const { route, baselineMs } = this.#service
    const seconds = REPORTED_MS / 1_000
    const report: RouteReport = {
      route,
      baselineMs,
      requests: answered * seconds,
      medianMs: medianMs === null ? null : Math.round(10 * medianMs) / 10,
      ...(waitedMs >= ABANDONED_MS_MIN && { abandoned: { requests: abandoned * seconds, medianMs: waitedMs } })
    }
    return mergeReports([{ perSecond: answered, routes: [report], open: { all: Math.round(open) } }], this.#policy)
  }
}
