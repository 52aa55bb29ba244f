/**
 * Chooses the connection of a tunnel. Tunnels live long, so they wait for the whole dial of a connection of their own.
 * If that fails, they get only those streams of the shared one that calls, pulls and frames never need.
 */
import { HivemindError } from '@hivemind/base'
import { errorOf } from '../errors.ts'
import { NET_LIMITS } from '../limits.ts'
import { BulkConnections, type Dialer, type Lease } from './bulk-connections.ts'
import type { Peer, PeerConnections } from './peer-connections.ts'

export class TunnelConnections {
  readonly #bulk: BulkConnections
  readonly #onShared = new Set<Pick<Peer, 'id'>>()

  constructor(peers: PeerConnections) {
    this.#bulk = new BulkConnections(peers)
  }

  /** @throws {HivemindError} HIVE_NET_UNREACHABLE; the reason of `signal` */
  async acquire(node: Dialer, peer: Peer, signal: AbortSignal): Promise<Lease> {
    return (await this.#bulk.separate(node, peer, NET_LIMITS.dialTimeoutMs, signal)) ?? this.#share(peer)
  }

  #share(peer: Peer): Lease {
    const { sharedTunnelsMax } = NET_LIMITS
    if ([...this.#onShared].filter(({ id }) => id === peer.id).length >= sharedTunnelsMax) {
      throw new HivemindError(
        errorOf(
          'HIVE_NET_UNREACHABLE',
          `node ${peer.id} accepts no new connection, so only ${sharedTunnelsMax} tunnels to it can be open at a time`
        )
      )
    }
    const place = { id: peer.id }
    this.#onShared.add(place)
    return {
      ...this.#bulk.shared(peer),
      release: () => {
        this.#onShared.delete(place)
      }
    }
  }
}
