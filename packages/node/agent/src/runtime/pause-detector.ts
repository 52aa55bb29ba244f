/**
 * Detects pauses of the process (SIGSTOP, a suspended host, a long stall) by comparing ticks with a monotonic clock.
 * Leader leases depend on it (raft/replication/leader-lease.ts).
 */

/** Ticks may be this late without a pause. It is half a lease, so a lease is still valid after such a delay. */
const SLACK_TICKS = 2

export class PauseDetector {
  readonly #tickMs: number
  readonly #now: () => number
  #startedAt: number
  #ticks = 0

  /** @param now - monotonic clock in milliseconds */
  constructor(tickMs: number, now: () => number = () => performance.now()) {
    this.#tickMs = tickMs
    this.#now = now
    this.#startedAt = now()
  }

  countTicks(count = 1): void {
    this.#ticks += count
  }

  /** @returns true once after each pause */
  checkPause(): boolean {
    const now = this.#now()
    if ((now - this.#startedAt) / this.#tickMs - this.#ticks <= SLACK_TICKS) return false
    this.#startedAt = now
    this.#ticks = 0
    return true
  }
}
