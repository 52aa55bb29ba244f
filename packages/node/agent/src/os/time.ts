/**
 * Time as the agent reads and shows it: a wall clock that ignores short errors of the system clock, a monotonic time
 * that leaves out pauses of this process, and times as text.
 */
import type { WallMs } from '@hivemind/base'
import { believeStep, type ClockStep, readClock, startClock } from '@hivemind/kernel'
import type { Logger } from './logging.ts'

/** A test that lets months pass cannot wait ten minutes after each step of the clock. */
function waitOfTestMs(): number | undefined {
  const ms = Number(process.env['HIVEMIND_TEST_CLOCK_WAIT_MS'])
  return ms > 0 ? ms : undefined
}

/** The wall clock as the kernel sees it (kernel/steady-clock.ts). Steps of the system clock are logged. */
export class WallClock {
  readonly #log: Pick<Logger, 'warn'>
  readonly #clock = startClock(Date.now(), performance.now(), waitOfTestMs())

  constructor(log: Pick<Logger, 'warn'>) {
    this.#log = log
  }

  get lastStep(): ClockStep | null {
    return this.#clock.lastStep
  }

  /** The step of the system clock that `now` ignores at present. */
  get doubtedStep(): ClockStep | null {
    return this.#clock.other === null ? null : this.#clock.lastStep
  }

  /** Follow a step at once, unless the system clock has stepped again. */
  believe(step: ClockStep): void {
    this.now()
    if (step !== this.doubtedStep) return
    believeStep(this.#clock)
    this.#log.warn({ seconds: Math.round(step.byMs / 1_000) }, 'the voters confirm the new time of the system clock')
  }

  now(): WallMs {
    const before = this.#clock.lastStep
    const wasUsed = before?.used
    const now = readClock(this.#clock, Date.now(), performance.now())
    const { lastStep } = this.#clock
    if (lastStep === null || (lastStep === before && lastStep.used === wasUsed)) return now
    const seconds = Math.round(lastStep.byMs / 1_000)
    this.#log.warn(
      { seconds },
      lastStep.used
        ? 'the new time of the system clock is used from now on'
        : 'the system clock stepped; jobs and log entries follow when the new time has lasted for up to ten minutes'
    )
    return now
  }
}

/** Between two looks, a clock that only drifts moves far less against the monotonic one. */
const STEP_MS_MIN = 1_000

/**
 * Timers count monotonic time, so whatever waits for a date must be told of steps. A suspension or a correction gives
 * two of them: one of the system clock, and one when the agent's wall clock follows.
 */
export class StepWatch {
  readonly #wallNow: () => number
  #offsetsMs: readonly number[]

  constructor(wallNow: () => number) {
    this.#wallNow = wallNow
    this.#offsetsMs = this.#readOffsets()
  }

  /** Whether one of the two clocks has stepped since the last call. */
  takeStep(): boolean {
    const before = this.#offsetsMs
    this.#offsetsMs = this.#readOffsets()
    return this.#offsetsMs.some((ms, at) => Math.abs(ms - (before[at] ?? ms)) >= STEP_MS_MIN)
  }

  #readOffsets(): readonly number[] {
    return [Date.now(), this.#wallNow()].map(ms => ms - performance.now())
  }
}

/**
 * A monotonic time for the timeouts of child processes. It leaves out pauses of this process (SIGSTOP, a suspended
 * host, a stalled event loop), because a child whose answer could not be read must not count as silent.
 */
export class RunningTime {
  readonly #gapMsMax: number
  #readAt = performance.now()
  #ms = 0

  /** @param readsEveryMs - how often `ms` is read at least; twice that long without a reading is a pause */
  constructor(readsEveryMs: number) {
    this.#gapMsMax = 2 * readsEveryMs
  }

  /** The running time since this object was created, in milliseconds. */
  get ms(): number {
    const now = performance.now()
    this.#ms += Math.min(now - this.#readAt, this.#gapMsMax)
    this.#readAt = now
    return this.#ms
  }
}

/** The last millisecond that RFC 3339 can write. */
const TIME_MS_MAX = Date.UTC(9999, 11, 31, 23, 59, 59, 999)

/** A time in RFC 3339. Times out of its range, which only a broken clock gives, become its first or last one. */
export const timeText = (ms: number): string => new Date(Math.min(Math.max(ms, 0), TIME_MS_MAX) || 0).toISOString()
