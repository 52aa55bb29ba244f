/**
 * Replaces connections that stall after a network failure.
 *
 * TCP doubles the pause between retransmissions while packets are lost (RFC 6298, 5.5): after a failure of ten seconds,
 * a connection may stand still for ten more. Node offers no option against that. So a peer that answers no frame for a
 * second gets a connect probe every second. If its host does not respond and later does, the network works again: the
 * connections from before are closed, and the peer is dialled.
 *
 * The host of a busy or suspended process responds all the time. Such a peer keeps its connections.
 */
import { setTimeout as delay } from 'node:timers/promises'
import type { Peer, PeerConnections } from '../connections/peer-connections.ts'
import { NET_LIMITS } from '../limits.ts'
import type { NetEvents } from '../net.ts'
import { probeAddresses } from './connect-probe.ts'

/** No frame has arrived since the first one was sent at `since`. */
interface Silence {
  readonly framesReceived: number
  since: number
}

export class StalledConnections {
  readonly #peers: PeerConnections
  readonly #events: NetEvents
  readonly #silences = new WeakMap<Peer, Silence>()
  readonly #probed = new Set<Peer>()

  constructor(peers: PeerConnections, events: NetEvents) {
    this.#peers = peers
    this.#events = events
  }

  /** Call it for each frame that is sent to an open peer. */
  frameSent(peer: Peer): void {
    const now = performance.now()
    const { framesReceived } = peer.counters
    const silence = this.#silences.get(peer)
    if (silence?.framesReceived !== framesReceived) this.#silences.set(peer, { framesReceived, since: now })
    else if (now - silence.since > NET_LIMITS.silentPeerMs) void this.#watch(peer, silence)
  }

  async #watch(peer: Peer, silence: Silence): Promise<void> {
    if (this.#peers.isBehindNat(peer.id)) return // It replaces them from its end.
    if (this.#probed.has(peer) || this.#probed.size >= NET_LIMITS.silentPeersProbedMax) return
    const connections = this.#peers.connections(peer.id)
    this.#probed.add(peer)
    const failures = await this.#failedProbes(peer, silence)
    this.#probed.delete(peer)
    silence.since = performance.now() + NET_LIMITS.silentPeerBackoffMs // Some peers have nothing to answer.
    if (!peer.open || failures < NET_LIMITS.silentPeerFailuresMin) return
    this.#events.onLog('info', 'replacing stalled connections after a network failure', { peer: peer.id, failures })
    for (const connection of connections) connection.abort(new Error('stalled after a network failure'))
  }

  /**
   * Probe a silent peer until its host responds.
   *
   * @returns how many probes failed before; 0 if its address never responds although frames arrive, as behind NAT
   */
  async #failedProbes(peer: Peer, { framesReceived }: Silence): Promise<number> {
    for (let failures = 0; peer.open; failures++) {
      // Frames may arrive again on a new connection from the peer, while we still send on the stalled one.
      const isSilent = peer.counters.framesReceived === framesReceived
      if ((await probeAddresses(peer.options.addresses)) !== 'no-response') return failures
      if (!isSilent) return 0
      await delay(NET_LIMITS.silentPeerPauseMs, undefined, { ref: false })
    }
    return 0
  }
}
