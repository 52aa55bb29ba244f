/** Restarts of a role's process: how it exited, how often in a row, and when it is started again. */

import { countExits, hasRecovered, restartDelayMs } from '../../processes/restart-backoff.ts'
import type { LocalRoleStatus } from '../process/local-status.ts'

/** After so many exits in a row, another node should try the role. */
export const EXITS_MAX = 3

export class RoleRestarts {
  readonly #restart: () => void
  #startedAt = 0
  #lastRunMs = 0
  #exits = 0
  #lastExit = ''
  #restartAt = 0
  #timer: NodeJS.Timeout | null = null

  /** @param restart - called when the backoff is over */
  constructor(restart: () => void) {
    this.#restart = restart
  }

  /** Whether the process must not be started yet. */
  get isWaiting(): boolean {
    return this.#timer !== null
  }

  get status(): Pick<LocalRoleStatus, 'crashes' | 'lastEnd' | 'againMs'> {
    const againMs = this.isWaiting ? Math.max(0, this.#restartAt - performance.now()) : null
    return { crashes: this.#exits, lastEnd: this.#lastExit, againMs }
  }

  /** Why another node should try the role; empty if none should, or if its process has now run long enough. */
  get failure(): string {
    const isLooping = this.isWaiting || countExits(this.#exits, performance.now() - this.#startedAt) > 1
    return this.#exits >= EXITS_MAX && isLooping ? `it has exited ${this.#exits} times in a row: ${this.#lastExit}` : ''
  }

  /** Whether it keeps exiting, although it may run at this moment. */
  get keepsExiting(): boolean {
    return this.#exits >= EXITS_MAX && !hasRecovered(performance.now() - this.#startedAt, this.#lastRunMs)
  }

  started(): void {
    this.#startedAt = performance.now()
  }

  /**
   * Note an exit that nobody wanted.
   *
   * @param isCrash - false if the role is not to blame, so that it does not count
   * @param stalledMs - time without progress before the exit, which does not count as running
   */
  exited(reason: string, isCrash: boolean, stalledMs: number): void {
    this.#lastExit = reason
    this.#lastRunMs = isCrash ? performance.now() - this.#startedAt - stalledMs : 0
    if (isCrash) this.#exits = countExits(this.#exits, this.#lastRunMs)
  }

  /** Restart it after a backoff. @returns what happens, for the agent's log */
  schedule(): string {
    const ms = restartDelayMs(this.#exits)
    this.#restartAt = performance.now() + ms
    this.#timer = setTimeout(() => {
      this.#timer = null
      this.#restart()
    }, ms).unref()
    return `role process exited (${this.#exits} in a row), restarting in ${ms} ms: ${this.#lastExit}`
  }

  /** Failures of one revision of the role say nothing about the next one, which starts at once. */
  reset(): void {
    this.#exits = 0
    this.#lastExit = ''
    if (this.#timer !== null) clearTimeout(this.#timer)
    this.#timer = null
  }
}
