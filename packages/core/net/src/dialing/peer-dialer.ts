/** Keeps peers connected: dials them again, with backoff and jitter, until they answer. */
import { HivemindError, type NodeId } from '@hivemind/base'
import type { Libp2p } from 'libp2p'
import { toMultiaddr } from '../addresses.ts'
import { peerIdOf } from '../connections/admission-gate.ts'
import type { Peer, PeerConnections } from '../connections/peer-connections.ts'
import { yieldToListener } from '../connections/yield-to-listener.ts'
import { errorOf } from '../errors.ts'
import { NET_LIMITS } from '../limits.ts'
import type { NetEvents } from '../net.ts'
import { probeAddresses } from './connect-probe.ts'
import { type DialBackoff, isBusy, recordAttempt, recordFailure, recordUnreachable } from './dial-backoff.ts'
import { dialError } from './dial-errors.ts'

/** The dials of one peer. */
interface Dials extends DialBackoff {
  timer: NodeJS.Timeout | undefined
  dialling: boolean
  dialledAt: number
}

export class PeerDialer {
  readonly #self: NodeId
  readonly #events: NetEvents
  readonly #dials = new Map<NodeId, Dials>()
  /** Unwatched peers that are being dialled, and those that wait for their turn, in order. */
  readonly #unwatched = { dialling: new Set<NodeId>(), waiting: new Map<NodeId, Dials>() }
  #isStartingDials = false
  #node: Libp2p | undefined
  #peers: PeerConnections | undefined
  readonly #stopping = new AbortController()

  constructor(self: NodeId, events: NetEvents) {
    this.#self = self
    this.#events = events
  }

  start(node: Libp2p, peers: PeerConnections): void {
    this.#node = node
    this.#peers = peers
    for (const peer of peers.all()) this.redial(peer)
  }

