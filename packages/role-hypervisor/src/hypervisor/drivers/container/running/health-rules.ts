/**
 * When a health check runs, and what its results mean. Defaults and counting are those of Docker. Pure.
 *
 * A container that is starting is checked every second, but only one failure in each interval counts.
 */
import * as z from 'zod'
import type { HealthCheck } from '../../../../shared/run-options.ts'

export const check = z.object({
  command: z.array(z.string()).readonly(), intervalMs: z.number(),
  timeoutMs: z.number(), retries: z.number(), startMs: z.number()
})
export type Check = z.output<typeof check>

/** While it starts: who waits for it should not wait for a whole interval. */
const STARTING_MS = 500
const INTERVAL_MS_MIN = 1_000
const DAY_MS = 86_400_000
const DEFAULTS: Check = { command: [], intervalMs: 30_000, timeoutMs: 30_000, retries: 3, startMs: 0 }

/** @param image - its numbers may be anything. @returns undefined for no check */
export function checkOf (own: HealthCheck = {}, image: Check | null = null): Check | undefined {
  const { intervalMs, timeoutMs, startMs, ...rest } = image ?? DEFAULTS
  const { command = rest.command, retries = rest.retries } = own
  const msOf = (seconds: number | undefined, ms: number): number =>
    Math.min(DAY_MS, seconds === undefined ? ms : seconds * 1_000)
  return command.length === 0 ? undefined : {
    command, retries, intervalMs: Math.max(INTERVAL_MS_MIN, msOf(own.intervalSeconds, intervalMs)),
    timeoutMs: msOf(own.timeoutSeconds, timeoutMs), startMs: msOf(own.startSeconds, startMs)
  }
}

/** Times are milliseconds since the start of the container. */
export interface Health {
  readonly state: 'starting' | 'healthy' | 'unhealthy'
  /** Why the last check has failed; empty if it has not. */
  readonly failure: string
  /** Those in a row that count, and when the last one did. */
  readonly failures: number
  readonly countedMs: number
  readonly nextMs: number
}

export const STARTING: Health = { state: 'starting', failure: '', failures: 0, countedMs: 0, nextMs: 0 }

/** @param failure - empty if the check has passed */
export function afterCheck (
  health: Health,
  { intervalMs, retries, startMs }: Check,
  failure: string,
  atMs: number
): Health {
  if (failure === '') return { ...STARTING, state: 'healthy', nextMs: atMs + intervalMs }
  // The additional checks of a start can only make it healthy sooner.
  const counts = health.state !== 'starting' || (atMs >= startMs && atMs - health.countedMs >= intervalMs)
  const failures = health.failures + (counts ? 1 : 0)
  const state = failures >= retries ? 'unhealthy' : health.state
  return {
    state, failure, failures, countedMs: counts ? atMs : health.countedMs,
    nextMs: atMs + (state === 'starting' ? STARTING_MS : intervalMs)
  }
}
