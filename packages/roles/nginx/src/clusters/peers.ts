/**
 * A peer is a balancer of another cluster. This file derives from its latest probes whether it can take the requests of
 * a route. Pure.
 */

import type { Cluster } from '../routes/clusters.ts'
import type { Instance } from '../routes/instance.ts'
import type { Probe } from './prober.ts'

/** The number of recent probes by which a peer is judged. */
export const PROBES_KEPT = 5

/** The states of a peer, from the best to the worst. */
const STATES = ['ready', 'overloaded', 'silent', 'this cluster', 'no instance', 'unknown', 'unusable'] as const

export interface Peer extends Instance {
  readonly state: (typeof STATES)[number]
  /** `wayMs` is the round-trip time to the peer, and `ms` the response time of the route in its cluster. */
  readonly wayMs: number
  readonly ms: number
  readonly failure: string
}

/**
 * Judge a peer by its probes. A peer that has only just stopped answering is `silent`, and may still be used, because
 * during an outage of this cluster it is better than no peer.
 *
 * @param probes - the oldest first
 * @param own - the ID of this cluster, which may be in the list, so that all clusters can have the same route
 */
export function peerOf(instance: Instance, probes: readonly Probe[], own: string): Peer {
  const last = probes.at(-1)
  const said = probes.findLast(one => !('failure' in one && one.isSilent))
  const peer = { ...instance, wayMs: 0, ms: 0, failure: last !== undefined && 'failure' in last ? last.failure : '' }
  if (said === undefined) return { ...peer, state: probes.length < PROBES_KEPT ? 'unknown' : 'unusable' }
  if ('failure' in said) return { ...peer, state: 'unusable' }
  // The first probe of a connection includes its handshakes.
  const wayMs = Math.min(...probes.flatMap(one => ('wayMs' in one ? one.wayMs : [])))
  const state =
    said.cluster === own
      ? 'this cluster'
      : said.instances === 0
        ? 'no instance'
        : said !== last
          ? 'silent'
          : said.isOverloaded
            ? 'overloaded'
            : 'ready'
  return { ...peer, state, wayMs, ms: said.ms }
}

export const takesRequests = ({ state }: Pick<Peer, 'state'>): boolean =>
  STATES.indexOf(state) <= STATES.indexOf('silent')

/** The peers that take requests, in the format of `lua/clusters.lua`. */
export const usablePeers = ({ id: cluster }: Cluster, peers: readonly Peer[]): readonly object[] =>
  peers.filter(takesRequests).map(({ id, address, port, wayMs, ms, state }) => ({
    id,
    cluster,
    address,
    port,
    wayMs,
    ms,
    isBusy: state !== 'ready'
  }))

/** Another cluster, as `route show` prints it. */
export interface ClusterState extends Pick<Peer, 'state' | 'wayMs' | 'ms' | 'failure'> {
  readonly url: string
}

/** A cluster has the state of its best peer. */
export function clusterState({ url, host }: Cluster, peers: readonly Peer[]): ClusterState {
  const [best] = peers.toSorted((one, other) => STATES.indexOf(one.state) - STATES.indexOf(other.state))
  if (best === undefined) return { url, state: 'unusable', wayMs: 0, ms: 0, failure: `no address is known for ${host}` }
  return { url, state: best.state, wayMs: Math.round(best.wayMs), ms: Math.round(best.ms), failure: best.failure }
}
