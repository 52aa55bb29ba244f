/** Keeps reserved addresses of a provider assigned to the server of this node while it has them. */
import { assignAddress, ProviderError } from '@hivemind/clouds'
import type { Context } from '@hivemind/role'
import { backoffMs } from '@hivemind/system'
import type { Address } from './address.ts'
import type { Config } from './config.ts'

/** The interval for checking an assignment again. A frozen node may wake up and send an outdated request. */
const CHECK_MS = 30_000
const RETRY_MS = 1_000

interface Schedule {
  /** When the provider is asked next; `Infinity` while it is asked. */
  dueMs: number
  /** The number of consecutive failures. */
  failures: number
}

export class Assignments {
  /** By IP address. */
  readonly #schedules = new Map<string, Schedule>()
  readonly #providerErrors: Map<string, string>
  readonly #now: () => number

  /** @param providerErrors - gets why the last request has failed, by IP address */
  constructor(providerErrors: Map<string, string>, now = () => performance.now()) {
    this.#providerErrors = providerErrors
    this.#now = now
  }

  /** Stop assigning an address that this node no longer has. */
  forget(ip: string): void {
    this.#schedules.delete(ip)
    this.#providerErrors.delete(ip)
  }

  /**
   * Assign an address to this node, if a request is due. It never rejects, so the caller need not wait for the
   * provider.
   *
   * @param confirm - throws if this node has lost the address in the meantime
   */
  async keep({ ip, provider }: Address, context: Context<Config>, confirm: () => void): Promise<void> {
    const schedule = this.#schedules.get(ip) ?? { dueMs: 0, failures: 0 }
    if (provider === '' || this.#now() < schedule.dueMs) return
    this.#schedules.set(ip, schedule)
    schedule.dueMs = Infinity
    try {
      await assignAddress(provider, context, ip, context.self.name, confirm)
      Object.assign(schedule, { dueMs: this.#now() + CHECK_MS, failures: 0 })
      this.#providerErrors.delete(ip)
      context.report('')
    } catch (error) {
      const { message } = error as Error
      const askedMs = error instanceof ProviderError ? (error.retryMs ?? 0) : 0
      schedule.dueMs = this.#now() + Math.max(askedMs, backoffMs(++schedule.failures, RETRY_MS, CHECK_MS))
      if (this.#schedules.get(ip) === schedule) this.#providerErrors.set(ip, message.slice(0, 200))
      const text = `cannot assign ${ip}: ${message}`
      context.report(text)
      context.log('error', text)
    }
  }
}
