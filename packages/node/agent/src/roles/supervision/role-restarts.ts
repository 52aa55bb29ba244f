/** Restarts of a role's process: how it exited, how often in a row, and when it is started again. */

import { countExits, restartDelayMs } from '../../processes/restart-backoff.ts'
import type { LocalRoleStatus } from '../process/local-status.ts'

export class RoleRestarts {
  readonly #restart: () => void
  #startedAt = 0
  #exits = 0
  #lastExit = ''
  #restartAt = 0
  #timer: NodeJS.Timeout | null = null

  /** @param restart - called when the backoff is over */
  constructor (restart: () => void) { this.#restart = restart }

  /** Whether the process must not be started yet. */
  get isWaiting (): boolean { return this.#timer !== null }

  get status (): Pick<LocalRoleStatus, 'crashes' | 'lastEnd' | 'againMs'> {
    const againMs = this.isWaiting ? Math.max(0, this.#restartAt - performance.now()) : null
    return { crashes: this.#exits, lastEnd: this.#lastExit, againMs }
  }

  started (): void { this.#startedAt = performance.now() }

  /** Note an exit that nobody wanted. @param isCrash - false if the role is not to blame, so that it does not count */
  exited (reason: string, isCrash: boolean): void {
    this.#lastExit = reason
    if (isCrash) this.#exits = countExits(this.#exits, performance.now() - this.#startedAt)
  }

  /** Restart it after a backoff. @returns what happens, for the agent's log */
  schedule (): string {
    const ms = restartDelayMs(this.#exits)
    this.#restartAt = performance.now() + ms
    this.#timer = setTimeout(() => { this.#timer = null; this.#restart() }, ms).unref()
    return `role process exited (${this.#exits} in a row), restart in ${ms} ms: ${this.#lastExit}`
  }

  /** Failures of one revision of the role say nothing about the next one, which starts at once. */
  reset (): void {
    this.#exits = 0
    this.#lastExit = ''
    if (this.#timer !== null) clearTimeout(this.#timer)
    this.#timer = null
  }
}
