/** The network over libp2p: creates the parts and connects them. */
import type { Duplex } from 'node:stream'
import { setTimeout as delay } from 'node:timers/promises'
import { HivemindError, LIMITS, type NodeId } from '@hivemind/base'
import type { Connection } from '@libp2p/interface'
import type { Libp2p } from 'libp2p'
import { toMultiaddr, toText } from './addresses.ts'
import { connectionGate, peerIdOf } from './connections/admission-gate.ts'
import { BulkConnections, type Dialer } from './connections/bulk-connections.ts'
import { newCounters } from './connections/counters.ts'
import { frameHandler, transportHandlers } from './connections/frame-receiver.ts'
import { FrameSender } from './connections/frame-sender.ts'
import { PeerConnections } from './connections/peer-connections.ts'
import { TunnelConnections } from './connections/tunnel-connections.ts'
import { AddressCheck, findAddressError } from './dialing/address-check.ts'
import { probeAddresses } from './dialing/connect-probe.ts'
import { connectAddress, PeerDialer } from './dialing/peer-dialer.ts'
import { REVERSE_DIAL, ReverseDials } from './dialing/reverse-dials.ts'
import { StalledConnections } from './dialing/stalled-connections.ts'
import { errorOf } from './errors.ts'
import { checkLength } from './framing.ts'
import { createNode } from './libp2p-node.ts'
import { NET_LIMITS } from './limits.ts'
import {
  FRAME_PROTOCOLS,
  type FrameProtocol,
  type JoinFrame,
  type JoinResponse,
  type Net,
  type NetEvents,
  type NetFactory,
  type NetOptions,
  type PeerCounters,
  type PeerOptions,
  type PeerStatus
} from './net.ts'
import { Broadcasts } from './protocols/broadcasts.ts'
import { notConnected, requestFrames, streamHandler } from './protocols/bulk.ts'
import { call, connectsPromptly, reach } from './protocols/calls.ts'
import { JOIN, joinHandler, requestJoin, SIGNED_JOIN } from './protocols/join-requests.ts'
import { Keepalive } from './protocols/keepalive.ts'
import { openTunnel, tunnelHandler } from './protocols/tunnels.ts'
import { KEEPALIVE, protocolName } from './streams.ts'
import { frameTransport } from './transport/index.ts'

export const libp2pNet: NetFactory = options => events => new Libp2pNet(options, events)

class Libp2pNet implements Net {
  readonly self: NodeId
  readonly #options: NetOptions
  readonly #events: NetEvents
  readonly #peers: PeerConnections
  readonly #dialer: PeerDialer
  readonly #keepalive: Keepalive
  readonly #addressCheck: AddressCheck
  readonly #bulkConnections: BulkConnections
  readonly #tunnelConnections: TunnelConnections
  readonly #stalledConnections: StalledConnections
  readonly #reverseDials: ReverseDials
  readonly #broadcasts: Broadcasts
  #node: Libp2p | undefined
  #listen: readonly string[]
  #starting: Promise<void> | undefined
  #stopping: Promise<void> | undefined

