/** Prices of machines at a provider, as its API lists them. They are read again every day. */
import type { Provider, Size } from '@hivemind/clouds'
import type { PricedSize } from '../policy/growth.ts'
import { allOffersOf, type Offer, offersIn, offersOf, type Pool, weightsOf } from '../pool.ts'

const KNOWN_MS = 86_400_000
/** The list is read again after this time if it could not be read, or lacks a price. */
const RETRY_MS = 60_000

export class PriceList {
  readonly #now: () => number
  #sizes: readonly Size[] | 'free' = []
  #askedAt = -Infinity
  #readAt = -Infinity

  constructor(now: () => number) {
    this.#now = now
  }

  /** Cents a month; null while it is not known. */
  find(pool: Pool, { size, region }: Offer): number | null {
    if (pool.price > 0) return pool.price
    return this.#sizes === 'free' ? 0 : (this.#sizes.find(({ name }) => name === size)?.priceIn(region) ?? null)
  }

  /** The highest price among the offers of a pool. Budgets assume it, because an order may fall back to any offer. */
  highest(pool: Pool, size?: string): number | null {
    return this.#highestOf(pool, [...(size === undefined ? [] : offersIn(pool, size)), ...offersOf(pool)])
  }

  #highestOf(pool: Pool, offers: readonly Offer[]): number | null {
    const prices = offers.flatMap(offer => this.find(pool, offer) ?? [])
    return prices.length === 0 ? null : Math.max(...prices)
  }

  /** The sizes with a price that a pool chooses among, its own first; undefined if there is no choice. */
  choices(pool: Pool): readonly PricedSize[] | undefined {
    const priced = [[pool.size, 1] as const, ...weightsOf(pool)].flatMap(([size, weight]) => {
      const price = this.#highestOf(pool, offersIn(pool, size))
      return price === null ? [] : [{ size, weight, price }]
    })
    return priced.length > 1 && priced[0]?.size === pool.size ? priced : undefined
  }

  /** Read the list, if the pools need that. @throws what the provider answers; the next call waits for a minute */
  async read(provider: Provider, pools: readonly Pool[]): Promise<void> {
    const now = this.#now()
    const isDue = (pool: Pool): boolean =>
      pool.price === 0 &&
      (now >= this.#readAt + KNOWN_MS || allOffersOf(pool).some(offer => this.find(pool, offer) === null))
    if (now < this.#askedAt + RETRY_MS || !pools.some(isDue)) return
    this.#askedAt = now
    this.#sizes = (await provider.sizes?.()) ?? 'free'
    this.#readAt = now
  }
}
