/**
 * The input of an NDJSON RPC connection: counts it against the caller's share until it has become a call, and hands on
 * its lines in order, in slices.
 */
import type { Socket } from 'node:net'
import { API_LIMITS, API_TIMES, errorOf, NdjsonReader } from '@hivemind/api/internal'
import { cutField, HivemindError } from '@hivemind/base'
import { runInSlices } from '../../os/slices.ts'
import type { Release } from '../gate/admission.ts'
import { cheapBytesOf, checkUtf8, readCheapJson } from '../gate/json-input.ts'

type Steps<Result> = Generator<void, Result, void>

/** A request as it was received, unchecked. */
export interface RpcRequest {
  readonly id?: unknown
  readonly call?: unknown
  readonly params?: unknown
  readonly query?: unknown
  readonly body?: unknown
  readonly deadlineMs?: unknown
}

/** What Node still reads from a paused socket. */
const READ_AHEAD_BYTES = 128 * 1024
/** What a waiting line takes beside its bytes. A chunk can have thousands of short ones. */
const LINE_OVERHEAD_BYTES = 512
/** Stop reading calls from a client that has this many bytes of unread answers. */
const UNREAD_BYTES_MAX = 1024 * 1024

export interface LineHandlers {
  /** @throws {HivemindError} HIVE_BUSY */
  readonly hold: (bytes: number) => Release
  readonly take: (line: Buffer, release: Release) => Steps<void>
  /** Answer a line for which the share has no room. It may be only the start of that line. */
  readonly refuse: (line: Buffer, error: unknown) => void
  /** All lines have been handed on. */
  readonly idle: () => void
}

export class CallLines {
  readonly #socket: Socket
  readonly #handlers: LineHandlers
  readonly #reader = new NdjsonReader(API_LIMITS.callLineBytesMax)
  #waiting: Array<{ readonly line: Buffer; readonly release: Release }> = []
  #isWorking = false
  #releaseUnfinished: Release = () => {}
  /** Null unless the socket is paused. */
  #releaseReadAhead: Release | null = null
  #deadline: NodeJS.Timeout | undefined

  constructor(socket: Socket, handlers: LineHandlers) {
    this.#socket = socket
    this.#handlers = handlers
  }

  get isIdle(): boolean {
    return !this.#isWorking
  }

  start(head: Buffer): void {
    this.#socket.on('data', (chunk: Buffer) => this.#read(chunk))
    this.#socket.on('drain', () => this.#resumeIfFree())
    this.#socket.once('close', () => {
      clearTimeout(this.#deadline)
      this.#reader.dropLine()
      this.#releaseUnfinished()
      this.#releaseReadAhead?.()
    })
    this.#read(head)
  }

  #read(chunk: Buffer): void {
    const lines = this.#reader.takeBytes(chunk)
    if (lines === null) return void this.#socket.destroy()
    this.#releaseUnfinished()
    for (const line of lines) this.#queue(line)
    this.#holdUnfinished(lines.length > 0)
    if (this.#isWorking || this.#socket.writableLength >= UNREAD_BYTES_MAX) this.#pause()
    if (this.#isWorking || this.#waiting.length === 0) return
    this.#isWorking = true
    void runInSlices(this.#work())
  }

  #queue(line: Buffer): void {
    if (this.#socket.destroyed) return
    try {
      this.#waiting.push({ line, release: this.#handlers.hold(line.length + LINE_OVERHEAD_BYTES) })
    } catch (error) {
      this.#handlers.refuse(line, error)
    }
  }

  #holdUnfinished(isNewLine: boolean): void {
    try {
      if (this.#reader.heldBytes > 0) this.#releaseUnfinished = this.#handlers.hold(this.#reader.heldBytes)
    } catch (error) {
      this.#handlers.refuse(this.#reader.dropLine(), error)
    }
    if (isNewLine || this.#reader.heldBytes === 0) {
      clearTimeout(this.#deadline)
      this.#deadline = undefined
    }
    if (this.#reader.heldBytes > 0) this.#deadline ??= setTimeout(() => this.#expire(), API_TIMES.requestMs).unref()
  }

  /** The client is not to blame while we do not read. */
  #expire(): void {
    if (this.#releaseReadAhead === null) this.#socket.destroy()
    else this.#deadline?.refresh()
  }

  *#work(): Steps<void> {
    while (this.#waiting.length > 0) {
      for (const [at, { line, release }] of this.#waiting.splice(0).entries()) {
        if (at > 0) yield
        if (this.#socket.destroyed) release()
        else yield* this.#handlers.take(line, release)
      }
    }
    this.#isWorking = false
    this.#resumeIfFree()
    this.#handlers.idle()
  }

  #pause(): void {
    if (this.#socket.destroyed) return
    this.#socket.pause()
    try {
      this.#releaseReadAhead ??= this.#handlers.hold(READ_AHEAD_BYTES)
    } catch {
      this.#socket.destroy()
    }
  }

  #resumeIfFree(): void {
    if (this.#releaseReadAhead === null || this.#isWorking || this.#socket.writableLength >= UNREAD_BYTES_MAX) return
    this.#releaseReadAhead()
    this.#releaseReadAhead = null
    this.#socket.resume()
  }
}

export interface ReadLine {
  /** The call, without a costly body. It has no id if the line is unreadable. */
  readonly head: RpcRequest
  /** The memory of the line, and of the values of its head. */
  readonly bytes: number
  /** The text of a costly body, which is parsed only when the gate has let its call in. */
  readonly costlyBody?: string | undefined
  /** Why the call is refused, if the gate lets it in. */
  readonly error?: unknown
}

export function* readLine(line: Buffer): Steps<ReadLine> {
  const text = line.toString()
  let field: ReturnType<typeof cutField> = null
  let valueBytes = cheapBytesOf(text)
  if (valueBytes === null) {
    yield
    field = cutField(text, 'body')
    yield
    valueBytes = field && cheapBytesOf(field.rest)
    if (valueBytes === null) return { head: headOf(line), bytes: line.length, error: tooLargeError() }
  }
  const outer = field?.rest ?? text
  const bytes = line.length + valueBytes
  try {
    checkUtf8(line, 'call')
    return { head: Object(readCheapJson(outer, 'call')) as RpcRequest, bytes, costlyBody: field?.value }
  } catch (error) {
    return { head: leniently(outer), bytes, error }
  }
}

const tooLargeError = (): HivemindError =>
  new HivemindError(errorOf('HIVE_API_TOO_LARGE', 'the call has too much JSON outside its body'))

/** A line that is JSON, but that the strict parser refuses, still gets an answer. */
function leniently(json: string): RpcRequest {
  try {
    return Object(JSON.parse(json)) as RpcRequest
  } catch {
    return {}
  }
}

/** The refusal of a line that is not parsed needs only its id, which clients send first. */
export function headOf(line: Buffer): RpcRequest {
  const [, id, call] = /^\{\s*"id":\s*(\d+)\s*,(?:\s*"call":\s*"([a-z-]+)")?/.exec(line.toString('utf8', 0, 200)) ?? []
  return id === undefined ? {} : { id: Number(id), call }
}
