/**
 * Tracks the connections that nodes report, and whether each report is current. The clocks of other nodes may be wrong,
 * so the age of a report is counted from its arrival here.
 */

import { freeOf, type Statistic } from '../policy/load-policy.ts'
import { followsConnections, hasService } from '../pool.ts'
import type { FleetView, Report } from '../view.ts'

/** Connections of a node, and when the report arrived. */
interface CurrentReport extends Pick<Report, 'active' | 'capacity' | 'accepting' | 'cpuPercent'> {
  readonly at: number
}
interface Arrival {
  readonly report: Report
  readonly at: number
  readonly isFirst: boolean
}

/** Missed reports after which a node counts as silent. */
const MISSED_MAX = 3
/** If this node was itself paused for so long, it cannot know who was silent, and counts the silence from zero. */
const PAUSE_MS = 60_000
/** An agent that has stopped in order has this long to report again, so that a restart or a reboot buys no machine. */
const RESTART_MS = 180_000

export class ReportLog {
  readonly #periodMs: number
  readonly #arrivals = new Map<string, Arrival>()
  /** When this node began to listen. */
  #startedAt: number | null = null
  /** When each node of the cluster was last reachable with any report, or seen first. */
  #heardAt: ReadonlyMap<string, number> = new Map()
  /** When each agent was first seen stopped, until it reports again. */
  #stoppedAt: ReadonlyMap<string, number> = new Map()
  #updatedAt = 0
  /** When the last pause of this node has ended. A step of its clock looks the same. */
  #resumedAt = 0

  constructor(periodMs: number) {
    this.#periodMs = periodMs
  }

  update({ reports, nodes }: Pick<FleetView, 'reports' | 'nodes'>, now: number): void {
    this.#startedAt ??= now
    for (const report of reports) {
      const before = this.#arrivals.get(report.node)
      if (before?.report.version !== report.version)
        this.#arrivals.set(report.node, { report, at: now, isFirst: before === undefined && now === this.#startedAt })
    }
    const present = new Set(reports.map(({ node }) => node))
    for (const node of this.#arrivals.keys()) if (!present.has(node)) this.#arrivals.delete(node)
    const wasPaused = now - this.#updatedAt > PAUSE_MS + this.#periodMs
    if (wasPaused) this.#resumedAt = now
    const before = wasPaused ? null : this.#heardAt
    this.#heardAt = new Map(
      nodes.map(({ name, reachable }) => [name, reachable && present.has(name) ? now : (before?.get(name) ?? now)])
    )
    this.#stoppedAt = new Map(
      nodes
        .filter(({ name, isStopped }) => isStopped || (this.#stoppedAt.has(name) && this.current(name, now) === null))
        .map(({ name }) => [name, this.#stoppedAt.get(name) ?? now])
    )
    this.#updatedAt = now
  }

  /** For how long a node has been unreachable, or has had no report at all. One that has left the cluster stays so. */
  silentMs(node: string, now: number): number {
    return now - (this.#heardAt.get(node) ?? 0)
  }

  /**
   * The newest report of a node, if it is current. A new holder finds old reports, so it waits for the next one of each
   * node.
   */
  current(node: string, now: number): CurrentReport | null {
    const arrival = this.#arrivals.get(node)
    if (arrival === undefined || arrival.isFirst || now - arrival.at > 1.5 * this.#periodMs) return null
    const {
      report: { node: _node, version: _version, ...load },
      at
    } = arrival
    return { ...load, at }
  }

  /** Age of the newest report; null for none. */
  ageMs(node: string, now: number): number | null {
    const arrivedAt = this.#arrivals.get(node)?.at
    return arrivedAt === undefined ? null : now - arrivedAt
  }

  statistic(node: string, now: number): Statistic {
    const last = Math.max(this.#arrivals.get(node)?.at ?? this.#startedAt ?? now, this.#resumedAt)
    const mayRestart = now < (this.#stoppedAt.get(node) ?? -Infinity) + RESTART_MS
    return this.current(node, now) ?? (now - last > MISSED_MAX * this.#periodMs && !mayRestart ? 'silent' : 'unknown')
  }
}

type Seen = Pick<FleetView, 'pools' | 'poolNames' | 'machines' | 'nodes' | 'balancers' | 'reports'>

/**
 * Makes up reports for the machines of pools that do not scale by connections. Their roles need not report any, so a
 * reachable node counts as a node without connections.
 */
export class Presence {
  /** Names of such pools, also of removed ones while they have machines. */
  #pools: ReadonlySet<string> = new Set()

  /** The reports of all nodes, with those of such machines. */
  addTo({ pools, poolNames, machines, nodes, balancers, reports }: Seen, now: number): readonly Report[] {
    this.#pools = new Set([
      ...pools.filter(pool => !hasService(pool) && !followsConnections(pool)).map(({ name }) => name),
      ...machines.map(({ pool }) => pool).filter(pool => this.#pools.has(pool) && !poolNames.includes(pool))
    ])
    const names = new Set(machines.filter(({ pool }) => this.#pools.has(pool)).map(({ name }) => name))
    const added = nodes
      .filter(({ name }) => names.has(name))
      .flatMap(({ name: node, reachable, hasConnections }) => {
        // The version stops changing when the node is lost, so the report ages from then on.
        const made = { node, version: reachable ? String(now) : 'unreachable', active: 0, capacity: 0 }
        const report = reports.find(report => report.node === node) ?? (hasConnections ? null : made)
        const cpuPercent = balancers.find(balancer => balancer.node === node)?.cpuPercent
        return report === null ? [] : [{ ...report, ...(cpuPercent === undefined ? {} : { cpuPercent }) }]
      })
    return [...reports.filter(({ node }) => !names.has(node)), ...added]
  }
}

/**
 * The free connections on nodes outside all pools, such as voters, which take clients when the machines are full.
 * Reports do not say whose clients a node takes, so its room only counts while one pool follows connections.
 *
 * @returns null while a report is late
 */
export function outsideRoom(
  { pools, machines, nodes, reports }: FleetView,
  statisticOf: (node: string) => Statistic
): number | null {
  if (pools.filter(followsConnections).length !== 1) return 0
  const outside = new Set(nodes.filter(({ reachable }) => reachable).map(({ name }) => name))
  for (const { name } of machines) outside.delete(name)
  const statistics = reports
    .filter(({ node, accepting }) => accepting === true && outside.has(node))
    .map(({ node }) => statisticOf(node))
  if (statistics.includes('unknown')) return null
  return statistics.reduce((sum, one) => sum + (typeof one === 'string' ? 0 : freeOf(one)), 0)
}
