/** Sends copies to instances, and reads their answers. */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { Agent, type IncomingMessage, request } from 'node:http'
import { Agent as SecureAgent, request as secureRequest } from 'node:https'
import { createSecureContext, type SecureContext } from 'node:tls'
import { CERTIFICATES } from '../nginx/files.ts'
import type { Encryption } from '../tls/settings.ts'
import { endpointOf, type Instance } from '../view.ts'
import { type Answer, BODY_BYTES_MAX, readAnswer, TOO_LARGE } from './comparison/answers.ts'
import type { Copy } from './copy.ts'

/** As nginx keeps its connections, and as large as the head that it takes. */
const [IDLE_MS, HEAD_BYTES_MAX] = [1_000, 32 * 1_024]

export interface Order {
  readonly instance: Instance
  readonly encryption: Encryption | null
  readonly copy: Copy
  /** A read may be sent again if an idle connection was closed. So a write gets a new connection. */
  readonly isRead: boolean
  readonly timeoutMs: number
}

/** `ms` is the time until its head. */
export interface TimedAnswer extends Answer { readonly ms: number }

export class CopySender {
  readonly #agent = new Agent({ keepAlive: true, timeout: IDLE_MS })
  readonly #secureAgent = new SecureAgent({ keepAlive: true, timeout: IDLE_MS })
  readonly #closed = new AbortController()
  #trusted: SecureContext | undefined

  /** @returns the answer, or why there is none @throws {TypeError} for a request that nginx takes, and Node does not */
  async send (order: Order): Promise<TimedAnswer | string> {
    const timeout = new AbortController()
    const timer = setTimeout(() => timeout.abort(), order.timeoutMs)
    try {
      return await this.#exchange(order, AbortSignal.any([timeout.signal, this.#closed.signal]), order.isRead)
    } catch (error) {
      if (error instanceof TypeError) throw error
      const { code, message } = error as NodeJS.ErrnoException
      return timeout.signal.aborted ? `no answer in ${Math.round(order.timeoutMs / 1_000)} s` : code ?? message
    } finally { clearTimeout(timer) }
  }

  close (): void {
    this.#closed.abort()
    for (const agent of [this.#agent, this.#secureAgent]) agent.destroy()
  }

  async #exchange (order: Order, signal: AbortSignal, mayReuse: boolean): Promise<TimedAnswer> {
    const { instance, encryption, copy: { method, path, headers, body }, isRead } = order
    const startMs = performance.now()
    const asked = (encryption === null ? request : secureRequest)({
      ...instance.port === 0 ? { socketPath: instance.address.slice('unix:'.length) } : endpointOf(instance),
      ...encryption !== null && this.#secureOptions(encryption),
      method, path, signal, maxHeaderSize: HEAD_BYTES_MAX,
      headers: isRead && body === '' ? headers : { ...headers, 'content-length': body.length },
      agent: mayReuse && (encryption === null ? this.#agent : this.#secureAgent)
    })
    asked.on('error', () => {}).end(Buffer.from(body, 'latin1'))
    const [answer] = await once(asked, 'response').catch((error: unknown) => {
      if (asked.reusedSocket && !signal.aborted) return []
      throw error
    }) as [IncomingMessage?]
    if (answer === undefined) return await this.#exchange(order, signal, false)
    const ms = performance.now() - startMs
    const { statusCode: status = 0, headersDistinct: all } = answer
    const first = Object.fromEntries(Object.entries(all).map(([name, values]) => [name, values?.[0]]))
    return {
      ...readAnswer({ status, headers: first, cookies: all['set-cookie'] ?? [], body: await bodyOf(answer) }),
      ms
    }
  }

  /** Certificates are checked as nginx does. */
  #secureOptions ({ name }: Encryption): object {
    if (name === null) return { rejectUnauthorized: false }
    this.#trusted ??= createSecureContext({ ca: readFileSync(CERTIFICATES) })
    return { servername: name, secureContext: this.#trusted }
  }
}

async function bodyOf (answer: IncomingMessage): Promise<Buffer> {
  const parts: Buffer[] = []
  let bytes = 0
  for await (const part of answer as AsyncIterable<Buffer>) {
    bytes += part.length
    if (bytes > BODY_BYTES_MAX) return TOO_LARGE
    parts.push(part)
  }
  return Buffer.concat(parts)
}
