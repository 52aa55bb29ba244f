/** Tells beforehand what a release cannot do because some hypervisors have no tunnel. Pure. */
import { mayLackTunnels, ONLY_IPV6, type TunnelEnd, tunnelObstacle } from '@hivemind/contracts'
import type { MemberRow } from '@hivemind/role'
import { listed } from '../../lists.ts'
import { networkName } from '../../state/names.ts'
import type { Snapshot } from '../../state/snapshot.ts'
import type { DraftedService } from '../draft.ts'

const LINES_MAX = 4

type Service = Pick<DraftedService, 'name' | 'spec' | 'keeps' | 'replicas'>

/** A replica that has to run on one of these nodes. */
interface Demand {
  readonly service: Service
  readonly nodes: readonly MemberRow[]
}

function firstObstacles(ends: readonly TunnelEnd[]): readonly string[] {
  const found = new Set<string>()
  for (const one of ends.filter(mayLackTunnels)) {
    for (const other of ends.filter(end => !mayLackTunnels(end) || end.id > one.id)) {
      const obstacle = tunnelObstacle(one, other)
      if (obstacle !== null) found.add(obstacle)
      if (found.size === LINES_MAX) return [...found]
    }
  }
  return [...found]
}

export function tunnelNotes(services: readonly Service[], { tunnels }: Snapshot): string[] {
  if (services.every(({ spec }) => spec.networks.length === 0)) return []
  const { leftOut = [], others = [] } = Object.groupBy(tunnels.ends, end =>
    tunnels.isLeftOut(end) ? 'leftOut' : 'others'
  )
  return [
    ...listed(
      'these hypervisors have only IPv6, so they can neither run nor reach replicas',
      leftOut.map(({ name }) => name)
    ),
    ...firstObstacles(others).map(
      obstacle => `${obstacle}; replicas stay on one side, out of reach of balancers on the other`
    )
  ]
}

/** Refuse new revisions whose constraints leave only nodes on which they cannot work. */
export function tunnelRefusals(app: string, services: readonly Service[], snapshot: Snapshot): string[] {
  const { tunnels } = snapshot
  if (tunnels.ends.length === 0) return []
  const refusals: string[] = []
  // By network and set of nodes, so that the many services without constraints count as one.
  const demands = new Map<string, Map<string, Demand>>()
  for (const service of services.filter(({ spec, replicas }) => replicas > 0 && spec.pool === undefined)) {
    const { name, spec, keeps } = service
    const nodes = snapshot.eligibleNodes(spec)
    const [leftOut] = nodes.length > 0 || keeps !== undefined ? [] : snapshot.eligibleNodes({ ...spec, networks: [] })
    if (leftOut !== undefined) refusals.push(`service ${name} has no node: ${leftOut.name} ${ONLY_IPV6}`)
    const choices = spec.runtime?.global ? nodes.filter(node => !snapshot.isLeaving(node)).map(node => [node]) : [nodes]
    for (const network of spec.networks.map(one => networkName(app, one, spec))) {
      const known = demands.get(network) ?? new Map<string, Demand>()
      for (const nodes of choices)
        known.set([keeps === undefined, ...nodes.map(({ id }) => id)].join(), { service, nodes })
      demands.set(network, known)
    }
  }
  const splits = [...demands].flatMap(([network, all]) => splitOf([...all.values()], network, snapshot) ?? [])
  return [...new Set([...refusals, ...splits])].slice(0, LINES_MAX)
}

/** Refuse more replicas of a service that NAT cuts off. A service that does not grow is never the reason. */
export function scaleTunnelRefusals(
  app: string,
  present: ReadonlyArray<Omit<Service, 'keeps'> & { readonly number: number }>,
  counts: ReadonlyMap<string, number>,
  snapshot: Snapshot
): string[] {
  if (snapshot.tunnels.ends.every(end => end.observedAddress === undefined)) return []
  return tunnelRefusals(
    app,
    present.map(({ name, spec, number, replicas: before }) => {
      const replicas = counts.get(name) ?? before
      return { name, spec, replicas, keeps: replicas > before ? undefined : number }
    }),
    snapshot
  )
}

function splitOf(demands: readonly Demand[], network: string, snapshot: Snapshot): string | undefined {
  const obstacleOf = (one: MemberRow, other: MemberRow): string | null =>
    snapshot.tunnels.lastingObstacle(one.id, other.id, snapshot.isEncrypted(network))
  for (const { service, nodes } of demands.filter(({ service }) => service.keeps === undefined)) {
    for (const other of demands) {
      const [from] = nodes
      const [to] = other.nodes
      if (from && to && nodes.every(one => other.nodes.every(node => obstacleOf(one, node) !== null)))
        return (
          `service ${service.name} on ${from.name} would not reach ${other.service.name} on ${to.name}: ` +
          `${obstacleOf(from, to)}. Change their constraints`
        )
    }
  }
  return undefined
}
