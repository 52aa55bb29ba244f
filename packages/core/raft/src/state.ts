/**
 * The state of one Raft node. `step.ts` and the files it calls change it; this file has types only.
 *
 * Pure. Raft (Ongaro, Ousterhout 2014) figure 2; thesis (Ongaro 2014) chapters 3, 4, 6, 9, 10.
 */
import type { Index, NodeId, Prng, Term, Ticks } from '@hivemind/base'

export type RaftRole = 'follower' | 'pre-candidate' | 'candidate' | 'leader'

/** The members of the Raft group. In force as soon as its entry is in the log, committed or not (thesis 4.1). */
export interface Configuration {
  /** Sorted ids. Each counts toward the quorum. */
  readonly voters: readonly NodeId[]
  /** Sorted ids. Learners receive entries and never vote. Disjoint from `voters`. */
  readonly learners: readonly NodeId[]
  /**
   * Present only in a joint configuration (thesis 4.3): the sorted ids of the previous voters. Until the joint
   * configuration is left, elections and commits need a majority of both sets.
   */
  readonly outgoing?: readonly NodeId[]
}

export interface Entry {
  readonly index: Index
  readonly term: Term
  readonly kind: 'noop' | 'command' | 'configuration'
  /** Opaque to Raft. Empty for a no-op. */
  readonly payload: Uint8Array
  /** The decoded payload of a `configuration` entry; absent for other kinds. */
  readonly configuration?: Configuration
}

/** Besides the entries, this must survive a crash. Written as one record. */
export interface HardState {
  readonly term: Term
  readonly votedFor: NodeId | null
}

/** The point before the first entry in memory. */
export interface SnapshotPoint {
  readonly index: Index
  readonly term: Term
  readonly configuration: Configuration
}

/**
 * Upper bounds for the entries that a node lost with a part of its disk and may have acknowledged. See
 * replication/log-repair.ts.
 */
export interface Repair {
  readonly index: Index
  readonly term: Term
}

export interface RaftTimes {
  /** Interval between a leader's heartbeats. */
  readonly heartbeatTicks: Ticks
  /**
   * Shortest election timeout; the longest is 1.5 times as much. For the same time after its leader's last message a
   * follower ignores other candidates.
   */
  readonly electionTicksMin: Ticks
  /** How long a candidate waits for votes after one failed election, and at most (slow-disks.ts). Default: as usual. */
  readonly backoff?: { readonly firstTicks: Ticks; readonly ticksMax: Ticks }
  /**
   * How long a leader may serve reads after a quorum granted it a lease: at most half of `electionTicksMin`. 0 or
   * absent turns leases off, and each round of reads asks a quorum.
   */
  readonly leaseTicks?: Ticks
  /**
   * A leader steps down when it heard no quorum for so long, and gives up a transfer after the same time. Default:
   * `electionTicksMin`.
   */
  readonly quorumTimeoutTicks?: Ticks
  /** A leader steps down when its disk acknowledged nothing for so long. Default: the quorum timeout. */
  readonly diskTimeoutTicks?: Ticks
  /** On slow disks that timeout grows, up to this (slow-disks.ts). Default: it stays as it is. */
  readonly diskTimeoutTicksMax?: Ticks
  /** A member that replies but acknowledges no entry for so long is stalled. Default: none ever is. */
  readonly stallTicks?: Ticks
  /**
   * Timeouts become at most so much longer when ticks or replies arrive late (adaptive-timeout.ts). Default: 0, they
   * stay as they are.
   */
  readonly slackTicksMax?: Ticks
  /** Interval between the heartbeats of an idle leader. Default: `heartbeatTicks`. */
  readonly idleHeartbeatTicks?: Ticks
  /** A leader is idle after so much time without work. */
  readonly idleAfterTicks?: Ticks
  /**
   * Shortest time between two heartbeats to one follower that only carry a new commit index. Default: no limit, each
   * commit is announced at once.
   */
  readonly commitTicks?: Ticks
  /** Up to this rate of committed entries, `commitTicks` does not apply. Default: it always applies. */
  readonly sparseEntriesPerTick?: number
}

/** The part of the log that is in memory. */
export interface Log {
  base: SnapshotPoint
  /** The entry at index i is `entries[i - base.index - 1]`. */
  entries: Entry[]
  /** Every configuration in `entries`, oldest first. The last one is in force. */
  readonly configurations: Array<{ readonly index: Index; readonly configuration: Configuration }>
}

