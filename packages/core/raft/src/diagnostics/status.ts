/**
 * Read-only views of a node's state for its caller.
 *
 * Pure.
 */
import { type Index, index, type NodeId, type Term, type Ticks } from '@hivemind/base'
import { configurationIndexOf, configurationOf, lastIndexOf, lastTermOf, sliceOf, termIn } from '../log.ts'
import { changePending } from '../membership/membership-change.ts'
import { isRecentlyActive } from '../replication/leadership-transfer.ts'
import type { Configuration, Entry, Progress, Raft, RaftRole, Repair } from '../state.ts'

export interface ProgressView {
  readonly id: NodeId
  readonly match: Index
  readonly next: Index
  readonly state: Progress['state']
  /** Whether it replied to this leader within the shortest election timeout. */
  readonly recentlyActive: boolean
  /** Ticks for which it has not replied although a reply was expected. */
  readonly silentTicks: Ticks
}

export interface RaftView {
  readonly self: NodeId
  readonly role: RaftRole
  readonly term: Term
  readonly votedFor: NodeId | null
  readonly leader: NodeId | null
  readonly commit: Index
  readonly lastIndex: Index
  readonly lastTerm: Term
  /** Last entry on this node's own disk. */
  readonly persisted: Index
  /** First entry in memory; one past the last if there is none. */
  readonly firstIndex: Index
  /** In force, committed or not. */
  readonly configuration: Configuration
  /** Index of its entry, at least that of the snapshot. */
  readonly configurationIndex: Index
  /** Whether the configuration in force is not committed yet. */
  readonly changePending: boolean
  readonly repair: Repair | null
  /** The target of a running leadership transfer. */
  readonly transferTo: NodeId | null
  /** The other voters and learners; empty unless this node leads. */
  readonly progress: readonly ProgressView[]
}

export function status(raft: Raft): RaftView {
  const { self, role, term, votedFor, leader, commit, log, persisted, repair, leaderState } = raft
  return {
    self,
    role,
    term,
    votedFor,
    leader,
    commit,
    lastIndex: lastIndexOf(log),
    lastTerm: lastTermOf(log),
    persisted,
    firstIndex: index(log.base.index + 1),
    configuration: configurationOf(log),
    configurationIndex: configurationIndexOf(log),
    changePending: changePending(raft),
    repair,
    transferTo: leaderState?.transfer?.to ?? null,
    progress:
      leaderState === null
        ? []
        : [...leaderState.progress].map(([id, progress]) => ({
            id,
            match: progress.match,
            next: progress.next,
            state: progress.state,
            recentlyActive: isRecentlyActive(raft, progress),
            silentTicks: progress.silentTicks
          }))
  }
}

export const isLearner = ({ log }: Raft, id: NodeId): boolean => configurationOf(log).learners.includes(id)

/** What a leader has appended and not yet committed; nothing on other nodes. */
export const uncommitted = ({
  log,
  commit,
  leaderState
}: Raft): { readonly entries: number; readonly bytes: number } =>
  leaderState === null
    ? { entries: 0, bytes: 0 }
    : { entries: lastIndexOf(log) - commit, bytes: leaderState.pendingBytes }

/** Whether this node's disk has the log through an index, or all of it if the log is shorter. */
export const hasStored = ({ log, persisted }: Raft, through: number): boolean =>
  persisted >= Math.min(through, lastIndexOf(log))

export const leaderOf = (raft: Raft): NodeId | null => raft.leader

/** The term of an entry in memory or of the point before the first; null for any other index. */
export const termAt = (raft: Raft, at: Index): Term | null => termIn(raft.log, at)

/** Configurations after an index, committed or not. */
export const configurationsAfter = (raft: Raft, after: Index): readonly Configuration[] =>
  raft.log.configurations.filter(row => row.index > after).map(row => row.configuration)

/** Entries in memory after an index, committed or not. */
export const tailAfter = (raft: Raft, after: Index): readonly Entry[] => sliceOf(raft.log, after, lastIndexOf(raft.log))

/** Committed entries in memory with after < index <= through. */
export const entriesBetween = (raft: Raft, after: Index, through: Index): readonly Entry[] =>
  sliceOf(raft.log, after, index(Math.min(through, raft.commit)))
