/**
 * Broadcasts: messages to all admitted nodes, over libp2p's gossipsub. It is loaded when this node, or a connected one,
 * first uses it.
 *
 * libp2p announces peers to gossipsub after `identify`, which our nodes leave out. So gossipsub gets a registrar of
 * ours, which announces the admitted peers. Every node subscribes to the same topic and forwards its messages.
 */
import { once } from 'node:events'
import { type NodeId, nodeId, RateLimit } from '@hivemind/base'
import type { GossipSub, GossipSubComponents, Message } from '@libp2p/gossipsub'
import type { Startable, StreamHandler, Topology } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import type { Libp2p } from 'libp2p'
import { admittedPeer } from '../connections/admission-gate.ts'
import type { PeerConnections } from '../connections/peer-connections.ts'
import { type Identity, privateKeyOf } from '../identity.ts'
import { NET_LIMITS } from '../limits.ts'
import type { NetEvents } from '../net.ts'

/** The protocol of gossipsub 1.2. */
export const GOSSIPSUB = '/meshsub/1.2.0'
const TOPIC = 'hivemind'

/** A started gossipsub, and what it registered. */
interface Router {
  readonly gossip: GossipSub & Startable
  readonly onStream: StreamHandler
  readonly topology: Topology
}

export class Broadcasts {
  readonly #identity: Identity
  readonly #peers: PeerConnections
  readonly #events: NetEvents
  readonly #rates = new RateLimit<string>(NET_LIMITS.broadcastsOfOrigin)
  #node: Libp2p | undefined
  #loading: Promise<Router> | undefined
  #router: Router | undefined

  constructor(identity: Identity, peers: PeerConnections, events: NetEvents) {
    this.#identity = identity
    this.#peers = peers
    this.#events = events
  }

  async start(node: Libp2p): Promise<void> {
    this.#node = node
    const maxInboundStreams = NET_LIMITS.streamsPerProtocolMax
    await node.handle(GOSSIPSUB, this.#onStream, { maxInboundStreams, maxOutboundStreams: maxInboundStreams })
  }

  async stop(): Promise<void> {
    this.#node = undefined
    await (await this.#loading)?.gossip.stop()
  }

  /** Take part: connected nodes then send us broadcasts, and begin to take part as well. */
  async join(): Promise<void> {
    await this.#load()
  }

  /** @returns to how many peers it was sent, which forward it */
  async send(message: Uint8Array): Promise<number> {
    const router = await this.#load()
    if (router === undefined) return 0
    await this.#findPeer(router.gossip)
    return (await router.gossip.publish(TOPIC, message)).recipients.length
  }

  /** Connected peers answer within a round trip, unless they are all of an earlier release. */
  async #findPeer(gossip: GossipSub): Promise<void> {
    const isConnected = [...this.#peers.all()].some(({ open }) => open)
    if (!isConnected || gossip.getSubscribers(TOPIC).length > 0) return
    const signal = AbortSignal.timeout(NET_LIMITS.broadcastPeerWaitMs)
    await once(gossip, 'subscription-change', { signal }).catch(() => undefined)
  }

  /** A peer is connected, or continues on another connection. */
  announce(id: NodeId): void {
    const connection = this.#peers.isAdmitted(id) ? this.#peers.first(id) : undefined
    if (connection !== undefined) this.#router?.topology.onConnect?.(connection.remotePeer, connection)
  }

  /** A peer has no connection any more, or is no longer admitted. */
  withdraw(id: NodeId): void {
    this.#router?.topology.onDisconnect?.(peerIdFromString(id))
  }

  readonly #onStream: StreamHandler = async (stream, connection) => {
    if (admittedPeer(stream, connection, this.#peers, this.#events) === undefined) return
    const router = await this.#load() // Meanwhile the stream keeps what arrives.
    if (router === undefined || this.#peers.find(nodeId(connection.remotePeer.toString()))?.open !== true)
      return stream.abort(new Error('the peer was disconnected'))
    await router.onStream(stream, connection)
  }

  async #load(): Promise<Router | undefined> {
    if (this.#node === undefined) return undefined
    this.#loading ??= this.#start(this.#node)
    return await this.#loading
  }

  async #start(node: Libp2p): Promise<Router> {
    const { gossipsub, TopicValidatorResult } = await import('@libp2p/gossipsub')
    const registered = { onStream: (() => undefined) as StreamHandler, topology: {} as Topology }
    const registrar = {
      handle: async (_protocol: string, handler: StreamHandler) => {
        registered.onStream = handler
      },
      unhandle: async () => undefined,
      register: async (_protocol: string, topology: Topology) => {
        registered.topology = topology
        return ''
      },
      unregister: () => undefined
    }
    const { peerId, peerStore, logger } = node
    const components = {
      peerId,
      peerStore,
      logger,
      registrar,
      privateKey: privateKeyOf(this.#identity.privateKeyBytes)
    }
    const gossip = gossipsub({
      allowPublishToZeroTopicPeers: true,
      fallbackToFloodsub: false,
      tagMeshPeers: false,
      // Many nodes may share an address, behind a NAT or on a test host.
      scoreParams: { IPColocationFactorWeight: 0 }
    })(components as unknown as GossipSubComponents) as GossipSub & Startable
    gossip.topicValidators.set(TOPIC, (_peer, message) =>
      this.#accepts(message) ? TopicValidatorResult.Accept : TopicValidatorResult.Ignore
    )
    gossip.addEventListener('message', ({ detail }) => {
      if (detail.type === 'signed') this.#events.onBroadcast?.(nodeId(detail.from.toString()), detail.data)
    })
    await gossip.start()
    gossip.subscribe(TOPIC)
    this.#router = { gossip, ...registered }
    for (const { id, open } of this.#peers.all()) if (open) this.announce(id)
    return this.#router
  }

  /** Whether to deliver and forward a message. gossipsub has checked the signature of its origin. */
  #accepts(message: Message): boolean {
    if (message.type !== 'signed' || message.data.byteLength > NET_LIMITS.broadcastBytesMax) return false
    const origin = nodeId(message.from.toString())
    return this.#peers.isAdmitted(origin) && this.#rates.take(origin, performance.now())
  }
}
