/** The load of a pool in the last two weeks, as means of five minutes. Pure. */
import { HISTORY_SLOT_MS } from '@hivemind/contracts'
import * as z from 'zod'

export const MINUTE_MS = 60_000
export const SLOT_MS = HISTORY_SLOT_MS
export const DAY_MS = 1_440 * MINUTE_MS
const SLOTS = DAY_MS / SLOT_MS
/** Today, and the same day of two earlier weeks. */
export const DAYS_KEPT = 15

const series = z.array(z.number().min(0).nullable()).max(SLOTS)
/** One day of UTC, counted from 1970. Slots without reports are null. */
export const loadDay = z.object({ day: z.int(), load: series, capacity: series, forecast: series, machines: series })
export type LoadDay = z.output<typeof loadDay>

const SERIES = ['load', 'capacity', 'forecast', 'machines'] as const
/** `capacity` is that of the whole pool, and `forecast` the load that was expected. */
export type LoadPoint = Readonly<Record<(typeof SERIES)[number], number | null>>

export const dayOf = (time: number): number => Math.floor(time / DAY_MS)
const slotOf = (time: number): number => Math.floor(time / SLOT_MS)
export const meanOf = (numbers: readonly number[]): number =>
  numbers.reduce((sum, one) => sum + one, 0) / numbers.length
export const medianOf = (numbers: readonly number[]): number =>
  numbers.toSorted((one, other) => one - other)[Math.floor((numbers.length - 1) / 2)] ?? 0
/** Round to two decimals, or from 100 on to an integer, so that a day stays small in the log. */
export const rounded = (value: number): number => (value >= 100 ? Math.round(value) : Number(value.toFixed(2)))

export class LoadHistory {
  readonly #days: Map<number, LoadDay>
  #slot = 0
  /** The points of the current slot, which are averaged when it ends. */
  #points: LoadPoint[] = []

  constructor(days: readonly LoadDay[] = []) {
    this.#days = new Map(days.map(one => [one.day, structuredClone(one)]))
  }

  add(point: LoadPoint, now: number): void {
    if (slotOf(now) !== this.#slot) this.#close()
    this.#slot = slotOf(now)
    this.#points.push(point)
  }

  #close(): void {
    if (this.#points.length === 0) return
    const day = dayOf(this.#slot * SLOT_MS)
    const own = this.#days.get(day) ?? { day, load: [], capacity: [], forecast: [], machines: [] }
    for (const name of SERIES) {
      const known = this.#points.flatMap(point => point[name] ?? [])
      while (own[name].length < this.#slot % SLOTS) own[name].push(null)
      own[name][this.#slot % SLOTS] = known.length === 0 ? null : rounded(meanOf(known))
    }
    this.#days.set(day, own)
    for (const old of this.#days.keys()) if (old <= day - DAYS_KEPT) this.#days.delete(old)
    this.#points = []
  }

  get days(): readonly LoadDay[] {
    return [...this.#days.values()].sort((one, other) => one.day - other.day)
  }

  /** @returns null for a time without reports */
  loadAt(time: number): number | null {
    return this.#days.get(dayOf(time))?.load[slotOf(time) % SLOTS] ?? null
  }

  /** The slots with reports that have begun since a time, the oldest first. */
  since(time: number): ReadonlyArray<LoadPoint & { readonly at: number }> {
    return this.days
      .flatMap(({ day, load, capacity, forecast, machines }) =>
        load.map((one, slot) => ({
          at: day * DAY_MS + slot * SLOT_MS,
          load: one,
          capacity: capacity[slot] ?? null,
          forecast: forecast[slot] ?? null,
          machines: machines[slot] ?? null
        }))
      )
      .filter(({ at, load }) => at >= time && load !== null)
  }
}
