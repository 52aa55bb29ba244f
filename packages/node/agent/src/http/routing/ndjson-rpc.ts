/**
 * NDJSON RPC: many calls over one connection, one JSON object a line, for programs that write or read many times a
 * second.
 *
 * A client upgrades an HTTP connection with `GET /v1/calls` and `Upgrade: hivemind-calls`, then sends calls and
 * receives answers in any order:
 *
 *   > {"id":1,"call":"log-append","deadlineMs":5000,"body":{"events":[{"type":"x","payload":1}]}}
 *   < {"id":1,"status":200,"answer":{"kind":"AppendResultList",…}}
 *
 * A call names a route that has one answer in JSON. `answer` is the body that HTTP would send, `problem` that of an
 * error. Handlers, checks, limits and access are those of HTTP, but the HTTP around each call is saved: it costs more
 * than a small read. There are no headers, so no `traceparent`. An unreadable line, or one without an id, closes the
 * connection.
 */
import { isUtf8 } from 'node:buffer'
import { randomBytes } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import {
  API_LIMITS,
  CALLS_PATH,
  CALLS_PROTOCOL,
  errorOf,
  NdjsonReader,
  PATHS,
  problemOf,
  type RouteName,
  STREAM_ROUTES,
  TEXT_ROUTES
} from '@hivemind/api'
import { checkParsed, decodeText, HivemindError } from '@hivemind/base'
import type { AuditLog } from '../../audit/audit-log.ts'
import type { Caller } from '../auth/authentication.ts'
import { checkAccess } from '../auth/authorisation.ts'
import type { Handlers, ReplyHead, Service } from '../call/call.ts'
import { Streamed } from '../streams/streamed.ts'
import { AccessLogSampler, type CallRecord } from './access-log.ts'
import { auditError, detailsOf } from './failed-calls.ts'
import { checkValueCount, countValues } from './json-limit.ts'
import { admitCall, admitConnection, type Load } from './load-limits.ts'
import { carryOut, parseDeadline } from './router.ts'

/** Not imported: importing reads all exports of `node:http`, which loads a WebSocket client (14 MB). */
const { STATUS_CODES } = process.getBuiltinModule('node:http')

/** Stop reading calls from a client that has this many bytes of unread answers. */
const UNREAD_BYTES_MAX = 1024 * 1024

export interface RpcServerOptions {
  readonly service: Service
  readonly handlers: Handlers
  readonly load: Load
  readonly callerOf: (request: IncomingMessage) => Caller
  readonly audit: Pick<AuditLog, 'record'> | undefined
}

/** A request as it was received, unchecked. */
interface RpcRequest {
  readonly id?: unknown
  readonly call?: unknown
  readonly params?: unknown
  readonly query?: unknown
  readonly body?: unknown
  readonly deadlineMs?: unknown
}

export class RpcServer {
  readonly #options: RpcServerOptions
  readonly #connections = new Set<RpcConnection>()

