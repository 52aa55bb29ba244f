/** Which hypervisors can exchange the packets of guests, as far as NAT and IPv6 decide that. Pure. */
import * as z from 'zod'

/** Both lists together must fit into one fact. */
export const REPORTED_TUNNELS_MAX = 64
const peers = z.array(z.string().max(128)).max(REPORTED_TUNNELS_MAX)

/**
 * What a hypervisor's probes say about tunnels with an end behind NAT, by the ids of its peers. `working` lists only
 * those that need a proof. Absent without such tunnels.
 */
export const nodeTunnels = z.object({ working: peers, failing: peers }).optional().catch(undefined)
export type NodeTunnels = z.output<typeof nodeTunnels>

export interface TunnelEnd {
  readonly id: string
  readonly name: string
  readonly addresses: readonly string[]
  /** The address of its router, while it is behind NAT. */
  readonly observedAddress?: string | undefined
  readonly tunnels?: NodeTunnels
}

type Located = Pick<TunnelEnd, 'observedAddress'>

/** Neither of two such nodes can dial the other, so their tunnel depends on how the routers choose ports. */
export const haveDifferentRouters = ({ observedAddress: one }: Located, { observedAddress: other }: Located): boolean =>
  one !== undefined && other !== undefined && one !== other

/** Nodes on the loopback address share a machine, and need no tunnel. */
export const hasOnlyIpv6 = ({ addresses }: Pick<TunnelEnd, 'addresses'>): boolean =>
  addresses.some(one => /^\[(?!::1\])/.test(one)) && !addresses.some(one => /^[\d.]+:/.test(one))

export const ONLY_IPV6 = 'advertises only IPv6, and tunnels between hypervisors need IPv4'

/** Whether a node can be the cause of an obstacle. Most clusters have no such node, and so need no look at pairs. */
export const mayLackTunnels = (node: Omit<TunnelEnd, 'id' | 'name'>): boolean =>
  node.observedAddress !== undefined || hasOnlyIpv6(node)

/** Why no packet of a guest passes between two hypervisors; null if nothing is known against it. */
export function tunnelObstacle(one: TunnelEnd, other: TunnelEnd, isEncrypted = true): string | null {
  if (one.id === other.id) return null
  const ends = one.name < other.name ? [one, other] : [other, one]
  const withoutIpv4 = ends.find(hasOnlyIpv6)
  if (withoutIpv4 !== undefined) return `${withoutIpv4.name} ${ONLY_IPV6}`
  const hidden = ends.filter(end => end.observedAddress !== undefined).map(({ name }) => name)
  if (hidden.length === 0) return null
  const cause = `${hidden.join(' and ')} ${hidden.length > 1 ? 'are' : 'is'} behind NAT`
  if (!isEncrypted)
    return one.observedAddress === other.observedAddress ? null : `${cause}, which only encrypted networks cross`
  const isListed = (list: 'working' | 'failing'): boolean =>
    one.tunnels?.[list].includes(other.id) === true || other.tunnels?.[list].includes(one.id) === true
  const pair = hidden.length > 1 ? 'them' : ends.map(({ name }) => name).join(' and ')
  if (isListed('failing')) return `${cause}, and no tunnel between ${pair} works`
  const isProven = !haveDifferentRouters(one, other) || isListed('working')
  return isProven ? null : `${cause}, and no tunnel between ${pair} works yet`
}
