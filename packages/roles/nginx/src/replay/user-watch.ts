/** Tells from the counts of a balancer whether a calibration harms the users of its routes. Pure. */
import { quantileOfTimes } from '@hivemind/contracts'
import { countsSince, type RequestCounts } from '../control/statistics.ts'
import { BASELINE_MIN_MS } from '../monitoring/wait-reports.ts'

/** The median of this many recent requests is compared with the usual one. */
const WINDOW = 20
const SLOWER_MAX = 2
const ERRORS_MIN = 3
/** The share of errors that is tolerated, on top of the route's usual share. */
const ERRORS_PART = 0.05

/** What reservation.lua answers. */
export interface Reading {
  readonly open: number
  readonly started: number
  readonly routes: Readonly<Record<string, RequestCounts>>
}

export class UserWatch {
  /**
   * The reference for each route: its counts up to the reservation, or up to the time when there were enough requests.
   */
  readonly #usual = new Map<string, RequestCounts>()
  /** By route: its counts when the present window began. */
  readonly #from = new Map<string, RequestCounts>()
  #readings = 0
  /** How many requests the instance had got at the second reading. By then all workers know of the reservation. */
  #started = Infinity

  /** @returns what has happened to users; empty for nothing */
  harmIn({ started, routes }: Reading): string {
    if (++this.#readings === 2) this.#started = started
    if (started > this.#started)
      return 'users reach the instance, because no other instance is available or a route is sticky'
    return (
      Object.entries(routes)
        .map(([route, counts]) => this.#harmTo(route, counts))
        .find(harm => harm !== '') ?? ''
    )
  }

  #harmTo(route: string, counts: RequestCounts): string {
    const usual = this.#usual.get(route)
    const from = this.#from.get(route)
    if (usual === undefined || usual.requests < WINDOW) this.#usual.set(route, counts)
    const latest = countsSince(from ?? counts, counts)
    if (from === undefined || latest.requests >= WINDOW) this.#from.set(route, counts)
    if (usual === undefined) return ''
    const isKnown = usual.requests >= WINDOW
    const usualErrors = isKnown ? usual.errors / usual.requests : 0
    if (latest.errors >= ERRORS_MIN + latest.requests * (usualErrors + ERRORS_PART))
      return `${latest.errors} of the last ${latest.requests} requests to route ${route} have failed`
    const before = quantileOfTimes(usual.times, 0.5) ?? 0
    const now = quantileOfTimes(latest.times, 0.5) ?? 0
    const isSlow = isKnown && latest.requests >= WINDOW && now > SLOWER_MAX * Math.max(BASELINE_MIN_MS, before)
    return isSlow ? `users of route ${route} wait ${now} ms instead of ${before} ms` : ''
  }
}
