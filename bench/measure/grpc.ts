/**
 * A minimal gRPC client for etcd: unary calls and server streams over one HTTP/2 connection without TLS.
 *
 * @grpc/grpc-js needs most of a core for 5,000 calls per second, and node:http2 half of one, so a bench would mostly
 * measure its client. Source: RFC 9113 (HTTP/2), RFC 7541 (HPACK, literals only), gRPC over HTTP/2.
 */
import { connect, type Socket } from 'node:net'

const PREFACE = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'
const CONTENT = 0
const HEADERS = 1
const RST_STREAM = 3
const SETTINGS = 4
const PING = 6
const GOAWAY = 7
const WINDOW_UPDATE = 8
const END_STREAM = 1
const END_HEADERS = 4
const ACK = 1
const FRAME_HEAD = 9
const MESSAGE_HEAD = 5
/** Initial flow-control window (RFC 9113 6.9.2), and the one that we give to the server. */
const WINDOW_FIRST = 65_535
const WINDOW_OURS = 0x7fff_0000
/** The largest frame that every server accepts (RFC 9113 4.2). */
const FRAME_BYTES_MAX = 16_384

/** @param message - null when the call failed */
export type OnAnswer = (message: Buffer | null) => void

interface Call {
  readonly onAnswer: OnAnswer
  message: Buffer | null
}
/** The request message of a call, or a part of a large one. */
interface RequestMessage {
  readonly stream: number
  readonly content: Buffer
  readonly flags: number
}

export class Grpc {
  readonly #socket: Socket
  readonly #authority: string
  readonly #calls = new Map<number, Call>()
  readonly #listeners = new Map<number, (bytes: Buffer) => void>()
  readonly #heads = new Map<string, Buffer>()
  /** Requests that do not fit into the server's window yet. */
  readonly #waiting: RequestMessage[] = []
  #out: Buffer[] = []
  #rest: Buffer = Buffer.alloc(0)
  #stream = 1
  #window = WINDOW_FIRST
  #received = 0
  #scheduled = false

  constructor(host: string, port: number) {
    this.#authority = `${host}:${port}`
    this.#socket = connect({ host, port, noDelay: true })
    this.#socket.on('data', (chunk: Buffer) => this.#read(chunk))
    this.#socket.on('close', () => this.#end())
    this.#socket.on('error', () => {}) // 'close' follows.
    // A header table size of 0, so that received headers can be ignored.
    const settings = Buffer.from([0, 1, 0, 0, 0, 0, 0, 4, 0x7f, 0xff, 0, 0])
    this.#out.push(Buffer.from(PREFACE), frame(SETTINGS, 0, 0, settings), windowUpdate(WINDOW_OURS - WINDOW_FIRST))
    this.#schedule()
  }

  /** Call a method. @param path - such as `/etcdserverpb.KV/Put` */
  call(path: string, message: Buffer, onAnswer: OnAnswer): void {
    this.#calls.set(this.#startCall(path, message, END_STREAM), { onAnswer, message: null })
  }

  /** Call a streaming method. @param onData - gets the bytes of its answers, with their gRPC headers */
  listen(path: string, message: Buffer, onData: (bytes: Buffer) => void): void {
    this.#listeners.set(this.#startCall(path, message, 0), onData)
  }

