/**
 * Connection pruning: closes idle connections that neither end wants to keep, and all but one of several connections to
 * the same peer.
 *
 * Nodes that start together dial each other at the same moment, and send join requests on connections of their own.
 * Each connection takes a third of a megabyte at both ends, and keepalives.
 */
import type { NodeId } from '@hivemind/base'
import type { Connection } from '@libp2p/interface'
import type { Peer, PeerConnections } from '../connections/peer-connections.ts'
import { NET_LIMITS } from '../limits.ts'
import { KEEPALIVE, protocolName } from '../streams.ts'
import { GOSSIPSUB } from './broadcasts.ts'

/** Protocols that continue on another connection without a loss that matters. */
const MOVABLE = [protocolName(KEEPALIVE), GOSSIPSUB]

export class ConnectionPruner {
  readonly #self: NodeId
  readonly #peers: PeerConnections
  /** The frame count of each peer at the last check, and for how many checks it has not changed. */
  readonly #idle = new WeakMap<Peer, { readonly frames: number; readonly checks: number }>()
  /** For how many checks in a row a connection was redundant. */
  readonly #redundant = new WeakMap<Connection, number>()

  constructor(self: NodeId, peers: PeerConnections) {
    this.#self = self
    this.#peers = peers
  }

  /** Called once per keepalive interval. */
  prune(): void {
    for (const peer of this.#peers.all()) {
      const connections = peer.open ? this.#peers.connections(peer.id) : []
      if (this.#isUnwanted(peer)) for (const connection of connections) this.#peers.closeWhenSent(connection)
      else if (connections.length > 1) this.#pruneRedundant(peer, connections)
    }
  }

  #isUnwanted(peer: Peer): boolean {
    const {
      options: { keepConnected, peerKeepsConnected = true },
      counters: { framesSent, framesReceived }
    } = peer
    const frames = framesSent + framesReceived
    const before = this.#idle.get(peer)
    const wanted = keepConnected || peerKeepsConnected || !peer.open || before?.frames !== frames
    this.#idle.set(peer, { frames, checks: wanted ? 0 : (before?.checks ?? 0) + 1 })
    return !wanted && before.checks >= NET_LIMITS.pruneAfterKeepalives
  }

  /** Which connection stays is known only after the peer has sent a frame. */
  #pruneRedundant(peer: Peer, connections: readonly Connection[]): void {
    const sources = [...peer.inbound.values()].map(({ connection }) => connection)
    const receivedOn = new Set(sources.filter(connection => connections.includes(connection)))
    if (receivedOn.size === 0) return
    for (const connection of connections) {
      const redundant = this.#isRedundant(peer, connection, receivedOn)
      const checks = redundant ? (this.#redundant.get(connection) ?? 0) + 1 : 0
      this.#redundant.set(connection, checks)
      if (checks > NET_LIMITS.pruneAfterKeepalives) this.#closeWhenIdle(peer, connection)
    }
  }

  /**
   * Close only after a pause in which we sent nothing. Otherwise the next frame, on another connection, could overtake
   * one that is in flight here, which the peer would then ignore.
   */
  #closeWhenIdle(peer: Peer, connection: Connection): void {
    const { framesSent } = peer.counters
    setTimeout(() => {
      if (peer.counters.framesSent === framesSent) this.#peers.closeWhenSent(connection)
    }, NET_LIMITS.switchPauseMs).unref()
  }

  /**
   * Whether neither end sends on a connection. If each end sends on a different one, the node with the larger id
   * changes to the connection of the other.
   */
  #isRedundant(peer: Peer, connection: Connection, receivedOn: ReadonlySet<Connection>): boolean {
    const hasStreams = connection.streams.some(({ protocol }) => !MOVABLE.includes(protocol))
    if (hasStreams || receivedOn.has(connection)) return false
    return connection !== this.#peers.first(peer.id) || (receivedOn.size === 1 && this.#self > peer.id)
  }
}
