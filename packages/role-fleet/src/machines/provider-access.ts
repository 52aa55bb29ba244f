/** Access to one provider: a cached list of its machines, and pauses after it has asked for them. */
import { type Instance, type Provider, ProviderError } from '@hivemind/clouds'

/** The machines with the label of the cluster, as they were at some time. */
export interface Listing { readonly at: number, readonly instances: readonly Instance[] }

/** How old a listing may be while machines are created or deleted, and otherwise. */
const BUSY_MS = 5_000
const IDLE_MS = 60_000

export class ProviderAccess {
  readonly #now: () => number
  #listing: Listing | null = null
  #pausedUntil = 0

  constructor (now: () => number) { this.#now = now }

  /** Whether the provider takes no requests for now. */
  get isPaused (): boolean { return this.#now() < this.#pausedUntil }

  /** @returns null while the provider takes no requests */
  async list (provider: Provider, cluster: string, isBusy: boolean): Promise<Listing | null> {
    const at = this.#now()
    if (this.#listing !== null && at - this.#listing.at < (isBusy ? BUSY_MS : IDLE_MS)) return this.#listing
    const instances = await this.call(async () => await provider.list(cluster))
    this.#listing = instances === null ? null : { at, instances }
    return this.#listing
  }

  /** Delete a machine. @returns whether it is gone */
  async delete (provider: Provider, id: string): Promise<boolean> {
    const deleted = await this.call(async () => {
      await provider.delete(id)
      return true
    }) ?? false
    if (deleted && this.#listing !== null)
      this.#listing = { ...this.#listing, instances: this.#listing.instances.filter(instance => instance.id !== id) }
    return deleted
  }

  /** Send a request. @returns null if the provider takes none for now, so that it was not carried out */
  async call<Value> (request: () => Promise<Value>): Promise<Value | null> {
    if (this.isPaused) return null
    try {
      return await request()
    } catch (error) {
      if (!(error instanceof ProviderError) || error.retryMs === null) throw error
      this.#pausedUntil = this.#now() + error.retryMs
      return null
    }
  }
}
