/** Creates all checkers for a new history. Pure. */
import type { Checker } from '../history.ts'
import { acknowledgedCommandsKept, exactlyOnce, refusedNeverApplied } from './commands.ts'
import { commitNeverRegresses, committedIsDurable, noTruncationBelowCommit } from './commits.ts'
import { configurationsOverlap } from './configurations-overlap.ts'
import { acknowledgedEntriesKept, persistBeforeSend, repairsComplete, syncedWritesSurvive } from './durability.ts'
import { electedByQuorum, transferTarget } from './elections.ts'
import { historiesAgree } from './histories-agree.ts'
import { forgedNeverApplied, removedCannotRejoin, shutOutGetsNothing } from './intruders.ts'
import { electionSafety, leaderAppendOnly, leaderCompleteness, logMatching, stateMachineSafety } from './raft-safety.ts'
import { linearizable, noStaleReads, subscriptionsComplete } from './reads.ts'
import { cronTicksOnce, singleHolder, tasksRunOnce } from './roles.ts'

export const allCheckers = (): readonly Checker[] => [
  electionSafety(),
  leaderAppendOnly(),
  logMatching(),
  leaderCompleteness(),
  forgedNeverApplied(),
  stateMachineSafety(),
  commitNeverRegresses(),
  committedIsDurable(),
  noTruncationBelowCommit(),
  persistBeforeSend(),
  exactlyOnce(),
  acknowledgedCommandsKept(),
  refusedNeverApplied(),
  noStaleReads(),
  removedCannotRejoin(),
  shutOutGetsNothing(),
  configurationsOverlap(),
  syncedWritesSurvive(),
  linearizable(),
  subscriptionsComplete(),
  electedByQuorum(),
  acknowledgedEntriesKept(),
  transferTarget(),
  repairsComplete(),
  tasksRunOnce(),
  cronTicksOnce(),
  singleHolder(),
  historiesAgree()
]
