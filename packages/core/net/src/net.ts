/**
 * The interface of the network: how frames and bulk data reach peers and come from them. Types only.
 *
 * `libp2p.ts` implements it; the tests in `test/contract/` state what a user of the interface can rely on:
 * 1. Frames of one peer on one protocol arrive in the order in which they were sent, as long as the peer is connected.
 *    When the connection is lost, frames in flight are lost too, and never arrive later.
 * 2. A peer that is not admitted reaches `join` and nothing else. A peer that is no longer admitted is disconnected at
 *    once.
 * 3. `onOpened` and `onClosed` alternate for a peer, beginning with `onOpened`; every frame comes between the two.
 *    `onGone` comes at most once after an `onClosed`, before the next `onOpened`. For a peer that was never connected,
 *    it comes each time that a dial fails.
 * 4. Memory is bounded: frames beyond the send budget are dropped and counted, bulk data waits for its reader.
 */
import type { Duplex } from 'node:stream'
import type { NodeId } from '@hivemind/base'
import type { Identity } from './identity.ts'

/** The protocols of small messages: fire and forget. On the wire they are named `/hivemind/<name>/1`. */
export type FrameProtocol = 'raft' | 'ask' | 'swim' | 'feed'

export const FRAME_PROTOCOLS: readonly FrameProtocol[] = ['raft', 'ask', 'swim', 'feed']

export type Encryption = 'tls' | 'noise'

export interface NetOptions {
  readonly identity: Identity
  /** Where to listen: `127.0.0.1:7400`, `[::1]:7400`, `host.name:7400` or a multiaddr. Port 0 picks a free one. */
  readonly listen: readonly string[]
  /** Encryptions to offer, the preferred one first. Default: `tls`, then `noise`. */
  readonly encryption?: readonly Encryption[]
  /** Interval between keepalives. Default: `NET_LIMITS.keepaliveMs`. */
  readonly keepaliveMs?: number
  /** How long a stranger may stay connected. Default: `NET_LIMITS.strangerTimeoutMs`. */
  readonly strangerTimeoutMs?: number
}

export type LogLevel = 'debug' | 'info' | 'warn'

/** What the network reports. The callbacks of one peer come in order; none comes after `stop()` has resolved. */
export interface NetEvents {
  /** A frame from an admitted peer. The receiver owns the bytes. */
  onFrame(from: NodeId, protocol: FrameProtocol, frame: Uint8Array): void
  /** The first connection of an admitted peer is usable. */
  onOpened(peer: NodeId): void
  /** The last connection of the peer is closed, or the peer is no longer admitted. */
  onClosed(peer: NodeId): void
  /**
   * The process of a watched peer has ended: every address refuses connections. Not called for a peer that does not
   * respond at all.
   */
  onGone(peer: NodeId): void
  /**
   * Any node may send a join request: one frame in, one frame out, at most LIMITS.joinFrameBytesMax each, within
   * `strangerTimeoutMs`. If the promise rejects, the stream is reset and the sender gets no reason.
   */
  onJoinRequest(from: NodeId, frame: Uint8Array, remoteAddress: string): Promise<Uint8Array>
  /** An admitted peer pulls bulk data. The stream ends when the promise settles, with an error if it rejects. */
  onPull(from: NodeId, frame: Uint8Array, stream: BulkWriter): Promise<void>
  /** An admitted peer calls. The answer is sent and ends as in `onPull`. */
  onCall(from: NodeId, frame: Uint8Array, stream: BulkWriter): Promise<void>
  /** An admitted peer has opened a tunnel. Without this function it is closed. */
  onTunnel?(from: NodeId, frame: Uint8Array, tunnel: Duplex): void
  /**
   * A broadcast that an admitted node has signed. Each comes once, if it is not lost; none comes of this node. Without
   * this function they are only forwarded.
   */
  onBroadcast?(origin: NodeId, message: Uint8Array): void
  onLog(level: LogLevel, message: string, fields: Readonly<Record<string, unknown>>): void
}

