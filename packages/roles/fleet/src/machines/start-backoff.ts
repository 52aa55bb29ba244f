/**
 * Backoff for the orders of a pool. An offer, which is a size in a region, is skipped for a while after the provider
 * has refused it. And the whole pool waits after a machine has failed to start, because each attempt costs a started
 * hour.
 *
 * The key of a pool includes its version, so changing the pool resets both delays.
 */
import { backoffMs } from '@hivemind/system'
import type { Offer } from '../pool.ts'

interface Delay {
  readonly until: number
  /** Rounds of machines that did not start, or of orders that were refused. */
  readonly failures: number
  readonly failedAt: number
}

const REFUSED_MS = 15_000
const REFUSED_MS_MAX = 300_000
/** The delay after the first machine that did not start. It grows with each further failure. */
const FAILED_MS = 300_000
const FAILED_MS_MAX = 86_400_000

const NONE: Delay = { until: 0, failures: 0, failedAt: 0 }

const keyOf = (pool: string, { region, size }: Offer): string => `${pool}/${region}/${size}`

export class StartBackoff {
  readonly #delays = new Map<string, Delay>()
  readonly #refusals = new Map<string, Delay>()

  /**
   * What may be ordered now; null for nothing. After a machine did not start, one at a time is tried.
   *
   * @param startMs - after which a machine is ready, or has failed
   */
  begin(pool: string, offers: readonly Offer[], startMs: number, now: number): Offer | null {
    const delay = this.#delays.get(pool) ?? NONE
    const offer = offers.find(offer => now >= (this.#refusals.get(keyOf(pool, offer)) ?? NONE).until)
    if (now < delay.until || offer === undefined) return null
    if (delay.failures > 0) this.#delays.set(pool, { ...delay, until: now + startMs })
    return offer
  }

  /** The order that `begin` allowed has created no machine, so another one may be tried. */
  cancel(pool: string): void {
    const delay = this.#delays.get(pool)
    if (delay !== undefined) this.#delays.set(pool, { ...delay, until: 0 })
  }

  /** The provider has refused an offer. Several orders that were sent together count as one refusal. */
  refused(pool: string, offer: Offer, now: number): void {
    this.cancel(pool)
    const before = this.#refusals.get(keyOf(pool, offer)) ?? NONE
    if (now < before.until) return
    const failures = before.failures + 1
    const until = now + backoffMs(failures, REFUSED_MS, REFUSED_MS_MAX)
    this.#refusals.set(keyOf(pool, offer), { until, failures, failedAt: now })
  }

  /**
   * The provider accepted an order, and failed later. That takes time, so the offer is skipped long enough to try all
   * others.
   */
  refusedLate(pool: string, offer: Offer, now: number): void {
    this.cancel(pool)
    this.#refusals.set(keyOf(pool, offer), { until: now + REFUSED_MS_MAX, failures: 1, failedAt: now })
  }

  accepted(pool: string, offer: Offer): void {
    this.#refusals.delete(keyOf(pool, offer))
  }

  /**
   * A machine did not start. Several that were ordered together count once.
   *
   * @returns how long the pool waits
   */
  failed(pool: string, ordered: number, now: number): number {
    const before = this.#delays.get(pool) ?? NONE
    const failures = ordered < before.failedAt ? before.failures : before.failures + 1
    const delayMs = backoffMs(failures, FAILED_MS, FAILED_MS_MAX)
    if (failures > before.failures) this.#delays.set(pool, { until: now + delayMs, failures, failedAt: now })
    return delayMs
  }

  delayOf(pool: string): Delay {
    return this.#delays.get(pool) ?? NONE
  }

  /** @param delay - as `delayOf` gave it to an earlier holder */
  resume(pool: string, delay: Delay): void {
    this.#delays.set(pool, delay)
  }

  /** The cause of refusals may be gone. Pools whose machines did not start go on waiting. */
  forgetRefusals(): void {
    this.#refusals.clear()
  }

  ready(pool: string): void {
    this.#delays.delete(pool)
  }
}
