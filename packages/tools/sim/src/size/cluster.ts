/**
 * A cluster of hundreds of whole nodes in one process: each runs the real kernel, with Raft, the applied state, failure
 * detection and feeds. Messages take one tick. Disks are arrays that never fail, and signatures are not cryptographic.
 *
 * Pure. Unlike in ../kernel, a tick costs time for the nodes that have work and not for each pair of nodes.
 */
import { type Index, type NodeId, prng, ticks, index as toIndex, wallMs } from '@hivemind/base'
import type { ControlSnapshot } from '@hivemind/control'
import {
  type Answer,
  clusterStatus,
  type Effect,
  type Input,
  idleTicks,
  type JoinPlan,
  type Kernel,
  stamp,
  startKernel,
  step
} from '@hivemind/kernel'
import type { Entry, HardState } from '@hivemind/raft'
import { unreachable } from '../kernel/connections.ts'
import { toolsOf } from '../kernel/kernel-tools.ts'

export const RELEASE = '0.1.2'
export const TICK_MS = 20
/** Between two dials, and two status messages of a pull. */
const DIAL_TICKS = 10
const STATUS_TICKS = 30

export interface Disk {
  hard: HardState
  readonly log: Entry[]
  commit: Index
  snapshot: ControlSnapshot | null
}

export interface Node {
  readonly id: NodeId
  readonly disk: Disk
  readonly plan: JoinPlan | null
  /** Null while the process is down. */
  kernel: Kernel | null
  boot: number
  /** It neither runs nor answers, and its connections stay open. */
  isFrozen: boolean
  readonly waiting: Input[]
  /** The peers that it keeps a connection to, and those that it has one to. */
  kept: readonly NodeId[]
  readonly links: Set<NodeId>
  pull: { readonly id: number; readonly from: NodeId; readonly through: Index; at: Index; statusAt: number } | null
  skippedTicks: number
  idleTicks: number
}

export interface Cluster {
  readonly seed: number
  tick: number
  readonly nodes: Map<NodeId, Node>
  /** Inputs that arrive in the next tick, at one start of a node. */
  inFlight: Array<{ readonly to: Node; readonly boot: number; readonly input: Input }>
  readonly greetings: Map<number, { readonly node: Node; readonly id: number }>
  readonly answers: Map<number, Answer>
  nextId: number
  /** Why nodes have stopped. */
  readonly fenced: string[]
}

export const addressOf = (id: NodeId): string => `${id}:1`
const nowOf = ({ tick }: Cluster): ReturnType<typeof wallMs> => wallMs(1_000_000 + tick * TICK_MS)

export function addNode(cluster: Cluster, id: NodeId, disk: Disk, plan: JoinPlan | null = null): Node {
  const node: Node = {
    id,
    disk,
    plan,
    kernel: null,
    boot: 0,
    isFrozen: false,
    waiting: [],
    kept: [],
    links: new Set(),
    pull: null,
    skippedTicks: 0,
    idleTicks: 0
  }
  cluster.nodes.set(id, node)
  startNode(cluster, node)
  return node
}

export function startNode(cluster: Cluster, node: Node): void {
  const {
    id,
    plan,
    disk: { hard, log, commit, snapshot }
  } = node
  const started = startKernel({
    self: id,
    name: id,
    version: RELEASE,
    listen: [addressOf(id)],
    seed: prng(cluster.seed * 1_000_003 + cluster.nextId++),
    now: nowOf(cluster),
    boot: ++node.boot,
    tools: toolsOf(id),
    hard,
    snapshot,
    commit,
    repair: null,
    plan,
    entries: log.slice(snapshot?.appliedIndex ?? 0)
  })
  if ('code' in started) throw new Error(`${id} cannot start: ${started.message}`)
  Object.assign(node, { kernel: started.kernel, skippedTicks: 0, idleTicks: 0 })
  for (const effect of started.effects) perform(cluster, node, started.kernel, effect)
}

/** End the process. Its peers notice at once. */
export function killNode(cluster: Cluster, node: Node): void {
  Object.assign(node, { kernel: null, pull: null })
  for (const id of node.links) {
    const peer = cluster.nodes.get(id)
    if (peer === undefined) continue
    peer.links.delete(node.id)
    for (const type of ['closed', 'gone'] as const) send(cluster, peer, { type, peer: node.id })
  }
  node.links.clear()
}

export function send(cluster: Cluster, to: Node, input: Input): void {
  cluster.inFlight.push({ to, boot: to.boot, input })
}

export function runTick(cluster: Cluster): void {
  cluster.tick++
  const arriving = cluster.inFlight
  cluster.inFlight = []
  for (const { to, boot, input } of arriving) if (to.boot === boot && to.kernel !== null) to.waiting.push(input)
  let place = 0
  for (const node of cluster.nodes.values()) {
    place++
    if (node.kernel === null || node.isFrozen) continue
    for (const input of node.waiting.splice(0)) give(cluster, node, input)
    if ((cluster.tick + place) % DIAL_TICKS === 0) dial(cluster, node)
    continuePull(cluster, node)
    if (node.skippedTicks < node.idleTicks) node.skippedTicks++
    else give(cluster, node, { type: 'tick', now: nowOf(cluster) })
  }
}

