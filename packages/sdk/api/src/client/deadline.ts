/** The deadline of a call, combined with the caller's abort signals, and the backoff between retries. */
import { setTimeout as sleep } from 'node:timers/promises'
import { backoffMs } from '@hivemind/base'

export class Deadline {
  readonly #controller = new AbortController()
  readonly #timer: NodeJS.Timeout
  readonly #given: readonly AbortSignal[]
  readonly #at: number
  /** Why the call ended early. */
  ended: 'no' | 'deadline' | 'cancelled' = 'no'

  /**
   * @param deadlineMs - from now
   * @param graceMs - time after the deadline until the signal aborts
   */
  constructor(deadlineMs: number, graceMs: number, ...given: ReadonlyArray<AbortSignal | undefined>) {
    this.#at = performance.now() + deadlineMs
    this.#given = given.filter(signal => signal !== undefined)
    this.#timer = setTimeout(() => this.#end('deadline'), deadlineMs + graceMs)
    for (const signal of this.#given) {
      if (signal.aborted) this.#end('cancelled')
      else signal.addEventListener('abort', this.#cancel)
    }
  }

  get signal(): AbortSignal {
    return this.#controller.signal
  }

  /** Milliseconds that are left, at least 1. */
  get leftMs(): number {
    return Math.max(1, Math.ceil(this.#at - performance.now()))
  }

  /** Remove the timer and the listeners. */
  clear(): void {
    clearTimeout(this.#timer)
    for (const signal of this.#given) signal.removeEventListener('abort', this.#cancel)
  }

  readonly #cancel = (): void => this.#end('cancelled')

  #end(why: 'deadline' | 'cancelled'): void {
    if (this.ended !== 'no') return
    this.ended = why
    this.#controller.abort()
  }
}

/** Sleep until the time is over or the signal aborts; never rejects. */
export const pause = (ms: number, signal: AbortSignal): Promise<void> =>
  sleep(ms, undefined, { signal }).catch(() => {})

/** Exponential backoff with jitter. */
export const retryDelayMs = (attempt: number, firstMs: number, mostMs: number): number =>
  backoffMs(attempt + 1, firstMs, mostMs) * (0.5 + Math.random() / 2)
