/** Server-sent events (HTML Standard 9.2): their format, and an event to wait for new data. */

/** One event. JSON has no line breaks, so its data is one line. */
export const eventText = (event: string, item: unknown, id?: number): string =>
  `${id === undefined ? '' : `id: ${id}\n`}event: ${event}\ndata: ${JSON.stringify(item)}\n\n`

/** A comment, which clients ignore; writing it finds dead connections. */
export const HEARTBEAT = ': alive\n\n'

/** `set` wakes the waiting task. If none waits, the next `wait` returns at once. */
export class AutoResetEvent {
  #isSet = false
  #wake: (() => void) | null = null

  readonly set = (): void => {
    this.#isSet = true
    this.#wake?.()
  }

  /** Wait until it is set, at most `ms`. Only one task may wait at a time. @returns whether it was set */
  async wait (ms: number): Promise<boolean> {
    if (!this.#isSet) {
      await new Promise<void>(resolve => {
        const timer = setTimeout(resolve, ms)
        this.#wake = () => {
          clearTimeout(timer)
          resolve()
        }
      })
      this.#wake = null
    }
    const wasSet = this.#isSet
    this.#isSet = false
    return wasSet
  }
}
