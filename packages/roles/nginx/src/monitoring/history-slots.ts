/** The requests of each route on this balancer over time, in slots of equal length. Pure. */
import { HISTORY_SLOT_MS, quantileOfTimes, type RouteHistoryRow } from '@hivemind/contracts'
import * as z from 'zod'
import { NO_COUNTS, sumOfCounts } from '../control/statistics.ts'

export interface Resolution {
  readonly slotMs: number
  readonly spanMs: number
}

export const DAY: Resolution = { slotMs: HISTORY_SLOT_MS, spanMs: 86_400_000 }
export const HOUR: Resolution = { slotMs: 10_000, spanMs: 3_600_000 }

/** Each slot keeps only this many routes, the busiest ones. */
export const ROUTES_KEPT = 200
/** The most rows that `sums` returns. */
const SUMS_MAX = 1_000

const amount = z.number().min(0)
const routeSlot = z.object({
  route: z.string(),
  requests: amount,
  errors: amount,
  limited: amount,
  ms: amount,
  times: z.record(z.string(), amount),
  baselineMs: amount.nullable()
})
export const slot = z.object({
  /** The number of the slot, counted from 1970. */
  number: z.int(),
  /** How many seconds of the slot were observed. */
  seconds: amount,
  /** Whether routes with requests were left out. */
  isCut: z.boolean(),
  routes: z.array(routeSlot).max(ROUTES_KEPT)
})
export type Slot = z.output<typeof slot>
export type RouteSlot = Readonly<z.output<typeof routeSlot>>

const sumOf = (all: readonly RouteSlot[]): RouteSlot => ({
  route: all[0]?.route ?? '',
  ...sumOfCounts(all),
  baselineMs: all.findLast(({ baselineMs }) => baselineMs !== null)?.baselineMs ?? null
})

const byRoute = (all: readonly RouteSlot[]): readonly RouteSlot[] =>
  [...Map.groupBy(all, ({ route }) => route).values()]
    .map(sumOf)
    .sort((one, other) => other.requests + other.limited - one.requests - one.limited)

export class Slots {
  readonly #slots: Map<number, Slot>
  readonly #slotMs: number
  /** The slots of the whole span, and one for the slot that has not ended. */
  readonly #slotsKept: number

  constructor(saved: readonly Slot[] = [], { slotMs, spanMs } = DAY) {
    this.#slots = new Map(saved.map(one => [one.number, one]))
    this.#slotMs = slotMs
    this.#slotsKept = spanMs / slotMs + 1
  }

  #slotAt(time: number): number {
    return Math.floor(time / this.#slotMs)
  }

  /**
   * @param routes - what has happened in the last `seconds`
   * @returns the slot that has changed, and the numbers of those that are gone
   */
  add(routes: readonly RouteSlot[], seconds: number, now: number): { changed: Slot; gone: readonly number[] } {
    const number = this.#slotAt(now)
    const before = this.#slots.get(number) ?? { number, seconds: 0, isCut: false, routes: [] }
    const all = byRoute([...before.routes, ...routes])
    const isCut = before.isCut || all.length > ROUTES_KEPT
    const changed = { number, seconds: before.seconds + seconds, isCut, routes: all.slice(0, ROUTES_KEPT) }
    this.#slots.set(number, changed)
    // Slots are dropped by their count and not by their age, or a briefly wrong clock would erase all of them.
    const gone = [...this.#slots.keys()]
      .sort((one, other) => Math.abs(one - number) - Math.abs(other - number))
      .slice(this.#slotsKept)
    for (const old of gone) this.#slots.delete(old)
    return { changed, gone }
  }

  #between(from: number, now: number): readonly Slot[] {
    return [...this.#slots.values()]
      .filter(({ number }) => number >= this.#slotAt(from) && number <= this.#slotAt(now))
      .sort((one, other) => one.number - other.number)
  }

  /** One row for each slot in which the route is known, the oldest first. */
  rowsOf(route: string, from: number, now: number): readonly RouteHistoryRow[] {
    return this.#between(from, now).flatMap(({ number, seconds, isCut, routes }) => {
      const own = routes.find(one => one.route === route)
      return own === undefined && isCut
        ? []
        : [rowOf(own ?? { route, ...NO_COUNTS, baselineMs: null }, number * this.#slotMs, seconds)]
    })
  }

  /** One row for each route with requests, the busiest first. */
  sums(from: number, now: number): readonly RouteHistoryRow[] {
    const slots = this.#between(from, now)
    const seconds = slots.reduce((sum, one) => sum + one.seconds, 0)
    return byRoute(slots.flatMap(({ routes }) => routes))
      .slice(0, SUMS_MAX)
      .map(one => rowOf(one, this.#slotAt(from) * this.#slotMs, seconds))
  }
}

function rowOf(
  { route, requests, errors, limited, ms, times, baselineMs }: RouteSlot,
  at: number,
  seconds: number
): RouteHistoryRow {
  return {
    route,
    at: new Date(at).toISOString(),
    requests,
    perSecond: Math.round((requests / Math.max(1, seconds)) * 1_000) / 1_000,
    errors,
    limited,
    meanMs: requests === 0 ? null : Math.round((ms / requests) * 10) / 10,
    medianMs: quantileOfTimes(times, 0.5),
    p99Ms: quantileOfTimes(times, 0.99),
    baselineMs,
    times
  }
}
