/**
 * A small simulated cluster: nodes, connections, frames on their way, the join protocol, pulls and a clock.
 *
 * Nothing happens by itself: a test ticks, delivers and feeds. Effects are performed as in the agent, on disks that
 * write at once. Pure.
 */
import { type NodeId, nodeId, wallMs } from '@hivemind/base'
import { checkInvariants } from '@hivemind/raft'
import {
  type Effect,
  type Framed,
  type Input,
  type JoinMessage,
  type JoinPlan,
  type JoinReply,
  type Kernel,
  type Peer,
  type Stamp,
  stamp,
  step,
  view
} from '../src/index.ts'
import { boot, type Disk, emptyDisk, write } from './disk.ts'
import { type Pull, sourceOf } from './pulls.ts'

/** Something on its way from one node to another. */
export type Packet = { readonly from: NodeId, readonly to: NodeId } & (
  | { readonly kind: 'frame', readonly stamp: Stamp, readonly framed: Framed }
  | { readonly kind: 'join', readonly id: number, readonly message: JoinMessage }
  | { readonly kind: 'reply', readonly id: number, readonly reply: JoinReply }
)

export interface Node {
  readonly id: NodeId
  readonly plan: JoinPlan | null
  kernel: Kernel
  disk: Disk
  up: boolean
  /** Its disk hangs: it writes nothing, and effects that wait for a write are not performed. */
  hangs: boolean
  /** Admitted peers; true for those that it connects to. */
  readonly peers: Map<NodeId, boolean>
  readonly answered: Set<number>
  pull: Pull | null
  /** Only the test feeds its pulls. */
  manual: boolean
}

/** Called with every effect, in order. */
export type Observer = (node: Node, effect: Effect) => void

export class Cluster {
  readonly nodes = new Map<NodeId, Node>()
  network: Packet[] = []
  now = 1_000_000
  leaseReads = false
  /** Pairs that cannot connect, as `a|b` with the smaller first. */
  readonly brokenLinks = new Set<string>()
  /** `one|other`: one is connected to the other, which does not admit it and ignores its frames. */
  readonly oneWayConnections = new Set<string>()
  readonly #observe: Observer
  /** Join requests by the answering node and its number for them: who asked, and the number there. */
  readonly #joinRequests = new Map<string, { readonly to: NodeId, readonly id: number }>()
  #nextJoinRequest = 1

  constructor (observe: Observer) { this.#observe = observe }

  at (id: string): Node {
    const node = this.nodes.get(nodeId(id))
    if (node === undefined) throw new Error(`no node "${id}"`)
    return node
  }

  /** Start a node from a disk. It replaces an earlier one with the same name. */
  begin (id: NodeId, disk: Disk, plan: JoinPlan | null): Node {
    const seed = this.nodes.get(id)?.kernel.prng ?? this.nodes.size + 1
    const { kernel, effects } = boot(id, disk, plan, seed, this.now, this.leaseReads)
    const node: Node = {
      id, plan, kernel, disk, up: true, hangs: false, peers: new Map(), answered: new Set(), pull: null, manual: false
    }
    this.nodes.set(id, node)
    this.#perform(node, effects)
    return node
  }

  crash (node: Node): void {
    node.up = false
    this.network = this.network.filter(packet => packet.from !== node.id && packet.to !== node.id)
    this.connectPeers()
  }

  restart (node: Node): Node { return this.begin(node.id, node.disk, node.plan) }

  /** Change the address of a node, now or for its next start. */
  move (node: Node, address: string): void {
    node.disk.address = address
    if (node.up) this.give(node, { type: 'addresses-changed', boot: ++node.disk.boots, addresses: [address] })
  }

  /** Give a node an input and perform the effects. */
  give (node: Node, input: Input): void {
    if (!node.up) return
    this.#perform(node, step(node.kernel, input))
    if (node.kernel.mode === 'raft') checkInvariants(node.kernel.raft)
  }

  #perform (node: Node, effects: readonly Effect[]): void {
    const done = effects.filter(({ lane }) => lane === 'early' || !node.hangs)
    for (const effect of done) {
      this.#observe(node, effect)
      this.#performOne(node, effect)
    }
    for (const effect of done) {
      const last = effect.type === 'persist' ? effect.entries.at(-1) : undefined
      if (last !== undefined) this.give(node, { type: 'persisted', index: last.index, term: last.term })
    }
  }

