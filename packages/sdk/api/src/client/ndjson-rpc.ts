/**
 * The client side of NDJSON RPC: many calls over one connection, one JSON object a line, answered in any order.
 *
 * A client that calls often opens such a connection by upgrading `GET /v1/calls`. Calls use HTTP until it is open, and
 * also for streams, for text, and if the agent declines the upgrade. The agent's `ndjson-rpc.ts` shows the protocol.
 */
import type { Socket } from 'node:net'
import { HivemindError } from '@hivemind/base'
import { API_LIMITS, CALLS_PATH, CALLS_PROTOCOL } from '../limits.ts'
import type { RouteName } from '../paths.ts'
import type { Endpoint } from './endpoint.ts'
import { NdjsonReader } from './ndjson-reader.ts'
import { ConnectionFailed, errorIn, malformed } from './response-errors.ts'

/** A call, sent as one line. */
export interface RpcCall {
  readonly name: RouteName
  readonly params?: Readonly<Record<string, unknown>> | undefined
  readonly query?: Readonly<Record<string, unknown>> | undefined
  /** JSON text in pieces. */
  readonly body?: readonly string[] | undefined
  readonly deadlineMs: number
}

interface Pending {
  readonly resolve: (answer: unknown) => void
  readonly reject: (error: Error) => void
}

/** Time between connection attempts. */
const RETRY_MS = 1_000
/**
 * Maximum characters of one write. V8 maps and unmaps memory for each string from 128 KiB, which took half of the CPU
 * time of a busy client.
 */
const WRITE_CHARACTERS_MAX = 64 * 1024

export class RpcConnection {
  readonly #endpoint: Endpoint
  readonly #headers: Readonly<Record<string, string>>
  readonly #pending = new Map<number, Pending>()
  /** `disabled` is final: the agent has declined the upgrade, or the client was closed. */
  #state: 'closed' | 'opening' | 'open' | 'disabled' = 'closed'
  #socket: Socket | null = null
  #calls = 0
  #notBefore = 0
  #nextId = 1
  #unsent = ''

  constructor(endpoint: Endpoint, headers: Readonly<Record<string, string>>) {
    this.#endpoint = endpoint
    this.#headers = headers
  }

  /**
   * Make a call over this connection.
   *
   * @returns null when the call must use HTTP
   * @throws {ConnectionFailed} when the connection failed, or `signal` aborted the call
   * @throws {HivemindError} the error of the agent
   */
  call(call: RpcCall, signal: AbortSignal): Promise<unknown> | null {
    const socket = this.#socket
    if (socket === null) {
      if (++this.#calls > API_LIMITS.callsBeforeLines) this.#open()
      return null
    }
    const id = this.#nextId++
    const { promise, resolve, reject } = Promise.withResolvers<unknown>()
    const aborted = (): void => this.#end(id)?.reject(failed('the call was cancelled', signal.reason))
    if (this.#pending.size === 0) socket.ref()
    const stopListening = (): void => signal.removeEventListener('abort', aborted)
    this.#pending.set(id, {
      resolve: answer => {
        stopListening()
        resolve(answer)
      },
      reject: error => {
        stopListening()
        reject(error)
      }
    })
    if (signal.aborted) aborted()
    else {
      signal.addEventListener('abort', aborted)
      this.#sendCall(socket, id, call)
    }
    return promise
  }

  close(): void {
    this.#state = 'disabled'
    this.#socket?.destroy()
  }

  #sendCall(socket: Socket, id: number, { name, params, query, body, deadlineMs }: RpcCall): void {
    const part = (key: string, value: RpcCall['query']): string =>
      value === undefined ? '' : `,"${key}":${JSON.stringify(value)}`
    const parts = part('params', params) + part('query', query)
    const head = `{"id":${id},"call":"${name}","deadlineMs":${deadlineMs}${parts}`
    this.#send(socket, body === undefined ? head : `${head},"body":`)
    for (const piece of body ?? []) this.#send(socket, piece)
    this.#send(socket, '}\n')
  }

  /** Calls of one turn of the event loop share a write. */
  #send(socket: Socket, text: string): void {
    if (this.#unsent === '') queueMicrotask(() => this.#flush(socket))
    else if (this.#unsent.length + text.length > WRITE_CHARACTERS_MAX) this.#flush(socket)
    this.#unsent += text
  }

  #flush(socket: Socket): void {
    if (this.#unsent !== '') socket.write(this.#unsent)
    this.#unsent = ''
  }

  #open(): void {
    if (this.#state !== 'closed' || performance.now() < this.#notBefore) return
    this.#state = 'opening'
    const headers = { ...this.#headers, connection: 'Upgrade', upgrade: CALLS_PROTOCOL }
    const { options, agent, request: send } = this.#endpoint
    const request = send({ ...options, agent: agent({}), method: 'GET', path: CALLS_PATH, headers })
    request.once('socket', socket => socket.unref()) // Calls that use HTTP meanwhile keep the process alive.
    request.once('upgrade', (_, socket: Socket, head: Buffer) => this.#opened(socket, head))
    request.once('response', response => {
      this.#state = 'disabled'
      response.destroy()
    })
    request.once('error', () => this.#closed())
    request.end()
  }

  #opened(socket: Socket, head: Buffer): void {
    if (this.#state !== 'opening') return void socket.destroy()
    this.#state = 'open'
    this.#socket = socket
    const reader = new NdjsonReader(API_LIMITS.answerBytesMax)
    const take = (chunk: Buffer): void => {
      const lines = reader.take(chunk)
      if (lines === null) return void socket.destroy(malformed('a line is too long'))
      for (const line of lines) this.#answered(line, socket)
    }
    let why: Error | null = null
    socket.on('error', error => {
      why = error
    })
    socket.once('close', () => {
      this.#closed()
      const broke = failed('the agent closed the connection', why)
      for (const id of [...this.#pending.keys()]) this.#end(id)?.reject(broke)
    })
    socket.on('data', take)
    take(head)
  }

  #closed(): void {
    if (this.#state !== 'disabled') this.#state = 'closed'
    this.#notBefore = performance.now() + RETRY_MS
    this.#socket = null
  }

  #answered(line: string, socket: Socket): void {
    let answer: { readonly id?: unknown; readonly answer?: unknown; readonly problem?: unknown }
    try {
      answer = JSON.parse(line) as typeof answer
    } catch (cause) {
      return void socket.destroy(malformed('a line is not JSON', cause))
    }
    const pending = this.#end(Number(answer.id)) // Undefined if the caller has cancelled the call.
    if (answer.problem === undefined) return pending?.resolve(answer.answer)
    try {
      pending?.reject(new HivemindError(errorIn(answer.problem)))
    } catch (fault) {
      pending?.reject(fault as Error)
    }
  }

  /** Remove a pending call. Without pending calls, the connection does not keep the process alive. */
  #end(id: number): Pending | undefined {
    const pending = this.#pending.get(id)
    this.#pending.delete(id)
    if (this.#pending.size === 0) this.#socket?.unref()
    return pending
  }
}

/** The error of a broken connection. It is marked as a reused connection, so that the caller retries a read. */
const failed = (message: string, cause: unknown): ConnectionFailed => new ConnectionFailed(message, true, true, cause)
