/**
 * Delays the machines of a pool while the provider refuses them, or while they do not start: each that was created
 * costs a started hour. Changing the pool ends the delay, since pools are known by their version.
 */
import { backoffMs } from '@hivemind/system'
import { PROVISION_MS } from './machine-lifecycle.ts'

interface Delay {
  readonly until: number
  /** Rounds of machines that did not start. */
  readonly failures: number
  readonly failedAt: number
}

const REFUSED_MS = 300_000
/** After the first machine that did not start. */
const FAILED_MS = 300_000
const FAILED_MS_MAX = 86_400_000

const NONE: Delay = { until: 0, failures: 0, failedAt: 0 }

export class StartBackoff {
  readonly #delays = new Map<string, Delay>()

  /** Whether a machine may be created now. After a failure, one at a time is tried. */
  begin (pool: string, now: number): boolean {
    const delay = this.#delays.get(pool) ?? NONE
    if (now < delay.until) return false
    // By then it is ready, or has failed.
    if (delay.failures > 0) this.#delays.set(pool, { ...delay, until: now + 2 * PROVISION_MS })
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
    const before = this.#delays.get(pool) ?? NONE
    const failures = ordered < before.failedAt ? before.failures : before.failures + 1
    const delayMs = backoffMs(failures, FAILED_MS, FAILED_MS_MAX)
    if (failures > before.failures) this.#delays.set(pool, { until: now + delayMs, failures, failedAt: now })
    return delayMs
  }

  /** The cause of refusals may be gone. Pools whose machines did not start go on waiting. */
  forgetRefusals (): void {
    for (const [pool, { failures }] of this.#delays) if (failures === 0) this.#delays.delete(pool)
  }

  ready (pool: string): void { this.#delays.delete(pool) }
}