  #performOne (node: Node, effect: Effect): void {
    const from = node.id
    switch (effect.type) {
      case 'persist': return write(node.disk, effect)
      case 'send':
        this.network.push({ kind: 'frame', from, to: effect.to, stamp: stamp(node.kernel), framed: effect.framed })
        return
      case 'answer': return this.#answered(node, effect.id)
      case 'peers': return this.#admit(node, effect.peers)
      case 'fence':
        if (effect.quarantine !== undefined) node.disk.quarantined = effect.error
        return
      case 'repaired': node.disk.repair = null; return
      case 'join-request': {
        const to = nodeId(effect.address.slice(0, effect.address.indexOf('.')))
        this.network.push({ kind: 'join', from, to, id: effect.id, message: effect.message })
        return
      }
      case 'join-reply': return this.#replied(node, effect.id, effect.reply)
      case 'pull':
        node.pull = {
          id: effect.pull,
          from: effect.from,
          at: effect.after,
          through: effect.through,
          signers: effect.signers
        }
        return
      case 'stop-pull':
        if (node.pull?.id === effect.pull) node.pull = null
    }
  }

  #answered (node: Node, id: number): void {
    if (node.answered.has(id)) throw new Error(`${node.id} answered #${id} twice`)
    node.answered.add(id)
  }

  #admit (node: Node, peers: readonly Peer[]): void {
    node.peers.clear()
    for (const { id, keep } of peers) node.peers.set(id, keep)
    const { cluster } = node.kernel.control
    if (cluster !== null && node.disk.repair === null) node.disk.acquainted = { cluster: cluster.id, peers }
  }

  #replied (node: Node, id: number, reply: JoinReply): void {
    const question = this.#joinRequests.get(`${node.id} ${id}`)
    if (question === undefined) throw new Error(`${node.id} answered an unknown join request, or one twice`)
    this.#joinRequests.delete(`${node.id} ${id}`)
    this.network.push({ kind: 'reply', from: node.id, to: question.to, id: question.id, reply })
  }

  /** Break or repair the link between two nodes. */
  setLink (names: readonly string[], works: boolean): void {
    const link = [...names].sort().join('|')
    if (works) this.brokenLinks.delete(link)
    else this.brokenLinks.add(link)
    this.connectPeers()
  }

  /** Open and close connections: both nodes admit the other, one of them connects, and the link is not broken. */
  connectPeers (): void {
    const all = [...this.nodes.values()]
    for (const one of all) {
      for (const other of all) {
        if (one.id >= other.id) continue
        const keep = one.peers.get(other.id)
        const kept = other.peers.get(one.id)
        const wanted = keep !== undefined && kept !== undefined && (keep || kept) && one.up && other.up
        const open = wanted && !this.brokenLinks.has(`${one.id}|${other.id}`)
        this.#connect(one, other, open || this.oneWayConnections.has(`${one.id}|${other.id}`))
        this.#connect(other, one, open || this.oneWayConnections.has(`${other.id}|${one.id}`))
      }
    }
  }

  #connect (node: Node, { id: peer, up }: Node, wanted: boolean): void {
    const open = node.kernel.open.has(peer)
    if (wanted && !open) this.give(node, { type: 'opened', peer })
    if (wanted || !open) return
    if (node.pull?.from === peer) this.endPull(node, 'HIVE_NET_CLOSED')
    this.give(node, { type: 'closed', peer })
    if (!up) this.give(node, { type: 'gone', peer })
  }

  /** Deliver a packet. A frame needs a connection, the join protocol only a running node. */
  deliver (packet: Packet): void {
    const to = this.nodes.get(packet.to)
    const { from } = packet
    switch (packet.kind) {
      case 'frame':
        if (to?.up && to.kernel.open.has(from))
          this.give(to, { type: 'frame', from, stamp: packet.stamp, framed: packet.framed })
        return
      case 'reply':
        if (to !== undefined) this.give(to, { type: 'join-answered', id: packet.id, from, reply: packet.reply })
        return
      case 'join': return this.#ask(packet, to)
    }
  }

  #ask ({ from, to, id, message }: Packet & { kind: 'join' }, node: Node | undefined): void {
    const apart = this.brokenLinks.has(from < to ? `${from}|${to}` : `${to}|${from}`)
    if (node === undefined || !node.up || apart) {
      const error = errorLike('HIVE_NET_UNREACHABLE', `${to} does not answer`)
      return this.give(this.at(from), { type: 'join-failed', id, error })
    }
    const number = this.#nextJoinRequest++
    this.#joinRequests.set(`${to} ${number}`, { to: from, id })
    this.give(node, { type: 'join-asked', id: number, from, message })
  }

  /** Deliver until no packet is left. */
  deliverAll (): void {
    for (let left = 10_000; this.network.length > 0; left--) {
      if (left === 0) throw new Error('the nodes never stop sending')
      for (const packet of this.network.splice(0)) this.deliver(packet)
      this.connectPeers()
    }
  }

  tick (node: Node, missed = 0): void { this.give(node, { type: 'tick', now: wallMs(this.now), missed }) }

  /** One tick of all nodes, with everything that follows. */
  tickAll (): void {
    this.now += 20
    for (const node of [...this.nodes.values()]) this.tick(node)
    this.connectPeers()
    this.deliverAll()
    for (const node of this.nodes.values()) if (!node.manual) this.feedPull(node)
    this.deliverAll()
  }

  /** Give a pull new entries of the upstream member, and its status. */
  feedPull (node: Node): void {
    const { pull } = node
    if (pull === null || !this.nodes.has(pull.from) || !node.up) return
    const answering = sourceOf(id => this.at(id).kernel, node.id, pull)
    if (answering === null) return this.endPull(node, 'HIVE_PULL_NO_VOTER')
    const source = this.at(answering)
    const { appliedIndex: commit, leader, ageTicks, degraded } = view(source.kernel)
    const through = Math.min(commit, pull.through === 0 ? commit : pull.through)
    const entries = source.disk.entries.filter(entry => entry.index > pull.at && entry.index <= through)
    pull.at = Math.max(pull.at, through)
    if (entries.length > 0) this.give(node, { type: 'pulled', pull: pull.id, entries })
    if (pull.through > 0 && pull.at >= pull.through) {
      node.pull = null
      return this.give(node, { type: 'pull-ended', pull: pull.id, error: null })
    }
    this.give(node, { type: 'upstream-status', pull: pull.id, commit, leader: leader?.id ?? null, ageTicks, degraded })
  }

  endPull (node: Node, code: string): void {
    const { pull } = node
    node.pull = null
    if (pull !== null)
      this.give(node, { type: 'pull-ended', pull: pull.id, error: errorLike(code, `${pull.from} is gone`) })
  }

  newcomer (id: NodeId, plan: JoinPlan): Node { return this.begin(id, emptyDisk(), plan) }

  /** Tick only this node until it leads. */
  elect (node: Node): void {
    const { kernel } = node
    for (let left = 200; kernel.leadsFrom === 0 || kernel.control.appliedIndex < kernel.leadsFrom; left--) {
      if (left === 0) throw new Error(`${node.id} was not elected`)
      this.tick(node)
      this.connectPeers()
      this.deliverAll()
    }
  }
}

/** An error as another package would make it. */
export const errorLike = (code: string, message: string) =>
  ({ code: code as `HIVE_${string}`, message, hint: '', exit: 1, status: 503, changed: 'no', retry: 'yes' } as const)

