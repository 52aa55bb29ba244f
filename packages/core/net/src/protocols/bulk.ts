/**
 * Bulk transfers: a reader sends one request, and the writer answers with frames until it is done.
 *
 * libp2p buffers writes without a limit, so the writer waits while the stream holds too much. The reader pauses the
 * stream, after which yamux does not open its receive window.
 */
import { HivemindError, LIMITS, type NodeId } from '@hivemind/base'
import type { Connection, Stream, StreamHandler } from '@libp2p/interface'
import { admittedPeer } from '../connections/admission-gate.ts'
import type { PeerConnections } from '../connections/peer-connections.ts'
import { errorOf } from '../errors.ts'
import { checkLength, encodeFrames, HEADER_BYTES } from '../framing.ts'
import { NET_LIMITS } from '../limits.ts'
import type { BulkWriter, NetEvents, PeerCounters } from '../net.ts'
import { firstFrame, isWritable, onClose, protocolName, readFrames, sendOn } from '../streams.ts'

/** Answers requests of admitted peers with a stream of frames. */
export type Answerer = NetEvents['onPull']

export const streamHandler =
  (peers: PeerConnections, events: NetEvents, answer: Answerer): StreamHandler =>
  async (stream, connection) => {
    const peer = admittedPeer(stream, connection, peers, events)
    if (peer === undefined) return
    let request: Uint8Array | undefined
    try {
      request = await firstFrame(stream, LIMITS.frameBytesMax, AbortSignal.timeout(NET_LIMITS.streamOpenTimeoutMs))
      if (!peer.open) return
      await answer(peer.id, request, bulkWriter(stream, peer.counters))
      await stream.close()
    } catch (error) {
      const { message: why, code } = error as Error & { code?: string }
      if (request === undefined && code === 'HIVE_NET_FRAME_SIZE') peer.counters.framesRefused++
      events.onLog('debug', 'a stream of answers was interrupted', { peer: peer.id, protocol: stream.protocol, why })
      stream.abort(error as Error)
    }
  }

export function bulkWriter(stream: Stream, counters: PeerCounters): BulkWriter {
  const gone = new AbortController()
  onClose(stream, () => gone.abort(interrupted('the reader closed the stream')))
  return {
    signal: gone.signal,
    async write(frame) {
      checkLength(frame.byteLength, LIMITS.frameBytesMax)
      const sent = isWritable(stream) && sendOn(stream, encodeFrames([frame], LIMITS.frameBytesMax))
      if (!sent) throw interrupted('the reader closed the stream')
      counters.framesSent++
      counters.bytesSent += frame.byteLength + HEADER_BYTES
      while (stream.writeBufferLength > NET_LIMITS.writeAheadBytes) await drained(stream)
    }
  }
}

/** Wait until the stream has sent some of its buffer. */
async function drained(stream: Stream): Promise<void> {
  await new Promise<void>((resolve, reject) => {
    const settle = (error?: Error): void => {
      clearTimeout(timer)
      stream.removeEventListener('drain', onDrain)
      stream.removeEventListener('idle', onDrain)
      stream.removeEventListener('close', onClosed)
      if (error === undefined) resolve()
      else reject(error)
    }
    const onDrain = (): void => queueMicrotask(settle) // After libp2p's own listener, which goes on sending.
    const onClosed = (): void => settle(interrupted('the reader closed the stream'))
    const timer = setTimeout(() => stream.abort(new Error('the reader stalled')), NET_LIMITS.stalledReaderMs)
    stream.addEventListener('drain', onDrain)
    stream.addEventListener('idle', onDrain)
    stream.addEventListener('close', onClosed)
    if (stream.status !== 'open') onClosed()
  })
}

/** Protocols with one request, and a stream of frames in answer: bulk transfers, and calls (calls.ts). */
export type StreamProtocol = 'log' | 'call'

/** What the reader has received and not yet yielded. */
interface ReadBuffer {
  readonly frames: Uint8Array[]
  bytes: number
  paused: boolean
  ended: boolean
  error: Error | undefined
  wake: () => void
}

/**
 * Send a request on a stream of its own, and yield the answer.
 *
 * @throws {HivemindError} HIVE_NET_UNSUPPORTED, HIVE_NET_CUT; the reason of `signal`
 */
