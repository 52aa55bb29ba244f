/** Prices of machines at a provider, as its API lists them. They are read again every day. */
import type { Provider, Size } from '@hivemind/clouds'
import { type Offer, offersOf, type Pool } from '../pool.ts'

const KNOWN_MS = 86_400_000
/** When the list could not be read, or lacks a price. */
const RETRY_MS = 60_000

export class PriceList {
  readonly #now: () => number
  #sizes: readonly Size[] | 'free' = []
  #askedAt = -Infinity
  #readAt = -Infinity

  constructor (now: () => number) { this.#now = now }

  /** Cents a month; null while it is not known. */
  find (pool: Pool, { size, region }: Offer): number | null {
    if (pool.price > 0) return pool.price
    return this.#sizes === 'free' ? 0 : this.#sizes.find(({ name }) => name === size)?.priceIn(region) ?? null
  }

  /** What budgets reckon with, since a machine may turn out to be any offer of its pool. */
  highest (pool: Pool): number | null {
    const prices = offersOf(pool).flatMap(offer => this.find(pool, offer) ?? [])
    return prices.length === 0 ? null : Math.max(...prices)
  }

  /** Read the list, if the pools need that. @throws what the provider answers; the next call waits for a minute */
  async read (provider: Provider, pools: readonly Pool[]): Promise<void> {
    const now = this.#now()
    const isDue = (pool: Pool): boolean => pool.price === 0 &&
      (now >= this.#readAt + KNOWN_MS || offersOf(pool).some(offer => this.find(pool, offer) === null))
    if (now < this.#askedAt + RETRY_MS || !pools.some(isDue)) return
    this.#askedAt = now
    this.#sizes = await provider.sizes?.() ?? 'free'
    this.#readAt = now
  }
}
