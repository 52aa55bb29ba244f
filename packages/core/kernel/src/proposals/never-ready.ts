/**
 * Members that were never ready: their join was approved, and then they died or were given up. Nothing relied on them,
 * so the token that admitted them gets its use back when they are removed or replaced. The entry says so, because only
 * a node that was there can know it.
 *
 * A member that is ready sends its addresses to all voters and publishes facts about its host. So a voter that has
 * heard neither knows for certain that it was never ready, if it was there all the time: it led since the approval, or
 * it applied the approval when that was new, and has known a leader since.
 *
 * Pure.
 */
import { type Index, type NodeId, TIMES, ticks } from '@hivemind/base'
import {
  admittingToken,
  checkUnderstood,
  type Draft,
  type EntryBodies,
  isTokenSpent,
  type JoinRequest,
  replacedMember
} from '@hivemind/control'
import { factsOf } from '@hivemind/feed'
import { appliedVoters } from '../consensus/applied-configuration.ts'
import { isDegraded } from '../consensus/known-leader.ts'
import type { Kernel } from '../state.ts'

/** A node that was cut off, suspended or started applies what it missed within ten seconds by default. */
export const CATCH_UP_TICKS = ticks(500)

/** A member was admitted. */
export function watchJoin(kernel: Kernel, id: NodeId): void {
  if (kernel.mode === 'raft' && kernel.tick >= kernel.watchesJoinsFrom) kernel.watchedJoins.add(id)
}

/** This node may miss what others see. */
export function stopWatchingJoins(kernel: Kernel): void {
  kernel.watchedJoins.clear()
  kernel.watchesJoinsFrom = ticks(kernel.tick + CATCH_UP_TICKS)
}

/** @param missed - ticks for which the process stood still */
export function joinWatchTick(kernel: Kernel, missed: number): void {
  if (kernel.mode === 'raft' && (isDegraded(kernel) || missed > TIMES.degradedTicks)) stopWatchingJoins(kernel)
}

export function wasNeverReady({ control, leadsFrom, watchedJoins, advertised, feed }: Kernel, id: NodeId): boolean {
  const joinedIndex = control.members.get(id)?.joinedIndex ?? 0
  const isWatched = watchedJoins.has(id) || (leadsFrom > 0 && joinedIndex > leadsFrom)
  return isWatched && !advertised.has(id) && factsOf(feed, id) === null && !appliedVoters(control).includes(id)
}

/** Leader: the body of a removal. */
export const removalOf = (kernel: Kernel, member: NodeId, failed?: Index): EntryBodies['member-removed'] => ({
  member,
  ...(failed !== undefined && { failed }),
  ...(returnsItsUse(kernel, member, 'member-removed') && { neverReady: true })
})

/** Leader: an operator's removal or approval. Whether a member was never ready is not for a client to say. */
export function withReturnedUse(kernel: Kernel, draft: Draft): Draft {
  const { type, body } = draft
  if (type === 'member-removed') {
    const { member, failed } = body as EntryBodies['member-removed']
    return { ...draft, body: removalOf(kernel, member, failed) }
  }
  if (type !== 'join-approved') return draft
  const { request: id, by } = body as EntryBodies['join-approved']
  const request = kernel.control.requests.get(id)
  const returnsUse = request !== undefined && replacesUnready(kernel, request)
  return { ...draft, body: { request: id, by, ...(returnsUse && { neverReady: true }) } }
}

/** Whether a request replaces a member that was never ready, so that its approval returns a use. */
export function replacesUnready(kernel: Kernel, request: Pick<JoinRequest, 'claim' | 'replaces'>): boolean {
  const goes = replacedMember(kernel.control, request)
  return goes !== undefined && returnsItsUse(kernel, goes, 'join-approved')
}

/** Whether there is a use to give back, of a token that still admits nodes, and every member understands it. */
function returnsItsUse(kernel: Kernel, id: NodeId, type: 'member-removed' | 'join-approved'): boolean {
  const { control, now } = kernel
  if (!wasNeverReady(kernel, id) || checkUnderstood(control, { type, body: { neverReady: true } }) !== null)
    return false
  const token = admittingToken(control, id)
  return token !== undefined && !isTokenSpent({ ...token, usesLeft: 1 }, now)
}
