/** Calls the hooks of a role that run outside its reconcile loop, and turns what they throw into reports. */

import type { Context } from '../context/context.ts'
import type { Role } from '../definition/definition.ts'
import { type ReleaseReason, TEARDOWN_MS } from '../definition/hooks.ts'
import { errorReport } from '../failures/error-report.ts'
import { failureEvent } from '../failures/log-entry.ts'
import { type CheckedProblem, readProblems, sdkProblem } from '../monitoring/problems.ts'
import { locatedMessage } from '../source-location.ts'
import type { RunnerEvent, RunnerHost } from './host.ts'

export interface ReleaseFailure {
  /** What the role has thrown. */
  readonly error: unknown
  /** Its message, with the line of the role's code. */
  readonly problem: string
}

const PROBLEM_MAX = 1_900

/** Run `release` within its time limit. @returns null on success */
export async function runRelease(
  { release, manifest }: Role,
  host: Pick<RunnerHost, 'emit'>,
  { reason, isNodeRemoved }: { readonly reason: ReleaseReason; readonly isNodeRemoved: boolean },
  contextWith: (signal: AbortSignal) => Context<unknown>
): Promise<ReleaseFailure | null> {
  if (release === undefined) return null
  const isTeardown = isNodeRemoved && manifest.prepares === true
  if (isTeardown) host.emit({ type: 'tearing-down' })
  try {
    const signal = AbortSignal.timeout(isTeardown ? TEARDOWN_MS : release.timeoutMs)
    await release.run(reason, contextWith(signal), { isNodeRemoved })
    return null
  } catch (error) {
    const problem = locatedMessage(error).slice(0, PROBLEM_MAX)
    host.emit(failureEvent(`release (${reason}) failed: ${problem}`, error))
    return { error, problem }
  }
}

/** The problems by which an update is judged: all but the intended ones, and a failure of the health check. */
export async function findFaults(
  { problems, health, manifest: { name } }: Role,
  context: Context<never, never>
): Promise<readonly CheckedProblem[]> {
  const [found = [], cause] = await Promise.all([problems?.(context), health?.(context).catch(locatedMessage)])
  const failures = cause ? [sdkProblem('role-failing', `role/${name}`, cause)] : []
  return readProblems(name, [...failures, ...found.filter(one => one.followsSettings !== true)])
}

/** Run the health check. Never rejects. */
export async function checkHealth(
  health: NonNullable<Role['health']>,
  context: Context<unknown>
): Promise<RunnerEvent> {
  try {
    return { type: 'health', problem: await health(context) }
  } catch (error) {
    return { type: 'health', problem: locatedMessage(error).slice(0, 2_000), stack: errorReport(error) }
  }
}
