/** Prices of machines at a provider, as its API lists them. They are read again every day. */
import type { Provider } from '@hivemind/clouds'

interface Known { readonly cents: number | null, readonly until: number }

const KNOWN_MS = 86_400_000
/** When a price could not be read. */
const RETRY_MS = 60_000

export class PriceList {
  readonly #now: () => number
  readonly #prices = new Map<string, Known>()

  constructor (now: () => number) { this.#now = now }

  /** Cents a month; null while it is not known. */
  find (size: string, region: string): number | null { return this.#prices.get(`${region}/${size}`)?.cents ?? null }

  /** Read a price, if it is not known. @throws what the provider answers; the next call waits for a minute */
  async read (provider: Provider, size: string, region: string): Promise<void> {
    const key = `${region}/${size}`
    const known = this.#prices.get(key)
    if (known !== undefined && this.#now() < known.until) return
    this.#prices.set(key, { cents: known?.cents ?? null, until: this.#now() + RETRY_MS })
    const cents = provider.price === undefined ? 0 : await provider.price(size, region)
    this.#prices.set(key, { cents, until: this.#now() + (cents === null ? RETRY_MS : KNOWN_MS) })
  }
}