/** What a leader knows about another member. The same three states as in etcd/raft. */
export interface Progress {
  /** Through here the member's log equals the leader's and is on its disk. */
  match: Index
  /** Next entry to send. */
  next: Index
  /**
   * `probe`: find the last common entry, one append at a time. `replicate`: stream entries. `snapshot`: wait until the
   * member has fetched a snapshot.
   */
  state: 'probe' | 'replicate' | 'snapshot'
  /** In `probe`: an append is in flight; send the next after any reply. */
  waiting: boolean
  /** In `replicate`: the last index of each append in flight, in order. */
  inFlight: Index[]
  /** In `snapshot`: ticks since the last offer. */
  offeredTicks: Ticks
  /** Whether the member has ever replied to this leader. */
  hasReplied: boolean
  /** Whether a message to the member has had no reply yet. */
  awaitingReply: boolean
  /** Ticks without an expected reply; see replication/heartbeat-interval.ts. */
  silentTicks: Ticks
  /** Ticks for which the member has replied and lacked entries, since `match` last rose. */
  stalledTicks: Ticks
  /** The leader's tick for which the member last granted a lease; 0 for none. */
  leaseGrantedAt: Ticks
  /** Highest commit index sent. */
  commitSent: Index
  /** The leader's tick when it last sent a heartbeat only for the commit index. */
  commitSentAt: Ticks
}

/** Reads that wait until a quorum confirms the leader. Thesis 6.4. */
export interface PendingReads {
  /** Number of the latest round in this term. Only replies with this number count. */
  context: number
  round: { readonly index: Index; readonly ids: readonly number[]; readonly replied: Set<NodeId> } | null
  /** Reads for the next round. */
  waiting: number[]
}

/** `number` counts the transfers of a term, so that a follower can ignore a late TimeoutNow. */
export interface Transfer {
  readonly to: NodeId
  readonly number: number
  elapsedTicks: Ticks
}

/** Volatile state of a leader; dropped when it steps down. */
export interface LeaderState {
  /** The no-op that began this term. Once it is committed, all entries before it are. */
  readonly firstIndex: Index
  /** Whether this node's disk has its term and vote. Until then nothing may be sent before the write. */
  termDurable: boolean
  readonly progress: Map<NodeId, Progress>
  /** Ticks as leader, from 1 on. */
  ticks: Ticks
  heartbeatElapsed: Ticks
  /** Ticks from the last heartbeat to the next. */
  heartbeatInterval: Ticks
  /** The tick when the leader last had work. */
  activeAt: Ticks
  /** Ticks since this node's disk last acknowledged a write; 0 when nothing is pending. */
  diskStallTicks: Ticks
  /** Ticks with uncommitted entries since the commit index last rose. */
  commitStallTicks: Ticks
  /** How long a flush took at the worst; it fades. See slow-disks.ts. */
  flushTicks: number
  /** How late a member's reply was at the worst; it fades. */
  replyDelay: number
  /** Payload bytes of uncommitted entries. */
  pendingBytes: number
  /** The tick, with a fraction, until which past commits count; see replication/commit-rate.ts. */
  commitsDrainAt: number
  readonly reads: PendingReads
  transfer: Transfer | null
  /** Number of transfers started in this term. */
  transfers: number
}

/** `invariants.ts` lists what always holds. */
export interface Raft {
  readonly self: NodeId
  readonly times: RaftTimes
  prng: Prng
  term: Term
  votedFor: NodeId | null
  readonly log: Log
  commit: Index
  /** Last entry on this node's disk. */
  persisted: Index
  /** Through here a leader has confirmed this log since the process started. */
  leaderMatch: Index
  role: RaftRole
  leader: NodeId | null
  /** Ticks since the leader's last message, the last vote granted or the start of a campaign. */
  electionElapsed: Ticks
  /**
   * The node campaigns when `electionElapsed` reaches this. Drawn anew whenever `electionElapsed` restarts. Raft 5.2.
   */
  electionTimeout: Ticks
  /** The part of `electionTimeout` that was added because the leader is idle or slow. */
  timeoutExtension: Ticks
  /** How many ticks this node missed in a row at the worst; it fades. */
  tickDelay: number
  /** The same for the last seconds, whether or not another late tick has confirmed it. */
  recentDelay: number
  /** How often this node has entered a term since it last knew a leader. */
  elections: number
  /** Replies to this node's (pre-)campaign. */
  readonly votes: Map<NodeId, boolean>
  /** Peers whose connection is closed. */
  readonly closedPeers: Set<NodeId>
  /** Peers that connected since the process started; null once election/first-election.ts needs them no more. */
  startupPeers: Set<NodeId> | null
  /** For so many ticks this node votes for no other candidate, since it granted its leader a lease. */
  leaseGrantTicks: Ticks
  /** Number of the last transfer that the leader of this term has ended; 0 for none. */
  transfersOver: number
  leaderState: LeaderState | null
  repair: Repair | null
}
