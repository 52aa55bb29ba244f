/**
 * Restart backoff: how long to wait before something that exited is started again. Roles and processes share it.
 *
 * The first restart comes after 250 ms; each further one waits twice as long, up to a minute.
 */
import { backoffMs } from '@hivemind/base'

const BACKOFF_MS_MIN = 250
const BACKOFF_MS_MAX = 60_000
/** After running for this long, the next exit counts as the first one again. */
const BACKOFF_RESET_MS = 60_000

/** Count exits in a row, with this one. @param runMs - how long it ran this time */
export const countExits = (exits: number, runMs: number): number => (runMs >= BACKOFF_RESET_MS ? 1 : exits + 1)

/** A start is no evidence of a repair, so what kept exiting must run twice as long as the last time. */
export const hasRecovered = (runMs: number, lastRunMs: number): boolean =>
  runMs > Math.min(2 * lastRunMs, BACKOFF_RESET_MS)

/** Milliseconds until the next start, after so many exits in a row. */
export const restartDelayMs = (exits: number): number => backoffMs(exits, BACKOFF_MS_MIN, BACKOFF_MS_MAX)
