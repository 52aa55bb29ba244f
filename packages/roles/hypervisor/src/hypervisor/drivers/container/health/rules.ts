/**
 * When a health check runs, and what its results mean. Defaults and counting are those of Docker. Pure.
 *
 * Docker checks once in each interval. A starting container whose port is open is also checked twice a second, but only
 * one failure in each interval counts.
 */
import type { HealthCheck } from '../../../../shared/run-options.ts'
import type { Declared } from '../../../../shared/vm.ts'
import type { Check } from '../run-record.ts'

/** The time between checks of a starting container, so that a rollout need not wait for a whole interval. */
const STARTING_MS = 500
/**
 * How long after the start period a container can count as initializing. There is a limit, because a script that only
 * ever serves on a Unix socket must become healthy too.
 */
const INITIALIZING_MS_MAX = 300_000
const INTERVAL_MS_MIN = 1_000
const DAY_MS = 86_400_000
const DEFAULTS: Check = { command: [], intervalMs: 30_000, timeoutMs: 30_000, retries: 3, startMs: 0 }

/** Merge the guest's check with that of its image, whose numbers are untrusted. @returns undefined for no check */
export function effectiveCheck(own: HealthCheck = {}, image: Check | null = null): Check | undefined {
  const { intervalMs, timeoutMs, startMs, ...rest } = image ?? DEFAULTS
  const { command = rest.command, retries = rest.retries } = own
  const msOf = (seconds: number | undefined, ms: number): number =>
    Math.min(DAY_MS, seconds === undefined ? ms : seconds * 1_000)
  return command.length === 0
    ? undefined
    : {
        command,
        retries,
        intervalMs: Math.max(INTERVAL_MS_MIN, msOf(own.intervalSeconds, intervalMs)),
        timeoutMs: msOf(own.timeoutSeconds, timeoutMs),
        startMs: msOf(own.startSeconds, startMs)
      }
}

/** The TCP ports that its image exposes, and those to which its routes and published ports lead. */
export function servedPorts(exposed: readonly string[], vm: Pick<Declared, 'services' | 'ports'>): readonly number[] {
  const published = (vm.ports ?? []).map(({ target, protocol }) => ({ port: target, protocol }))
  return [
    ...exposed.filter(text => /^[1-9]\d{0,4}(\/tcp)?$/.test(text)).map(text => Number.parseInt(text, 10)),
    ...[...(vm.services ?? []), ...published].filter(({ protocol }) => protocol !== 'udp').map(({ port }) => port)
  ]
}

/**
 * - `serving`: one of its ports accepts connections from other containers.
 * - `initializing`: its entry point runs a server that only the container can reach. The images of PostgreSQL, MariaDB
 *   and MongoDB do that for their init scripts, and the usual checks pass against that temporary server.
 * - `unknown`: neither, as with a worker that never opens a port.
 */
export type Stage = 'serving' | 'initializing' | 'unknown'

/** Times are milliseconds since the start of the container. */
export interface Health {
  readonly state: 'starting' | 'healthy' | 'unhealthy'
  /** Why the last check has failed; empty if it has not. */
  readonly failure: string
  /** The number of consecutive failures that count, and the time of the last one. */
  readonly failures: number
  readonly countedMs: number
  /** When the last check has ended. */
  readonly checkedMs: number
  readonly nextMs: number
}

export const STARTING: Health = { state: 'starting', failure: '', failures: 0, countedMs: 0, checkedMs: 0, nextMs: 0 }

/**
 * Whether the next check leaves the container healthy whatever its result is, so that nobody waits for it or needs its
 * output.
 */
export const isRoutine = ({ state, failures }: Health, { retries }: Check): boolean =>
  state === 'healthy' && failures === 0 && retries > 1

/** @returns when to look again, if it is too early for a check; otherwise null */
export function postponeIfEarly(health: Health, { intervalMs }: Check, atMs: number, stage: Stage): Health | null {
  const dueMs = health.checkedMs + intervalMs
  if (health.state !== 'starting' || stage === 'serving' || atMs >= dueMs) return null
  return { ...health, nextMs: Math.min(dueMs, atMs + STARTING_MS) }
}

/** @param failure - empty if the check has passed */
export function afterCheck(
  health: Health,
  { intervalMs, retries, startMs }: Check,
  failure: string,
  atMs: number,
  isInitializing = false
): Health {
  if (failure === '' && isInitializing && atMs < startMs + INITIALIZING_MS_MAX)
    return { ...STARTING, countedMs: atMs, checkedMs: atMs, nextMs: atMs + STARTING_MS }
  if (failure === '') return { ...STARTING, state: 'healthy', checkedMs: atMs, nextMs: atMs + intervalMs }
  // The extra checks during a start can make a container healthy sooner, but never unhealthy.
  const counts = health.state !== 'starting' || (atMs >= startMs && atMs - health.countedMs >= intervalMs)
  const failures = health.failures + (counts ? 1 : 0)
  const state = failures >= retries ? 'unhealthy' : health.state
  return {
    state,
    failure,
    failures,
    countedMs: counts ? atMs : health.countedMs,
    checkedMs: atMs,
    nextMs: atMs + (state === 'starting' ? STARTING_MS : intervalMs)
  }
}

/** A check that fails in a round is repeated soon, but not for ever: each one takes runc a lot of CPU time. */
const ROUND = { retryMs: 2_000, checksMax: 30 } as const

/** The checks of a round that the deployer has asked for. */
export interface Round {
  readonly name: string
  readonly checks: number
  /** Why the latest one has failed; empty if it has passed. */
  readonly failure: string
  /** When an extra check is due. */
  readonly nextMs: number
}

export const newRound = (name: string): Round => ({ name, checks: 0, failure: '', nextMs: 0 })

export const roundAfterCheck = ({ name, checks }: Round, failure: string, atMs: number): Round => ({
  name,
  failure,
  checks: checks + 1,
  nextMs: failure === '' || checks + 1 >= ROUND.checksMax ? Infinity : atMs + ROUND.retryMs
})

/** When the next check is due. A starting container keeps its own schedule, which knows when it is too early. */
export const nextCheckMs = ({ state, nextMs }: Health, round: Round | undefined): number =>
  round === undefined || state === 'starting' ? nextMs : Math.min(nextMs, round.nextMs)
