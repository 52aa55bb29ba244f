/**
 * Flow control of events at the agent that receives them. Only a window of events is on its way to the log, and further
 * requests wait here in the order of their arrival. So the leases and other writes of this node never queue up behind
 * them: not in its session, not on its connection to the leader, and not among the entries that it has yet to apply.
 * The API has one such queue, and each role has one for its writes.
 */
import { errorOf } from '@hivemind/api/internal'
import { HivemindError, LIMITS } from '@hivemind/base'

export interface AppendSize {
  readonly events: number
  /** Their weight, in which many small values count for more than their text (admission/events.ts). */
  readonly bytes: number
}

export class AppendQueue {
  readonly #waiting = new Set<() => void>()
  #events = 0
  #bytes = 0

  /**
   * Append as soon as the window is open.
   *
   * @param append - gets the time that is left, and a function that it must call once to give back its part of the
   * window
   * @throws {HivemindError} HIVE_BUSY at the deadline, or what `append` throws
   */
  run<Result>(
    size: AppendSize,
    deadlineMs: number,
    append: (leftMs: number, release: () => void) => Promise<Result>
  ): Promise<Result> {
    if (this.#waiting.size === 0 && this.#isOpen()) return append(deadlineMs, this.#take(size))
    const endMs = performance.now() + deadlineMs
    return new Promise((resolve, reject) => {
      const start = (): void => {
        clearTimeout(timer)
        resolve(append(Math.max(1, Math.floor(endMs - performance.now())), this.#take(size)))
      }
      const timer = setTimeout(() => {
        this.#waiting.delete(start)
        reject(
          new HivemindError(errorOf('HIVE_BUSY', `earlier writes were still being appended after ${deadlineMs} ms`))
        )
      }, deadlineMs)
      this.#waiting.add(start)
    })
  }

  #isOpen(): boolean {
    return this.#events < LIMITS.eventWindowEntries && this.#bytes < LIMITS.eventWindowBytes
  }

  #take({ events, bytes }: AppendSize): () => void {
    this.#events += events
    this.#bytes += bytes
    return () => {
      this.#events -= events
      this.#bytes -= bytes
      this.#startWaiting()
    }
  }

  #startWaiting(): void {
    for (const start of this.#waiting) {
      if (!this.#isOpen()) return
      this.#waiting.delete(start)
      start()
    }
  }
}
