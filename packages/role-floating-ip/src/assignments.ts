/** Keeps reserved addresses of a provider assigned to the server of this node while it has them. */
import { assignAddress } from '@hivemind/clouds'
import type { Context } from '@hivemind/role'
import type { Address } from './address.ts'
import type { Config } from './config.ts'

/** An assignment is checked so often: a node that was frozen may have sent an old request since. */
const CHECK_MS = 30_000
const RETRY_MS = 1_000

export class Assignments {
  /** When the provider is asked next, by IP address; `Infinity` while it is asked. */
  readonly #dueMs = new Map<string, number>()
  readonly #refusals: Map<string, string>

  /** @param refusals - gets why the last request has failed, by IP address */
  constructor (refusals: Map<string, string>) { this.#refusals = refusals }

  /** This node does not have an address any more. */
  forget (ip: string): void {
    this.#dueMs.delete(ip)
    this.#refusals.delete(ip)
  }

  /**
   * This node has an address. Does not wait for the provider, which may take seconds.
   *
   * @param confirm - throws if it does not have the address any more
   */
  keep ({ ip, provider }: Address, context: Context<Config>, confirm: () => void): void {
    if (provider === '' || performance.now() < (this.#dueMs.get(ip) ?? 0)) return
    this.#dueMs.set(ip, Infinity)
    void assignAddress(provider, context, ip, context.self.name, confirm).then(() => {
      this.#refusals.delete(ip)
      context.report('')
      return CHECK_MS
    }, (error: Error) => {
      const text = `cannot assign ${ip}: ${error.message}`
      if (this.#dueMs.has(ip)) this.#refusals.set(ip, error.message.slice(0, 200))
      context.report(text)
      context.log('error', text)
      return RETRY_MS
    }).then(ms => { if (this.#dueMs.has(ip)) this.#dueMs.set(ip, performance.now() + ms) })
  }
}
