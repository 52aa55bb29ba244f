/** Delays a write that nothing waits for, so that it shares its sync with later ones. Uses a timer. */

const GROUP_COMMIT_DELAY_MS = 100

export class GroupCommitDelay {
  #finish: (() => void) | null = null

  /** Resolves after the delay, or when `end` is called. Only one caller may wait at a time. */
  wait(): Promise<void> {
    return new Promise(resolve => {
      const timer = setTimeout(() => this.end(), GROUP_COMMIT_DELAY_MS)
      this.#finish = () => {
        clearTimeout(timer)
        resolve()
      }
    })
  }

  end(): void {
    this.#finish?.()
    this.#finish = null
  }
}

/** Resolves after pending microtasks, without polling for I/O, so that their appends join the same write. */
export const afterPendingCallbacks = (): Promise<void> =>
  new Promise(resolve => queueMicrotask(() => process.nextTick(resolve)))
