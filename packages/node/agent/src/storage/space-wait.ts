/** Waits at startup while the disk is full: an agent without a supervisor would remain down. */
import { setTimeout as delay } from 'node:timers/promises'

const RETRY_MS = 1_000
const FULL = new Set<unknown>(['ENOSPC', 'EDQUOT', 'HIVE_DB_FULL', 'HIVE_WAL_FULL'])

/** Whether an error or one of its causes says that the disk is full. */
export function isDiskFull (error: unknown): boolean {
  for (let at = error; at instanceof Error; at = at.cause) if ('code' in at && FULL.has(at.code)) return true
  return false
}

/**
 * Start something as soon as the disk has space for it.
 *
 * @param start - leaves nothing open when it fails
 * @param onFull - called once if the disk is full
 * @throws the error of `start` when it has another reason, or when `stop` is aborted
 */
export async function startWithSpace<Result> (
  start: () => Promise<Result>, onFull: (error: Error) => void, stop: AbortSignal
): Promise<Result> {
  for (let tries = 1; ; tries++) {
    try {
      return await start()
    } catch (error) {
      if (!(error instanceof Error) || !isDiskFull(error) || stop.aborted) throw error
      if (tries === 1) onFull(error)
    }
    await delay(RETRY_MS, undefined, { signal: stop }).catch(() => {})
  }
}