  stop(): void {
    this.#stopping.abort()
    for (const { timer } of this.#dials.values()) clearTimeout(timer)
    this.#dials.clear()
    this.#unwatched.waiting.clear()
  }

  /** Forget peers that were removed. */
  forgetRemoved(): void {
    for (const [id, { timer, dialling }] of this.#dials) {
      if (this.#peers?.find(id) !== undefined || dialling) continue
      clearTimeout(timer)
      this.#dials.delete(id)
      this.#unwatched.waiting.delete(id)
    }
  }

  /** Schedule a dial of a disconnected peer, if it is to be kept connected. @param isNew - it was just added */
  redial(peer: Peer, isNew = false): void {
    if (this.#node === undefined || this.#stopping.signal.aborted || !this.#isKept(peer)) return
    const dials = this.#dials.get(peer.id) ?? this.#add(peer)
    if (dials.dialling || dials.timer !== undefined || this.#unwatched.waiting.has(peer.id)) return
    if (performance.now() - dials.dialledAt > NET_LIMITS.stableConnectionMs) dials.pauseMs = this.#firstPauseMs(peer)
    if (this.#peers?.isBehindNat(this.#self) === true && !isBusy(dials))
      dials.pauseMs = Math.min(dials.pauseMs, NET_LIMITS.natBackoffMsMax)
    this.#schedule(peer.id, dials, isNew ? NET_LIMITS.newPeerDelayMs : dials.pauseMs)
  }

  #add(peer: Peer): Dials {
    const pauseMs = this.#firstPauseMs(peer)
    const dials: Dials = { timer: undefined, dialling: false, pauseMs, dialledAt: -Infinity, timeouts: 0 }
    this.#dials.set(peer.id, dials)
    return dials
  }

  /** The node with the smaller id dials first, so that two nodes that lose their connection do not make two. */
  #firstPauseMs({ id, refused, options: { watched = true } }: Peer): number {
    if (refused && !watched) return NET_LIMITS.refusedBackoffMs
    return this.#self < id ? 1 : NET_LIMITS.dialBackoffMsMin
  }

  /** The jitter spreads the dials of many nodes to a returning peer. */
  #schedule(id: NodeId, dials: Dials, meanMs: number): void {
    dials.timer = setTimeout(
      () => {
        dials.timer = undefined
        if (this.#peers?.find(id)?.options.watched !== false) return void this.#dial(id, dials)
        this.#unwatched.waiting.set(id, dials)
        void this.#dialWaiting()
      },
      meanMs * (0.5 + Math.random())
    )
  }

  async #dialWaiting(): Promise<void> {
    if (this.#isStartingDials) return
    this.#isStartingDials = true
    const { dialling, waiting } = this.#unwatched
    for (const [id, dials] of waiting) {
      if (dialling.size >= NET_LIMITS.unwatchedDialsMax) break
      waiting.delete(id)
      dialling.add(id)
      void this.#dial(id, dials).finally(() => {
        dialling.delete(id)
        void this.#dialWaiting()
      })
      await yieldToListener()
    }
    this.#isStartingDials = false
  }

  async #dial(id: NodeId, dials: Dials): Promise<void> {
    const peer = this.#peers?.find(id)
    if (peer === undefined || !this.#isKept(peer)) return void this.#dials.delete(id)
    if (peer.open || this.#node === undefined) return
    dials.dialling = true
    recordAttempt(dials)
    try {
      await probeFirst(peer, dials)
      await this.#connect(this.#node, peer, dials)
      if (this.#peers?.isAdmitted(id) !== true) this.#peers?.abort(id, 'the peer is no longer admitted')
    } catch (error) {
      if (peer.refused) dials.pauseMs = Math.max(dials.pauseMs, NET_LIMITS.refusedBackoffMs)
      this.#onFailure(peer, error)
      if (!peer.wasOpen && peer.options.watched !== false) await this.#reportIfGone(peer)
    } finally {
      dials.dialling = false
      dials.dialledAt = performance.now()
    }
    const now = this.#peers?.find(id)
    if (now !== undefined && !now.open) this.redial(now)
  }

  async #connect(node: Libp2p, peer: Peer, dials: Dials): Promise<void> {
    const { id, options } = peer
    const startedAt = performance.now()
    try {
      const signal = AbortSignal.any([AbortSignal.timeout(NET_LIMITS.dialTimeoutMs), this.#stopping.signal])
      await node.dial(
        options.addresses.map(text => toMultiaddr(text, id)),
        { signal }
      )
      dials.timeouts = 0
    } catch (error) {
      recordFailure(dials, performance.now() - startedAt)
      // A voter that has restarted may have hundreds of members that are down. Probes cost far less than dials.
      if (options.watched === false && (error as NodeJS.ErrnoException).code === 'ECONNREFUSED') peer.refused = true
      throw error
    }
  }

  /** A peer that ended before it was ever connected: only a connect probe can tell. */
  async #reportIfGone(peer: Peer): Promise<void> {
    const result = await probeAddresses(peer.options.addresses)
    if (result === 'refused' && !peer.wasOpen && this.#isKept(peer) && !this.#stopping.signal.aborted)
      this.#events.onGone(peer.id)
  }

  #onFailure(peer: Peer, cause: unknown): void {
    if (this.#stopping.signal.aborted || peer.open) return
    const target = `${peer.id} at ${peer.options.addresses.join(', ')}`
    const error = cause instanceof HivemindError ? cause : dialError(cause, target)
    peer.counters.dialsFailed++
    if (peer.dialError === error.message) return // Log it once, not at every attempt.
    peer.dialError = error.message
    this.#events.onLog('info', 'cannot connect to a peer', { peer: peer.id, code: error.code, why: error.message })
  }

  #isKept(peer: Peer): boolean {
    const { keepConnected, admitted, addresses } = peer.options
    const isDialable = addresses.length > 0 && this.#peers?.isBehindNat(peer.id) !== true
    return keepConnected && admitted && isDialable && peer.id !== this.#self
  }
}

/**
 * Probe a peer that refused the last connection, or whose last dial timed out: a probe is cheaper than a dial, and many
 * nodes do this at the same moment.
 *
 * @throws {HivemindError} HIVE_NET_UNREACHABLE if it refuses again; HIVE_NET_TIMEOUT if it does not respond again
 */
async function probeFirst(peer: Peer, dials: Dials): Promise<void> {
  const {
    id,
    refused,
    options: { addresses }
  } = peer
  if (!refused && dials.timeouts === 0) return
  const result = await probeAddresses(addresses)
  const target = `${id} at ${addresses.join(', ')}`
  peer.refused = refused && result === 'refused'
  if (peer.refused)
    throw new HivemindError(errorOf('HIVE_NET_UNREACHABLE', `cannot reach ${target}: connection refused`))
  if (result !== 'no-response' || dials.timeouts === 0) return
  recordUnreachable(dials)
  const message = `no answer from ${target}: its host does not respond`
  throw new HivemindError(errorOf('HIVE_NET_TIMEOUT', message, { changed: 'no' }))
}

/** Connect to the peer at an address, which is not known to be its own. @throws {HivemindError} see `Net.connect` */
export async function connectAddress(
  node: Libp2p,
  peers: PeerConnections,
  address: string
): Promise<NodeId | undefined> {
  try {
    const connection = await node.dial(toMultiaddr(address), { signal: AbortSignal.timeout(NET_LIMITS.dialTimeoutMs) })
    const id = peerIdOf(connection)
    if (peers.isAdmitted(id)) return id
    connection.abort(new Error('the node at this address is not a peer'))
    return undefined
  } catch (error) {
    throw error instanceof HivemindError ? error : dialError(error, address)
  }
}
