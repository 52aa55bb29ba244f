/** Free connections on nodes that are no machines, such as voters. Clients get there when the machines are full. */
import { followsConnections } from '../pool.ts'
import type { FleetView } from '../view.ts'
import { freeOf, type Statistic } from './policy.ts'

/**
 * Reports do not say whose clients a node takes, so its room only counts while one pool follows connections.
 *
 * @returns null while a report is late
 */
export function outsideRoom (
  { pools, machines, nodes, reports }: FleetView, statisticOf: (node: string) => Statistic
): number | null {
  if (pools.filter(followsConnections).length !== 1) return 0
  const outside = new Set(nodes.filter(({ reachable }) => reachable).map(({ name }) => name))
  for (const { name } of machines) outside.delete(name)
  const statistics = reports.filter(({ node, accepting }) => accepting === true && outside.has(node))
    .map(({ node }) => statisticOf(node))
  if (statistics.includes('unknown')) return null
  return statistics.reduce((sum, one) => sum + (typeof one === 'string' ? 0 : freeOf(one)), 0)
}
