/** What the probes of the balancers of another cluster, the peers, mean for a route. Pure. */
import type { Instance } from '../routes/instance.ts'
import type { Probe } from './prober.ts'
import type { Cluster } from '../routes/clusters.ts'

/** The latest probes that count. */
export const PROBES_KEPT = 5

/** From the best to the worst. */
const STATES = ['ready', 'overloaded', 'silent', 'this cluster', 'no instance', 'unknown', 'unusable'] as const

export interface Peer extends Instance {
  readonly state: typeof STATES[number]
  /** There and back, and what a request takes there. */
  readonly wayMs: number
  readonly ms: number
  readonly failure: string
}

/**
 * One that has just stopped answering is `silent`: in an outage here it is still better than none.
 *
 * @param probes - the latest last
 * @param own - the id of this cluster, so that all clusters can have the same list
 */
export function peerOf (instance: Instance, probes: readonly Probe[], own: string): Peer {
  const [last, said] = [probes.at(-1), probes.findLast(one => !('failure' in one && one.isSilent))]
  const peer = { ...instance, wayMs: 0, ms: 0, failure: last !== undefined && 'failure' in last ? last.failure : '' }
  if (said === undefined) return { ...peer, state: probes.length < PROBES_KEPT ? 'unknown' : 'unusable' }
  if ('failure' in said) return { ...peer, state: 'unusable' }
  // The first probe of a connection includes its handshakes.
  const wayMs = Math.min(...probes.flatMap(one => 'wayMs' in one ? one.wayMs : []))
  const state = said.cluster === own ? 'this cluster' : said.instances === 0 ? 'no instance'
    : said !== last ? 'silent' : said.isOverloaded ? 'overloaded' : 'ready'
  return { ...peer, state, wayMs, ms: said.ms }
}

export const takesRequests = ({ state }: Pick<Peer, 'state'>): boolean =>
  STATES.indexOf(state) <= STATES.indexOf('silent')

/** As `lua/clusters.lua` takes them. */
export const usablePeers = ({ id: cluster }: Cluster, peers: readonly Peer[]): readonly object[] =>
  peers.filter(takesRequests).map(({ id, address, port, wayMs, ms, state }) =>
    ({ id, cluster, address, port, wayMs, ms, isBusy: state !== 'ready' }))

/** Another cluster as people see it. */
export interface ClusterState extends Pick<Peer, 'state' | 'wayMs' | 'ms' | 'failure'> { readonly url: string }

/** That of its best peer. */
export function clusterState ({ url, host }: Cluster, peers: readonly Peer[]): ClusterState {
  const [best] = peers.toSorted((one, other) => STATES.indexOf(one.state) - STATES.indexOf(other.state))
  if (best === undefined) return { url, state: 'unusable', wayMs: 0, ms: 0, failure: `no address is known for ${host}` }
  return { url, state: best.state, wayMs: Math.round(best.wayMs), ms: Math.round(best.ms), failure: best.failure }
}
