/**
 * Follows the balancers' reports on response times, and gives the policy its `Waits`. For each pool it remembers since
 * when the service has been slow, at which load the pool last grew, and any signs of an outage or overload.
 */

import { isLeaving } from '@hivemind/contracts'
import type { LoadLog } from '../demand/load-log.ts'
import { growthIn, type RecordedDecision } from '../policy/decision-log.ts'
import { type Growth, isOverloaded, isSlow, type Waits } from '../policy/wait-policy.ts'
import { hasService, type MachineRow, type PoolRow, weightOf } from '../pool.ts'
import type { Balancer, FleetView, Report } from '../view.ts'
import { ReportLog } from './connection-reports.ts'
import { OutageWatch } from './outage-watch.ts'
import { OverloadWatch } from './overload-watch.ts'
import { type ServiceLoad, START_MS, serviceLoad, trafficOf, usualStartMs } from './service-load.ts'

export class WaitLog {
  readonly #reports: ReportLog
  readonly #loads: LoadLog
  /** By pool. */
  readonly #slowSince = new Map<string, number>()
  readonly #growth = new Map<string, Growth>()
  readonly #outages = new Map<string, OutageWatch>()
  readonly #overloads = new Map<string, OverloadWatch>()

  constructor(periodMs: number, loads: LoadLog) {
    this.#reports = new ReportLog(periodMs)
    this.#loads = loads
  }

  update(view: FleetView, now: number): void {
    const { balancers, pools, nodes } = view
    const reports = balancers.flatMap(({ node, version }) =>
      version === null ? [] : [{ node, version, active: 0, capacity: 0 }]
    )
    this.#reports.update({ reports, nodes }, now)
    for (const pool of pools.filter(hasService)) {
      const load = this.#loadOf(pool, balancers, now)
      if (typeof load === 'string') continue
      if (!isSlow(load.times, pool)) this.#slowSince.delete(pool.name)
      else if (!this.#slowSince.has(pool.name)) this.#slowSince.set(pool.name, now)
      this.#measure(pool, load, view, now)
      const watch = this.#outages.getOrInsertComputed(pool.name, () => new OutageWatch())
      watch.observe({ ...trafficOf(pool.service, balancers), isOverloaded: isOverloaded(load.times) }, now)
    }
  }

  #measure(pool: PoolRow, load: ServiceLoad, view: FleetView, now: number): void {
    const own = view.machines.filter(one => one.pool === pool.name && load.nodes.includes(one.name))
    const machines = weightOf(own.filter(one => !isLeaving(one) && one.spare !== true))
    this.#overloadOf(pool.name).observe(load.times, machines, now)
    this.#loads.of(pool, view).meter.observe(
      {
        waits: this.#waitsOf(pool, load),
        routes: load.routes,
        capacities: view.capacities,
        sentAway: load.sentAway,
        machines,
        outside: load.nodes.length - own.length,
        startMs: usualStartMs(pool, view.machines) ?? START_MS
      },
      pool,
      now
    )
  }

  #waitsOf({ name }: PoolRow, { times }: ServiceLoad): Waits {
    const beforeOverload = this.#overloadOf(name).before
    return {
      ...times,
      slowSince: this.#slowSince.get(name) ?? null,
      growth: this.#growth.get(name) ?? null,
      ...(beforeOverload && { beforeOverload })
    }
  }

  #overloadOf(pool: string): OverloadWatch {
    const watch = this.#overloads.getOrInsertComputed(pool, () => new OverloadWatch())
    return watch
  }

  /** The load of the service of a pool; why it is not known, as text; undefined for a pool without a service. */
  waits(pool: PoolRow, view: FleetView, now: number): Waits | string | undefined {
    if (!hasService(pool)) return undefined
    const load = this.#loadOf(pool, view.balancers, now)
    if (typeof load === 'string') return load
    const { demand } = this.#loads.of(pool, view).meter
    const outage = this.#outages.get(pool.name)?.sign(pool, now)
    return { ...this.#waitsOf(pool, load), ...(demand && { demand }), ...(outage && { outage }) }
  }

  /** Remember the load at which a pool has grown, and its size before an overload. */
  learn(record: RecordedDecision): void {
    const growth = growthIn(record)
    if (growth !== null) this.#growth.set(record.pool, growth)
    if (typeof record.waits === 'object') this.#overloadOf(record.pool).resume(record.waits, record.at)
  }

  /**
   * The connection reports of all nodes. A machine behind a service need not report itself: its connections are the
   * open requests that the balancers count. A ready machine that no balancer lists gets no report.
   */
  addRequests(view: FleetView, now: number): readonly Report[] {
    const { balancers, pools, machines, reports } = view
    const services = new Map(pools.map(({ name, service }) => [name, service]))
    const isKnown = this.#problem(balancers, now) === null
    const serving = machines.filter(one => (services.get(one.pool) ?? '') !== '' || (isKnown && isLeftOver(one, view)))
    const names = new Set(serving.map(({ name }) => name))
    const others = reports.filter(({ node }) => !names.has(node))
    if (!isKnown) return others
    const used = balancers.filter(({ reachable }) => reachable)
    const version = used.map(({ version }) => version).join()
    return [
      ...others,
      ...serving.flatMap(({ name, pool, state }) => {
        // The service of a removed pool is not known any more, so the requests to all services count.
        const service = services.get(pool)
        const open = used
          .flatMap(({ services: served }) => (service === undefined ? Object.values(served) : served[service]))
          .flatMap(report => report?.open[name] ?? [])
        if (open.length === 0 && state === 'ready') return []
        // People may be connected to it as well, for example by ssh.
        const own = reports.find(({ node }) => node === name) ?? { version, active: 0 }
        const active = open.reduce((sum, one) => sum + one, own.active)
        return [{ node: name, version: own.version, active, capacity: 0 }]
      })
    ]
  }

  #loadOf(pool: PoolRow, balancers: readonly Balancer[], now: number): ServiceLoad | string {
    return (
      this.#problem(balancers, now) ??
      serviceLoad(
        pool,
        balancers.filter(({ reachable }) => reachable)
      )
    )
  }

  /** Why nothing can be decided. Balancers that the cluster does not reach are left out. */
  #problem(balancers: readonly Balancer[], now: number): string | null {
    const used = balancers.filter(({ reachable }) => reachable).map(({ node }) => node)
    const late = used.filter(node => this.#reports.current(node, now) === null)
    if (used.length === 0) return 'no node reports response times: hivemind role enable nginx'
    return late.length === 0 ? null : `no current report from ${late.join(', ')}`
  }
}

/**
 * Whether the pool of a machine was removed, and its drain can be judged by the balancers' counts. That is not enough
 * while the machine owes a report of its own connections.
 */
const isLeftOver = ({ name, pool }: MachineRow, { poolNames, nodes, reports }: FleetView): boolean =>
  !poolNames.includes(pool) &&
  (reports.some(({ node }) => node === name) ||
    nodes.some(node => node.name === name && node.reachable && !node.hasConnections))
