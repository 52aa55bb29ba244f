/** Repeats a request while the cluster changes its leader or the holder of a role, or the agent starts again. */
import { HivemindError } from '@hivemind/base'
import { type Context, pause, throwIfInterrupted } from '@hivemind/command'

/** Many times what an election and a new holder take. */
const PATIENCE_MS = 60_000
const RETRY_MS = 300

export const NOT_ORDERED = 'No release was ordered.'

export const hasMoved = (error: unknown): boolean =>
  error instanceof HivemindError && error.code === 'HIVE_ROLE_REVOKED'

const mayPass = (error: unknown): boolean => error instanceof HivemindError &&
  (error.details.retry !== 'no' || error.details.changed === 'unknown' || hasMoved(error))

/**
 * @param left - what is left when Ctrl-C or the last error ends the command
 * @param request - is told whether an earlier attempt has failed
 */
export async function withRetries<Result> (
  { io: { stop }, progress }: Context, left: string, request: (isRepeated: boolean) => Promise<Result>,
  isWorthRetry = mayPass
): Promise<Result> {
  for (let endMs: number | null = null; ;) {
    try {
      return await request(endMs !== null)
    } catch (error) {
      throwIfInterrupted(stop, left)
      if (!isWorthRetry(error)) throw error
      const { details } = error as HivemindError
      endMs ??= performance.now() + PATIENCE_MS
      if (performance.now() > endMs) throw new HivemindError({ ...details, hint: `${left} ${details.hint}` })
      progress.step(`trying again: ${details.message}`)
    }
    await pause(RETRY_MS, stop)
  }
}