  constructor(options: RpcServerOptions) {
    this.#options = options
    options.service.stopping.addEventListener('abort', () => {
      for (const one of this.#connections) one.endWhenIdle()
    })
  }

  /** Upgrade an HTTP connection, or decline. */
  upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void {
    const {
      callerOf,
      load,
      service: { https, stopping }
    } = this.#options
    if (request.url !== CALLS_PATH || request.headers.upgrade !== CALLS_PROTOCOL) return decline(socket, 400)
    const caller = callerOf(request)
    if (caller.permission === null) return decline(socket, 401)
    try {
      admitConnection(load, caller, request.socket)
    } catch {
      return decline(socket, 503)
    }
    https.recognise(request.socket)
    if (stopping.aborted || this.#connections.size >= API_LIMITS.streamsMax) return decline(socket, 503)
    socket.write(`HTTP/1.1 101 Switching Protocols\r\nconnection: Upgrade\r\nupgrade: ${CALLS_PROTOCOL}\r\n\r\n`)
    const connection = new RpcConnection(this.#options, () => callerOf(request), socket)
    this.#connections.add(connection)
    socket.once('close', () => {
      this.#connections.delete(connection)
      connection.closed()
    })
    connection.read(head)
    socket.on('data', (chunk: Buffer) => connection.read(chunk))
    socket.once('end', () => connection.endWhenIdle())
  }

  /** Close all connections, even with calls in progress. */
  cut(): void {
    for (const one of this.#connections) one.cut()
  }
}

class RpcConnection {
  readonly #options: RpcServerOptions
  /** Authenticates each call anew, because a token may expire or be revoked while the connection is open. */
  readonly #callerOf: () => Caller
  readonly #socket: Duplex
  readonly #reader = new NdjsonReader(API_LIMITS.callLineBytesMax)
  /** Prefix of the request ids in the log. */
  readonly #name = randomBytes(6).toString('hex')
  #inProgress = 0
  #count = 0
  #ending = false
  #unsent: string[] = []
  /** Calls to log after their answers were sent, so that clients do not wait for the log. */
  #unlogged: CallRecord[] = []
  readonly #accessLog: AccessLogSampler

  constructor(options: RpcServerOptions, callerOf: () => Caller, socket: Duplex) {
    this.#options = options
    this.#callerOf = callerOf
    this.#socket = socket
    this.#accessLog = new AccessLogSampler(options.service.log)
  }

  read(chunk: Buffer): void {
    const lines = this.#reader.takeBytes(chunk)
    if (lines === null) return this.cut()
    for (const line of lines) void this.#take(line)
  }

  /** Close the connection when all calls in progress are answered. */
  endWhenIdle(): void {
    this.#ending = true
    if (this.#inProgress === 0 && this.#unsent.length === 0) this.#socket.end(() => this.cut())
  }

  cut(): void {
    this.#socket.destroy()
  }

  closed(): void {
    this.#accessLog.flush()
  }

  async #take(bytes: Buffer): Promise<void> {
    const text = bytes.toString()
    const values = countValues(bytes)
    const line = values > API_LIMITS.appendValuesMax ? parseHead(text) : parseRequest(text)
    const caller = this.#callerOf()
    if (line === null || !Number.isSafeInteger(line.id)) return this.cut() // An answer needs the id.
    const began = performance.now()
    const req = `${this.#name}-${++this.#count}`
    const name = typeof line.call === 'string' && Object.hasOwn(PATHS, line.call) ? (line.call as RouteName) : null
    this.#inProgress++
    let status = 200
    const head = {
      code: (given: number): void => {
        status = given
      },
      header: () => undefined
    }
    let outcome: string
    try {
      checkValueCount(values, name ?? undefined)
      checkUnchanged(bytes, text, line)
      outcome = `"answer":${JSON.stringify(await this.#answer(name, caller, line, bytes.length, { id: req, head }))}`
    } catch (error) {
      const details = detailsOf(error)
      if (details.code === 'HIVE_API_INTERNAL') this.#options.service.log.error({ req, err: error }, 'api call failed')
      const { remoteAddress: address } = this.#socket as Partial<Socket>
      const call = { caller, request: req, route: name ?? undefined, params: line.params, address }
      auditError(this.#options.audit, details, call)
      status = details.status
      outcome = `"problem":${JSON.stringify(problemOf(details, req))}`
    }
    this.#inProgress--
    const method = name === null ? 'none' : PATHS[name].method
    const ms = Math.round(performance.now() - began)
    const record = { req, method, route: name ?? 'none', status, ms, who: caller.name } as const
    this.#unlogged.push(record)
    this.#send(`{"id":${line.id},"status":${status},${outcome}}\n`)
  }

  async #answer(
    name: RouteName | null,
    caller: Caller,
    line: RpcRequest,
    bytes: number,
    { id, head: reply }: { readonly id: string; readonly head: ReplyHead }
  ): Promise<unknown> {
    const { service, handlers, load } = this.#options
    if (name === null || !hasOneAnswer(name)) {
      const found = String(line.call).slice(0, 60)
      throw new HivemindError(errorOf('HIVE_API_NO_ROUTE', `there is no call "${found}" with a single answer`))
    }
    checkAccess(caller, name)
    if (service.stopping.aborted) throw new HivemindError(errorOf('HIVE_AGENT_STOPPING', 'the agent is shutting down'))
    const done = admitCall(load, caller, line.body === undefined ? 0 : bytes)
    try {
      const { params, query = {}, body } = line
      const deadlineMs = parseDeadline(line.deadlineMs, service.tickMs)
      const request = { id, headers: {} }
      const given = { params, query, body, caller, deadlineMs, request, reply }
      const answer = await carryOut(name, service, handlers, given)
      if (answer instanceof Streamed) throw new TypeError(`the route ${name} streams`)
      return answer
    } finally {
      done()
    }
  }

  /** Answers of the same tick share one write. While the client does not read them, no further calls are read. */
  #send(text: string): void {
    if (this.#unsent.push(text) > 1) return
    process.nextTick(() => {
      const whole = this.#unsent.join('')
      this.#unsent = []
      if (!this.#socket.destroyed) this.#write(whole)
      for (const record of this.#unlogged.splice(0)) this.#accessLog.log(record, !this.#socket.destroyed)
      if (this.#socket.destroyed) return
      if (this.#ending) return this.endWhenIdle()
      if (this.#socket.writableLength < UNREAD_BYTES_MAX || this.#socket.isPaused()) return
      this.#socket.pause()
      this.#socket.once('drain', () => this.#socket.resume())
    })
  }

  /** Calls that were read before the client stalled are still answered, so their answers count against the limit. */
  #write(text: string): void {
    if (text.length + this.#socket.writableLength < UNREAD_BYTES_MAX) return void this.#socket.write(text)
    const bytes = Buffer.from(text)
    this.#socket.write(
      bytes,
      this.#options.service.stalledReaders.hold(bytes, () => this.cut())
    )
  }
}

/** Whether a route has one answer, in JSON. */
const hasOneAnswer = (name: RouteName): boolean => !TEXT_ROUTES.has(name) && !STREAM_ROUTES.has(name)

/** @returns null for anything but an object */
function parseRequest(text: string): RpcRequest | null {
  try {
    const line: unknown = JSON.parse(text)
    return typeof line === 'object' && line !== null ? line : null
  } catch {
    return null
  }
}

/** A line with too many values for any route is not parsed. Its refusal needs only the id, which clients send first. */
function parseHead(text: string): RpcRequest | null {
  const [, id, call] = /^\{\s*"id":\s*(\d+)\s*,(?:\s*"call":\s*"([a-z-]+)")?/.exec(text.slice(0, 200)) ?? []
  return id === undefined ? null : { id: Number(id), call }
}

/**
 * Refuse a line that parsing has changed silently: invalid UTF-8, duplicate keys, or numbers that lost digits. Also
 * refuse a key that would change a prototype.
 *
 * @throws {HivemindError} HIVE_API_BAD_REQUEST
 */
function checkUnchanged(bytes: Buffer, text: string, line: RpcRequest): void {
  try {
    if (!isUtf8(bytes)) decodeText(bytes)
    checkParsed(line, text)
    if (/__proto__|\\u/.test(text)) JSON.parse(text, rejectPrototypeKey)
  } catch (cause) {
    throw new HivemindError(errorOf('HIVE_API_BAD_REQUEST', (cause as Error).message))
  }
}

export function rejectPrototypeKey(key: string, value: unknown): unknown {
  if (key === '__proto__') throw new SyntaxError('__proto__ is not allowed as a key')
  return value
}

function decline(socket: Duplex, status: 400 | 401 | 503): void {
  socket.end(`HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\nconnection: close\r\ncontent-length: 0\r\n\r\n`)
}
