/**
 * Streamed responses: what a handler returns in place of a body, the format of server-sent events (HTML Standard 9.2),
 * and an event on which a stream waits for new data. This file imports nothing, because the agent loads it at startup.
 */

/** The connection of a client that reads a stream over HTTP. */
export interface Connection {
  /** Close it at once. */
  readonly close: () => void
  /** Send a piece without yielding it. @returns false, having sent nothing, if it is large or earlier pieces wait */
  readonly write: (bytes: Uint8Array) => boolean
}

/** `disconnected` is aborted when the client disconnects or the server stops. */
type Pieces = (disconnected: AbortSignal, connection?: Connection) => AsyncGenerator<string | Uint8Array, void, void>

/** An answer in pieces of text or bytes. */
export class Streamed {
  readonly media: string
  readonly pieces: Pieces

  constructor(media: string, pieces: Pieces) {
    this.media = media
    this.pieces = pieces
  }
}

/** One event. JSON has no line breaks, so its data is one line. */
export const eventText = (event: string, item: unknown, id?: number | string): string =>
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
  async wait(ms: number): Promise<boolean> {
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
