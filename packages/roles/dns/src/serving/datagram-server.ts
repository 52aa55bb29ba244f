/** Receives, answers and sends the datagrams of one socket in batches, whenever the socket is readable. */

import type { ClientFilter } from '../addresses.ts'
import type { MessageMemory } from '../queries/response-cache.ts'
import { BATCH_SIZE, DatagramBatch } from './datagram-batch.ts'
import type { Libc } from './libc.ts'

export interface DatagramServerOptions {
  readonly libc: Libc
  readonly socket: number
  /** Whether the socket listens on all addresses. */
  readonly anyAddress: boolean
  /** Called when a batch was received, to read new zones before it is answered. */
  readonly beforeAnswers: () => void
  /** Answer a datagram in place. @returns length of the answer; 0 for none */
  readonly answer: (
    memory: MessageMemory,
    at: number,
    length: number,
    network: number,
    now: number,
    isClient: boolean
  ) => number
  readonly clients: ClientFilter
  /** Called when answering one datagram throws; the others are still answered. */
  readonly onError: (error: unknown) => void
  /** Called when the socket no longer works. */
  readonly onSocketError: (error: Error) => void
}

/** Batches before the event loop continues. */
const BATCHES_MAX = 16
/** EAGAIN (no datagram), EINTR, ENOMEM and ENOBUFS: wait until the socket is readable again. */
const RETRY_ERRORS: ReadonlySet<number> = new Set([11, 4, 12, 105])

export class DatagramServer {
  readonly #options: DatagramServerOptions
  readonly #batch: DatagramBatch
  readonly #stop: () => void
  #closed = false

  constructor(options: DatagramServerOptions) {
    this.#options = options
    this.#batch = new DatagramBatch(options.libc, options.anyAddress)
    this.#stop = options.libc.onReadable(options.socket, status => this.#onReadable(status))
  }

  #onReadable(status: number): void {
    // This is called by native code, so it must not throw.
    if (status < 0) return this.#options.onSocketError(new Error(`cannot poll the socket: error ${-status}`))
    for (let batches = 0; batches < BATCHES_MAX; batches++) {
      const count = this.#batch.receive(this.#options.socket)
      if (count < 0 && !RETRY_ERRORS.has(-count))
        this.#options.onSocketError(new Error(`cannot receive datagrams: error ${-count}`))
      if (count <= 0) return
      // Not before they are received: a client that saw a change may ask at any time.
      this.#options.beforeAnswers()
      if (this.#closed) return // By `beforeAnswers`.
      this.#answer(count, Date.now())
      // A wake-up costs more than a datagram. So let clients on the same core run first, and fill the next batch.
      if (count < BATCH_SIZE) this.#options.libc.yieldProcessor()
    }
  }

  #answer(count: number, now: number): void {
    let answers = 0
    for (let nth = 0; nth < count; nth++) {
      const bytes = this.#answerOne(nth, now)
      if (bytes > 0) this.#batch.addAnswer(answers++, nth, bytes)
    }
    if (answers > 0) this.#batch.send(this.#options.socket, answers)
  }

  #answerOne(nth: number, now: number): number {
    const batch = this.#batch
    try {
      const isClient = this.#options.clients.allowsSockaddr(batch.memory.bytes, batch.senderOf(nth))
      return this.#options.answer(
        batch.memory,
        batch.offsetOf(nth),
        batch.bytesOf(nth),
        batch.networkOf(nth),
        now,
        isClient
      )
    } catch (error) {
      this.#options.onError(error)
      return 0
    }
  }

  close(): void {
    this.#closed = true
    this.#stop()
    this.#options.libc.close(this.#options.socket)
  }
}

/**
 * Check that the memory layout is right on this computer, by sending three datagrams to our own socket.
 *
 * @returns what is wrong, or null
 */
export function selfTest(libc: Libc): string | null {
  const one = libc.open('127.0.0.1', 0, false)
  const other = libc.open('127.0.0.1', 0, false)
  try {
    const from = new DatagramBatch(libc)
    const to = new DatagramBatch(libc)
    const texts = ['a', 'bcd', 'x'.repeat(1_232)]
    from.setDestination(libc.portOf(other))
    for (const [nth, text] of texts.entries()) {
      from.memory.bytes.write(text, from.offsetOf(nth), 'latin1')
      from.addAnswer(nth, nth, text.length)
    }
    const lost = from.send(one, texts.length)
    const received = to.receive(other)
    const { bytes } = to.memory
    const read = texts.map((_, nth) => bytes.toString('latin1', to.offsetOf(nth), to.offsetOf(nth) + to.bytesOf(nth)))
    const ports = new Set(texts.map((_, nth) => to.portOf(nth)))
    if (lost > 0 || received !== texts.length || !texts.every((text, nth) => text === read[nth]))
      return `self-test: sent ${texts.length} datagrams and received ${received}: ${JSON.stringify(read).slice(0, 100)}`
    const port = libc.portOf(one)
    return ports.size === 1 && ports.has(port) ? null : `self-test: expected sender port ${port}, found ${[...ports]}`
  } finally {
    libc.close(one)
    libc.close(other)
  }
}
