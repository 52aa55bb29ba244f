/** Rules out a fault as a cause, because it began too late, or lies where no packet of the effect passes. Pure. */
import { type DependencyGraph, endsOf, type Fault, isTunnel } from './graph.ts'

/** A hypervisor checks a resting guest once a minute, and its agent collects the result some seconds later. */
const GUEST_NOTICE_MS = 75_000
/** A second probe must confirm a broken path. A node has two paths to each peer, and probes four in five seconds. */
const TUNNEL_NOTICE_MS = { base: 30_000, perNode: 2_500 } as const

/**
 * How long a fault may do harm before its `since`. That is known only for what a node measures at a fixed pace. Others
 * wait for a threshold, or get a new `since` when the holder of their role moves.
 */
function noticeMsOf({ type }: Fault, graph: DependencyGraph): number {
  if (type === 'guest-impaired') return GUEST_NOTICE_MS
  const isOfTunnel = type === 'tunnel-fails' || type === 'network-split'
  return isOfTunnel ? TUNNEL_NOTICE_MS.base + TUNNEL_NOTICE_MS.perNode * graph.nodeCount : Infinity
}

export const beganAfter = (cause: Fault, { since = Infinity }: Fault, graph: DependencyGraph): boolean =>
  (cause.since ?? -Infinity) - noticeMsOf(cause, graph) > since

/**
 * Whether a fault is that of a tunnel which the failing objects do not use. The packets of a network pass between its
 * guests, and from the balancers to them.
 *
 * @param routes - the problems of routes, whose nodes are the balancers at which requests fail
 */
export function isOfUnusedTunnel(
  { object, dependsOn = [] }: Fault,
  networks: readonly string[],
  routes: readonly Fault[],
  graph: DependencyGraph
): boolean {
  const tunnel = [object, ...dependsOn].find(isTunnel)
  const areKnown = routes.every(({ nodes = [], nodeCount = 0 }) => nodeCount > 0 && nodeCount === nodes.length)
  if (tunnel === undefined || !areKnown) return false
  const isInvolved = (node: string): boolean =>
    networks.some(network => graph.hasGuestOn(network, node)) || routes.some(({ nodes }) => nodes?.includes(node))
  return !endsOf(tunnel).every(isInvolved)
}
