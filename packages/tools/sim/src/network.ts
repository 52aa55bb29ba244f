/**
 * A network that loses, duplicates, delays, reorders and replays messages, and that can be partitioned in one or both
 * directions.
 *
 * Pure.
 */
import { draw, type NodeId } from '@hivemind/base'
import { percent, permille, pick } from './random.ts'
import { note, type Simulation, tally } from './simulation.ts'

interface Packet<Message> {
  readonly from: NodeId
  readonly to: NodeId
  readonly message: Message
  readonly number: number
}

export interface Network<Message> {
  /** Packets by the tick in which they arrive. */
  readonly flying: Map<number, Array<Packet<Message>>>
  /** Directed links that drop everything, as `from>to`. */
  readonly cuts: Set<string>
  /** Recent packets, for replays. */
  readonly past: Array<Packet<Message>>
  nextNumber: number
  /** The next message of this type is lost, whatever the faults are. */
  loses: string | null
  /** The newest packet that arrived on each link. */
  readonly arrived: Map<string, number>
}

const PAST_MAX = 400

export const network = <Message>(): Network<Message> => ({
  flying: new Map(),
  cuts: new Set(),
  past: [],
  nextNumber: 1,
  loses: null,
  arrived: new Map()
})

export const linkOf = (from: NodeId, to: NodeId): string => `${from}>${to}`

export const isCut = (net: Network<unknown>, from: NodeId, to: NodeId): boolean => net.cuts.has(linkOf(from, to))

/** Send a message, subject to the faults of the simulation. */
export function post<Message extends object>(
  sim: Simulation,
  net: Network<Message>,
  from: NodeId,
  to: NodeId,
  message: Message
): void {
  if (isCut(net, from, to)) return tally(sim, 'messages dropped by partitions')
  if (net.loses !== null && 'type' in message && message.type === net.loses) {
    net.loses = null
    return tally(sim, 'messages lost')
  }
  if (percent(sim, sim.faults.lossPercent)) return tally(sim, 'messages lost')
  const packet = { from, to, message, number: net.nextNumber++ }
  fly(sim, net, packet)
  if (percent(sim, sim.faults.duplicatePercent)) {
    tally(sim, 'messages duplicated')
    fly(sim, net, packet)
  }
  if (sim.faults.replayPermille === 0) return
  net.past.push(packet)
  if (net.past.length > PAST_MAX) net.past.splice(0, PAST_MAX / 2)
}

function fly<Message>(sim: Simulation, net: Network<Message>, packet: Packet<Message>): void {
  const at = sim.tick + 1 + draw(sim, sim.faults.delayTicksMax)
  const due = net.flying.get(at)
  if (due === undefined) net.flying.set(at, [packet])
  else due.push(packet)
}

/** Deliver the packets that arrive in this tick. */
export function arrivals<Message>(
  sim: Simulation,
  net: Network<Message>,
  give: (from: NodeId, to: NodeId, message: Message) => void
): void {
  if (net.past.length > 0 && permille(sim, sim.faults.replayPermille)) {
    fly(sim, net, pick(sim, net.past))
    tally(sim, 'messages replayed')
  }
  const due = net.flying.get(sim.tick)
  net.flying.delete(sim.tick)
  for (const { from, to, message, number } of due ?? []) {
    const link = linkOf(from, to)
    const newest = net.arrived.get(link) ?? 0
    if (number < newest) tally(sim, 'messages reordered')
    else net.arrived.set(link, number)
    give(from, to, message)
  }
}

/** A directed link. */
export type Link = readonly [from: NodeId, to: NodeId]

/**
 * Draw a partition: between two halves, around one node (the leader if possible), or of random links. A one-way
 * partition drops one direction only.
 */
export function drawCuts(
  sim: Simulation,
  ids: readonly NodeId[],
  leader: NodeId | undefined,
  oneWay: boolean
): readonly Link[] {
  const links = ids.flatMap(from => ids.filter(to => to !== from).map((to): Link => [from, to]))
  const how = draw(sim, 4)
  if (how === 3 && oneWay) return links.filter(() => draw(sim, 2) === 0)
  const whole = ids.filter(() => draw(sim, 2) === 0)
  const side = how === 0 ? whole : [how === 1 && leader !== undefined ? leader : pick(sim, ids)]
  const back = draw(sim, 2) === 0
  return links.filter(
    ([from, to]) => side.includes(from) !== side.includes(to) && (!oneWay || side.includes(to) === back)
  )
}

/** Drop everything on these links from now on. */
export function cut(sim: Simulation, net: Network<unknown>, links: readonly Link[]): void {
  for (const [from, to] of links) net.cuts.add(linkOf(from, to))
  note(sim, `partition: ${links.map(link => link.join('>')).join(' ')}`)
}

export function heal(sim: Simulation, net: Network<unknown>): void {
  if (net.cuts.size > 0) note(sim, 'end of the partition')
  net.cuts.clear()
}