function give(cluster: Cluster, node: Node, input: Input): void {
  const { kernel, skippedTicks } = node
  if (kernel === null) return
  node.skippedTicks = 0
  const idle: Input[] = skippedTicks === 0 ? [] : [{ type: 'idle', ticks: skippedTicks, now: nowOf(cluster) }]
  for (const one of [...idle, input]) for (const effect of step(kernel, one)) perform(cluster, node, kernel, effect)
  node.idleTicks = idleTicks(kernel)
}

function dial(cluster: Cluster, node: Node): void {
  for (const id of node.kept) {
    const peer = node.links.has(id) ? undefined : cluster.nodes.get(id)
    if (peer?.kernel == null || peer.isFrozen) continue
    if (!peer.kernel.control.members.has(node.id) && !peer.kept.includes(node.id)) continue
    for (const [one, other] of [
      [node, peer],
      [peer, node]
    ] as const) {
      one.links.add(other.id)
      send(cluster, one, { type: 'opened', peer: other.id })
    }
  }
}

function continuePull(cluster: Cluster, node: Node): void {
  const { pull } = node
  const source = pull === null ? undefined : cluster.nodes.get(pull.from)
  if (pull === null || source === undefined || source.isFrozen) return
  const commit = source.kernel?.control.appliedIndex ?? toIndex(0)
  const end = (error: ReturnType<typeof unreachable> | null): void => {
    node.pull = null
    send(cluster, node, { type: 'pull-ended', pull: pull.id, error })
  }
  if (source.kernel === null || commit < pull.at) return end(unreachable(pull.from))
  const last = pull.through === 0 ? commit : toIndex(Math.min(commit, pull.through))
  if (last === pull.at && cluster.tick < pull.statusAt) return
  if (last > pull.at)
    send(cluster, node, { type: 'pulled', pull: pull.id, entries: source.disk.log.slice(pull.at, last) })
  pull.at = last
  pull.statusAt = cluster.tick + STATUS_TICKS
  const { leader, ageTicks, degraded, lagTicks } = clusterStatus(source.kernel)
  const status = { commit, leader: leader?.id ?? null, ageTicks: ticks(ageTicks), degraded, lagTicks }
  send(cluster, node, { type: 'upstream-status', pull: pull.id, ...status })
  if (last === pull.through) end(null)
}

function perform(cluster: Cluster, node: Node, kernel: Kernel, effect: Effect): void {
  switch (effect.type) {
    case 'persist':
      return persist(cluster, node, effect)
    case 'send': {
      const to = node.links.has(effect.to) ? cluster.nodes.get(effect.to) : undefined
      return to && send(cluster, to, { type: 'frame', from: node.id, stamp: stamp(kernel), framed: effect.framed })
    }
    case 'answer':
      return void cluster.answers.set(effect.id, effect.answer)
    case 'take-snapshot':
      node.disk.snapshot = effect.snapshot
      return send(cluster, node, { type: 'snapshot-taken', index: effect.index })
    case 'peers':
      node.kept = effect.peers.filter(({ keep }) => keep).map(({ id }) => id)
      return
    case 'join-request':
      return greet(cluster, node, effect)
    case 'join-reply': {
      const asked = cluster.greetings.get(effect.id)
      cluster.greetings.delete(effect.id)
      return (
        asked && send(cluster, asked.node, { type: 'join-answered', id: asked.id, from: node.id, reply: effect.reply })
      )
    }
    case 'pull':
      node.pull = { id: effect.pull, from: effect.from, through: effect.through, at: effect.after, statusAt: 0 }
      return
    case 'stop-pull':
      if (node.pull?.id === effect.pull) node.pull = null
      return
    case 'fence':
      cluster.fenced.push(`${node.id}: ${effect.error.message}`)
  }
}

function persist(
  cluster: Cluster,
  node: Node,
  { hard, truncateFrom, entries, commit }: Effect & { type: 'persist' }
): void {
  const { disk } = node
  disk.hard = hard ?? disk.hard
  if (truncateFrom !== null) disk.log.splice(truncateFrom - 1)
  for (const entry of entries) disk.log.push(entry)
  disk.commit = toIndex(Math.max(disk.commit, commit))
  for (const { index, term } of entries.slice(-1)) send(cluster, node, { type: 'persisted', index, term })
}

function greet(cluster: Cluster, node: Node, { id, address, message }: Effect & { type: 'join-request' }): void {
  const to = cluster.nodes.get(address.split(':')[0] as NodeId)
  if (to?.kernel == null || to.isFrozen)
    return send(cluster, node, { type: 'join-failed', id, error: unreachable(address) })
  const number = cluster.nextId++
  cluster.greetings.set(number, { node, id })
  send(cluster, to, { type: 'join-asked', id: number, from: node.id, message })
}
