/**
 * Connections between nodes, and the join requests of nodes that have no connection yet. Pure.
 *
 * A connection opens when both nodes accept each other as peers, and closes when one crashes, is cut off or removes the
 * other. A node that only one side accepts is connected for a while, but its frames are ignored. Each end learns of a
 * close at its own time, and never after the next connection opened.
 */
import { draw, type ErrorDetails, errorFactory, type NodeId } from '@hivemind/base'
import { type Effect, errors, type JoinMessage, type JoinReply, type Peer } from '@hivemind/kernel'
import { isCut } from '../network.ts'
import { between, percent } from '../random.ts'
import { tally } from '../simulation.ts'
import { proofHash } from './kernel-tools.ts'
import { deliver, homeOf, type KernelNode } from './node.ts'
import { type KernelSimulation, schedule } from './simulation.ts'

/** Share of closes after a crash that prove that the process is gone. */
const GONE_PERCENT = 50
/** A node that is not accepted stays connected this long and then comes back. Only its join requests are read. */
const VISIT_TICKS = 250
const AWAY_TICKS = 5

interface End {
  readonly id: NodeId
  /** The process start in which this end believes to be connected; 0 if it does not. */
  boot: number
  closesAt: number
  /** The other side does not accept this node and drops it at this tick; 0 if it is accepted. */
  visitEndsAt: number
  visitsAt: number
}

export interface Link {
  readonly ends: readonly [End, End]
  /** Number of the connection; 0 if there is none. */
  connection: number
  opensAt: number
}

/** The link between two nodes, connected or not. */
export function linkFor(sim: KernelSimulation, one: NodeId, other: NodeId): Link {
  const [low, high] = one < other ? [one, other] : [other, one]
  const key = `${low}|${high}`
  const known = sim.links.get(key)
  if (known !== undefined) return known
  const end = (id: NodeId): End => ({ id, boot: 0, closesAt: 0, visitEndsAt: 0, visitsAt: 0 })
  const link: Link = { ends: [end(low), end(high)], connection: 0, opensAt: 0 }
  sim.links.set(key, link)
  return link
}

export const isOpen = (sim: KernelSimulation, one: NodeId, other: NodeId): boolean =>
  linkFor(sim, one, other).connection > 0

export function updateLinks(sim: KernelSimulation): void {
  const nodes = [...sim.nodes.values()]
  for (const [at, low] of nodes.entries())
    for (const high of nodes.slice(at + 1)) updateLink(sim, linkFor(sim, low.id, high.id), low, high)
}

function updateLink(sim: KernelSimulation, link: Link, low: KernelNode, high: KernelNode): void {
  const [one, another] = link.ends
  const admission = admissionOf(low, high)
  const admitted = admission === 'both'
  const there = isCut(sim.net, low.id, high.id)
  const back = isCut(sim.net, high.id, low.id)
  const isDialable = !sim.dialOnly.has(low.id) || !sim.dialOnly.has(high.id)
  const reach = there || back || !isDialable ? 'none' : admission
  if (visits(sim, link, one, low, reach) || visits(sim, link, another, high, reach)) return
  const usable =
    admitted && isDialable && !(there && back) && ((!there && !back) || (sim.halfOpen && link.connection > 0))
  const living =
    link.connection > 0 &&
    one.boot === low.boot &&
    another.boot === high.boot &&
    low.kernel !== null &&
    high.kernel !== null
  if (link.connection > 0 && !living) link.connection = 0
  if (living && usable) {
    one.closesAt = another.closesAt = 0
    return
  }
  closeEnd(sim, link, one, low, admitted)
  closeEnd(sim, link, another, high, admitted)
  if (!usable || one.boot > 0 || another.boot > 0 || !(dials(sim, low, high) || dials(sim, high, low))) {
    link.opensAt = 0
  } else if (link.opensAt === 0) {
    link.opensAt = sim.tick + between(sim, 1, 5)
  } else if (sim.tick >= link.opensAt && !isPaused(sim, low) && !isPaused(sim, high)) {
    link.connection = sim.nextNumber++
    one.boot = low.boot
    another.boot = high.boot
    deliver(sim, low, { type: 'opened', peer: high.id })
    deliver(sim, high, { type: 'opened', peer: low.id })
  }
}

/** @returns whether the other side has the node connected without accepting it */
function visits(
  sim: KernelSimulation,
  link: Link,
  end: End,
  node: KernelNode,
  reach: NodeId | 'both' | 'none'
): boolean {
  if (end.visitEndsAt === 0) return reach === node.id && beginsVisit(sim, link, end, node)
  if (reach === node.id && end.boot === node.boot && sim.tick < end.visitEndsAt) return true
  end.visitEndsAt = end.visitsAt = 0
  if (reach === 'both' && end.boot === node.boot) becomePeers(sim, link, end)
  return false
}

function beginsVisit(sim: KernelSimulation, link: Link, end: End, node: KernelNode): boolean {
  if (link.connection > 0 || link.ends.some(({ boot: believes }) => believes > 0)) return false
  if (end.visitsAt === 0) end.visitsAt = sim.tick + AWAY_TICKS
  if (sim.tick < end.visitsAt || isPaused(sim, node)) return false
  end.boot = node.boot
  end.visitEndsAt = sim.tick + VISIT_TICKS
  tally(sim, 'connections of rejected peers')
  deliver(sim, node, { type: 'opened', peer: other(link, end).id })
  return true
}

