/** Runs what a role declares in `every` and `schedules`, at its times. */
import { setTimeout as sleep } from 'node:timers/promises'
import { type Context, roleError } from '../context/context.ts'
import { keyOf, type TimedWork } from '../definition/timed-work.ts'
import { sourceLocation } from '../source-location.ts'
import type { LastRuns } from './last-runs.ts'
import type { RunnerEvent, RunnerNeeds } from './runner-needs.ts'

/** A timer waits at most that long, so that it follows when the clock is set. */
const TIMER_MS_MAX = 60_000
/** A run that is later than that was missed: the machine slept, or the clock was set. */
const LATE_MS = 60_000
/** When the clock is set back by less, times that come again are skipped, as cron(8) does. */
const REPEATED_MS = 3 * 3_600_000
const RETRY_MS = 10_000

export class Timetable {
  readonly #work: readonly TimedWork[]
  readonly #needs: Pick<RunnerNeeds, 'emit' | 'lastRuns'>
  #ended = Promise.resolve()
  #timers: readonly Timer[] = []

  constructor (work: readonly TimedWork[], needs: Pick<RunnerNeeds, 'emit' | 'lastRuns'>) {
    this.#work = work
    this.#needs = needs
  }

  /**
   * Run everything at its times until the signal is aborted. What still runs from before is not started a second time.
   *
   * @param context - makes the context of one run
   */
  start (context: () => Context<unknown>, signal: AbortSignal): void {
    const { emit, lastRuns } = this.#needs
    if (lastRuns === undefined) return
    const needs = { context, signal, lastRuns, emit }
    this.#ended = this.#ended.then(async () => {
      this.#timers = this.#work.map(work => new Timer(work, needs))
      await Promise.all(this.#timers.map(async timer => await timer.run()))
    })
  }

  get isRunning (): boolean { return this.#timers.some(timer => timer.isRunning) }

  /** Resolves when the signals are aborted and all runs have ended. Never rejects. */
  get ended (): Promise<void> { return this.#ended }

  /** Run something now. @param name - its place in the definition. @throws what it throws */
  async run (name: string, context: Context<unknown>): Promise<void> {
    const work = this.#work.find(work => work.name === name)
    const known = this.#work.map(({ name }) => name).join(', ') || 'nothing'
    if (work === undefined) throw roleError('HIVE_ROLE_ASK', `the role has no ${name}; at times it runs ${known}`)
    await work.run(context)
  }
}

interface TimerNeeds {
  readonly context: () => Context<unknown>
  readonly signal: AbortSignal
  readonly lastRuns: LastRuns
  readonly emit: (event: RunnerEvent) => void
}

class Timer {
  readonly #work: TimedWork
  readonly #needs: TimerNeeds
  #problem: string | null | undefined
  isRunning = false

  constructor (work: TimedWork, needs: TimerNeeds) {
    this.#work = work
    this.#needs = needs
  }

  async run (): Promise<void> {
    const { when } = this.#work
    if ('ms' in when) await this.#runEvery(when.ms)
    else while (!await this.#attempt(async () => await this.#runScheduled(when))) await this.#pause(RETRY_MS)
  }

  async #runEvery (ms: number): Promise<void> {
    let dueMs = performance.now() + ms
    while (await this.#pause(dueMs - performance.now())) {
      await this.#runOnce()
      dueMs += Math.max(1, Math.ceil((performance.now() - dueMs) / ms)) * ms
    }
  }

  async #runScheduled (
    { cron, timeZone, catchUp }: Exclude<TimedWork['when'], { readonly ms: number }>
  ): Promise<void> {
    const { context, lastRuns, signal } = this.#needs
    const { parseSchedule } = await import('../cron/schedule.ts')
    const schedule = parseSchedule(cron, timeZone)
    const name = keyOf(this.#work.name)
    let after = catchUp ? await lastRuns.read(name, context()) : Date.now()
    while (!signal.aborted) {
      const now = Date.now()
      if (after - now > REPEATED_MS) after = now
      const dueMs = schedule.nextRun(after) ?? Infinity
      if (dueMs > now) await this.#pause(Math.min(dueMs - now, TIMER_MS_MAX))
      else if (!catchUp && now - dueMs > LATE_MS) after = now
      else {
        await this.#runOnce()
        after = catchUp ? now : Date.now()
        if (catchUp && !signal.aborted) await lastRuns.write(name, now, context())
      }
    }
  }

  async #runOnce (): Promise<void> {
    this.isRunning = true
    await this.#attempt(async () => await this.#work.run(this.#needs.context()))
    this.isRunning = false
  }

  /** @returns whether it succeeded, or nobody wants to know */
  async #attempt (run: () => Promise<void>): Promise<boolean> {
    try {
      await run()
      this.#report(null)
      return true
    } catch (error) {
      this.#report((error instanceof Error ? error.message : String(error)).slice(0, 1_000), sourceLocation(error))
      return this.#needs.signal.aborted
    }
  }

  /** A success is only news after a failure, maybe one of an earlier process. */
  #report (problem: string | null, at: string | null = null): void {
    if (this.#needs.signal.aborted || (problem === null && this.#problem === null)) return
    this.#problem = problem
    this.#needs.emit({ type: 'ran', name: this.#work.name, problem, ...at === null ? {} : { at } })
  }

  /** @returns false when the role was revoked */
  async #pause (ms: number): Promise<boolean> {
    const { signal } = this.#needs
    await sleep(Math.max(0, ms), undefined, { signal }).catch(() => {})
    return !signal.aborted
  }
}
