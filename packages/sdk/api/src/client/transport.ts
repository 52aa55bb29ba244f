/** HTTP to an agent, with persistent connections. */
import type { Agent, ClientRequestArgs, IncomingMessage } from 'node:http'
import { HivemindError } from '@hivemind/base'
import { API_LIMITS } from '../limits.ts'
import type { Endpoint } from './endpoint.ts'
import { type RpcCall, RpcConnection } from './ndjson-rpc.ts'
import { ConnectionFailed, errorIn, malformed } from './response-errors.ts'

export interface Outgoing {
  readonly method: string
  readonly path: string
  readonly headers?: Readonly<Record<string, string>>
  /** JSON text. */
  readonly body?: string | undefined
}

export class Transport {
  readonly #endpoint: Endpoint
  readonly #agent: Agent
  readonly #headers: Readonly<Record<string, string>>
  readonly #rpc: RpcConnection
  /** Whether the agent has ever responded. Only then may an unreachable agent be restarting. */
  reached = false

  constructor(endpoint: Endpoint, token: string | undefined) {
    this.#endpoint = endpoint
    this.#agent = endpoint.agent({ keepAlive: true, maxFreeSockets: 8, scheduling: 'lifo' })
    this.#headers = { host: endpoint.hostHeader, ...(token === undefined ? {} : { authorization: `Bearer ${token}` }) }
    this.#rpc = new RpcConnection(endpoint, this.#headers)
  }

  /** Make a call by NDJSON RPC. @returns null when it must use HTTP */
  callRpc(call: RpcCall, signal: AbortSignal): Promise<unknown> | null {
    const answer = this.#rpc.call(call, signal)
    if (answer !== null) this.reached = true // The agent accepted the connection.
    return answer
  }

  /**
   * Send a request and wait for the headers of the response.
   *
   * @throws {ConnectionFailed} when the connection failed or `signal` aborted it
   */
  open(outgoing: Outgoing, signal: AbortSignal): Promise<IncomingMessage> {
    const { promise, resolve, reject } = Promise.withResolvers<IncomingMessage>()
    const body = outgoing.body === undefined ? undefined : Buffer.from(outgoing.body)
    const headers = {
      ...this.#headers,
      ...outgoing.headers,
      ...(body && { 'content-type': 'application/json', 'content-length': String(body.length) })
    }
    const { method, path } = outgoing
    const { name, options, connected, proxied, request: send } = this.#endpoint
    const request = send({ ...options, agent: this.#agent, method, path, headers, signal })
    let sent = false
    request.once('socket', socket => {
      if (socket.connecting)
        socket.once(connected, () => {
          sent = true
        })
      else sent = true
    })
    const fail = (cause: Error): void =>
      reject(new ConnectionFailed(`${name}: ${cause.message}`, sent, request.reusedSocket, cause, proxied))
    request.on('error', fail)
    // A request that waits for the tunnel of a proxy has no socket yet, and would report the signal only with one.
    const abandon = (): void => {
      if (!request.socket) fail(new Error('no connection was made'))
    }
    signal.addEventListener('abort', abandon)
    request.once('response', response => {
      this.reached = true
      resolve(response)
    })
    request.end(body)
    return promise.finally(() => signal.removeEventListener('abort', abandon))
  }

  /**
   * Send a request and read the whole response.
   *
   * @throws {ConnectionFailed} as `open`, and when the response is incomplete
   * @throws {HivemindError} the error of the agent
   */
  async request(outgoing: Outgoing, signal: AbortSignal): Promise<unknown> {
    return await this.answerIn(await this.open(outgoing, signal))
  }

  /** Read a whole response. @throws as `request` */
  async answerIn(response: IncomingMessage): Promise<unknown> {
    return answerOf(response, await this.#readWhole(response))
  }

  /** What a WebSocket needs to reach the agent, with the same token and the same check of its certificate. */
  upgradeOptions(): Pick<ClientRequestArgs, 'createConnection'> & { readonly headers: Record<string, string> } {
    return { headers: this.#headers, createConnection: (_options, done) => this.#endpoint.connect(done) }
  }

  close(): void {
    this.#rpc.close()
    this.#agent.destroy()
  }

  async #readWhole(response: IncomingMessage): Promise<string> {
    const chunks: Buffer[] = []
    let bytes = 0
    try {
      for await (const chunk of response as AsyncIterable<Buffer>) {
        bytes += chunk.length
        if (bytes > API_LIMITS.answerBytesMax) break
        chunks.push(chunk)
      }
    } catch (cause) {
      const { name, proxied } = this.#endpoint
      throw new ConnectionFailed(`${name}: the response is incomplete`, true, false, cause, proxied)
    }
    if (bytes > API_LIMITS.answerBytesMax) {
      throw malformed(`more than ${API_LIMITS.answerBytesMax} bytes; ask for a part of the list, such as one kind`)
    }
    return Buffer.concat(chunks).toString()
  }

  /** The error in an unexpected response. */
  async errorIn(response: IncomingMessage): Promise<HivemindError> {
    try {
      answerOf(response, await this.#readWhole(response))
    } catch (fault) {
      if (fault instanceof HivemindError) return fault
      throw fault
    }
    return malformed(`status ${response.statusCode}, type ${response.headers['content-type']}`)
  }
}

/** Media type without parameters. */
export const mediaOf = (response: IncomingMessage): string =>
  (response.headers['content-type'] ?? '').split(';', 1)[0]?.trim() ?? ''

function answerOf(response: IncomingMessage, text: string): unknown {
  const media = mediaOf(response)
  if (media === 'application/problem+json') throw new HivemindError(errorIn(parse(text)))
  if (media === 'application/json') return parse(text)
  if ((response.statusCode ?? 500) >= 400) throw malformed(`status ${response.statusCode} with type "${media}"`)
  return text
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch (cause) {
    throw malformed('the body is not JSON', cause)
  }
}
