/**
 * The lease of a role with a limited number of holders, as the role's process knows it for `context.confirm()`. The
 * agent renews it, and the agent's watchdog kills the process when it expires.
 */
import { bootMs } from '../protocol/boot-clock.ts'

export class Lease {
  /** Null for a role without a lease. */
  #untilMs: number | null = null
  readonly #waiting = new Set<() => void>()

  /**
   * The agent confirmed that this node holds the role.
   *
   * @param untilMs - by `bootMs`; null when it needs no lease
   */
  renew(untilMs: number | null): void {
    this.#untilMs = untilMs
    for (const notify of this.#waiting) notify()
  }

  /** Time until it expires; 0 or less afterwards. */
  leftMs(): number {
    return this.#untilMs === null ? Infinity : this.#untilMs - bootMs()
  }

  /** Resolves when the lease lasts longer than that, or the signal is aborted. */
  async waitFor(ms: number, signal: AbortSignal): Promise<void> {
    while (this.leftMs() <= ms && !signal.aborted) {
      await new Promise<void>(resolve => {
        const finish = (): void => {
          this.#waiting.delete(finish)
          signal.removeEventListener('abort', finish)
          resolve()
        }
        this.#waiting.add(finish)
        signal.addEventListener('abort', finish)
      })
    }
  }
}
