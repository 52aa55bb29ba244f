/**
 * Chooses the nodes that new clients get from DNS, among those that have room.
 *
 * Pure. Each node decides for itself, with the numbers that all have published. If they differ for a moment, DNS has
 * some nodes too many or none; in the latter case it offers all that have room.
 */
import type { FeedRow, MemberRow } from '@hivemind/role'
import * as z from 'zod'
import type { Config } from '../config.ts'

/** Topic on which nodes publish how full they are. */
export const SESSIONS = 'ssh-sessions'

const loadSchema = z.object({ used: z.number(), capacity: z.number().min(1), accepting: z.boolean() })
/** Sessions of a node, and whether it has room for more. */
export type Load = z.output<typeof loadSchema>

export const loadOf = (row: FeedRow | undefined): Load | undefined => loadSchema.safeParse(row?.facts['sessions']).data

/** A reachable node with room. */
export interface Candidate extends Omit<Load, 'accepting'> {
  readonly id: string
  readonly isVoter: boolean
  readonly joinedIndex: number
}

/** @param own - the present load of this node */
export function candidatesOf(
  members: readonly MemberRow[],
  published: ReadonlyMap<string, FeedRow>,
  self: string,
  own: Load
): readonly Candidate[] {
  return members.flatMap(({ id, reachable, isVoter = false, joinedIndex = 0 }) => {
    const load = id === self ? own : reachable ? loadOf(published.get(id)) : null
    return load?.accepting === true ? [{ id, used: load.used, capacity: load.capacity, isVoter, joinedIndex }] : []
  })
}

/** Nodes with lower numbers are preferred; those with equal ones are chosen together. */
const RANKS: Readonly<Record<Config['order'], (node: Candidate) => readonly [number, number]>> = {
  any: () => [0, 0],
  'newest-first': ({ joinedIndex }) => [-joinedIndex, 0],
  // In tenths, so that a single client does not change DNS.
  'least-used': ({ used, capacity }) => [Math.floor((used / capacity) * 10), 0],
  // Among equally full nodes the oldest comes first, so that the newest become empty and can be deleted.
  'fill-first': ({ used, capacity, joinedIndex }) => [-used / capacity, joinedIndex]
}

/** A burst may fill a node up to so many times its capacity. */
const OVERLOAD = 1.3
const headroomOf = ({ used, capacity }: Candidate): number => Math.floor(capacity * OVERLOAD) - used

/**
 * DNS spreads a burst of clients evenly over the chosen nodes. So leave out the nodes that their share would overload,
 * unless the remaining nodes could then take even fewer clients.
 */
function withRoomForShare(nodes: readonly Candidate[], room: number): readonly Candidate[] {
  const headrooms = nodes.map(headroomOf).sort((one, other) => other - one)
  const bursts = headrooms.map((headroom, index) => Math.min(room, headroom * (index + 1)))
  const least = headrooms[bursts.lastIndexOf(Math.max(...bursts))] ?? 0
  return nodes.filter(node => headroomOf(node) >= least)
}

/**
 * Voters only get clients when no other node has room, because a busy voter delays the whole cluster.
 *
 * @param room - how many new clients the chosen nodes must have room for
 */
export function chooseCandidates(
  nodes: readonly Candidate[],
  { order, room }: Pick<Config, 'order' | 'room'>
): ReadonlySet<string> {
  const others = nodes.filter(({ isVoter }) => !isVoter)
  const ranked = withRoomForShare(others.length > 0 ? others : nodes, room)
    .map(node => ({ node, rank: RANKS[order](node) }))
    .sort(({ rank: one }, { rank: other }) => one[0] - other[0] || one[1] - other[1])
  const chosen = new Set<string>()
  let free = 0
  let headroom = Infinity
  let last = ''
  for (const { node, rank } of ranked) {
    if (free >= room && chosen.size * headroom >= room && rank.join() !== last) break
    chosen.add(node.id)
    free += node.capacity - node.used
    headroom = Math.min(headroom, headroomOf(node))
    last = rank.join()
  }
  return chosen
}
