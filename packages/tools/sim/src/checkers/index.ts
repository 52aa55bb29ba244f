/** Creates all checkers for a new history. Pure. */
import type { Checker } from '../history.ts'
import { acknowledgedCommandsKept } from './acknowledged-commands-kept.ts'
import { acknowledgedEntriesKept } from './acknowledged-entries-kept.ts'
import { commitNeverRegresses } from './commit-never-regresses.ts'
import { committedIsDurable } from './committed-is-durable.ts'
import { configurationsOverlap } from './configurations-overlap.ts'
import { cronTicksOnce } from './cron-ticks-once.ts'
import { electedByQuorum } from './elected-by-quorum.ts'
import { electionSafety } from './election-safety.ts'
import { exactlyOnce } from './exactly-once.ts'
import { forgedNeverApplied } from './forged-never-applied.ts'
import { historiesAgree } from './histories-agree.ts'
import { leaderAppendOnly } from './leader-append-only.ts'
import { leaderCompleteness } from './leader-completeness.ts'
import { linearizable } from './linearizable.ts'
import { logMatching } from './log-matching.ts'
import { noStaleReads } from './no-stale-reads.ts'
import { noTruncationBelowCommit } from './no-truncation-below-commit.ts'
import { persistBeforeSend } from './persist-before-send.ts'
import { refusedNeverApplied } from './refused-never-applied.ts'
import { removedCannotRejoin } from './removed-cannot-rejoin.ts'
import { repairsComplete } from './repairs-complete.ts'
import { singleHolder } from './single-holder.ts'
import { stateMachineSafety } from './state-machine-safety.ts'
import { subscriptionsComplete } from './subscriptions-complete.ts'
import { syncedWritesSurvive } from './synced-writes-survive.ts'
import { tasksRunOnce } from './tasks-run-once.ts'
import { transferTarget } from './transfer-target.ts'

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
