/** Limits the calls to one provider: caches the list of machines, and pauses when the provider reports a rate limit. */
import { type Instance, type Provider, ProviderError } from '@hivemind/clouds'

/** The machines with the label of the cluster, as they were at some time. */
export interface Listing {
  readonly at: number
  readonly account: Provider['account']
  readonly instances: readonly Instance[]
  /** Names of the machines that were deleted since. Only the next listing confirms that they are gone. */
  readonly deleted: readonly string[]
}

/** How old a listing may be while machines are created or deleted. */
const BUSY_MS = 5_000
/** How old a listing may be otherwise. Frequent listings reveal a revoked token, but a large fleet needs many pages. */
const IDLE_MS = { least: 10_000, perMachine: 200, most: 60_000 } as const

const afterDeletion = (listing: Listing, id: string): Listing => ({
  ...listing,
  instances: listing.instances.filter(one => one.id !== id),
  deleted: [...listing.deleted, ...listing.instances.filter(one => one.id === id).map(({ machine }) => machine)]
})

export class ProviderAccess {
  readonly #now: () => number
  #listing: Listing | null = null
  #pausedUntil = 0
  #refusal: string | null = null

  constructor(now: () => number) {
    this.#now = now
  }

  /** Whether the provider takes no requests for now. */
  get isPaused(): boolean {
    return this.#now() < this.#pausedUntil
  }

  /** The answer with which the provider has asked for a pause; null once it has taken a request again. */
  get refusal(): string | null {
    return this.#refusal
  }

  /** The latest listing; null if there is none. */
  get listing(): Listing | null {
    return this.#listing
  }

  /** @returns null while the provider takes no requests */
  async list(provider: Provider, cluster: string, isBusy: boolean): Promise<Listing | null> {
    const at = this.#now()
    const { account } = provider
    if (this.#listing?.account !== account) this.#listing = null
    const { least, perMachine, most } = IDLE_MS
    const idleMs = Math.min(most, Math.max(least, perMachine * (this.#listing?.instances.length ?? 0)))
    if (this.#listing !== null && at - this.#listing.at < (isBusy ? BUSY_MS : idleMs)) return this.#listing
    const instances = await this.call(async () => await provider.list(cluster))
    this.#listing = instances === null ? null : { at, account, instances, deleted: [] }
    return this.#listing
  }

  /** Delete a machine. @returns whether the provider has accepted that */
  async delete(provider: Provider, id: string): Promise<boolean> {
    const deleted =
      (await this.call(async () => {
        await provider.delete(id)
        return true
      })) ?? false
    if (deleted && this.#listing !== null) this.#listing = afterDeletion(this.#listing, id)
    return deleted
  }

  /** Send a request. @returns null if the provider takes none for now, so that it was not carried out */
  async call<Value>(request: () => Promise<Value>): Promise<Value | null> {
    if (this.isPaused) return null
    try {
      const value = await request()
      this.#refusal = null
      return value
    } catch (error) {
      if (!(error instanceof ProviderError) || error.retryMs === null) throw error
      this.#pausedUntil = this.#now() + error.retryMs
      this.#refusal = error.message
      return null
    }
  }
}