/** The writing end of a bulk transfer. */
export interface BulkWriter {
  /**
   * Send one frame.
   *
   * @returns when the next one can be written
   * @throws {HivemindError} HIVE_NET_FRAME_SIZE; HIVE_NET_CUT when the reader has gone or does not read
   */
  write(frame: Uint8Array): Promise<void>
  /** Aborted when the reader has gone. */
  readonly signal: AbortSignal
}

export interface PeerOptions {
  readonly id: NodeId
  /** Addresses to dial, in order of preference, written as in `listen`. */
  readonly addresses: readonly string[]
  /** Whether the peer reaches more than `join`. */
  readonly admitted: boolean
  /** Keep the peer connected: redial it with backoff until it answers. Only for admitted peers. */
  readonly keepConnected: boolean
  /** Whether the peer keeps us connected. If neither does, an idle connection is closed. Default: true. */
  readonly peerKeepsConnected?: boolean
  /**
   * Whether to find out at once, by a connect probe, if the process of the peer has ended. Default: true. Set it only
   * where the answer matters: fifty nodes that probe one address at the same moment delay those that have to decide.
   */
  readonly watched?: boolean
}

/** Counts since the start. */
export interface PeerCounters {
  framesSent: number
  bytesSent: number
  framesReceived: number
  bytesReceived: number
  /** Frames that `send` dropped: not connected, over budget, or of an invalid size. */
  framesDropped: number
  /** Inbound streams reset, and frames ignored, because the peer is not admitted. */
  streamsRefused: number
  /** Inbound frames of an invalid size. */
  framesRefused: number
  dialsFailed: number
}

export interface PeerStatus {
  readonly id: NodeId
  readonly admitted: boolean
  readonly connected: boolean
  readonly remoteAddress?: string
  /** The last measured round trip, in milliseconds. */
  readonly rttMs?: number
  /** Why the last dial failed, until one succeeds. */
  readonly dialError?: string
  /** Why its advertised addresses cannot be reached, although it is connected. */
  readonly addressError?: string
  readonly counters: Readonly<PeerCounters>
}

/** A join request, or what makes it for a peer whose identity is proved. */
export type JoinFrame = Uint8Array | ((peer: NodeId) => Uint8Array)

export interface JoinResponse {
  /** The node that answered, proven by the handshake. */
  readonly from: NodeId
  readonly reply: Uint8Array
}