  /** @returns id of the stream */
  #startCall(path: string, message: Buffer, flags: number): number {
    const stream = this.#stream
    this.#stream += 2
    this.#out.push(frame(HEADERS, END_HEADERS, stream, this.#head(path)))
    const content = Buffer.alloc(MESSAGE_HEAD + message.length)
    content.writeUInt32BE(message.length, 1)
    message.copy(content, MESSAGE_HEAD)
    for (let at = 0; at < content.length; at += FRAME_BYTES_MAX) {
      const end = at + FRAME_BYTES_MAX
      this.#waiting.push({ stream, content: content.subarray(at, end), flags: end < content.length ? 0 : flags })
    }
    this.#schedule()
    return stream
  }

  close(): void {
    this.#socket.destroy()
  }

  #head(path: string): Buffer {
    const known = this.#heads.get(path)
    if (known !== undefined) return known
    const encoded = Buffer.concat([
      Buffer.from([0x83, 0x86]), // :method POST, :scheme http.
      literal(':path', path),
      literal(':authority', this.#authority),
      literal('content-type', 'application/grpc'),
      literal('te', 'trailers')
    ])
    this.#heads.set(path, encoded)
    return encoded
  }

  #schedule(): void {
    if (this.#scheduled) return
    this.#scheduled = true
    setImmediate(() => {
      this.#scheduled = false
      this.#flush()
    })
  }

  #flush(): void {
    let sent = 0
    for (const { stream, content, flags } of this.#waiting) {
      if (content.length > this.#window) break
      this.#window -= content.length
      this.#out.push(frame(CONTENT, flags, stream, content))
      sent++
    }
    this.#waiting.splice(0, sent)
    if (this.#out.length > 0) this.#socket.write(Buffer.concat(this.#out))
    this.#out = []
  }

  #read(chunk: Buffer): void {
    const bytes = this.#rest.length === 0 ? chunk : Buffer.concat([this.#rest, chunk])
    let at = 0
    while (bytes.length - at >= FRAME_HEAD) {
      const length = bytes.readUIntBE(at, 3)
      if (bytes.length - at < FRAME_HEAD + length) break
      const body = bytes.subarray(at + FRAME_HEAD, at + FRAME_HEAD + length)
      this.#frame(bytes[at + 3] ?? 0, bytes[at + 4] ?? 0, bytes.readUInt32BE(at + 5) & 0x7fff_ffff, body)
      at += FRAME_HEAD + length
    }
    this.#rest = bytes.subarray(at)
  }

  #frame(type: number, flags: number, stream: number, body: Buffer): void {
    switch (type) {
      case CONTENT:
        return this.#content(stream, flags, body)
      case HEADERS:
        return (flags & END_STREAM) === 0 ? undefined : this.#done(stream)
      case RST_STREAM:
        return this.#failed(stream)
      case SETTINGS:
        return (flags & ACK) === 0 ? this.#say(frame(SETTINGS, ACK, 0, Buffer.alloc(0))) : undefined
      case PING:
        return (flags & ACK) === 0 ? this.#say(frame(PING, ACK, 0, Buffer.from(body))) : undefined
      case GOAWAY:
        return this.close()
      case WINDOW_UPDATE:
        if (stream === 0) this.#window += body.readUInt32BE(0)
        return this.#schedule()
    }
  }

  #content(stream: number, flags: number, body: Buffer): void {
    this.#received += body.length
    if (this.#received > WINDOW_OURS / 2) {
      this.#say(windowUpdate(this.#received))
      this.#received = 0
    }
    this.#listeners.get(stream)?.(body)
    const call = this.#calls.get(stream)
    // Answers are small: one that does not fit into one frame counts as a failure.
    if (call !== undefined && body.length > 0)
      call.message = body.readUInt32BE(1) === body.length - MESSAGE_HEAD ? body.subarray(MESSAGE_HEAD) : null
    if ((flags & END_STREAM) !== 0) this.#done(stream)
  }

  /** A failed call has no message. */
  #done(stream: number): void {
    const call = this.#calls.get(stream)
    this.#calls.delete(stream)
    call?.onAnswer(call.message)
  }

  #failed(stream: number): void {
    const call = this.#calls.get(stream)
    this.#calls.delete(stream)
    call?.onAnswer(null)
  }

  #end(): void {
    for (const stream of [...this.#calls.keys()]) this.#failed(stream)
  }

  #say(bytes: Buffer): void {
    this.#out.push(bytes)
    this.#schedule()
  }
}

function frame(type: number, flags: number, stream: number, body: Buffer): Buffer {
  const bytes = Buffer.allocUnsafe(FRAME_HEAD + body.length)
  bytes.writeUIntBE(body.length, 0, 3)
  bytes[3] = type
  bytes[4] = flags
  bytes.writeUInt32BE(stream, 5)
  body.copy(bytes, FRAME_HEAD)
  return bytes
}

function windowUpdate(more: number): Buffer {
  const body = Buffer.alloc(4)
  body.writeUInt32BE(more)
  return frame(WINDOW_UPDATE, 0, 0, body)
}

/** A literal header without indexing; name and value must be shorter than 127 bytes. RFC 7541 6.2.2. */
const literal = (name: string, value: string): Buffer =>
  Buffer.concat([Buffer.from([0, name.length]), Buffer.from(name), Buffer.from([value.length]), Buffer.from(value)])
