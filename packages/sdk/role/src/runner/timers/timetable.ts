/** The timers of a role: its intervals (`every`), its `schedules`, and the alarm that `context.again` sets. */

import { isDeepStrictEqual } from 'node:util'
import { wallMs } from '@hivemind/base'
import type { Context } from '../../context/context.ts'
import { type DueTimes, keyOf, type TimedWork } from '../../definition/timed-work.ts'
import { roleError } from '../../errors.ts'
import { type Trace, traceOf } from '../../failures/error-report.ts'
import { type Problem, sdkProblem } from '../../monitoring/problems.ts'
import { steadyNow } from '../../protocol/agent-clock.ts'
import type { ScheduleTerms } from '../../protocol/messages.ts'
import { messageOf } from '../../source-location.ts'
import type { RunnerEvent, RunnerHost } from '../host.ts'
import type { FailedRuns } from './failed-runs.ts'
import { type LastRuns, REPEATED_MS } from './last-runs.ts'

/** A timer waits at most that long, so that it also follows steps of the clock that are too small to be told. */
const TIMER_MS_MAX = 60_000
/** A run that is later than that was missed: the machine slept, or the clock was set. */
const LATE_MS = 60_000
const DRIFT_MS_MAX = 1_000
const RETRY_MS = 10_000
/** Intervals begin on a grid, so that their runs coincide. Waking up costs an idle process more than most runs do. */
const GRID_MS = 1_000

type TimetableHost = Pick<RunnerHost, 'emit' | 'lastRuns' | 'failedRuns'>

type Cron = Exclude<TimedWork['when'], { readonly ms: number }>

const catchesUp = ({ catchUp }: Cron, terms: ScheduleTerms): boolean => catchUp ?? terms.catchUp

export class Timetable {
  readonly #work: readonly TimedWork[]
  readonly #options: TimetableHost
  #ended = Promise.resolve()
  #timers: readonly Timer[] = []
  #terms: ScheduleTerms = { isOnHold: false, catchUp: false }

  constructor(work: readonly TimedWork[], options: TimetableHost) {
    this.#work = work
    this.#options = options
  }

