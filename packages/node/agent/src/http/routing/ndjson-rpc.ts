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
import { randomBytes } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import type { Duplex } from 'node:stream'
import type { RouteName } from '@hivemind/api'
import { CALLS_PATH, CALLS_PROTOCOL, errorOf, PATHS, problemOf } from '@hivemind/api/internal'
import { HivemindError } from '@hivemind/base'
import type { Caller } from '../auth/authentication.ts'
import type { ReplyHead } from '../call/call.ts'
import type { Admission, Release } from '../gate/admission.ts'
import { GRACE_MS } from '../gate/gate.ts'
import { readJson } from '../gate/json-input.ts'
import { Streamed } from '../streams/streamed.ts'
import { AccessLogSampler, type CallRecord } from './access-log.ts'
import { auditError, detailsOf } from './failed-calls.ts'
import { EncodedAnswer, encodedIfLarge } from './large-answers.ts'
import { carryOut, hasOneAnswer, parseDeadline, type WayIn } from './router.ts'
import { CallLines, headOf, type RpcRequest, readLine } from './rpc-lines.ts'

/** Not imported: importing reads all exports of `node:http`, which loads a WebSocket client (14 MB). */
const { STATUS_CODES } = process.getBuiltinModule('node:http')

/** So much of its answers may wait on each connection before they are counted. */
const UNCOUNTED_BYTES_MAX = 16 * 1024

export class RpcServer {
  readonly #options: WayIn
  readonly #connections = new Set<RpcConnection>()

  constructor(options: WayIn) {
    this.#options = options
    options.service.stopping.addEventListener('abort', () => {
      for (const one of this.#connections) one.endWhenIdle()
    })
  }

  /** Upgrade an HTTP connection, or decline. */
  upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void {
    const { gate } = this.#options
    if (socket.destroyed) return
    if (request.url !== CALLS_PATH || request.headers.upgrade !== CALLS_PROTOCOL) return decline(socket, 400)
    const caller = gate.callerOf(request)
    if (caller.permission === null) return decline(socket, 401)
    try {
      gate.checkOpen(request)
      gate.admitConnection(caller, request)
      socket.once('close', gate.openUpgraded(caller))
    } catch {
      return decline(socket, 503)
    }
    socket.write(`HTTP/1.1 101 Switching Protocols\r\nconnection: Upgrade\r\nupgrade: ${CALLS_PROTOCOL}\r\n\r\n`)
    const connection = new RpcConnection(this.#options, request, caller)
    const unwatch = gate.watch(caller, request, () => connection.endSoon())
    this.#connections.add(connection)
    socket.once('close', () => {
      unwatch()
      this.#connections.delete(connection)
    })
    connection.start(head)
  }

  /** Close all connections, even with calls in progress. */
  cut(): void {
    for (const one of this.#connections) one.cut()
  }
}

/** A call from its line to its answer. */
interface RpcCall {
  readonly id: number
  readonly name: RouteName | null
  readonly caller: Caller
  readonly params: unknown
}

class RpcConnection {
  readonly #options: WayIn
  readonly #request: IncomingMessage
  readonly #socket: IncomingMessage['socket']
  readonly #lines: CallLines
  /** Prefix of the request ids in the log. */
  readonly #name = randomBytes(6).toString('hex')
  #inProgress = 0
  #count = 0
  #ending = false
  #unsent: string[] = []
  /** Calls to log after their answers were sent, so that clients do not wait for the log. */
  #unlogged: CallRecord[] = []
  readonly #accessLog: AccessLogSampler

  constructor(options: WayIn, request: IncomingMessage, caller: Caller) {
    this.#options = options
    this.#request = request
    this.#socket = request.socket
    this.#accessLog = new AccessLogSampler(options.service.log)
    this.#lines = new CallLines(this.#socket, {
      hold: bytes => options.gate.holdInput(caller, bytes),
      take: (line, release) => this.#take(line, release),
      refuse: (line, error) => this.#refuse(headOf(line), error),
      idle: () => this.#endIfIdle()
    })
  }

  start(head: Buffer): void {
    this.#socket.once('end', () => this.endWhenIdle())
    this.#socket.once('close', () => this.#accessLog.flush())
    this.#lines.start(head)
  }

  /** Close the connection when all calls in progress are answered. */
  endWhenIdle(): void {
    this.#ending = true
    this.#endIfIdle()
  }

  /** As `endWhenIdle`, but a client cannot delay the end. */
  endSoon(): void {
    setTimeout(() => this.cut(), GRACE_MS).unref()
    this.endWhenIdle()
  }

  cut(): void {
    this.#socket.destroy()
  }

  #endIfIdle(): void {
    const isIdle = this.#inProgress === 0 && this.#unsent.length === 0 && this.#lines.isIdle
    if (this.#ending && isIdle) this.#socket.end(() => this.cut())
  }

  /** @param releaseLine - ends the count of the line as input, before it is counted as a call */
  *#take(text: Buffer, releaseLine: Release): Generator<void, void, void> {
    const { gate } = this.#options
    const { head, bytes, costlyBody, error: flaw } = yield* readLine(text)
    releaseLine()
    const call = this.#callOf(head)
    if (call === null) return this.cut()
    let admission: Admission | undefined
    try {
      const { name, caller } = call
      if (name === null || !hasOneAnswer(name)) throw noRouteError(head.call)
      admission = gate.admitCall({ caller, route: name, bytes, request: this.#request })
      if (flaw !== undefined) throw flaw
      const line = costlyBody === undefined ? head : { ...head, body: yield* readJson(costlyBody, name, admission) }
      void this.#answer(call, (id, reply) =>
        this.#carryOut(name, caller, line, id, reply).finally(() => admission?.end())
      )
    } catch (error) {
      admission?.end()
      void this.#answer(call, () => Promise.reject(error))
    }
  }

  #refuse(head: RpcRequest, error: unknown): void {
    const call = this.#callOf(head)
    if (call === null) this.cut()
    else void this.#answer(call, () => Promise.reject(error))
  }

