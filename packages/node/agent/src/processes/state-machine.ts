/**
 * The state machine of one process: compares what runs with the desired state, and returns what to do next.
 *
 * Pure. Each step looks at the present state, whatever happened before. Two invariants: nothing is started while
 * something runs; an unmanaged process is only checked, never started, signalled or killed.
 */
import type { ProcessState, StopPolicy } from '@hivemind/control'
import { countExits, restartDelayMs } from './restart-backoff.ts'

export interface DesiredState {
  readonly wanted: 'online' | 'offline' | 'watched'
  /** Version of the desired state. A higher one is a new request, which also retries a process that failed. */
  readonly version: number
  /** A process that was started under a lower version than this is restarted; 0 for none. */
  readonly restarted: number
  /** Restarts in a row; after one more exit it is FAILED. */
  readonly restarts: number
  readonly stop: StopPolicy
  /** Whether it has a health check. Without one it is online after running for a moment. */
  readonly checks: boolean
  /** Whether the check is repeated after it has passed. */
  readonly keepsChecking: boolean
}

/**
 * `pausing`: waits for the restart backoff. `spent`: exited too often, and is not started again. `stuck`: did not stop,
 * so it still runs. These names are on disk (saved-state.ts).
 */
export type Phase = 'off' | 'starting' | 'on' | 'pausing' | 'spent' | 'stopping' | 'killing' | 'stuck'

export interface Lifecycle {
  desired: DesiredState
  phase: Phase
  /** Null until it is known. */
  state: ProcessState | null
  /** All times are in the milliseconds of one monotonic clock. */
  startedMs: number
  /** Version of the desired state under which it was started. */
  startedVersion: number
  /** The stop signal of that version. An update may name another one, which the running program does not expect. */
  stopSignal: string
  /** End of the present backoff or timeout. */
  deadlineMs: number
  nextCheckMs: number
  /** Exits in a row. */
  ends: number
  /** Restarts after an exit, since it was last started on request. */
  restarts: number
  /** Failed checks in a row, since it became ready. */
  failedChecks: number
  problem: string
}

export type Input =
  | { readonly type: 'desired'; readonly desired: DesiredState }
  | { readonly type: 'tick' }
  /** It has been running since before the agent started. */
  | { readonly type: 'found'; readonly startedMs: number }
  | { readonly type: 'exited'; readonly reason: string }
  /** `dead`: it left traces of a crash, such as a pid file. */
  | { readonly type: 'checked'; readonly verdict: 'up' | 'down' | 'dead'; readonly problem: string }

export type Effect =
  { readonly type: 'start' | 'check' | 'kill' } | { readonly type: 'signal'; readonly signal: string }

/** A process without a health check is online after running for this long. */
export const STEADY_MS = 500
/** A process with a health check must pass it within this time. */
export const START_MS = 30_000
/** A killed process that is still there after this time cannot be ended. */
export const KILL_MS = 5_000
/** A FAILED process without a health check has recovered after running for this long. */
export const RECOVERY_MS = 10_000
/**
 * The default of `restarts` is used up in eight seconds, and what a process depends on may be away for longer. So a
 * FAILED process is still retried, unless its template asks for fewer restarts than this.
 */
const DEFAULT_RESTARTS = 5
const CHECK_MS = 500
const WATCH_MS = 2_000
/** A process that has become ready is checked at this interval, and is FAILED after so many failures in a row. */
export const RECHECK_MS = 5_000
const FAILED_CHECKS_MAX = 3

export const initialLifecycle = (desired: DesiredState, nowMs: number): Lifecycle => ({
  desired,
  phase: 'off',
  state: null,
  startedMs: nowMs,
  startedVersion: 0,
  stopSignal: desired.stop.signal,
  deadlineMs: nowMs,
  nextCheckMs: nowMs,
  ends: 0,
  restarts: 0,
  failedChecks: 0,
  problem: ''
})

/** Whether a process of it runs, as far as is known. */
export const isRunning = ({ phase }: Pick<Lifecycle, 'phase'>): boolean =>
  phase === 'starting' || phase === 'on' || phase === 'stopping' || phase === 'killing' || phase === 'stuck'

/** A process that has exited too often stays FAILED during further attempts, so that its problem does not flap. */
const isRetrying = ({ phase, state }: Lifecycle): boolean =>
  state === 'FAILED' && (phase === 'pausing' || phase === 'starting')

