/**
 * Keepalive: finds connections that are dead but were never closed, because a cable was pulled or one direction is
 * lost.
 *
 * The end that dialled sends a small frame every few seconds, and the other end returns it. Both count the intervals in
 * which none arrived. They count firings of a timer, not milliseconds: a process that was suspended or busy then sees
 * one missed keepalive, and does not close all of its connections.
 */
import type { NodeId } from '@hivemind/base'
import type { Connection, Stream, StreamHandler } from '@libp2p/interface'
import { admittedPeer, peerIdOf } from '../connections/admission-gate.ts'
import type { Peer, PeerConnections } from '../connections/peer-connections.ts'
import { encodeFrames } from '../framing.ts'
import { NET_LIMITS } from '../limits.ts'
import type { NetEvents } from '../net.ts'
import { KEEPALIVE, onClose, protocolName, readFrames, sendOn } from '../streams.ts'
import { frameTransport } from '../transport/index.ts'
import { ConnectionPruner } from './connection-pruning.ts'

/** A frame is one float: the round trip that the dialling end measured last, so that both ends know it. */
const FRAME_BYTES = 8
const RTT_MS_MAX = 60_000

/** The state of one connection. */
interface KeepaliveState {
  /** Used when the connection has no frame transport. */
  stream: Stream | undefined
  opening: boolean
  /** Whether a keepalive ever arrived. */
  received: boolean
  /** Intervals in a row without one. */
  missed: number
  sentAt: number
  rttMs: number
  /** `framesReceived` of the peer at the last interval. */
  frames: number
  /** How many bytes the connection had received at the last interval. */
  bytes: number
  /** How many were left out in a row because other frames arrived. */
  skipped: number
}

/** Errors of opening a stream that prove that the peer is alive. */
const ANSWERS = new Set(['StreamResetError', 'UnsupportedProtocolError'])

export class Keepalive {
  readonly #peers: PeerConnections
  readonly #events: NetEvents
  readonly #pruner: ConnectionPruner
  readonly #states = new WeakMap<Connection, KeepaliveState>()
  #timer: NodeJS.Timeout | undefined

  constructor(self: NodeId, peers: PeerConnections, events: NetEvents) {
    this.#peers = peers
    this.#events = events
    this.#pruner = new ConnectionPruner(self, peers)
  }

  start(intervalMs: number): void {
    this.#timer = setInterval(() => this.#tick(), intervalMs).unref()
  }
  stop(): void {
    clearInterval(this.#timer)
  }

  /** Handles inbound streams, from peers without a frame transport. */
  readonly handler: StreamHandler = (stream, connection) => {
    if (admittedPeer(stream, connection, this.#peers, this.#events) !== undefined) this.#listen(stream, connection)
  }

  /** A keepalive of an admitted peer arrived: the answer to ours if we dialled, otherwise one to return. */
  receive(connection: Connection, frame: Uint8Array): void {
    if (frame.byteLength !== FRAME_BYTES) return connection.abort(new Error(`a keepalive has ${FRAME_BYTES} bytes`))
    const state = this.#state(connection)
    state.received = true
    state.missed = 0
    const peer = this.#peers.find(peerIdOf(connection))
    if (connection.direction === 'outbound') {
      state.rttMs = performance.now() - state.sentAt
      if (peer !== undefined) peer.rttMs = state.rttMs
      return
    }
    const rttMs = new DataView(frame.buffer, frame.byteOffset).getFloat64(0, true)
    if (peer !== undefined && rttMs > 0 && rttMs < RTT_MS_MAX) peer.rttMs = rttMs
    this.#write(connection, state, frame)
  }

  #tick(): void {
    this.#pruner.prune()
    for (const peer of this.#peers.all()) {
      const connections = peer.open ? this.#peers.connections(peer.id) : []
      for (const connection of connections) this.#check(connection, connections.length === 1 ? peer : null)
    }
  }

  /** @param peer - null if it has several connections, since its frames may then arrive on another one */
  #check(connection: Connection, peer: Peer | null): void {
    const dialled = connection.direction === 'outbound'
    const state = this.#states.get(connection) ?? (dialled ? this.#state(connection) : undefined)
    if (state === undefined) return
    this.#countBytes(connection, state)
    const active = peer !== null && this.#isActive(state, peer)
    if (active && state.received && state.skipped++ < NET_LIMITS.keepalivesSkippedMax) return
    state.skipped = 0
    const { missed } = state
    if (missed >= NET_LIMITS.keepalivesMissedMax) {
      this.#events.onLog('warn', 'closing a dead connection', { peer: peerIdOf(connection), missed })
      return connection.abort(new Error(`missed ${missed} keepalives`))
    }
    state.missed++
    if (!dialled) return
    if (state.stream !== undefined || frameTransport(connection) !== undefined) this.#send(connection, state)
    else if (!state.opening) void this.#open(connection, state)
  }

  /** Any byte proves that a connection works. On a slow link, a keepalive may wait long behind a bulk transfer. */
  #countBytes(connection: Connection, state: KeepaliveState): void {
    const bytes = frameTransport(connection)?.socket.bytesRead ?? 0
    if (bytes > state.bytes) state.missed = 0
    state.bytes = bytes
  }

