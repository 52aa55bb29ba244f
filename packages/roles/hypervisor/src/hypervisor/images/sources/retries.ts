/** Which failures of a download pass by themselves, and how long to wait for that (RFC 9110, 10.2.3). */
import { setTimeout as delay } from 'node:timers/promises'
import { incomplete } from '@hivemind/role'
import { retryAfterMs } from '@hivemind/system/outside'

const PAUSES_MS = [500, 1_000, 2_000, 4_000]
/** Somebody waits for the image, so a server that asks for a longer pause is reported at once. */
const PAUSE_MS_MAX = 30_000
/** No attempt begins later than this after the first failure. */
const TOTAL_MS = 60_000

const TRANSIENT_STATUSES = [408, 429, 500, 502, 503, 504]
const TRANSIENT_CODES = ['ECONNRESET', 'ECONNREFUSED', 'EPIPE', 'ETIMEDOUT', 'EAI_AGAIN', 'ERR_PROXY_TUNNEL']

/** @param outcome - a response, or the error of a connection, which has a status if a proxy has refused it */
export function isTransient(outcome: unknown): boolean {
  const { statusCode, code = '' } = outcome as { readonly statusCode?: number; readonly code?: string }
  return statusCode === undefined ? TRANSIENT_CODES.includes(code) : TRANSIENT_STATUSES.includes(statusCode)
}

/** The error for the last attempt, whose code tells the user whether the same command may work later. */
export const failure = (outcome: unknown, message: string): Error =>
  isTransient(outcome) ? incomplete(`${message}; try again later`) : new Error(message)

/** The attempts that are left for one request or one file. */
export class Retries {
  readonly #signal: AbortSignal
  readonly #pausesMs = [...PAUSES_MS]
  #endsAt: number | undefined

  constructor(signal: AbortSignal) {
    this.#signal = signal
  }

  /**
   * Wait after a failure.
   *
   * @param retryAfter - the server's header, with seconds or a date
   * @returns whether to try again
   */
  async pause(retryAfter = ''): Promise<boolean> {
    this.#signal.throwIfAborted()
    this.#endsAt ??= performance.now() + TOTAL_MS
    const pauseMs = Math.max(retryAfterMs(retryAfter) ?? 0, this.#pausesMs.shift() ?? Infinity)
    if (pauseMs > PAUSE_MS_MAX || performance.now() + pauseMs > this.#endsAt) return false
    await delay(pauseMs, undefined, { signal: this.#signal }).catch(() => this.#signal.throwIfAborted())
    return true
  }
}
