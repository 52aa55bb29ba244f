/** The past runs of a service: which of them are kept, and which are a problem. Lists have the newest first. Pure. */
import { isOpenRun } from '@hivemind/contracts'
import type { Problem } from '@hivemind/role'
import { type Run, runName } from '../../kinds.ts'
import { problem } from '../../problem-types.ts'

export const RUNS_KEPT = 20
/** A problem lasts at least this long. The next run of a frequent job would otherwise end it unnoticed. */
const NOTICE_MS = 600_000

/** Whether a run executes a scheduled job, and not a command of `app run`. The runs of a job never overlap. */
export const isJobRun = ({ oneOff }: Run): boolean => oneOff === undefined
export const isScheduled = ({ author }: Run): boolean => author === undefined

export const nextRunNumber = (runs: readonly Run[]): number => (runs[0]?.number ?? 0) + 1

/**
 * The runs that leave the history. The last scheduled run stays because it says how far the schedule is, and the last
 * run in each state stays because problems are derived from it.
 */
export function expiredRuns<Kept extends Run>(runs: readonly Kept[]): readonly Kept[] {
  const isLastOfState = (run: Run): boolean => run === runs.find(one => isJobRun(one) && one.state === run.state)
  return runs.slice(RUNS_KEPT).filter(run => !isOpenRun(run) && run !== runs.find(isScheduled) && !isLastOfState(run))
}

/** The last run in a state, unless the job has succeeded since. */
function unresolved(state: Run['state'], runs: readonly Run[]): Run | undefined {
  const bad = runs.find(one => one.state === state)
  const isResolved =
    bad !== undefined &&
    runs.some(
      one =>
        one.state === 'succeeded' &&
        one.number > bad.number &&
        (!isScheduled(one) || one.at >= (bad.endedAt ?? bad.at) + NOTICE_MS)
    )
  return isResolved ? undefined : bad
}

export function jobProblems(app: string, service: string, runs: readonly Run[]): readonly Problem[] {
  const own = runs.filter(isJobRun)
  return (['failed', 'missed'] as const).flatMap(state => {
    const run = unresolved(state, own)
    if (run === undefined) return []
    const { number, note, at, endedAt: since = at } = run
    const found = { app, service, number, note, at, replica: runName(run) }
    return problem(`job-${state}`, `app/${app}/${service}`, found, { since })
  })
}
