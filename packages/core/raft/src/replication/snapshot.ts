/**
 * Log compaction, and followers that need compacted entries. Raft 7.
 *
 * Pure. Snapshots do not pass through Raft: a leader offers an index, and the follower fetches history and state
 * through it by another protocol. So a large transfer delays no heartbeat, and any node can be its source.
 */
import { type Index, index, LIMITS, type NodeId } from '@hivemind/base'
import type { Message } from '../input.ts'
import { compactThrough, countWithin, lastIndexOf, restartLog, termIn } from '../log.ts'
import type { Ready } from '../ready.ts'
import { becomeFollower } from '../role.ts'
import type { Raft, SnapshotPoint } from '../state.ts'
import { afterCommit, commitThrough, moveCommit } from './commit.ts'
import { acceptAppend } from './follower.ts'

/**
 * Drop applied entries from memory, but keep `trailing` for followers that are a little behind, or fewer if they are
 * large.
 */
export function compactLog(raft: Raft, through: Index, trailing: number): void {
  const last = index(Math.min(through, raft.commit, raft.persisted))
  const to = index(last - countWithin(raft.log, last, trailing, LIMITS.logTrailingBytes))
  if (to > raft.log.base.index) compactThrough(raft.log, to)
}

export function handleSnapshotOffer(
  raft: Raft,
  ready: Ready,
  from: NodeId,
  offer: Message & { type: 'snapshot-offer' }
): void {
  if (offer.index > raft.commit && termIn(raft.log, offer.index) === offer.lastTerm) {
    commitThrough(raft, ready, offer.index) // We have it: only the leader's memory was too short.
  }
  if (offer.index <= raft.commit) return acceptAppend(raft, ready, from, raft.commit)
  ready.effects.push({ type: 'fetch-snapshot', lane: 'early', from, index: offer.index, term: offer.lastTerm })
}

/**
 * Committed history through a point is on our disk. If the log has that entry, the entries after it stay; otherwise the
 * snapshot replaces the log and its configurations. A node that was elected leader while it fetched learns here what is
 * committed, which may include a change of the configuration.
 */
export function handleSnapshotInstalled(raft: Raft, ready: Ready, from: NodeId, point: SnapshotPoint): void {
  if (point.term > raft.term) becomeFollower(raft, ready, point.term, null)
  if (point.index > raft.commit) {
    if (termIn(raft.log, point.index) === point.term) {
      moveCommit(raft, point.index)
      compactThrough(raft.log, point.index)
    } else {
      if (raft.leaderState !== null) return // A leader has all committed entries, so this is not our cluster's history.
      if (lastIndexOf(raft.log) > point.index) ready.dropFrom = index(point.index + 1)
      restartLog(raft.log, point)
      raft.commit = point.index
      raft.persisted = point.index
    }
    if (raft.persisted < point.index) raft.persisted = point.index
    if (raft.leaderState !== null) afterCommit(raft, ready, raft.leaderState)
  }
  const to = raft.leader ?? from
  if (to !== raft.self) acceptAppend(raft, ready, to, raft.commit)
}
