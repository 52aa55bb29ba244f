/** Delivers the copies of a shadow to instances, and turns the responses into answers that can be compared. */

import { ConnectionPool, readBody, sendRequest } from '../http-sender.ts'
import type { Encryption } from '../routes/encryption.ts'
import { endpointOf, type Instance, isSocket } from '../routes/instance.ts'
import { type Answer, BODY_BYTES_MAX, readAnswer, TOO_LARGE } from './comparison/answers.ts'
import type { Copy } from './copy.ts'

/** The idle time of connections and the limit for headers are those of nginx. */
const IDLE_MS = 1_000
const HEAD_BYTES_MAX = 32 * 1_024

export interface Delivery {
  readonly instance: Instance
  readonly encryption: Encryption | null
  readonly copy: Copy
  /** If a reused connection fails, a read is sent again. A write must not be repeated, so it gets a new connection. */
  readonly isRead: boolean
  readonly timeoutMs: number
}

export interface TimedAnswer extends Answer {
  /** The time until this process read the headers of the answer. It can be compared only with that of another copy. */
  readonly ms: number
  /** The part of it that the instance has certainly taken. Only this can be compared with a time from nginx. */
  readonly instanceMs: number
}

/**
 * Measures how long an answer may have waited for this process, which is also busy with comparisons. Node polls its
 * sockets between any two ticks of a timer, so an answer that is read now was not there at the last tick but one.
 */
async function withReadDelay<Result>(pending: Promise<Result>): Promise<readonly [Result, delayMs: number]> {
  let earlierMs = performance.now()
  let lastMs = performance.now()
  const timer = setInterval(() => {
    ;[earlierMs, lastMs] = [lastMs, performance.now()]
  }, 1)
  try {
    return [await pending, performance.now() - earlierMs]
  } finally {
    clearInterval(timer)
  }
}

export class CopyClient {
  readonly #pool = new ConnectionPool({ idleMs: IDLE_MS })
  readonly #closed = new AbortController()

  /** @returns the answer, or why there is none @throws {TypeError} for a request that nginx takes, and Node does not */
  async send(delivery: Delivery): Promise<TimedAnswer | string> {
    const timeout = new AbortController()
    const timer = setTimeout(() => timeout.abort(), delivery.timeoutMs)
    try {
      return await this.#exchange(delivery, AbortSignal.any([timeout.signal, this.#closed.signal]))
    } catch (error) {
      if (error instanceof TypeError) throw error
      const { code, message } = error as NodeJS.ErrnoException
      return timeout.signal.aborted ? `no answer in ${Math.round(delivery.timeoutMs / 1_000)} s` : (code ?? message)
    } finally {
      clearTimeout(timer)
    }
  }

  close(): void {
    this.#closed.abort()
    this.#pool.close()
  }

  async #exchange({ instance, encryption, copy, isRead }: Delivery, signal: AbortSignal): Promise<TimedAnswer> {
    const address = isSocket(instance) ? { socketPath: instance.address.slice('unix:'.length) } : endpointOf(instance)
    const pooled = this.#pool.transportTo(address, encryption)
    const fresh = { ...pooled, agent: undefined }
    const body = Buffer.from(copy.body, 'latin1')
    const headers = isRead && body.length === 0 ? copy.headers : { ...copy.headers, 'content-length': body.length }
    const [response, delayMs] = await withReadDelay(
      sendRequest(
        isRead ? pooled : fresh,
        { ...copy, headers, body },
        {
          signal,
          headerBytesMax: HEAD_BYTES_MAX,
          retry: () => (signal.aborted ? null : fresh)
        }
      )
    )
    const received = response.message.headersDistinct
    const answer = readAnswer({
      status: response.status,
      headers: Object.fromEntries(Object.entries(received).map(([name, values]) => [name, values?.[0]])),
      cookies: received['set-cookie'] ?? [],
      body: (await readBody(response, BODY_BYTES_MAX)) ?? TOO_LARGE
    })
    return { ...answer, ms: response.totalMs, instanceMs: Math.max(0, response.responseMs - delayMs) }
  }
}
