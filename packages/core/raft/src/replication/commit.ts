/**
 * The commit index: when an entry is committed, and what follows from that. Raft 5.3, 5.4.2; thesis 10.2.1.
 *
 * Pure.
 *
 * While writes are sparse, followers learn it at once. In a stream they learn it with the next append, because a
 * message for each commit would double the messages of a write. They may then apply the last write one tick later.
 */
import { type Index, index, invariant, ticks } from '@hivemind/base'
import { configurationOf, lastIndexOf, sliceOf, termIn } from '../log.ts'
import { changePending, isVoter, proposeLeavingJoint } from '../membership/membership-change.ts'
import { quorumIndex } from '../membership/quorum.ts'
import { type Ready, send } from '../ready.ts'
import { becomeFollower } from '../role.ts'
import type { LeaderState, Raft } from '../state.ts'
import { countCommitted } from './commit-rate.ts'
import { bestTransferTarget } from './leadership-transfer.ts'
import { startReadRound } from './read-index.ts'
import { broadcastHeartbeat, laneOf, sendCommitIndex } from './sender.ts'

/** Raise the commit index to `to`. It never falls. */
export function commitThrough(raft: Raft, ready: Ready, to: Index): void {
  if (to <= raft.commit) return
  moveCommit(raft, to)
  ready.effects.push({ type: 'commit', lane: 'log', index: to })
}

/** Raise the commit index without an effect, for entries that a snapshot already brought. */
export function moveCommit(raft: Raft, to: Index): void {
  invariant(to <= lastIndexOf(raft.log), 'only entries in the log can be committed')
  if (raft.leaderState !== null) {
    for (const entry of sliceOf(raft.log, raft.commit, to)) raft.leaderState.pendingBytes -= entry.payload.length
    countCommitted(raft, raft.leaderState, to - raft.commit)
    raft.leaderState.commitStallTicks = ticks(0)
  }
  raft.commit = to
}

/**
 * Leader: commit the entries that a quorum has on disk, if the last one is of this term. Earlier terms are committed
 * with it, never by counting (Raft figure 8). The leader's own disk counts like any other, as far as it has
 * acknowledged, so a quorum of followers may be first. A leader that is not a voter does not count itself.
 */
export function advanceCommit(raft: Raft, ready: Ready, leaderState: LeaderState): void {
  const held = quorumIndex(configurationOf(raft.log), id =>
    id === raft.self ? raft.persisted : (leaderState.progress.get(id)?.match ?? index(0))
  )
  if (held > raft.commit && termIn(raft.log, held) === raft.term) {
    commitThrough(raft, ready, held)
    return afterCommit(raft, ready, leaderState)
  }
  sendCommitIndex(raft, ready, leaderState)
}

/** Leader: the commit index rose, perhaps past a change of the configuration. */
export function afterCommit(raft: Raft, ready: Ready, leaderState: LeaderState): void {
  if (!isVoter(raft) && !changePending(raft)) return stepDownAfterRemoval(raft, ready, leaderState)
  proposeLeavingJoint(raft, ready, leaderState)
  startReadRound(raft, ready, leaderState)
  sendCommitIndex(raft, ready, leaderState)
}

/**
 * A removed leader leads until its removal is committed (thesis 4.2.2). It announces the commit index and tells the
 * best voter to take over (3.10).
 */
function stepDownAfterRemoval(raft: Raft, ready: Ready, leaderState: LeaderState): void {
  broadcastHeartbeat(raft, ready, leaderState)
  const successor = bestTransferTarget(raft, leaderState)
  if (successor !== null) {
    const number = leaderState.transfers + 1
    send(ready, laneOf(leaderState), successor, { type: 'timeout-now', term: raft.term, number })
  }
  becomeFollower(raft, ready, raft.term, null)
}