  constructor(options: NetOptions, events: NetEvents) {
    this.self = options.identity.id
    this.#options = options
    this.#listen = options.listen
    this.#events = events
    this.#dialer = new PeerDialer(this.self, events)
    const onOpened = (id: NodeId): void => {
      events.onOpened(id)
      this.#broadcasts.announce(id)
    }
    const onClosed = (id: NodeId): void => {
      events.onClosed(id)
      this.#broadcasts.withdraw(id)
      void this.#reportIfGone(id)
    }
    const strangerTimeoutMs = options.strangerTimeoutMs ?? NET_LIMITS.strangerTimeoutMs
    this.#peers = new PeerConnections({ ...events, onOpened, onClosed }, strangerTimeoutMs, (peer, isNew) => {
      this.#dialer.redial(peer, isNew)
    })
    this.#keepalive = new Keepalive(this.self, this.#peers, events)
    this.#bulkConnections = new BulkConnections(this.#peers)
    this.#tunnelConnections = new TunnelConnections(this.#peers)
    this.#addressCheck = new AddressCheck(this.#peers)
    this.#stalledConnections = new StalledConnections(this.#peers, events)
    this.#reverseDials = new ReverseDials(this.self, this.#peers)
    this.#broadcasts = new Broadcasts(options.identity, this.#peers, events)
  }

  async start(): Promise<void> {
    this.#starting ??= this.#start().catch(error => {
      this.#starting = undefined // The addresses may be usable later.
      throw error
    })
    await this.#starting
  }

  async #start(): Promise<void> {
    const node = await createNode({ ...this.#options, listen: this.#listen }, connectionGate(this.#peers))
    node.addEventListener('connection:open', ({ detail }) => this.#onConnection(detail))
    node.addEventListener('connection:close', ({ detail }) => this.#onDisconnection(node, detail))
    await this.#handleProtocols(node)
    try {
      await node.start()
    } catch (cause) {
      await node.stop()
      throw listenError(this.#listen, cause)
    }
    this.#node = node
    this.#keepalive.start(this.#options.keepaliveMs ?? NET_LIMITS.keepaliveMs)
    this.#dialer.start(node, this.#peers)
    this.#addressCheck.start(node)
  }

  async moveTo(listen: readonly string[]): Promise<void> {
    const added = listen.filter(address => !this.#listen.includes(address))
    const dropped = this.#listen.filter(address => !listen.includes(address))
    try {
      // In this order, so that the earlier listeners stay open if a new address cannot be used.
      await this.#node?.listen(added.map(text => toMultiaddr(text)))
      await this.#node?.unlisten(dropped.map(text => toMultiaddr(text)))
    } catch (cause) {
      throw listenError(listen, cause)
    }
    this.#listen = listen
    this.#peers.reconnect()
  }

  stop(): Promise<void> {
    this.#stopping ??= this.#stop()
    return this.#stopping
  }

  async #stop(): Promise<void> {
    const node = this.#node
    this.#node = undefined
    this.#dialer.stop()
    this.#keepalive.stop()
    this.#addressCheck.stop()
    this.#peers.stop()
    await this.#broadcasts.stop()
    await node?.stop()
  }

  addresses(): readonly string[] {
    return [...new Set(this.#node?.getMultiaddrs().map(toText) ?? [])]
  }

  setPeers(peers: readonly PeerOptions[]): void {
    this.#peers.setPeers(peers.filter(peer => peer.id !== this.self))
    this.#dialer.forgetRemoved()
  }

  setBehindNat(nodes: ReadonlySet<NodeId>): void {
    this.#peers.setBehindNat(nodes)
  }

  async connectsPromptly(to: NodeId, signal: AbortSignal): Promise<boolean> {
    return await connectsPromptly(this.#runningNode(), this.#peers, to, signal)
  }

  send(to: NodeId, protocol: FrameProtocol, frame: Uint8Array): boolean {
    const peer = this.#peers.find(to)
    if (peer?.open === true) this.#stalledConnections.frameSent(peer)
    return this.#peers.sender(to, protocol)?.send(frame) ?? false
  }

  sendBack(to: NodeId, protocol: FrameProtocol, frame: Uint8Array): void {
    const connection = this.#peers.find(to)?.inbound.get(protocol)?.connection
    const whileOpen = (): Connection | undefined => (connection?.status === 'open' ? connection : undefined)
    new FrameSender(protocol, whileOpen, this.#peers.counters(to)).send(frame)
  }

  async connect(address: string): Promise<NodeId | undefined> {
    return await connectAddress(this.#runningNode(), this.#peers, address)
  }

  async findAddressError(id: NodeId, addresses: readonly string[]): Promise<string | undefined> {
    return await findAddressError(this.#runningNode(), this.#peers, id, addresses)
  }

  async requestJoin(address: string, frame: JoinFrame, deadlineMs: number): Promise<JoinResponse> {
    return await requestJoin(this.#runningNode(), this.#peers, address, frame, deadlineMs)
  }

  async *pull(from: NodeId, frame: Uint8Array, signal: AbortSignal, small = false): AsyncIterable<Uint8Array> {
    checkLength(frame.byteLength, LIMITS.frameBytesMax)
    signal.throwIfAborted()
    const peer = this.#peers.find(from)
    if (peer?.open !== true) throw notConnected(from)
    const { connection, release } = small
      ? this.#bulkConnections.shared(peer)
      : await this.#bulkConnections.acquire(this.#dialerFor(from), peer, signal)
    try {
      if (connection === undefined) throw notConnected(from)
      yield* requestFrames(connection, 'log', frame, signal, peer.counters)
    } finally {
      release()
    }
  }

  async *call(to: NodeId, frame: Uint8Array, signal: AbortSignal, large = false): AsyncIterable<Uint8Array> {
    const node = this.#runningNode()
    const peer = this.#peers.find(to)
    const own =
      large && peer?.open === true ? await this.#bulkConnections.acquire(this.#dialerFor(to), peer, signal) : null
    try {
      yield* call(node, this.#peers, to, frame, signal, own?.connection)
    } finally {
      own?.release()
    }
  }

  async tunnel(to: NodeId, frame: Uint8Array, signal: AbortSignal): Promise<Duplex> {
    const { peer, connection: shared } = await reach(this.#runningNode(), this.#peers, to, signal)
    const { connection = shared, release } = await this.#tunnelConnections.acquire(this.#dialerFor(to), peer, signal)
    try {
      return (await openTunnel(connection, frame, signal, peer.counters)).once('close', release)
    } catch (error) {
      release()
      throw error
    }
  }

  async broadcast(message: Uint8Array): Promise<number> {
    return await this.#broadcasts.send(message)
  }
  async joinBroadcasts(): Promise<void> {
    await this.#broadcasts.join()
  }

  peers(): readonly PeerStatus[] {
    return [...this.#peers.all()].map(({ id, options, open, rttMs, dialError, addressError, counters }) => {
      const address = open ? this.#peers.first(id)?.remoteAddr : undefined
      return {
        id,
        admitted: options.admitted,
        connected: open,
        ...(address === undefined ? {} : { remoteAddress: toText(address) }),
        ...(rttMs === undefined ? {} : { rttMs }),
        ...(dialError === undefined ? {} : { dialError }),
        ...(addressError === undefined || !open ? {} : { addressError }),
        counters: { ...counters }
      }
    })
  }

  strangers(): Readonly<PeerCounters> {
    return { ...newCounters(), ...this.#peers.strangers }
  }

  async #handleProtocols(node: Libp2p): Promise<void> {
    const { streamsMax: maxOutboundStreams, streamsPerProtocolMax: maxInboundStreams, pullsMax, callsMax } = NET_LIMITS
    const limits = { maxInboundStreams, maxOutboundStreams }
    for (const protocol of FRAME_PROTOCOLS)
      await node.handle(protocolName(protocol), frameHandler(protocol, this.#peers, this.#events), limits)
    await node.handle(protocolName(KEEPALIVE), this.#keepalive.handler, limits)
    for (const protocol of [JOIN, SIGNED_JOIN])
      await node.handle(protocolName(protocol), joinHandler(this.#peers, this.#events), { maxInboundStreams: 1 })
    const answering = { log: [this.#events.onPull, pullsMax], call: [this.#events.onCall, callsMax] } as const
    for (const [protocol, [answer, maxInboundStreams]] of Object.entries(answering))
      await node.handle(protocolName(protocol), streamHandler(this.#peers, this.#events, answer), {
        ...limits,
        maxInboundStreams
      })
    const tunnels = { maxInboundStreams: NET_LIMITS.tunnelsMax, maxOutboundStreams: NET_LIMITS.tunnelsMax }
    await node.handle(protocolName('tunnel'), tunnelHandler(this.#peers, this.#events), tunnels)
    await node.handle(REVERSE_DIAL, this.#reverseDials.handler(node, this.#events), limits)
    await this.#broadcasts.start(node)
  }

  #onConnection(connection: Connection): void {
    this.#peers.connected(connection)
    const transport = frameTransport(connection)
    if (transport === undefined) return
    for (const event of ['end', 'error']) transport.once(event, () => this.#peers.markEnded(connection))
    const onKeepalive = (frame: Uint8Array): void => this.#keepalive.receive(connection, frame)
    transport.listen(transportHandlers(connection, this.#peers, this.#events, onKeepalive))
  }

  /** Without this libp2p would remember every stranger that ever connected. */
  #onDisconnection(node: Libp2p, connection: Connection): void {
    if (!this.#peers.disconnected(connection)) return this.#broadcasts.announce(peerIdOf(connection))
    node.peerStore.delete(connection.remotePeer).catch(() => undefined) // It may have been deleted already.
  }

  /**
   * After a peer has closed, find out whether its process has ended. Its listener may be closed a moment after its
   * connections, so an address that accepts is probed again a few times.
   */
  async #reportIfGone(id: NodeId): Promise<void> {
    const { probeRetryMsMin, probeRetryMsMax } = NET_LIMITS
    for (let pauseMs: number = probeRetryMsMin; ; pauseMs *= 2) {
      if ((await probeAddresses(this.#addressesToProbe(id))) === 'refused') break
      if (pauseMs > probeRetryMsMax || this.#addressesToProbe(id).length === 0) return
      await delay(pauseMs, undefined, { ref: false })
    }
    if (this.#node !== undefined && this.#addressesToProbe(id).length > 0) this.#events.onGone(id)
  }

  /** None if the peer is connected again, no longer admitted, not watched, or behind NAT. */
  #addressesToProbe(id: NodeId): readonly string[] {
    const peer = this.#peers.find(id)
    if (peer === undefined || peer.open || peer.options.watched === false || !this.#peers.isAdmitted(id)) return []
    return this.#peers.isBehindNat(id) ? [] : peer.options.addresses
  }

  #dialerFor(peer: NodeId): Dialer {
    return this.#reverseDials.dialerFor(this.#runningNode(), peer)
  }

  #runningNode(): Libp2p {
    if (this.#node !== undefined) return this.#node
    throw new HivemindError(errorOf('HIVE_NET_STOPPED', 'the network is not running, call start() first'))
  }
}

function listenError(listen: readonly string[], cause: unknown): HivemindError {
  const { message } = cause as Error
  const why = /Error: ([^\n]+)/.exec(message)?.[1] ?? message // libp2p puts the stack into the message.
  return new HivemindError(errorOf('HIVE_NET_LISTEN', `cannot listen on ${listen.join(', ')}: ${why}`), { cause })
}
