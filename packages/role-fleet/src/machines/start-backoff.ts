/**
 * Delays the machines of a pool while the provider refuses them, or while they do not start: each that was created
 * costs a started hour. Changing the pool ends the delay, since pools are known by their version.
 */
import { PROVISION_MS } from './machine-lifecycle.ts'

interface Delay {
  readonly until: number
  /** The next one is twice as long; 0 while no machine has failed to start. */
  readonly delayMs: number
  readonly failedAt: number
}

const REFUSED_MS = 300_000
/** After the first machine that did not start. */
const FAILED_MS = 300_000
const FAILED_MS_MAX = 86_400_000

const NONE: Delay = { until: 0, delayMs: 0, failedAt: 0 }

export class StartBackoff {
  readonly #delays = new Map<string, Delay>()

  /** Whether a machine may be created now. After a failure, one at a time is tried. */
  begin (pool: string, now: number): boolean {
    const delay = this.#delays.get(pool) ?? NONE
    if (now < delay.until) return false
    // By then it is ready, or has failed.
    if (delay.delayMs > 0) this.#delays.set(pool, { ...delay, until: now + 2 * PROVISION_MS })
    return true
  }

  refused (pool: string, now: number): void {
    this.#delays.set(pool, { ...this.#delays.get(pool) ?? NONE, until: now + REFUSED_MS })
  }

  /**
   * A machine did not start. Several that were ordered together count once.
   *
   * @returns how long the pool waits
   */
  failed (pool: string, ordered: number, now: number): number {
    const { failedAt, delayMs: before } = this.#delays.get(pool) ?? NONE
    if (ordered < failedAt) return before
    const delayMs = before === 0 ? FAILED_MS : Math.min(before * 2, FAILED_MS_MAX)
    this.#delays.set(pool, { until: now + delayMs, delayMs, failedAt: now })
    return delayMs
  }

  ready (pool: string): void { this.#delays.delete(pool) }
}