  /** Whether frames arrived since the last interval. They prove that the peer is alive, without waking it. */
  #isActive(state: KeepaliveState, { counters: { framesReceived } }: Peer): boolean {
    const active = framesReceived > state.frames
    state.frames = framesReceived
    if (active) state.missed = 0
    return active
  }

  #send(connection: Connection, state: KeepaliveState): void {
    const frame = new Uint8Array(FRAME_BYTES)
    new DataView(frame.buffer).setFloat64(0, state.rttMs, true)
    if (state.missed === 1) state.sentAt = performance.now() // Otherwise the answer may belong to an earlier one.
    this.#write(connection, state, frame)
  }

  #write(connection: Connection, { stream }: KeepaliveState, frame: Uint8Array): void {
    const transport = frameTransport(connection)
    if (transport === undefined) {
      if (stream !== undefined) sendOn(stream, encodeFrames([frame], FRAME_BYTES))
    } else if (transport.writable && transport.bufferedBytes < NET_LIMITS.writeAheadBytes) {
      transport.send(KEEPALIVE, [frame])
    }
  }

  async #open(connection: Connection, state: KeepaliveState): Promise<void> {
    state.opening = true
    try {
      const signal = AbortSignal.timeout(NET_LIMITS.streamOpenTimeoutMs)
      const stream = await connection.newStream(protocolName(KEEPALIVE), { signal })
      state.missed = 1
      this.#listen(stream, connection)
      this.#send(connection, state)
    } catch (error) {
      if (ANSWERS.has((error as Error).name)) state.missed = 0
    } finally {
      state.opening = false
    }
  }

  #listen(stream: Stream, connection: Connection): void {
    const state = this.#state(connection)
    state.stream = stream
    onClose(stream, () => {
      if (state.stream === stream) state.stream = undefined
      if (stream.status === 'reset') state.missed = 0 // The peer has not admitted us yet, but it is alive.
    })
    readFrames(
      stream,
      FRAME_BYTES,
      frame => this.receive(connection, frame),
      error => {
        this.#events.onLog('warn', 'a peer sent an invalid keepalive', {
          peer: peerIdOf(connection),
          why: error.message
        })
      }
    )
  }

  #state(connection: Connection): KeepaliveState {
    const state = this.#states.get(connection) ?? {
      stream: undefined,
      opening: false,
      received: false,
      missed: 0,
      sentAt: 0,
      rttMs: 0,
      frames: 0,
      bytes: 0,
      skipped: 0
    }
    this.#states.set(connection, state)
    return state
  }
}
