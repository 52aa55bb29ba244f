/**
 * A voter that is cut off from the leader fetches the committed entries from another voter. Otherwise it would never
 * learn that its roles have moved, and would keep running those that need no lease.
 *
 * Pure. If nobody leads, a voter that reaches a majority does the same, because it may be the only one that can be
 * elected. Raft's candidate catch-up brings it only the entries that the others still have in memory.
 */
import type { NodeId } from '@hivemind/base'
import { hasQuorum } from '@hivemind/raft'
import { appliedConfiguration, appliedVoters } from '../consensus/applied-configuration.ts'
import { leaderOfOthers } from '../consensus/known-leader.ts'
import type { Effects } from '../effect.ts'
import { CUT_OFF_TICKS, isConnected } from '../links/contacts.ts'
import type { Here } from '../message.ts'
import type { Kernel } from '../state.ts'
import { startPull } from './log-follower.ts'

/** Each fetch opens a connection, so there is a pause of 2 s between two. */
const FETCH_PAUSE_TICKS = 100

/** A peer has told who leads, and how much it has applied. */
export function followThroughVoter(kernel: Kernel, from: NodeId, here: Here, effects: Effects): void {
  const { mode, control, contacts, tick, pull, leaderSeenAt, nextPullAt } = kernel
  if (mode !== 'raft' || !appliedVoters(control).includes(from)) return
  if (here.leader !== null) contacts.reportedLeader = { id: here.leader, at: tick }
  const isDue = tick - leaderSeenAt >= CUT_OFF_TICKS && pull === null && tick >= nextPullAt + FETCH_PAUSE_TICKS
  if (!isDue || here.appliedIndex <= control.appliedIndex) return
  const isUseful =
    here.leader === null
      ? hasQuorum(appliedConfiguration(control), id => isConnected(kernel, id))
      : leaderOfOthers(kernel) !== null
  if (isUseful) startPull(kernel, from, 'snapshot', here.appliedIndex, effects)
}
