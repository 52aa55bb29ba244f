/**
 * Tells an outage from low demand, so that a pool does not shrink during an outage. Both mean few answers, but after an
 * outage the whole load returns at once, sooner than machines can start. Pure.
 */
import { MINUTE_MS } from '../demand/load-history.ts'

/** Requests a second. */
export interface Traffic {
  readonly answered: number
  readonly failed: number
  /** What the balancers that are unreachable now have reported last. */
  readonly unseen: number
  /** Whether most clients of a route give up. */
  readonly isOverloaded?: boolean
}

/** A few requests always fail, so an outage needs this part of them, and at least this rate. */
const OUTAGE_PART = 0.2
const PER_SECOND_MIN = 1
/** Requests have ceased if they came without a break for so long, and fall to this part of their recent rate. */
const STEADY_MS = 30 * MINUTE_MS
const CEASED_PART = 0.02
const RECENT_MS = 5 * MINUTE_MS
/** Missing traffic may be gone for good, so it counts as an outage for at most this time. */
const ABSENT_MS_MAX = 180 * MINUTE_MS

export class OutageWatch {
  /** The present run of requests, with their moving mean and the time of the last ones. */
  #run: { readonly since: number; readonly mean: number; readonly at: number } | null = null
  #unseenSince: number | null = null
  #last: { readonly sign: string; readonly at: number } | null = null

  observe({ answered, failed, unseen, isOverloaded }: Traffic, now: number): void {
    const matters = (rate: number): boolean => rate >= Math.max(PER_SECOND_MIN, OUTAGE_PART * (answered + rate))
    this.#unseenSince = matters(unseen) ? (this.#unseenSince ?? now) : null
    if (this.#followRun(answered + failed, now)) this.#last = { sign: 'requests have suddenly ceased', at: now }
    if (this.#unseenSince !== null && now - this.#unseenSince < ABSENT_MS_MAX)
      this.#last = { sign: 'a busy balancer has been unreachable', at: now }
    if (matters(failed)) this.#last = { sign: 'many requests have failed', at: now }
    if (isOverloaded) this.#last = { sign: 'most clients have given up', at: now }
  }

  /** The latest sign of an outage, or undefined. It counts for the pool's idle time, in which clients may come back. */
  sign({ idleSeconds }: { readonly idleSeconds: number }, now: number): string | undefined {
    return this.#last !== null && now - this.#last.at <= Math.max(1, idleSeconds) * 1_000 ? this.#last.sign : undefined
  }

  /** @returns whether requests have ceased */
  #followRun(perSecond: number, now: number): boolean {
    const { since, mean, at } = this.#run ?? { since: now, mean: perSecond, at: now }
    if (perSecond > mean * CEASED_PART) {
      this.#run = { since, at: now, mean: mean + (perSecond - mean) * Math.min(1, (now - at) / RECENT_MS) }
      return false
    }
    const hasCeased = mean >= PER_SECOND_MIN && at - since >= STEADY_MS && now - at < ABSENT_MS_MAX
    if (!hasCeased) this.#run = null
    return hasCeased
  }
}
