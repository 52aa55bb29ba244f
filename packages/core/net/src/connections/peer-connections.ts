/**
 * The peers and their connections. A peer is open while it is admitted and has a connection.
 *
 * Strangers are connected too, for a short time: they can send a join request.
 */
import { canonicalIp, type NodeId, nodeId, parsePeerAddress } from '@hivemind/base'
import type { Connection } from '@libp2p/interface'
import { splitAddress } from '../addresses.ts'
import { NET_LIMITS } from '../limits.ts'
import type { FrameProtocol, NetEvents, PeerCounters, PeerOptions } from '../net.ts'
import { newCounters } from './counters.ts'
import { FrameSender } from './frame-sender.ts'
import { StrangerConnections } from './stranger-connections.ts'

/** Where frames of one protocol come from: a stream, or the frame transport of a connection. */
export interface FrameSource {
  readonly connection: Connection
  /** The peer continues on a newer one. Frames that still arrive here must be ignored. */
  supersede(): void
}

export interface Peer {
  readonly id: NodeId
  options: PeerOptions
  /** Changes together with `onOpened` and `onClosed`. */
  open: boolean
  readonly counters: PeerCounters
  /** Created by the first frame: a node knows thousands of peers and sends to a few. */
  readonly senders: Partial<Record<FrameProtocol, FrameSender>>
  readonly inbound: Map<FrameProtocol, FrameSource>
  rttMs: number | undefined
  /** It closed, or refused the last connection: probe it before the next dial. */
  refused: boolean
  wasOpen: boolean
  dialError: string | undefined
  /** The advertised addresses that were checked last, and why they cannot be reached. */
  checkedAddresses: readonly string[] | undefined
  addressError: string | undefined
  /** The number of the last `setPeers` that contained it. */
  revision: number
}

/** Called for a peer without a connection. `isNew` is true if it was added to a set that was not empty. */
export type OnDisconnected = (peer: Peer, isNew: boolean) => void

const hostOf = ({ remoteAddr }: Connection): string => splitAddress(remoteAddr.toString()).host

/** None for an invalid address, which the dialer reports. */
function advertisedHost(address: string): string[] {
  try {
    return [canonicalIp(parsePeerAddress(address).host)]
  } catch {
    return []
  }
}

export class PeerConnections {
  readonly strangers: PeerCounters = newCounters()
  readonly #events: NetEvents
  readonly #peers = new Map<NodeId, Peer>()
  readonly #connections = new Map<NodeId, Set<Connection>>()
  readonly #onDisconnected: OnDisconnected
  readonly #strangerConnections: StrangerConnections
  /** Connections that are being closed. Nothing more is sent on them. */
  readonly #closing = new WeakSet<Connection>()
  /** Connections that the peer has replaced by a newer one. */
  readonly #superseded = new WeakSet<Connection>()
  #behindNat: ReadonlySet<NodeId> = new Set()
  /** Computed when it is needed, because the peers change more often than connections arrive. */
  #memberHosts: ReadonlySet<string> | undefined
  #stopped = false
  #revision = 0

