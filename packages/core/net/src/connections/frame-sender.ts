/**
 * Sends frames of one protocol to one peer: over the frame transport of the connection, or over a stream that is opened
 * when it is needed.
 *
 * libp2p buffers writes without a limit. So frames wait here until the stream or socket can take them, and are dropped
 * beyond a budget. Frames that are sent in one turn of the event loop leave together.
 */
import { LIMITS } from '@hivemind/base'
import type { Connection, Stream } from '@libp2p/interface'
import { encodeFrames, HEADER_BYTES } from '../framing.ts'
import { NET_LIMITS } from '../limits.ts'
import type { FrameProtocol, PeerCounters } from '../net.ts'
import { isWritable, onClose, protocolName, sendOn } from '../streams.ts'
import { type FrameTransport, frameTransport } from '../transport/index.ts'

export class FrameSender {
  readonly #protocol: FrameProtocol
  readonly #connection: () => Connection | undefined
  readonly #counters: PeerCounters
  #queue: Uint8Array[] = []
  #queuedBytes = 0
  #stream: Stream | undefined
  /** A frame transport whose socket is full: frames wait for its `drain`. */
  #full: FrameTransport | undefined
  #opening = false
  #scheduled = false
  #flushing = false
  #openAfter = 0
  #backoffMs: number = NET_LIMITS.dialBackoffMsMin

  /** @param connection - finds the connection to use */
  constructor(protocol: FrameProtocol, connection: () => Connection | undefined, counters: PeerCounters) {
    this.#protocol = protocol
    this.#connection = connection
    this.#counters = counters
  }

  /** @returns false when the frame was dropped */
  send(frame: Uint8Array): boolean {
    const size = frame.byteLength + HEADER_BYTES
    const waiting = this.#queuedBytes + (this.#stream?.writeBufferLength ?? 0)
    const sizeIsValid = frame.byteLength > 0 && frame.byteLength <= LIMITS.frameBytesMax
    if (!sizeIsValid || waiting + size > LIMITS.sendQueueBytesMax || this.#connection() === undefined) {
      this.#counters.framesDropped++
      return false
    }
    this.#queue.push(frame)
    this.#queuedBytes += size
    this.#schedule()
    return true
  }

  /** The peer was disconnected: drop everything. */
  reset(): void {
    this.#drop()
    this.#stream?.abort(new Error('the peer was disconnected'))
    this.#stream = undefined
    this.#full = undefined
    this.#openAfter = 0
    this.#backoffMs = NET_LIMITS.dialBackoffMsMin
  }

  /** The first frames leave after the current task, later ones together at the end of the turn. */
  #schedule(): void {
    if (this.#scheduled) return
    this.#scheduled = true
    queueMicrotask(() => this.#flush())
    setImmediate(() => {
      this.#scheduled = false
      if (this.#queue.length > 0) this.#flush()
    })
  }

  #flush(): void {
    const connection = this.#connection()
    const transport = connection === undefined ? undefined : frameTransport(connection)
    if (transport !== undefined) return this.#flushTo(transport)
    const stream = this.#stream
    if (stream === undefined || !isWritable(stream)) return void this.#open()
    if (this.#flushing) return // `send` of a stream emits `idle`, which calls this again.
    this.#flushing = true
    while (this.#queue.length > 0 && stream.writeBufferLength < NET_LIMITS.writeAheadBytes)
      if (!sendOn(stream, encodeFrames(this.#takeBatch(), LIMITS.frameBytesMax))) break
    this.#flushing = false
  }

  #flushTo(transport: FrameTransport): void {
    while (this.#queue.length > 0 && transport.writable && transport.bufferedBytes < NET_LIMITS.writeAheadBytes)
      transport.send(this.#protocol, this.#takeBatch())
    if (this.#queue.length === 0 || this.#full === transport) return
    if (!transport.writable) return this.#drop()
    this.#full = transport
    transport.once('drain', () => {
      if (this.#full !== transport) return
      this.#full = undefined
      this.#flush()
    })
  }

  #takeBatch(): readonly Uint8Array[] {
    let bytes = 0
    let count = 0
    while (count < this.#queue.length && (count === 0 || bytes < NET_LIMITS.batchBytes)) {
      bytes += (this.#queue[count]?.byteLength ?? 0) + HEADER_BYTES
      count++
    }
    this.#queuedBytes -= bytes
    this.#counters.framesSent += count
    this.#counters.bytesSent += bytes
    return this.#queue.splice(0, count)
  }

  async #open(): Promise<void> {
    if (this.#opening || this.#queue.length === 0) return
    const connection = this.#connection()
    if (connection === undefined || performance.now() < this.#openAfter) return this.#drop()
    this.#opening = true
    try {
      const signal = AbortSignal.timeout(NET_LIMITS.streamOpenTimeoutMs)
      const stream = await connection.newStream(protocolName(this.#protocol), { signal })
      if (this.#connection() === undefined) stream.abort(new Error('the peer was disconnected'))
      else this.#use(stream)
    } catch {
      this.#onStreamLost() // The peer has not admitted us yet, or the connection is closed.
    } finally {
      this.#opening = false
    }
    if (this.#stream !== undefined) this.#flush()
  }

  #use(stream: Stream): void {
    this.#stream = stream
    const flush = (): void =>
      queueMicrotask(() => {
        if (this.#stream === stream) this.#flush()
      })
    const openedAt = performance.now()
    stream.addEventListener('drain', flush)
    stream.addEventListener('idle', flush)
    onClose(stream, () => {
      if (this.#stream !== stream) return
      this.#stream = undefined
      if (performance.now() - openedAt > NET_LIMITS.stableConnectionMs) this.#backoffMs = NET_LIMITS.dialBackoffMsMin
      this.#onStreamLost()
    })
  }

  /** Frames in flight are lost; senders that need an answer send again. The next stream is opened after a pause. */
  #onStreamLost(): void {
    this.#drop()
    this.#openAfter = performance.now() + this.#backoffMs
    this.#backoffMs = Math.min(this.#backoffMs * 2, NET_LIMITS.streamBackoffMsMax)
  }

  #drop(): void {
    this.#counters.framesDropped += this.#queue.length
    this.#queue = []
    this.#queuedBytes = 0
  }
}
