/**
 * Creates a node from what its disk holds. Raft figure 2.
 *
 * Pure.
 */
import { type Index, index, invariant, type NodeId, type Prng, ticks } from '@hivemind/base'
import { configurationOf, lastIndexOf, lastTermOf, openLog } from './log.ts'
import { isSoleVoter } from './membership/configuration.ts'
import { resetElectionTimer } from './role.ts'
import type { Entry, HardState, Raft, RaftTimes, Repair, SnapshotPoint } from './state.ts'

export interface StartOptions {
  readonly self: NodeId
  readonly seed: Prng
  readonly times: RaftTimes
  /** Term and vote from the disk; term 0 and no vote for a new node. */
  readonly hard: HardState
  /** The point before the first of `entries`; null if they begin the log, whose first configuration is empty. */
  readonly snapshot: SnapshotPoint | null
  /** The log on disk after the snapshot, without a gap. */
  readonly entries: readonly Entry[]
  /** A known commit index, or 0. Raised to the snapshot's index and limited to the end of the log. */
  readonly commit: Index
  readonly repair: Repair | null
  /** The node joins Raft while a leader is active, so it waits for that leader for a whole election timeout. */
  readonly leaderExpected?: boolean
}

/** @returns a follower without a leader */
export function start(options: StartOptions): Raft {
  const { self, seed, times, hard, snapshot, entries, commit, repair, leaderExpected = false } = options
  invariant(
    times.heartbeatTicks > 0 && times.heartbeatTicks < times.electionTicksMin,
    'the heartbeat interval is shorter than the election timeout'
  )
  const leaseTicks = times.leaseTicks ?? 0
  invariant(leaseTicks * 2 <= times.electionTicksMin, 'a lease is at most half as long as an election timeout')
  const log = openLog(snapshot, entries)
  const last = lastIndexOf(log)
  // A member that only followed committed entries may have entries of terms that it never recorded.
  const { term, votedFor } = lastTermOf(log) > hard.term ? { term: lastTermOf(log), votedFor: null } : hard
  const raft: Raft = {
    self,
    times,
    prng: seed,
    term,
    votedFor,
    log,
    commit: index(Math.min(Math.max(commit, log.base.index), last)),
    persisted: last,
    leaderMatch: index(0),
    role: 'follower',
    leader: null,
    electionElapsed: ticks(0),
    electionTimeout: ticks(0),
    timeoutExtension: ticks(0),
    tickDelay: 0,
    recentDelay: 0,
    elections: 0,
    votes: new Map(),
    closedPeers: new Set(),
    startupPeers: leaderExpected ? null : new Set(),
    transfersOver: 0,
    leaseGrantTicks: leaseTicks > 0 ? times.electionTicksMin : ticks(0),
    leaderState: null,
    repair
  }
  resetElectionTimer(raft)
  if (isSoleVoter(configurationOf(log), self)) raft.electionTimeout = ticks(0) // There can be no other leader.
  return raft
}
