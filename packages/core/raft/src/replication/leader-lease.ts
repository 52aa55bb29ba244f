/**
 * The leader lease: while a quorum has granted one, the leader serves reads without a round of heartbeats. Thesis
 * 6.4.1.
 *
 * Pure. Off unless `times.leaseTicks` is set. A heartbeat carries the leader's tick. A follower that returns it grants
 * a lease: for `electionTicksMin` of its own ticks it does not vote for another candidate and does not campaign,
 * whatever other rules allow (a closed connection, thesis 9.6). The leader counts from the tick when it sent the
 * heartbeat, and for at most half as long, so a follower's clock may run twice as fast.
 *
 *  - A grant is not on disk: a node that starts acts as if it had just granted a lease.
 *  - A transfer asks voters to break their grant, and its TimeoutNow may be late: a leader that ever started a transfer
 *    has no lease until its next election.
 *  - Ticks must come from a monotonic clock that is never held up: after a pause the input `clock-jumped` ends all
 *    leases.
 */
import { type NodeId, ticks } from '@hivemind/base'
import { configurationOf } from '../log.ts'
import { hasQuorum } from '../membership/quorum.ts'
import type { LeaderState, Progress, Raft } from '../state.ts'

const usesLeases = ({ times }: Raft): boolean => (times.leaseTicks ?? 0) > 0

/** The tick for a heartbeat that asks for a lease; 0 without leases. */
export const leaseRequest = (raft: Raft, leaderState: LeaderState): number =>
  usesLeases(raft) && leaderState.transfers === 0 ? leaderState.ticks : 0

/** @returns the tick for the reply to a heartbeat; 0 when no lease is granted */
export function grantLease(raft: Raft, requested: number): number {
  if (requested === 0 || !usesLeases(raft)) return 0
  raft.leaseGrantTicks = raft.times.electionTicksMin
  return requested
}

export function recordLeaseGrant(leaderState: LeaderState, progress: Progress, returned: number): void {
  if (returned <= leaderState.ticks) progress.leaseGrantedAt = ticks(Math.max(progress.leaseGrantedAt, returned))
}

/** Whether the leader may serve a read at once. */
export function holdsLease(raft: Raft, leaderState: LeaderState): boolean {
  if (!usesLeases(raft) || leaderState.transfers > 0 || raft.commit < leaderState.firstIndex) return false
  const oldest = leaderState.ticks - (raft.times.leaseTicks ?? 0)
  const hasGranted = (id: NodeId): boolean => {
    const at = leaderState.progress.get(id)?.leaseGrantedAt ?? 0
    return id === raft.self || (at > 0 && at > oldest)
  }
  return hasQuorum(configurationOf(raft.log), hasGranted)
}

/** Time passed without ticks: all grants may be over, also those still on their way. */
export function expireLease({ times }: Raft, leaderState: LeaderState): void {
  leaderState.ticks = ticks(leaderState.ticks + (times.leaseTicks ?? 0))
}
