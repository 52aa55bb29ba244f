/**
 * The voters that run but store no entries, for example because their disk hangs or is full. Only the leader can tell;
 * it names them in its heartbeats, and each node passes that on to the members that follow it. Pure.
 */
import type { NodeId } from '@hivemind/base'
import { stalledMembers } from '@hivemind/raft'
import type { Kernel } from '../state.ts'
import { isDegraded } from './known-leader.ts'

/** @returns learners too; none without a quorum */
export function stalledVoters(kernel: Kernel): readonly NodeId[] {
  if (kernel.leadsFrom > 0) return stalledMembers(kernel.raft)
  return isDegraded(kernel) ? [] : kernel.stalled
}
