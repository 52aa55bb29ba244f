/**
 * Timeouts: a follower's election timeout, a leader's heartbeats, and check-quorum. Raft 5.2; thesis 6.2.
 *
 * Pure. A leader steps down when no quorum has replied for `quorumTimeoutTicks` (longer on a busy machine, see
 * adaptive-timeout.ts), or when its own disk has acknowledged nothing for `diskTimeoutTicks` (longer on slow disks, see
 * slow-disks.ts). Its followers do not wait for that, so both may be longer than the election timeout.
 * Both count ticks and wait for no I/O, so a hanging disk cannot keep a leader in office.
 *
 * Ticks that this node missed, because it was busy or stopped, bring the next heartbeat forward. They do not count as
 * silence of others, whose messages may be waiting to be read.
 */
import { type NodeId, ticks } from '@hivemind/base'
import { fadeDelays, recordLateTick, replySlack } from './adaptive-timeout.ts'
import { campaignOnTimeout } from './election/campaign.ts'
import { configurationOf } from './log.ts'
import { proposeLeavingJoint } from './membership/membership-change.ts'
import { hasQuorum } from './membership/quorum.ts'
import type { Ready } from './ready.ts'
import {
  countSilence,
  endIdle,
  hasPendingWork,
  isHeartbeatDue,
  startHeartbeatInterval
} from './replication/heartbeat-interval.ts'
import { sendTimeoutNow } from './replication/leadership-transfer.ts'
import { broadcastHeartbeat, offerSnapshot, sendCommitIndex } from './replication/sender.ts'
import { countStalls } from './replication/stalled-members.ts'
import { becomeFollower, mayCampaign } from './role.ts'
import { countDiskStall, slowDiskTimeout } from './slow-disks.ts'
import type { LeaderState, Raft } from './state.ts'

/** See the input `tick` for `missed` and `awake`. */
export function tick(raft: Raft, ready: Ready, missed: number, awake: boolean): void {
  if (raft.leaseGrantTicks > 0) raft.leaseGrantTicks = ticks(raft.leaseGrantTicks - 1)
  fadeDelays(raft, 1)
  recordLateTick(raft, missed)
  if (raft.leaderState !== null) return tickLeader(raft, ready, raft.leaderState, missed, awake)
  raft.electionElapsed = ticks(raft.electionElapsed + 1)
  checkElectionTimeout(raft, ready)
}

/** After the election timeout, start a pre-campaign; a node that may not campaign forgets its leader. */
export function checkElectionTimeout(raft: Raft, ready: Ready): void {
  if (raft.electionElapsed < raft.electionTimeout) return
  if (mayCampaign(raft)) return campaignOnTimeout(raft, ready)
  if (raft.role !== 'follower') return becomeFollower(raft, ready, raft.term, null)
  raft.leader = null
}

export const quorumTimeoutOf = ({ times }: Raft): number => times.quorumTimeoutTicks ?? times.electionTicksMin

/** For so long a leader waits for a quorum's replies, in `laterTicks` from now. */
export const checkQuorumTicks = (raft: Raft, leaderState: LeaderState, laterTicks = 0): number =>
  quorumTimeoutOf(raft) + replySlack(raft, leaderState, laterTicks)

export const diskTimeoutOf = (raft: Raft): number =>
  Math.max(raft.times.diskTimeoutTicks ?? quorumTimeoutOf(raft), slowDiskTimeout(raft))

function tickLeader(raft: Raft, ready: Ready, leaderState: LeaderState, missed: number, awake: boolean): void {
  leaderState.ticks = ticks(leaderState.ticks + 1)
  countSilence(raft, leaderState, 1)
  countStalls(raft, leaderState)
  countDiskStall(raft, leaderState)
  if (!isQuorumActive(raft, leaderState) || leaderState.diskStallTicks >= diskTimeoutOf(raft))
    return becomeFollower(raft, ready, raft.term, null)

  expireTransfer(raft, leaderState)
  repeatSnapshotOffers(raft, ready, leaderState)
  leaderState.heartbeatElapsed = ticks(leaderState.heartbeatElapsed + 1 + missed)
  if (hasPendingWork(raft, leaderState)) endIdle(raft, leaderState)
  if (!isHeartbeatDue(raft, leaderState, awake)) return sendCommitIndex(raft, ready, leaderState)
  startHeartbeatInterval(raft, leaderState)
  broadcastHeartbeat(raft, ready, leaderState)
  proposeLeavingJoint(raft, ready, leaderState)
  sendTimeoutNow(raft, ready, leaderState)
}

/** Check-quorum, thesis 6.2: a leader without a quorum would only keep its clients waiting. */
export function isQuorumActive(raft: Raft, leaderState: LeaderState): boolean {
  const limit = checkQuorumTicks(raft, leaderState)
  const isActive = (id: NodeId): boolean => id === raft.self || (leaderState.progress.get(id)?.silentTicks ?? 0) < limit
  return hasQuorum(configurationOf(raft.log), isActive)
}

/** The target did not take over in time: accept proposals again, and announce it with a heartbeat. Thesis 3.10. */
function expireTransfer(raft: Raft, leaderState: LeaderState): void {
  if (leaderState.transfer === null) return
  leaderState.transfer.elapsedTicks = ticks(leaderState.transfer.elapsedTicks + 1)
  if (leaderState.transfer.elapsedTicks < quorumTimeoutOf(raft)) return
  leaderState.transfer = null
  leaderState.heartbeatElapsed = raft.times.heartbeatTicks
}

/** An offer may be lost like any message. */
function repeatSnapshotOffers(raft: Raft, ready: Ready, leaderState: LeaderState): void {
  for (const [to, progress] of leaderState.progress) {
    if (progress.state !== 'snapshot') continue
    progress.offeredTicks = ticks(progress.offeredTicks + 1)
    if (progress.offeredTicks >= raft.times.electionTicksMin) offerSnapshot(raft, ready, leaderState, to, progress)
  }
}
