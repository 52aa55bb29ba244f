/** Lets a loop sleep until something happens. */
export class Waker {
  #isAwake = false
  #end: (() => void) | null = null

  /** Ends the present sleep, or the next one before it begins. */
  wake(): void {
    this.#isAwake = true
    this.#end?.()
  }

  async sleep(ms: number, signal: AbortSignal): Promise<void> {
    if (!this.#isAwake && !signal.aborted) {
      const { promise, resolve } = Promise.withResolvers<void>()
      const timer = setTimeout(resolve, ms)
      signal.addEventListener('abort', resolve as () => void)
      this.#end = resolve
      await promise
      clearTimeout(timer)
      signal.removeEventListener('abort', resolve as () => void)
      this.#end = null
    }
    this.#isAwake = false
  }
}