  constructor(events: NetEvents, strangerTimeoutMs: number, onDisconnected: OnDisconnected) {
    this.#events = events
    this.#strangerConnections = new StrangerConnections(strangerTimeoutMs, ({ remotePeer }) =>
      this.isAdmitted(nodeId(remotePeer.toString()))
    )
    this.#onDisconnected = onDisconnected
  }

  all(): IterableIterator<Peer> {
    return this.#peers.values()
  }
  find(id: NodeId): Peer | undefined {
    return this.#peers.get(id)
  }
  isAdmitted(id: NodeId): boolean {
    return this.#peers.get(id)?.options.admitted === true
  }
  isBehindNat(id: NodeId): boolean {
    return this.#behindNat.has(id)
  }
  counters(id: NodeId): PeerCounters {
    return this.#peers.get(id)?.counters ?? this.strangers
  }

  /** The sender of a protocol to a peer. Undefined for an unknown peer. */
  sender(id: NodeId, protocol: FrameProtocol): FrameSender | undefined {
    const peer = this.#peers.get(id)
    if (peer === undefined) return undefined
    const connection = (): Connection | undefined => (this.isAdmitted(id) ? this.first(id) : undefined)
    peer.senders[protocol] ??= new FrameSender(protocol, connection, peer.counters)
    return peer.senders[protocol]
  }

  /** The open connections of a peer, oldest first. */
  connections(id: NodeId): Connection[] {
    return [...(this.#connections.get(id) ?? [])].filter(connection => this.#isUsable(connection))
  }

  /** The connection that frames to a peer use: the oldest open one. */
  first(id: NodeId): Connection | undefined {
    return this.connections(id)[0]
  }

  #isUsable(connection: Connection): boolean {
    return connection.status === 'open' && !this.#closing.has(connection)
  }

  /** Close a connection after everything has been sent. */
  closeWhenSent(connection: Connection): void {
    this.#closing.add(connection)
    connection.close().catch((error: Error) => connection.abort(error))
  }

  markSuperseded(connection: Connection): void {
    this.#superseded.add(connection)
  }

  /**
   * The frames of a peer come on another connection now. Behind NAT, its router has dropped the earlier one without
   * telling this end, and all that came from its former address. Our frames would be lost there until a keepalive
   * fails.
   */
  closeDroppedByRouter(id: NodeId, earlier: Connection, present: Connection): void {
    if (!this.isBehindNat(id) || earlier === present) return
    for (const connection of this.connections(id))
      if (connection === earlier || hostOf(connection) !== hostOf(present))
        connection.abort(new Error('the router of the peer has dropped this connection'))
  }

  setBehindNat(nodes: ReadonlySet<NodeId>): void {
    const before = this.#behindNat
    this.#behindNat = nodes
    for (const id of before) {
      const peer = this.#peers.get(id)
      if (!nodes.has(id) && peer?.open === false) this.#onDisconnected(peer, false)
    }
  }

  /** Whether an admitted peer advertises this IP address. @param host - in the form of `canonicalIp` */
  isMemberHost(host: string): boolean {
    this.#memberHosts ??= new Set(
      [...this.#peers.values()].flatMap(({ options }) =>
        options.admitted ? options.addresses.flatMap(advertisedHost) : []
      )
    )
    return this.#memberHosts.has(host)
  }

  setPeers(all: readonly PeerOptions[]): void {
    const wasEmpty = this.#peers.size === 0
    const added = new Set<Peer>()
    this.#revision++
    this.#memberHosts = undefined
    for (const options of all) {
      const known = this.#peers.get(options.id)
      const peer = known ?? this.#add(options)
      const { addresses: before } = peer.options
      peer.options = options
      if (before !== options.addresses) this.#closeMoved(peer, before)
      peer.revision = this.#revision
      if (known === undefined) added.add(peer)
    }
    this.#removeOthers()
    for (const peer of this.#peers.values()) {
      this.#refresh(peer)
      if (!peer.open) this.#onDisconnected(peer, !wasEmpty && added.has(peer))
    }
  }

  /**
   * The host of a peer has another address: connections with the earlier one are dead, which a keepalive finds late.
   */
  #closeMoved({ id, options: { addresses } }: Peer, before: readonly string[]): void {
    const hosts = new Set(addresses.map(address => splitAddress(address).host))
    const left = before.map(address => splitAddress(address).host).filter(host => !hosts.has(host))
    for (const connection of left.length === 0 ? [] : this.connections(id))
      if (left.includes(hostOf(connection))) connection.abort(new Error('the peer has moved to another address'))
  }

  #removeOthers(): void {
    const removed = [...this.#peers.values()].filter(peer => peer.revision !== this.#revision)
    for (const peer of removed) this.#peers.delete(peer.id)
    for (const peer of removed) if (peer.options.admitted) this.#disconnect(peer)
  }

  /** The handshake of a connection is complete. */
  connected(connection: Connection): void {
    if (this.#stopped) return connection.abort(new Error('the agent is stopping'))
    const id = nodeId(connection.remotePeer.toString())
    const connections = this.#connections.get(id) ?? new Set()
    this.#connections.set(id, connections.add(connection))
    if (connections.size > NET_LIMITS.connectionsPerPeerMax)
      return connection.abort(new Error('too many connections from one peer'))
    const peer = this.#peers.get(id)
    if (peer?.options.admitted === true) this.#refresh(peer)
    else this.#strangerConnections.add(connection, hostOf(connection))
  }

  /** The peer has closed its end. libp2p may take longer to close the connection. */
  markEnded(connection: Connection): void {
    this.#closing.add(connection)
    const peer = this.#peers.get(nodeId(connection.remotePeer.toString()))
    if (peer !== undefined) this.#refresh(peer)
  }

  /** @returns whether it was the last connection of the peer */
  disconnected(connection: Connection): boolean {
    const id = nodeId(connection.remotePeer.toString())
    const connections = this.#connections.get(id)
    connections?.delete(connection)
    // If another process with the same identity replaced these connections and has ended, the peer has to reconnect.
    for (const other of [...(connections ?? [])])
      if (this.#superseded.has(other)) other.abort(new Error('the connection that replaced this one was closed'))
    const peer = this.#peers.get(id)
    if (peer !== undefined) this.#refresh(peer)
    if (connections !== undefined && connections.size > 0) return false
    this.#connections.delete(id)
    if (peer !== undefined) this.#onDisconnected(peer, false)
    return true
  }

  /** Close every connection, and accept no new one. Calls `onClosed` for each open peer. */
  stop(): void {
    this.#stopped = true
    for (const peer of this.#peers.values()) this.#disconnect(peer)
    for (const id of [...this.#connections.keys()]) this.abort(id, 'the agent is stopping')
  }

  /** Close the connections of all peers, which are then dialled again. */
  reconnect(): void {
    for (const id of [...this.#connections.keys()]) this.abort(id, 'the address of this node has changed')
  }

  abort(id: NodeId, why: string): void {
    for (const connection of [...(this.#connections.get(id) ?? [])]) connection.abort(new Error(why))
  }

  #add(options: PeerOptions): Peer {
    const peer: Peer = {
      id: options.id,
      options,
      open: false,
      counters: newCounters(),
      senders: {},
      inbound: new Map(),
      rttMs: undefined,
      refused: false,
      wasOpen: false,
      dialError: undefined,
      checkedAddresses: undefined,
      addressError: undefined,
      revision: this.#revision
    }
    this.#peers.set(options.id, peer)
    return peer
  }

  /** Update `open`, and report a change. */
  #refresh(peer: Peer): void {
    const open = peer.options.admitted && this.first(peer.id) !== undefined
    if (open === peer.open) return
    if (!open) return this.#close(peer)
    peer.open = true
    peer.wasOpen = true
    peer.refused = false
    peer.dialError = undefined
    this.#events.onOpened(peer.id)
  }

  #close(peer: Peer): void {
    peer.open = false
    peer.refused = true
    peer.rttMs = undefined
    peer.inbound.clear()
    for (const sender of Object.values(peer.senders)) sender.reset()
    this.#events.onClosed(peer.id)
  }

  /** The peer is no longer admitted. `onClosed` comes first, so that no frame follows it. */
  #disconnect(peer: Peer): void {
    if (peer.open) this.#close(peer)
    this.abort(peer.id, 'the peer is no longer admitted')
  }
}