/** The other side accepts the node now: the connection becomes one between peers. */
function becomePeers(sim: KernelSimulation, link: Link, visitor: End): void {
  const host = sim.nodes.get(other(link, visitor).id)
  if (host === undefined) return
  link.connection = sim.nextNumber++
  other(link, visitor).boot = host.boot
  tally(sim, 'rejected peers accepted later')
  deliver(sim, host, { type: 'opened', peer: visitor.id })
}

const other = ({ ends: [one, another] }: Link, end: End): End => (end === one ? another : one)

const admits = ({ peers }: KernelNode, { id }: KernelNode): Peer | undefined => peers.find(peer => peer.id === id)

/** Whether a node knows where another one is. */
const finds = (from: KernelNode, to: KernelNode): boolean =>
  to.address === homeOf(to.id) ||
  from.toldAddresses.includes(to.address) ||
  admits(from, to)?.addresses.includes(to.address) === true

/** A node that nobody can dial is connected only if it wants the connection itself. */
const dials = ({ dialOnly }: KernelSimulation, from: KernelNode, to: KernelNode): boolean =>
  finds(from, to) && !dialOnly.has(to.id) && (!dialOnly.has(from.id) || admits(from, to)?.keep === true)

const isPaused = ({ tick }: KernelSimulation, { disk }: KernelNode): boolean => tick < disk.pausedUntil

/** A side that no longer accepts the other closes at once; other failures are noticed sooner or later. */
function closeEnd(sim: KernelSimulation, link: Link, end: End, node: KernelNode, admitted: boolean): void {
  if (end.boot === 0) return
  if (end.boot !== node.boot || node.kernel === null) {
    end.boot = 0 // The process is gone: there is nobody to tell.
    return
  }
  if (end.closesAt === 0) {
    const soon = !admitted || percent(sim, sim.faults.closeToldPercent)
    end.closesAt = sim.tick + (soon ? between(sim, 0, 2) : between(sim, 20, 120))
  }
  if (sim.tick < end.closesAt) return
  end.boot = 0
  end.closesAt = 0
  link.connection = 0
  tally(sim, 'connections closed')
  const peer = other(link, end).id
  deliver(sim, node, { type: 'closed', peer })
  if (sim.nodes.get(peer)?.kernel === null && percent(sim, GONE_PERCENT)) deliver(sim, node, { type: 'gone', peer })
}

/** Whether both nodes are up and accept each other, or which one wants a connection that the other does not accept. */
function admissionOf(low: KernelNode, high: KernelNode): NodeId | 'both' | 'none' {
  if (low.kernel === null || high.kernel === null) return 'none'
  const to = admits(low, high)
  const back = admits(high, low)
  if (to !== undefined && back !== undefined) return to.keep || back.keep ? 'both' : 'none'
  if (to?.keep === true) return low.id
  return back?.keep === true ? high.id : 'none'
}

/** A join request that waits for its answer. */
export interface JoinRequest {
  readonly node: NodeId
  readonly boot: number
  readonly id: number
}

/** Five seconds. */
const DEADLINE_TICKS = 250

export const errorOf = errorFactory(errors)

export const unreachable = (address: string): ErrorDetails =>
  errorOf('HIVE_JOIN_UNREACHABLE', `no answer from ${address}`)

export function sendJoinRequest(
  sim: KernelSimulation,
  node: KernelNode,
  effect: Effect & { type: 'join-request' }
): void {
  const { address, id } = effect
  const number = sim.nextNumber++
  sim.joinRequests.set(number, { node: node.id, boot: node.boot, id })
  const delay = (): number => 1 + draw(sim, sim.faults.delayTicksMax)
  const target = [...sim.nodes.values()].find(one => one.address === address && !sim.dialOnly.has(one.id))
  const reached = target?.kernel != null && !isCut(sim.net, node.id, target.id) && !isCut(sim.net, target.id, node.id)
  if (!reached)
    return schedule(sim, delay(), () => {
      failJoinRequest(sim, number, address)
    })
  const message = hashedProof(effect.message)
  schedule(sim, delay(), () => {
    if (target.kernel !== null) deliver(sim, target, { type: 'join-asked', id: number, from: node.id, message })
  })
  schedule(sim, DEADLINE_TICKS, () => {
    failJoinRequest(sim, number, address)
  })
}

function hashedProof(message: JoinMessage): JoinMessage {
  if (message.type === 'hello' || message.token === null) return message
  return { ...message, token: { id: message.token.id, secretHash: proofHash(message.token.secretHash) } }
}

export function joinReplied(sim: KernelSimulation, node: KernelNode, number: number, reply: JoinReply): void {
  const door = sim.joinRequests.get(number)
  const from = node.id
  if (door === undefined || isCut(sim.net, from, door.node)) return
  schedule(sim, 1 + draw(sim, sim.faults.delayTicksMax), () => {
    const asker = takeRequester(sim, number)
    if (asker !== undefined) deliver(sim, asker, { type: 'join-answered', id: door.id, from, reply })
  })
}

function failJoinRequest(sim: KernelSimulation, number: number, address: string): void {
  const id = sim.joinRequests.get(number)?.id
  const asker = takeRequester(sim, number)
  if (asker === undefined || id === undefined) return
  tally(sim, 'join requests without an answer')
  deliver(sim, asker, { type: 'join-failed', id, error: unreachable(address) })
}

/** The node that sent the request, if it has not restarted since and has no answer yet. */
function takeRequester(sim: KernelSimulation, number: number): KernelNode | undefined {
  const door = sim.joinRequests.get(number)
  sim.joinRequests.delete(number)
  const asker = door === undefined ? undefined : sim.nodes.get(door.node)
  return asker?.kernel != null && asker.boot === door?.boot ? asker : undefined
}
