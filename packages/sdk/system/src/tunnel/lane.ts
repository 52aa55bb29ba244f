/** One stream of bytes in a tunnel, with half-close and a window, like a channel of SSH (RFC 4254, 5.2 and 5.3). */
import { Duplex } from 'node:stream'
import { BODY_BYTES_MAX, FRAME, type Frame } from './frames.ts'

/** What a writer may be ahead of its reader. It allows 40 MB/s at a round trip of 100 ms. */
export const WINDOW_BYTES = 4 * 1024 * 1024
/** Each frame of credit lets the writer send so much more. */
const CREDIT_BYTES = WINDOW_BYTES / 16
/** A frame counts for more than its bytes, so that the window also bounds the memory of many tiny ones. */
const costOf = (body: Buffer): number => body.length + 256
/** A slice keeps its whole chunk in memory, which the window does not count. */
const detached = (body: Buffer): Buffer =>
  body.buffer.byteLength > costOf(body) ? Buffer.from(new Uint8Array(body).buffer) : body

/** Resolves when the connection has taken the frame, or has closed. */
type Send = (type: number, body?: Buffer) => Promise<void>

export class Lane extends Duplex {
  readonly #send: Send
  /** Null marks the end. */
  readonly #unread: Array<Buffer | null> = []
  #credit = WINDOW_BYTES
  #peerCredit = WINDOW_BYTES
  /** What has been read, and not yet been returned as credit. */
  #owed = 0
  #isWanted = false
  #hasEnded = false
  #wakeWriter = (): void => {}

  constructor(send: Send) {
    super()
    this.#send = send
    this.on('error', () => {}) // Nobody may be using this lane. The result of the tunnel has the same error.
  }

  /** @throws if the other end breaks the protocol */
  receive({ type, body }: Frame): void {
    if (type === FRAME.credit) this.#grant(CREDIT_BYTES)
    else if (type === FRAME.end) this.#enqueue(null)
    else if (type === FRAME.data) {
      this.#peerCredit -= costOf(body)
      if (this.#peerCredit < 0) throw new Error('it exceeded its flow-control window')
      this.#enqueue(detached(body))
    }
  }

  /** The other end has done its work. What it has sent can still be read, and further writes are dropped. */
  conclude(): void {
    this.#enqueue(null)
    this.#grant(Infinity)
  }

  override _read(): void {
    this.#isWanted = true
    this.#deliver()
  }

  override _write(bytes: Buffer, _: BufferEncoding, done: (error?: Error) => void): void {
    this.#sendAll(bytes).then(() => done(), done)
  }

  override _final(done: () => void): void {
    void this.#send(FRAME.end).then(done)
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#wakeWriter()
    done(error)
  }

  async #sendAll(bytes: Buffer): Promise<void> {
    for (let at = 0; at < bytes.length; at += BODY_BYTES_MAX) {
      const body = bytes.subarray(at, at + BODY_BYTES_MAX)
      while (this.#credit < costOf(body) && !this.destroyed)
        await new Promise<void>(resolve => {
          this.#wakeWriter = resolve
        })
      if (this.destroyed) return
      this.#credit -= costOf(body)
      await this.#send(FRAME.data, body)
    }
  }

  #grant(bytes: number): void {
    this.#credit += bytes
    this.#wakeWriter()
  }

  #enqueue(body: Buffer | null): void {
    if (this.#hasEnded) return
    this.#hasEnded = body === null
    this.#unread.push(body)
    this.#deliver()
  }

  #deliver(): void {
    const body = this.#isWanted ? this.#unread.shift() : undefined
    if (body === undefined) return
    this.#isWanted = false
    this.#owed += body === null ? 0 : costOf(body)
    if (this.#owed >= CREDIT_BYTES) {
      this.#owed -= CREDIT_BYTES
      this.#peerCredit += CREDIT_BYTES
      void this.#send(FRAME.credit)
    }
    this.push(body)
  }
}