export function step(lifecycle: Lifecycle, input: Input, nowMs: number): readonly Effect[] {
  switch (input.type) {
    case 'desired':
      setDesired(lifecycle, input.desired, nowMs)
      break
    case 'found':
      adopt(lifecycle, input.startedMs, nowMs)
      break
    case 'exited':
      handleExit(lifecycle, input.reason, nowMs)
      break
    case 'checked':
      handleCheck(lifecycle, input)
      break
    case 'tick':
      break
  }
  return reconcile(lifecycle, nowMs)
}

function enter(lifecycle: Lifecycle, phase: Phase, state: ProcessState, problem = ''): void {
  lifecycle.phase = phase
  lifecycle.state = state
  lifecycle.problem = problem
}

function setDesired(lifecycle: Lifecycle, desired: DesiredState, nowMs: number): void {
  const isNewRequest = desired.version > lifecycle.desired.version
  lifecycle.desired = desired
  if (!isNewRequest) return
  // A process that runs but fails its check can only be retried by replacing it.
  if (lifecycle.phase === 'on' && lifecycle.state === 'FAILED')
    lifecycle.desired = { ...desired, restarted: desired.version }
  if (lifecycle.phase === 'spent' || isRetrying(lifecycle)) {
    lifecycle.ends = 0
    if (isRunning(lifecycle)) enter(lifecycle, 'starting', 'STARTING')
    else enter(lifecycle, 'off', 'OFFLINE')
  }
  if (lifecycle.phase === 'pausing' && needsRestart(lifecycle)) [lifecycle.ends, lifecycle.deadlineMs] = [0, nowMs]
  // The process survived the last attempt to stop it. Under the new request it is either kept or signalled again.
  if (lifecycle.phase === 'stuck') adopt(lifecycle, nowMs, nowMs)
}

function adopt(lifecycle: Lifecycle, startedMs: number, nowMs: number): void {
  lifecycle.startedMs = startedMs
  lifecycle.deadlineMs = nowMs + START_MS
  lifecycle.nextCheckMs = nowMs
  enter(lifecycle, 'starting', 'STARTING')
}

function handleExit(lifecycle: Lifecycle, reason: string, nowMs: number): void {
  if (!isRunning(lifecycle)) return
  if (lifecycle.phase === 'stopping' || lifecycle.phase === 'killing' || lifecycle.phase === 'stuck') {
    lifecycle.ends = 0
    return enter(lifecycle, 'off', 'OFFLINE', lifecycle.phase === 'stopping' ? '' : lifecycle.problem)
  }
  lifecycle.ends = countExits(lifecycle.ends, nowMs - lifecycle.startedMs)
  if (lifecycle.desired.wanted !== 'online') return enter(lifecycle, 'off', 'OFFLINE', reason)
  const problem = `${reason} (${lifecycle.ends} in a row)`
  const hasFailed = lifecycle.ends > lifecycle.desired.restarts
  if (hasFailed && lifecycle.desired.restarts < DEFAULT_RESTARTS)
    return enter(lifecycle, 'spent', 'FAILED', `${problem}; not restarting`)
  lifecycle.deadlineMs = nowMs + restartDelayMs(lifecycle.ends)
  if (hasFailed) enter(lifecycle, 'pausing', 'FAILED', `${problem}; retrying within a minute`)
  else enter(lifecycle, 'pausing', 'STARTING', problem)
}

function handleCheck(lifecycle: Lifecycle, { verdict, problem }: Input & { type: 'checked' }): void {
  if (lifecycle.desired.wanted === 'watched') {
    const state = verdict === 'up' ? 'ONLINE' : verdict === 'dead' ? 'FAILED' : 'OFFLINE'
    return enter(lifecycle, 'off', state, problem)
  }
  if (lifecycle.phase !== 'starting' && lifecycle.phase !== 'on') return
  if (verdict === 'up') {
    lifecycle.failedChecks = 0
    enter(lifecycle, 'on', 'ONLINE')
  } else if (lifecycle.phase === 'starting') lifecycle.problem = problem
  // It is left running, because its template asks for a restart only after an exit.
  else if (++lifecycle.failedChecks >= FAILED_CHECKS_MAX)
    enter(lifecycle, 'on', 'FAILED', `it is running, but its check fails: ${problem || 'its pid file is missing'}`)
}

function reconcile(lifecycle: Lifecycle, nowMs: number): readonly Effect[] {
  switch (lifecycle.desired.wanted) {
    case 'watched':
      return nowMs >= lifecycle.nextCheckMs ? requestCheck(lifecycle, nowMs + WATCH_MS) : []
    case 'online':
      return reconcileOnline(lifecycle, nowMs)
    case 'offline':
      return reconcileOffline(lifecycle, nowMs)
  }
}

