/** Collects what a role says about its own condition: its problems and the result of its health check. */
import type { Context } from '../context/context.ts'
import type { Role } from '../definition/definition.ts'
import { errorReport } from '../failures/error-report.ts'
import { type CheckedProblem, readProblems, sdkProblem } from '../monitoring/problems.ts'
import { locatedMessage } from '../source-location.ts'
import type { RunnerEvent } from './host.ts'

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
