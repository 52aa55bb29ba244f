/**
 * The time that this process was running, for timeouts of others: monotonic, and without pauses of the process
 * (SIGSTOP, a suspended host, a stalled event loop). A role or a process that had no time to answer, or whose answer
 * could not be read, must not count as silent.
 */
export class RunningTime {
  readonly #gapMsMax: number
  #readAt = performance.now()
  #ms = 0

  /** @param readsEveryMs - how often `ms` is read at least; twice that long without a reading is a pause */
  constructor (readsEveryMs: number) { this.#gapMsMax = 2 * readsEveryMs }

  /** Milliseconds since it was created. */
  get ms (): number {
    const now = performance.now()
    this.#ms += Math.min(now - this.#readAt, this.#gapMsMax)
    this.#readAt = now
    return this.#ms
  }
}
