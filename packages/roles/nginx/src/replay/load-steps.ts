/**
 * The steps of a calibration. Each step sends requests to an instance at a fixed average rate, but at random times, as
 * many independent clients would.
 */
import { setTimeout as delay, setImmediate as nextTurn } from 'node:timers/promises'
import { medianOf } from '../instances/test-request.ts'
import type { StepFigures } from './capacity-search.ts'
import { type LoadGenerator, LoadTally, type Outcome, type Outgoing, OWN_CAUSES } from './load-generator.ts'

/** A median of fewer requests is not reliable. */
const REQUESTS_MIN = 30
/** To reach `REQUESTS_MIN`, a step may last up to this many times longer than planned. */
const LONGER_MAX = 6
/** The times of the first requests do not count: they find a queue that is still empty. */
const SETTLING_PART = 1 / 3
const BASELINE_REQUESTS_MAX = 300
/** Up to `OPEN_MIN` open requests never count as piling up. `OPEN_MAX` is the limit of the sender. */
const OPEN_MIN = 20
const OPEN_MAX = 5_000
const BURST = 20

export interface Baseline {
  readonly medianMs: number
  readonly meanMs: number
}

const isFailure = (outcome: Outcome): boolean => 'cause' in outcome || outcome.status >= 500 || outcome.status === 429

export interface StepSettings {
  readonly sender: LoadGenerator
  readonly requests: readonly Outgoing[]
  /** Whether an answer shows that the instance does its work, and does not just refuse. */
  readonly isExpected: (status: number) => boolean
  readonly stepMs: number
  readonly maxRate: number
  readonly signal: AbortSignal
}

export class LoadSteps {
  readonly #settings: StepSettings
  #count = 0

  constructor(settings: StepSettings) {
    this.#settings = settings
  }

  async #send(): Promise<Outcome> {
    const { sender, requests } = this.#settings
    return await sender.send(requests[this.#count++ % requests.length] as Outgoing)
  }

  /**
   * Measure the response time without load, by sending one request after the other.
   *
   * @throws when most of them are refused or fail
   */
  async baseline(): Promise<Baseline> {
    const { stepMs, maxRate, signal, isExpected } = this.#settings
    const tally = new LoadTally()
    const times = [] as number[]
    const startMs = performance.now()
    const isOver = (sent: number, ms: number): boolean =>
      sent >= BASELINE_REQUESTS_MAX || ms > stepMs * (sent < REQUESTS_MIN ? LONGER_MAX : 1)
    let sent = 0
    for (; sent < 3 || !isOver(sent, performance.now() - startMs); sent++) {
      const [outcome] = await Promise.all([this.#send(), delay(1_000 / maxRate)])
      signal.throwIfAborted()
      tally.add(outcome)
      if ('ms' in outcome && isExpected(outcome.status)) times.push(outcome.ms)
    }
    if (times.length > sent / 2)
      return { medianMs: medianOf(times) ?? 0, meanMs: times.reduce((sum, ms) => sum + ms, 0) / times.length }
    const statuses = Object.entries(tally.statuses)
      .map(([status, count]) => `${status}: ${count}`)
      .join(', ')
    throw new Error(`without any load, the instance refuses or fails most requests (${statuses})`)
  }

  /**
   * Send requests at one rate, and wait until all have ended.
   *
   * @param slowMeanMs - the mean response time of an instance that is just slow. The step ends early with four times as
   *   many open requests as such an instance would have.
   */
  async step(rate: number, slowMeanMs: number): Promise<StepFigures> {
    const { sender, stepMs, signal } = this.#settings
    const usual = (rate * stepMs) / 1_000
    const count = Math.max(5, Math.round(Math.min(Math.max(usual, REQUESTS_MIN), usual * LONGER_MAX)))
    const pile = OPEN_MIN + (4 * rate * slowMeanMs) / 1_000
    const tally = new LoadTally()
    const lateness = new LoadTally()
    const startMs = performance.now()
    const before = performance.eventLoopUtilization()
    let sent = 0
    let failed = 0
    let hasPiledUp = false
    let isFull = false
    for (const dueMs of randomTimes(count, rate)) {
      const earlyMs = startMs + dueMs - performance.now()
      if (earlyMs >= 1) await delay(earlyMs, undefined, { signal })
      else if (sent % BURST === 0) await nextTurn(undefined, { signal })
      signal.throwIfAborted()
      lateness.addTime(performance.now() - startMs - dueMs)
      hasPiledUp = sender.open >= pile
      isFull = sender.isFull || sender.open >= OPEN_MAX
      if (hasPiledUp || isFull) break
      const isMeasured = ++sent > count * SETTLING_PART
      void this.#send().then(outcome => {
        if (isMeasured || 'cause' in outcome) tally.add(outcome)
        if (isFailure(outcome)) failed++
      })
    }
    const { utilization: busy } = performance.eventLoopUtilization(before)
    while (sender.open > 0) await delay(10, undefined, { signal })
    const isExhausted = isFull || OWN_CAUSES.some(cause => cause in tally.statuses)
    const medianMs = tally.quantile(0.5)
    const lateMs = lateness.quantile(0.5) ?? 0
    return { sent, failed, medianMs, hasPiledUp, lateMs, busy, isExhausted }
  }
}

/** Yield `count` random times in milliseconds, in ascending order, with `rate` of them in an average second. */
function* randomTimes(count: number, rate: number): Generator<number> {
  // Drawing the minimum of the remaining times needs no sorting (Bentley and Saxe 1980).
  for (let [left, rest] = [count, 1]; left > 0; left--) {
    rest *= Math.random() ** (1 / left)
    yield (((1 - rest) * count) / rate) * 1_000
  }
}
