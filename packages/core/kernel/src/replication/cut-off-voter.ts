/**
 * A voter that is cut off from the leader fetches the committed entries from another voter. Otherwise it would never
 * learn that its roles have moved, and would keep running those that need no lease. Pure.
 */
import type { NodeId } from '@hivemind/base'
import { appliedVoters } from '../consensus/applied-configuration.ts'
import { leaderOfOthers } from '../consensus/known-leader.ts'
import type { Effects } from '../effect.ts'
import { CUT_OFF_TICKS } from '../links/contacts.ts'
import type { Here } from '../message.ts'
import type { Kernel } from '../state.ts'
import { startPull } from './log-follower.ts'

/** Each fetch opens a connection, so there is a pause of 2 s between two. */
const FETCH_PAUSE_TICKS = 100

/** A peer has told who leads, and how much it has applied. */
export function followThroughVoter (kernel: Kernel, from: NodeId, here: Here, effects: Effects): void {
  const { mode, control, contacts, tick, pull, leaderSeenAt, nextPullAt } = kernel
  if (mode !== 'raft' || here.leader === null || !appliedVoters(control).includes(from)) return
  contacts.reportedLeader = { id: here.leader, at: tick }
  const isDue = tick - leaderSeenAt >= CUT_OFF_TICKS && pull === null && tick >= nextPullAt + FETCH_PAUSE_TICKS
  if (isDue && leaderOfOthers(kernel) !== null && here.appliedIndex > control.appliedIndex)
    startPull(kernel, from, 'snapshot', here.appliedIndex, effects)
}