  /**
   * Each call is authenticated anew, because the gate ends a connection only some seconds after its token.
   *
   * @returns null for a line without an id, which cannot be answered
   */
  #callOf({ id, call, params }: RpcRequest): RpcCall | null {
    if (!Number.isSafeInteger(id)) return null
    const name = typeof call === 'string' && Object.hasOwn(PATHS, call) ? (call as RouteName) : null
    return { id: id as number, name, caller: this.#options.gate.callerOf(this.#request), params }
  }

  async #answer(
    { id, name, caller, params }: RpcCall,
    work: (requestId: string, reply: ReplyHead) => Promise<unknown>
  ): Promise<void> {
    const began = performance.now()
    const req = `${this.#name}-${++this.#count}`
    this.#inProgress++
    let status = 200
    const reply = {
      code: (given: number): void => {
        status = given
      },
      header: () => undefined
    }
    let outcome = '"answer":'
    let large: EncodedAnswer | null = null
    try {
      const answer = await work(req, reply)
      if (answer instanceof EncodedAnswer) large = answer
      else outcome += JSON.stringify(answer)
    } catch (error) {
      const details = detailsOf(error)
      if (details.code === 'HIVE_API_INTERNAL') this.#options.service.log.error({ req, err: error }, 'api call failed')
      const call = { caller, request: req, route: name ?? undefined, params, address: this.#socket.remoteAddress }
      auditError(this.#options.audit, details, call)
      status = details.status
      outcome = `"problem":${JSON.stringify(problemOf(details, req))}`
    }
    this.#inProgress--
    const method = name === null ? 'none' : PATHS[name].method
    const ms = Math.round(performance.now() - began)
    this.#unlogged.push({ req, method, route: name ?? 'none', status, ms, who: caller.name })
    const start = `{"id":${id},"status":${status},${outcome}`
    if (large === null) this.#send(`${start}}\n`)
    else this.#sendLarge(start, large)
  }

  /** The line is written at once, so that no other answer gets into it. */
  #sendLarge(start: string, answer: EncodedAnswer): void {
    const socket = this.#socket
    socket.cork()
    for (const piece of [start, ...answer.pieces]) socket.write(piece)
    socket.write(
      '}\n',
      this.#options.service.stalledReaders.hold(answer, () => this.cut())
    )
    socket.uncork()
    this.#send('') // This logs the call, and ends an idle connection.
  }

  async #carryOut(name: RouteName, caller: Caller, line: RpcRequest, id: string, reply: ReplyHead): Promise<unknown> {
    const { service, handlers } = this.#options
    const { params, query = {}, body } = line
    const deadlineMs = parseDeadline(line.deadlineMs, service.tickMs)
    const given = { params, query, body, caller, deadlineMs, request: { id, headers: {} }, reply }
    const asker = { route: name, caller, isWaiting: () => this.#socket.writable }
    const answer = await encodedIfLarge(asker, () => carryOut(name, service, handlers, given))
    if (answer instanceof Streamed) throw new TypeError(`the route ${name} streams`)
    return answer
  }

  /** Answers of the same tick share one write. */
  #send(text: string): void {
    if (this.#unsent.push(text) > 1) return
    process.nextTick(() => {
      const whole = this.#unsent.join('')
      this.#unsent = []
      if (this.#socket.writable) this.#write(whole)
      for (const record of this.#unlogged.splice(0)) this.#accessLog.log(record, !this.#socket.destroyed)
      this.#endIfIdle()
    })
  }

  /** Answers that the client does not read count against the limit for all stalled readers. */
  #write(text: string): void {
    if (text.length + this.#socket.writableLength < UNCOUNTED_BYTES_MAX) return void this.#socket.write(text)
    const bytes = Buffer.from(text)
    this.#socket.write(
      bytes,
      this.#options.service.stalledReaders.hold(bytes, () => this.cut())
    )
  }
}

function noRouteError(call: unknown): HivemindError {
  const found = typeof call === 'string' ? call.slice(0, 60) : typeof call
  return new HivemindError(errorOf('HIVE_API_NO_ROUTE', `there is no call "${found}" with a single answer`))
}

/** The client could otherwise keep its half of the connection open. */
function decline(socket: Duplex, status: 400 | 401 | 503): void {
  const head = `HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\nconnection: close\r\ncontent-length: 0\r\n\r\n`
  socket.end(head, () => socket.destroy())
}
