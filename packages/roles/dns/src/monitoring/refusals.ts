/**
 * Notices a setting `clients` that shuts out the real clients. New settings restart the server, so its counters cover
 * the time of the present ones. Secondaries are always answered, so some answers do not prove the setting right. Pure.
 */
import type { Counters } from '../queries/counters.ts'

/** An admin who tests the setting from outside should raise no problem. */
const REFUSALS_MIN = 3
const RECENT_MS = 5 * 60_000

export class Refusals {
  #count = 0
  #lastMs = -Infinity

  /** Whether the setting has refused most queries, and has refused one recently. */
  arePrevailing({ queries, strangers }: Pick<Counters, 'queries' | 'strangers'>, nowMs: number): boolean {
    if (strangers > this.#count) this.#lastMs = nowMs
    this.#count = strangers
    return strangers >= REFUSALS_MIN && strangers > queries / 2 && nowMs - this.#lastMs < RECENT_MS
  }
}
