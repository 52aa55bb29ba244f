/**
 * Task collection: deletes ended tasks from the state after a while.
 *
 * Pure. Part of the reconcile loop. Open tasks need no leader: each target finds in the applied state what it may start
 * (control/tasks/queue-order.ts).
 */
import { type Index, LIMITS, index as toIndex, type WallMs } from '@hivemind/base'
import { type Control, lastFinished, runsIn, tasksKeepMs } from '@hivemind/control'
import type { Effects } from '../effect.ts'
import { proposeAsLeader } from '../proposals/proposals.ts'
import type { Kernel } from '../state.ts'

/** Every ten seconds by default. */
const COLLECT_TICKS = 500
/** Collect only when so many more tasks have ended than are kept, so that one entry deletes many. */
const SLACK = 100

export function collectEndedTasks(kernel: Kernel, effects: Effects): void {
  if (kernel.tick % COLLECT_TICKS !== 0) return
  const through = collectableIndex(kernel.control, kernel.now)
  if (through > 0) proposeAsLeader(kernel, 'tasks-forgotten', { through }, '', 'ended long enough ago', effects)
}

/** These tasks are the only evidence that a job fails, and a monthly job has no other for weeks. */
function failedLastRuns(control: Control): ReadonlySet<string> {
  const runsOf = runsIn(control)
  const runs = [...control.jobs.values()].filter(({ paused }) => !paused).map(job => lastFinished(runsOf(job)))
  return new Set(runs.flatMap(run => (run?.state === 'failed' ? run.id : [])))
}

/** Tasks that ended at or before this index can be deleted; 0 for none. */
export function collectableIndex(control: Control, now: WallMs): Index {
  const keepMs = tasksKeepMs(control)
  const ended = control.tasks.size - control.pending.size
  let surplus = ended > LIMITS.tasksEndedMax + SLACK ? ended - LIMITS.tasksEndedMax : 0
  const needed = failedLastRuns(control)
  let through = toIndex(0)
  // Ended tasks are in the order of their ends.
  for (const { id, endedIndex, endedAt } of control.tasks.values()) {
    if (control.pending.has(id)) continue
    if (surplus-- <= 0 && (now - endedAt <= keepMs || needed.has(id))) break
    through = endedIndex
  }
  return through
}
