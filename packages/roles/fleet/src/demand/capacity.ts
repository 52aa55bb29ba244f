/**
 * Learns the capacity of a machine: the requests a second that it carries without getting slow. It comes from `route
 * calibrate`, or is measured when the service is slow. Pure.
 *
 * A measurement is kept as work, which is requests a second times their baseline, so that it still holds when the mix
 * of routes changes.
 *
 * A service may be slow for another reason than load, such as its database. That must not be taken for a small
 * capacity. The capacity is then in doubt for a day, and the pool follows response times alone.
 */
import type { RouteReport } from '@hivemind/contracts'
import * as z from 'zod'
import { DAY_MS, dayOf, MINUTE_MS } from './load-history.ts'

/**
 * A measurement expires, because a pool that keeps ahead of its load would never learn that its machines got faster.
 */
const VALID_DAYS = 7
const DOUBT_MS = DAY_MS
/**
 * If a service is slow below these shares of its earlier load, or of its calibrated capacity, load is not the cause.
 */
const OF_CARRIED = 0.8
const OF_CALIBRATED = 0.5
/** A new instance may have been tested under load. So a higher baseline replaces a lower one only after this time. */
const BASELINE_MS = 60 * MINUTE_MS

export const learnedCapacity = z.object({
  /** Work of a machine at which the service was slow, and when. */
  limit: z.object({ work: z.number().positive(), at: z.int() }).nullable(),
  /** The most work of a machine in a minute that was not slow, for each of the last days. */
  carried: z.array(z.object({ day: z.int(), work: z.number().min(0) })).max(VALID_DAYS),
  doubtedAt: z.int().nullable()
})
export type LearnedCapacity = z.output<typeof learnedCapacity>
export const UNLEARNED: LearnedCapacity = { limit: null, carried: [], doubtedAt: null }

/** What a request costs on average, in the present mix of routes. */
export interface Mix {
  readonly baselineMs: number
  /** Requests a second that a machine carries, from the capacities of the routes; null if none has one. */
  readonly calibrated: number | null
}

export interface Capacity {
  readonly perSecond: number
  readonly origin: 'measured' | 'calibrated'
}

export const isDoubted = ({ doubtedAt }: LearnedCapacity, now: number): boolean =>
  doubtedAt !== null && now - doubtedAt < DOUBT_MS
const workLimitOf = ({ limit }: LearnedCapacity, now: number): number =>
  limit === null || now - limit.at >= VALID_DAYS * DAY_MS ? Infinity : limit.work
const recentOf = ({ carried }: LearnedCapacity, now: number): LearnedCapacity['carried'] =>
  carried.filter(({ day }) => day > dayOf(now) - VALID_DAYS && day <= dayOf(now))

/** @returns null while it is not known */
export function capacityOf(learned: LearnedCapacity, { baselineMs, calibrated }: Mix, now: number): Capacity | null {
  const measured = workLimitOf(learned, now) / baselineMs
  const perSecond = Math.min(measured, calibrated ?? Infinity)
  if (perSecond === Infinity || isDoubted(learned, now)) return null
  return { perSecond, origin: perSecond === measured ? 'measured' : 'calibrated' }
}

export const doubt = (learned: LearnedCapacity, now: number): LearnedCapacity =>
  isDoubted(learned, now) ? learned : { ...learned, limit: null, doubtedAt: now }

/** Learn from a service that has been slow for a while. @param perSecond - the answers of each machine meanwhile */
export function learnSlow(learned: LearnedCapacity, perSecond: number, mix: Mix, now: number): LearnedCapacity {
  const work = perSecond * mix.baselineMs
  const carried = Math.max(0, ...recentOf(learned, now).map(({ work }) => work))
  if (work <= carried * OF_CARRIED || perSecond < (mix.calibrated ?? 0) * OF_CALIBRATED) return doubt(learned, now)
  return isDoubted(learned, now) || work >= workLimitOf(learned, now)
    ? learned
    : { ...learned, limit: { work, at: now } }
}

/** Learn from a minute in which the service was not slow. The limit is at least the `work` that each machine did. */
export function learnFast(learned: LearnedCapacity, work: number, now: number): LearnedCapacity {
  const recent = recentOf(learned, now)
  const day = dayOf(now)
  const today = { day, work: Math.max(work, recent.find(one => one.day === day)?.work ?? 0) }
  const limit = learned.limit && { ...learned.limit, work: Math.max(work, learned.limit.work) }
  return { ...learned, limit, carried: [...recent.filter(one => one.day !== day), today] }
}

/** Weighs the routes of a service by their frequency. A route of which nothing is known counts as the average. */
export class RouteMix {
  #baselines = new Map<string, { readonly ms: number; readonly at: number }>()

  /** @param capacities - of an instance, by route @returns null while no route has a baseline */
  of(reports: readonly RouteReport[], capacities: ReadonlyMap<string, number>, now: number): Mix | null {
    this.#baselines = new Map(
      reports.flatMap(({ route, baselineMs: ms }) => {
        const known = this.#baselines.get(route)
        if (ms === null || ms === 0) return []
        return [[route, known !== undefined && known.ms < ms && now - known.at < BASELINE_MS ? known : { ms, at: now }]]
      })
    )
    const routes = reports.map(({ route, requests }) => ({
      requests,
      ms: this.#baselines.get(route)?.ms ?? null,
      capacity: capacities.get(route) ?? null
    }))
    const baselineMs = weightedMean(routes, ({ ms }) => ms)
    // The capacity of an uncalibrated route is estimated from its baseline, and the work that calibrated routes allow.
    const work = Math.min(
      ...routes.map(({ ms, capacity }) => (ms === null || capacity === null ? Infinity : ms * capacity))
    )
    const share = weightedMean(routes, ({ ms, capacity }) =>
      capacity !== null ? 1 / capacity : ms === null || work === Infinity ? null : ms / work
    )
    return baselineMs === null ? null : { baselineMs, calibrated: share === null ? null : 1 / share }
  }
}

/** The mean of a figure, weighted by the requests of each route. Without any requests, all routes count equally. */
function weightedMean<Route extends { readonly requests: number }>(
  routes: readonly Route[],
  figureOf: (route: Route) => number | null
): number | null {
  const known = routes.filter(route => figureOf(route) !== null)
  const all = known.reduce((sum, { requests }) => sum + requests, 0)
  const shareOf = ({ requests }: Route): number => (all === 0 ? 1 / known.length : requests / all)
  return known.length === 0 ? null : known.reduce((sum, route) => sum + (figureOf(route) ?? 0) * shareOf(route), 0)
}
