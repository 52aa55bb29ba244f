/**
 * Reports for the machines of pools that follow no connections. Their roles need not report any, so a node that the
 * cluster reaches counts as one without connections.
 */
import { followsConnections } from '../pool.ts'
import type { FleetView, Report } from '../view.ts'

type Seen = Pick<FleetView, 'pools' | 'poolNames' | 'machines' | 'nodes' | 'balancers' | 'reports'>

export class Presence {
  /** Names of such pools, also of removed ones while they have machines. */
  #pools: ReadonlySet<string> = new Set()

  /** The reports of all nodes, with those of such machines. */
  addTo ({ pools, poolNames, machines, nodes, balancers, reports }: Seen, now: number): readonly Report[] {
    this.#pools = new Set([
      ...pools.filter(pool => pool.service === '' && !followsConnections(pool)).map(({ name }) => name),
      ...machines.map(({ pool }) => pool).filter(pool => this.#pools.has(pool) && !poolNames.includes(pool))
    ])
    const names = new Set(machines.filter(({ pool }) => this.#pools.has(pool)).map(({ name }) => name))
    const added = nodes.filter(({ name }) => names.has(name)).flatMap(({ name: node, reachable, hasConnections }) => {
      // It ages from the moment at which the node is lost.
      const made = { node, version: reachable ? String(now) : 'unreachable', active: 0, capacity: 0 }
      const report = reports.find(report => report.node === node) ?? (hasConnections ? null : made)
      const cpuPercent = balancers.find(balancer => balancer.node === node)?.cpuPercent
      return report === null ? [] : [{ ...report, ...cpuPercent === undefined ? {} : { cpuPercent } }]
    })
    return [...reports.filter(({ node }) => !names.has(node)), ...added]
  }
}