export interface Net {
  readonly self: NodeId
  /**
   * Listen, and dial the peers. Can be started once; later calls wait for the first.
   *
   * @throws {HivemindError} HIVE_NET_LISTEN, HIVE_NET_ADDRESS; nothing listens then
   */
  start(): Promise<void>
  /**
   * Listen at these addresses instead, now or with the next `start`, and open all connections again: those from an
   * address that this machine no longer has are dead.
   *
   * @throws {HivemindError} HIVE_NET_LISTEN, HIVE_NET_ADDRESS; the earlier addresses stay in use
   */
  moveTo(listen: readonly string[]): Promise<void>
  stop(): Promise<void>
  /** The addresses that it listens on, as `host:port`. Empty before `start`. */
  addresses(): readonly string[]
  /** Replace the set of peers. A peer that is no longer admitted is disconnected before this returns. */
  setPeers(peers: readonly PeerOptions[]): void
  /**
   * Replace the set of nodes that NAT hides. Such a peer is neither dialled nor probed, since its private address may
   * be that of another machine here. If this node is among them, it redials sooner, because no peer can.
   */
  setBehindNat(nodes: ReadonlySet<NodeId>): void
  /** Whether an admitted peer is connected, or can be within `NET_LIMITS.promptDialMs`. A slower dial goes on. */
  connectsPromptly(to: NodeId, signal: AbortSignal): Promise<boolean>
  /**
   * Queue a frame for a peer. The network owns the bytes from here on.
   *
   * @returns false when it was dropped: not connected, over LIMITS.sendQueueBytesMax, or of an invalid size (counted)
   */
  send(to: NodeId, protocol: FrameProtocol, frame: Uint8Array): boolean
  /**
   * Send a frame over the connection on which the peer's last frame of this protocol arrived. If two processes have the
   * peer's identity, that reaches the newcomer, while `send` reaches the earlier one.
   */
  sendBack(to: NodeId, protocol: FrameProtocol, frame: Uint8Array): void
  /**
   * Connect to the node at an address, whichever it is. The connection stays if it is an admitted peer.
   *
   * @returns the peer; undefined for a stranger
   * @throws {HivemindError} HIVE_NET_UNREACHABLE, HIVE_NET_HANDSHAKE, HIVE_NET_TIMEOUT, HIVE_NET_ADDRESS
   */
  connect(address: string): Promise<NodeId | undefined>
  /**
   * Find out whether a node answers at these addresses. The handshake has to prove its identity.
   *
   * @returns why not; undefined if it does
   */
  findAddressError(id: NodeId, addresses: readonly string[]): Promise<string | undefined>
  /**
   * Send a join request to the node at an address.
   *
   * @param frame - or a function that makes it for the node that answers there. Such a request is only sent to nodes
   *   that check signatures
   * @throws {HivemindError} HIVE_NET_UNREACHABLE, HIVE_NET_HANDSHAKE, HIVE_NET_REFUSED, HIVE_NET_TIMEOUT,
   *   HIVE_NET_ADDRESS, HIVE_NET_FRAME_SIZE
   */
  requestJoin(address: string, frame: JoinFrame, deadlineMs: number): Promise<JoinResponse>
  /**
   * Pull bulk data from a connected peer. The writer waits for a slow reader. Leaving the loop ends the stream.
   *
   * @param small - use the connection that carries everything else: it is there already, and little data delays
   *   nothing. Otherwise the transfer gets a connection of its own.
   * @throws {HivemindError} HIVE_NET_NOT_CONNECTED; HIVE_NET_CUT when the stream ended with an error. Frames yielded
   *   before that are whole and in order.
   */
  pull(from: NodeId, frame: Uint8Array, signal: AbortSignal, small?: boolean): AsyncIterable<Uint8Array>
  /**
   * Send a request to an admitted peer, and read the answer as in `pull`. A peer without a connection is dialled.
   *
   * @param large - the answer is large, and gets a connection of its own if the peer is connected already
   * @throws {HivemindError} HIVE_NET_NOT_CONNECTED, HIVE_NET_UNREACHABLE, HIVE_NET_HANDSHAKE, HIVE_NET_TIMEOUT,
   *   HIVE_NET_UNSUPPORTED: it did not get the request. HIVE_NET_CUT: the answer is not complete.
   */
  call(to: NodeId, frame: Uint8Array, signal: AbortSignal, large?: boolean): AsyncIterable<Uint8Array>
  /**
   * Open a stream of bytes in both directions to an admitted peer. Destroying one end closes the other.
   *
   * @param signal - only ends the attempt to open it
   * @throws {HivemindError} as `call`
   */
  tunnel(to: NodeId, frame: Uint8Array, signal: AbortSignal): Promise<Duplex>
  /**
   * Send a message to all admitted nodes that are connected, directly or through others. It may be lost.
   *
   * @returns to how many peers it was sent, which forward it
   */
  broadcast(message: Uint8Array): Promise<number>
  /**
   * Receive broadcasts from now on, at the latest a few seconds after this. Nodes that never call this or `broadcast`
   * receive them while a connected node does.
   */
  joinBroadcasts(): Promise<void>
  /** The peers that were set, in that order. */
  peers(): readonly PeerStatus[]
  /** Counts of all other nodes together. */
  strangers(): Readonly<PeerCounters>
}

export type NetFactory = (options: NetOptions) => (events: NetEvents) => Net
