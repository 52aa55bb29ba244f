/** Runs the `release` of a role within its time limit, and logs its failure. */
import type { Context } from '../context/context.ts'
import type { Role } from '../definition/definition.ts'
import { type ReleaseReason, TEARDOWN_MS } from '../definition/hooks.ts'
import { failureEvent } from '../failures/log-entry.ts'
import { locatedMessage } from '../source-location.ts'
import type { RunnerHost } from './host.ts'

export interface ReleaseFailure {
  /** What the role has thrown. */
  readonly error: unknown
  /** Its message, with the line of the role's code. */
  readonly problem: string
}

const PROBLEM_MAX = 1_900

/** @returns null on success */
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