  /**
   * Run everything at its times until the signal is aborted. What still runs from before is not started a second time.
   *
   * @param context - makes the context of one run
   */
  start(context: () => Context<unknown>, signal: AbortSignal): void {
    const { emit, lastRuns, failedRuns } = this.#options
    if (lastRuns === undefined) return
    const terms = (): ScheduleTerms => this.#terms
    const options = { context, signal, terms, lastRuns, failedRuns, emit, wakeUps: new WakeUps(signal) }
    this.#ended = this.#ended.then(async () => {
      this.#timers = this.#work.map(work => new Timer(work, options))
      await Promise.all(this.#timers.map(async timer => await timer.run()))
    })
  }

  /** Run the schedules on these terms from now on. */
  follow(terms: ScheduleTerms): void {
    if (isDeepStrictEqual(terms, this.#terms)) return
    this.#terms = terms
    for (const timer of this.#timers) timer.endPause()
  }

  /** Let the schedules look at the clock now, because it has stepped. */
  followClock(): void {
    for (const timer of this.#timers) timer.endPause()
  }

  get isRunning(): boolean {
    return this.#timers.some(timer => timer.isRunning)
  }

  /** Resolves when the signals are aborted and all runs have ended. Never rejects. */
  get ended(): Promise<void> {
    return this.#ended
  }

  /** The problem about failed runs, which may be those of an earlier process, version or holder. */
  async problems(role: string, context: Context<unknown>): Promise<readonly Problem[]> {
    if (!this.#work.some(({ when }) => 'cron' in when && catchesUp(when, this.#terms))) return []
    const record = await this.#options.failedRuns?.read(context)
    return record ? [sdkProblem('schedule-failed', `role/${role}`, { role, ...record })] : []
  }

  /** Run something now. @param name - its place in the definition. @throws what it throws */
  async run(name: string, context: Context<unknown>, due: Partial<DueTimes> = {}): Promise<void> {
    const work = this.#work.find(work => work.name === name)
    const known = this.#work.map(({ name }) => name).join(', ') || 'none'
    if (work === undefined)
      throw roleError('HIVE_ROLE_ASK', `the role has no ${name}; its timers and schedules: ${known}`)
    const { scheduledAt = new Date(), alsoDue = [] } = due
    await work.run('ms' in work.when ? context : withTimes(context, { scheduledAt, alsoDue }))
  }
}

/** Other runs share the context, so this copies it. Its getters must stay getters, and the role may change a Date. */
function withTimes(context: Context<unknown>, due: DueTimes): Context<unknown> {
  const copy: Context<unknown> = Object.create(Object.prototype, Object.getOwnPropertyDescriptors(context))
  return Object.assign(copy, structuredClone(due))
}

/** Lets all that wait for the same moment share one timer. */
class WakeUps {
  readonly #signal: AbortSignal
  readonly #waiting = new Map<number, { readonly promise: Promise<void>; readonly end: () => void }>()

  constructor(signal: AbortSignal) {
    this.#signal = signal
    signal.addEventListener(
      'abort',
      () => {
        for (const { end } of this.#waiting.values()) end()
      },
      { once: true }
    )
  }

  /** @param dueMs - by `performance.now`. @returns false when the role was revoked */
  async at(dueMs: number): Promise<boolean> {
    if (!this.#signal.aborted) await (this.#waiting.get(dueMs)?.promise ?? this.#add(dueMs))
    return !this.#signal.aborted
  }

  /** End the wait for that moment early. */
  end(dueMs: number): void {
    this.#waiting.get(dueMs)?.end()
  }

  #add(dueMs: number): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>()
    const end = (): void => {
      clearTimeout(timer)
      this.#waiting.delete(dueMs)
      resolve()
    }
    const timer = setTimeout(end, Math.max(0, Math.ceil(dueMs - performance.now())))
    this.#waiting.set(dueMs, { promise, end })
    return promise
  }
}

interface TimerOptions {
  readonly wakeUps: WakeUps
  readonly context: () => Context<unknown>
  readonly signal: AbortSignal
  readonly terms: () => ScheduleTerms
  readonly lastRuns: LastRuns
  readonly failedRuns: FailedRuns | undefined
  readonly emit: (event: RunnerEvent) => void
}

interface FinishedRun {
  readonly due: DueTimes
  readonly beganMs: number
  readonly hasFailed: boolean
}

class Timer {
  readonly #work: TimedWork
  readonly #options: TimerOptions
  #problem: string | null | undefined
  /** When the latest pause of a schedule ends. */
  #pauseEndMs: number | null = null
  /** The last run, until it is recorded. A write that is refused must not make the schedule repeat that run. */
  #unrecorded: FinishedRun | null = null
  isRunning = false

  constructor(work: TimedWork, options: TimerOptions) {
    this.#work = work
    this.#options = options
  }

  async run(): Promise<void> {
    const { when } = this.#work
    if ('ms' in when) await this.#runEvery(when.ms)
    else while (!(await this.#attempt(async () => await this.#runScheduled(when)))) await this.#pause(RETRY_MS)
  }

  endPause(): void {
    if (this.#pauseEndMs !== null) this.#options.wakeUps.end(this.#pauseEndMs)
  }

  async #runEvery(ms: number): Promise<void> {
    const gridMs = Math.min(ms, GRID_MS)
    let dueMs = Math.ceil((performance.now() + ms) / gridMs) * gridMs
    while (await this.#options.wakeUps.at(dueMs)) {
      await this.#runOnce(this.#options.context())
      dueMs += Math.max(1, Math.ceil((performance.now() - dueMs) / ms)) * ms
    }
  }

  async #runScheduled(when: Cron): Promise<void> {
    await this.#record()
    while (!this.#options.signal.aborted) {
      const terms = this.#options.terms()
      await (terms.isOnHold ? this.#pause(TIMER_MS_MAX) : this.#runUnder(terms, when))
    }
  }

  /** Returns when the terms have changed, or the role was revoked. */
  async #runUnder(terms: ScheduleTerms, when: Cron): Promise<void> {
    const { context, lastRuns, signal } = this.#options
    const { parseSchedule, timesBetween } = await import('../../cron/schedule.ts')
    const schedule = parseSchedule(when.cron, when.timeZone)
    const catchUp = catchesUp(when, terms)
    let after = catchUp ? await lastRuns.read(keyOf(this.#work.name), context()) : steadyNow()
    while (!signal.aborted && this.#options.terms() === terms) {
      const now = steadyNow()
      if (after - now > REPEATED_MS) after = now
      const dueMs = schedule.nextRun(after) ?? Infinity
      if (dueMs > now) await this.#pause(Math.min(dueMs - now, TIMER_MS_MAX))
      else if (!catchUp && now - dueMs > LATE_MS) after = now
      else {
        const alsoDue = timesBetween(schedule, wallMs(dueMs), now).map(ms => new Date(ms))
        const due = { scheduledAt: new Date(dueMs), alsoDue }
        const note = catchUp ? ` (scheduled for ${due.scheduledAt.toISOString()})` : ''
        const hasFailed = !(await this.#runOnce(withTimes(context(), due), note))
        after = catchUp ? now : steadyNow()
        if (catchUp) this.#unrecorded = { due, beganMs: now, hasFailed }
        await this.#record()
      }
    }
  }

  /** A failure is recorded before the run counts as past, so that a crash in between only repeats the run. */
  async #record(): Promise<void> {
    if (this.#unrecorded === null) return
    const { context, lastRuns, failedRuns, signal } = this.#options
    const { due, beganMs, hasFailed } = this.#unrecorded
    const name = keyOf(this.#work.name)
    if (hasFailed && failedRuns !== undefined) {
      await failedRuns.add(name, [due.scheduledAt, ...due.alsoDue], context())
      // The record takes the place of the failure in the role's status, so that removing it leaves no problem behind.
      this.#report(null)
    }
    if (!signal.aborted) await lastRuns.write(name, beganMs, context())
    this.#unrecorded = null
  }

  /** @returns as `#attempt` */
  async #runOnce(context: Context<unknown>, note = ''): Promise<boolean> {
    this.isRunning = true
    const isSettled = await this.#attempt(async () => await this.#work.run(context), note)
    this.isRunning = false
    return isSettled
  }

  /**
   * @param note - follows the message of an error
   * @returns true if it succeeded, or if the role was revoked so that no retry is needed
   */
  async #attempt(run: () => Promise<void>, note = ''): Promise<boolean> {
    try {
      await run()
      this.#report(null)
      return true
    } catch (error) {
      this.#report(messageOf(error).slice(0, 1_000) + note, traceOf(error))
      return this.#options.signal.aborted
    }
  }

  /**
   * Report each failure, and the first success after one. The very first success is reported too, since an earlier
   * process may have failed.
   */
  #report(problem: string | null, trace: Trace = {}): void {
    if (this.#options.signal.aborted || (problem === null && this.#problem === null)) return
    this.#problem = problem
    this.#options.emit({ type: 'ran', name: this.#work.name, problem, ...trace })
  }

  async #pause(ms: number): Promise<void> {
    this.#pauseEndMs = performance.now() + ms
    await this.#options.wakeUps.at(this.#pauseEndMs)
  }
}

/** Calls a function at a time of the clock. If that is set back, it calls early, since the time may stem from it. */
export class Alarm {
  readonly #ring: () => void
  #timer: NodeJS.Timeout | null = null
  #atMs = Infinity

  constructor(ring: () => void) {
    this.#ring = ring
  }

  /** When it rings; `Infinity` if it is not set. */
  get atMs(): number {
    return this.#atMs
  }

  /** Ring at that time, or earlier if that was asked for. */
  set(atMs: number): void {
    if (atMs >= this.#atMs) return
    this.#atMs = atMs
    this.#wait()
  }

  clear(): void {
    this.#atMs = Infinity
    if (this.#timer !== null) clearTimeout(this.#timer)
    this.#timer = null
  }

  #wait(): void {
    if (this.#timer !== null) clearTimeout(this.#timer)
    const waitMs = Math.max(0, Math.min(this.#atMs - Date.now(), TIMER_MS_MAX))
    const expectedAt = Date.now() + waitMs
    this.#timer = setTimeout(() => {
      const isSetBack = Date.now() < expectedAt - DRIFT_MS_MAX
      if (Date.now() < this.#atMs && !isSetBack) return this.#wait()
      this.clear()
      this.#ring()
    }, waitMs)
  }
}