function requestCheck(lifecycle: Lifecycle, nextMs: number): readonly Effect[] {
  lifecycle.nextCheckMs = nextMs
  return [{ type: 'check' }]
}

function reconcileOnline(lifecycle: Lifecycle, nowMs: number): readonly Effect[] {
  switch (lifecycle.phase) {
    case 'off':
      return start(lifecycle, nowMs)
    case 'pausing':
      return nowMs >= lifecycle.deadlineMs ? start(lifecycle, nowMs) : []
    case 'starting':
      return needsRestart(lifecycle) ? stop(lifecycle, nowMs) : awaitReady(lifecycle, nowMs)
    case 'on':
      return needsRestart(lifecycle) ? stop(lifecycle, nowMs) : recheck(lifecycle, nowMs)
    case 'stopping':
    case 'killing':
      return awaitExit(lifecycle, nowMs) // It is started again when it has exited.
    default:
      return []
  }
}

/** Whether it was started before a restart was requested. */
const needsRestart = ({ desired, startedVersion }: Lifecycle): boolean => startedVersion < desired.restarted

function start(lifecycle: Lifecycle, nowMs: number): readonly Effect[] {
  lifecycle.restarts = lifecycle.phase === 'pausing' && !needsRestart(lifecycle) ? lifecycle.restarts + 1 : 0
  lifecycle.startedMs = nowMs
  lifecycle.startedVersion = lifecycle.desired.version
  lifecycle.stopSignal = lifecycle.desired.stop.signal
  lifecycle.deadlineMs = nowMs + START_MS
  lifecycle.nextCheckMs = nowMs + CHECK_MS / 5
  enter(lifecycle, 'starting', isRetrying(lifecycle) ? 'FAILED' : 'STARTING', lifecycle.problem)
  return [{ type: 'start' }]
}

function awaitReady(lifecycle: Lifecycle, nowMs: number): readonly Effect[] {
  if (!lifecycle.desired.checks) {
    const steadyMs = isRetrying(lifecycle) ? RECOVERY_MS : STEADY_MS
    if (nowMs - lifecycle.startedMs >= steadyMs) enter(lifecycle, 'on', 'ONLINE')
    return []
  }
  if (nowMs >= lifecycle.deadlineMs) {
    lifecycle.deadlineMs = nowMs + KILL_MS
    return [{ type: 'kill' }] // This exit counts like any other.
  }
  return nowMs >= lifecycle.nextCheckMs ? requestCheck(lifecycle, nowMs + CHECK_MS) : []
}

function recheck(lifecycle: Lifecycle, nowMs: number): readonly Effect[] {
  const {
    desired: { checks, keepsChecking },
    nextCheckMs
  } = lifecycle
  return checks && keepsChecking && nowMs >= nextCheckMs ? requestCheck(lifecycle, nowMs + RECHECK_MS) : []
}

function reconcileOffline(lifecycle: Lifecycle, nowMs: number): readonly Effect[] {
  switch (lifecycle.phase) {
    case 'off':
    case 'pausing':
      lifecycle.ends = 0
      enter(lifecycle, 'off', 'OFFLINE', lifecycle.phase === 'pausing' ? '' : lifecycle.problem)
      return []
    case 'spent':
    case 'stuck':
      return []
    case 'starting':
    case 'on':
      return stop(lifecycle, nowMs)
    default:
      return awaitExit(lifecycle, nowMs)
  }
}

function stop(lifecycle: Lifecycle, nowMs: number): readonly Effect[] {
  lifecycle.deadlineMs = nowMs + lifecycle.desired.stop.ms
  enter(lifecycle, 'stopping', 'STOPPING')
  return [{ type: 'signal', signal: lifecycle.stopSignal }]
}

/** Wait for a signalled process; when its time is over, kill it if that is allowed. */
function awaitExit(lifecycle: Lifecycle, nowMs: number): readonly Effect[] {
  if (nowMs < lifecycle.deadlineMs) return []
  const { kills, ms } = lifecycle.desired.stop
  if (lifecycle.phase === 'stopping' && kills) {
    lifecycle.deadlineMs = nowMs + KILL_MS
    enter(lifecycle, 'killing', 'STOPPING', `it did not stop within ${ms} ms and was killed`)
    return [{ type: 'kill' }]
  }
  const problem =
    lifecycle.phase === 'stopping'
      ? `it did not stop within ${ms} ms, and killing it is not allowed`
      : 'it was killed, but is still running'
  enter(lifecycle, 'stuck', 'FAILED', problem)
  return []
}
