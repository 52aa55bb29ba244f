/**
 * Forecasts the load a few minutes ahead: from its trend, and from the same time of earlier days and weeks.
 *
 * Pure. Each method is scored against the naive forecast, "the same as now", and counts only while it is better.
 * The score covers about half an hour for the trend, and a day for the others. Forecasts are made every minute:
 * - trend: the line through the last ten minutes continues.
 * - days: the load changes as it usually did at this time in the last seven days.
 * - weeks: the load changes as on this weekday in the last two weeks, whichever change was smaller.
 */
import * as z from 'zod'
import { METHODS } from '../policy/wait-policy.ts'
import { DAY_MS, type LoadHistory, MINUTE_MS, meanOf, medianOf, rounded } from './load-history.ts'

export type Method = (typeof METHODS)[number]

/** Moving means of the squared errors of a method and of the naive forecast, and how many forecasts are in them. */
const score = z.object({ own: z.number().min(0), naive: z.number().min(0), count: z.int().min(0) })
export const scores = z.partialRecord(z.enum(METHODS), score)
type Scores = z.output<typeof scores>

export interface Forecast {
  readonly method: Method
  readonly perSecond: number
  /** How many minutes ahead the forecast looks. */
  readonly minutes: number
  /** Root of the mean squared error, in requests a second: its own, and that of "the same as now". */
  readonly error: number
  readonly naiveError: number
}

const TREND_MINUTES = 10
const TREND_MINUTES_MIN = 4
/** The number of forecasts over which each score is averaged. A daily pattern must be judged over a whole day. */
const MEMORY: Readonly<Record<Method, number>> = { trend: 30, days: 1_440, weeks: 1_440 }
const SCORED_MIN = 5
const DAYS_BACK = { days: [1, 2, 3, 4, 5, 6, 7], weeks: [7, 14] }

export const isBetter = ({ error, naiveError }: Forecast): boolean => error < naiveError

interface Prediction {
  readonly naive: number
  readonly values: ReadonlyArray<readonly [Method, number]>
  /** The forecast that the policy got; null if no method was better than the naive forecast. */
  readonly used: number | null
}

export class Forecaster {
  readonly scores: Scores
  readonly #history: LoadHistory
  /** The loads of the last minutes without a gap. */
  #recent: readonly number[] = []
  #minute = 0
  /** The predictions that wait to be scored, by the minute that they are for. */
  readonly #predictions = new Map<number, Prediction>()
  #forecasts: readonly Forecast[] = []

  constructor(history: LoadHistory, known: Scores = {}) {
    this.#history = history
    this.scores = { ...known }
  }

  /** Take the mean load of a minute that has ended, and forecast so many minutes ahead. */
  add(minute: number, load: number, minutes: number): void {
    this.#score(minute, load)
    this.#recent = [...(minute === this.#minute + 1 ? this.#recent : []), load].slice(-TREND_MINUTES)
    this.#minute = minute
    const values = METHODS.flatMap(method => {
      const value = method === 'trend' ? trendOf(this.#recent, minutes) : this.#seasonal(method, load, minutes)
      return value === null ? [] : [[method, Math.max(0, value)] as const]
    })
    this.#forecasts = values.flatMap(([method, value]) => {
      const { own = 0, naive = 0, count = 0 } = this.scores[method] ?? {}
      const errors = { error: rounded(Math.sqrt(own)), naiveError: rounded(Math.sqrt(naive)) }
      return count < SCORED_MIN ? [] : [{ method, perSecond: rounded(value), minutes, ...errors }]
    })
    this.#predictions.set(minute + minutes, {
      naive: load,
      values,
      used: highestOf(this.#forecasts)?.perSecond ?? null
    })
  }

  /** The current forecasts of the methods that have a score; none after a gap in the reports. */
  forecasts(now: number): readonly Forecast[] {
    return Math.floor(now / MINUTE_MS) > this.#minute + 2 ? [] : this.#forecasts
  }

  /** The load that was forecast for the present minute; null if no forecast was used. */
  expected(now: number): number | null {
    return this.#predictions.get(Math.floor(now / MINUTE_MS))?.used ?? null
  }

  #score(minute: number, load: number): void {
    const { naive: same = 0, values = [] } = this.#predictions.get(minute) ?? {}
    for (const [method, value] of values) {
      const { own = 0, naive = 0, count: before = 0 } = this.scores[method] ?? {}
      const count = Math.min(before + 1, MEMORY[method])
      this.scores[method] = {
        own: own + ((value - load) ** 2 - own) / count,
        naive: naive + ((same - load) ** 2 - naive) / count,
        count
      }
    }
    for (const due of this.#predictions.keys()) if (due <= minute) this.#predictions.delete(due)
  }

  /** The present load, plus the median of its change at this time on earlier days. */
  #seasonal(method: keyof typeof DAYS_BACK, load: number, minutes: number): number | null {
    const changes = DAYS_BACK[method].flatMap(days => {
      const then = this.#minute * MINUTE_MS - days * DAY_MS
      const from = this.#history.loadAt(then)
      const to = this.#history.loadAt(then + minutes * MINUTE_MS)
      return from === null || to === null ? [] : [to - from]
    })
    return changes.length === 0 ? null : load + medianOf(changes)
  }
}

/** The highest forecast among those that have been better than the naive one. */
export const highestOf = (forecasts: readonly Forecast[]): Forecast | undefined =>
  forecasts.filter(isBetter).sort((one, other) => other.perSecond - one.perSecond)[0]

/** The line of least squares through the loads, so many minutes after the last. */
function trendOf(loads: readonly number[], minutes: number): number | null {
  if (loads.length < TREND_MINUTES_MIN) return null
  const middle = (loads.length - 1) / 2
  const slope =
    meanOf(loads.map((load, index) => (index - middle) * load)) / meanOf(loads.map((_, index) => (index - middle) ** 2))
  return meanOf(loads) + slope * (middle + minutes)
}