export async function* requestFrames(
  connection: Connection,
  protocol: StreamProtocol,
  request: Uint8Array,
  signal: AbortSignal,
  counters: PeerCounters
): AsyncGenerator<Uint8Array, void, void> {
  signal.throwIfAborted()
  const bytes = encodeFrames([request], LIMITS.frameBytesMax)
  const stream = await openStream(connection, protocol, signal)
  const onAbort = (): void => stream.abort(signal.reason as Error)
  signal.addEventListener('abort', onAbort)
  try {
    const buffer = readInto(stream, counters)
    sendOn(stream, bytes)
    yield* framesIn(stream, buffer, signal)
  } finally {
    signal.removeEventListener('abort', onAbort)
    stream.abort(new Error('the request is over'))
  }
}

/** Yield frames as they arrive, and let more come as they are read. */
export async function* framesIn(
  stream: Stream,
  buffer: ReadBuffer,
  signal?: AbortSignal
): AsyncGenerator<Uint8Array, void, void> {
  while (true) {
    const frame = buffer.frames.shift()
    if (frame !== undefined) {
      buffer.bytes -= frame.byteLength
      resumeIfRead(stream, buffer)
      yield frame
      signal?.throwIfAborted()
    } else if (buffer.error !== undefined) {
      signal?.throwIfAborted()
      throw buffer.error
    } else if (buffer.ended) return
    else
      await new Promise<void>(resolve => {
        buffer.wake = resolve
      })
  }
}

export const notConnected = (id: NodeId): HivemindError =>
  new HivemindError(errorOf('HIVE_NET_NOT_CONNECTED', `${id} is not connected or not admitted`))

export async function openStream(
  connection: Connection,
  protocol: StreamProtocol | 'tunnel',
  signal: AbortSignal
): Promise<Stream> {
  try {
    const either = AbortSignal.any([signal, AbortSignal.timeout(NET_LIMITS.streamOpenTimeoutMs)])
    return await connection.newStream(protocolName(protocol), { signal: either })
  } catch (error) {
    signal.throwIfAborted()
    if ((error as Error).name === 'UnsupportedProtocolError')
      throw new HivemindError(errorOf('HIVE_NET_UNSUPPORTED', `the peer does not know ${protocolName(protocol)}`))
    // The request was not sent, so another node can be asked.
    throw new HivemindError(
      errorOf('HIVE_NET_CUT', `the stream did not open: ${(error as Error).message}`, {
        changed: 'no'
      })
    )
  }
}

export function readInto(stream: Stream, counters: PeerCounters): ReadBuffer {
  const wake = (): void => undefined
  const buffer: ReadBuffer = { frames: [], bytes: 0, paused: false, ended: false, error: undefined, wake }
  const finish = (error?: Error): void => {
    if (!buffer.ended) buffer.error = error
    buffer.ended = true
    buffer.wake()
  }
  const decoder = readFrames(
    stream,
    LIMITS.frameBytesMax,
    frame => {
      buffer.frames.push(frame)
      buffer.bytes += frame.byteLength
      counters.framesReceived++
      counters.bytesReceived += frame.byteLength + HEADER_BYTES
      pauseIfFull(stream, buffer)
      buffer.wake()
    },
    error => {
      counters.framesRefused++
      finish(error)
    }
  )
  stream.addEventListener('end', () => {
    // A reset emits `end` too. If the stream is still open, the writer ended it.
    if (stream.status !== 'open') finish(interrupted(`the stream was ${stream.status}`))
    else finish(decoder.isMidFrame ? interrupted('the stream ended within a frame') : undefined)
  })
  onClose(stream, error => finish(interrupted(`the stream closed: ${error?.message ?? 'connection lost'}`)))
  return buffer
}

function pauseIfFull(stream: Stream, buffer: ReadBuffer): void {
  if (buffer.paused || buffer.bytes <= NET_LIMITS.readAheadBytes || stream.readStatus !== 'readable') return
  buffer.paused = true
  stream.pause()
}

/** `resume` delivers what the stream holds and then opens its window, even if it was paused meanwhile: pause after. */
function resumeIfRead(stream: Stream, buffer: ReadBuffer): void {
  if (!buffer.paused || buffer.bytes > NET_LIMITS.readAheadBytes / 2) return
  if (stream.status === 'open' && stream.readStatus === 'paused') stream.resume()
  buffer.paused = false
  pauseIfFull(stream, buffer)
}

const interrupted = (why: string): HivemindError => new HivemindError(errorOf('HIVE_NET_CUT', why))
