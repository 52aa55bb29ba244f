/** Sends and receives frames on libp2p streams. */
import type { Stream } from '@libp2p/interface'
import { type FrameDecoder, frameDecoder } from './framing.ts'

/** The protocol of `keepalive.ts`. */
export const KEEPALIVE = 'beat'

export const protocolName = (name: string): string => `/hivemind/${name}/1`

/**
 * Receive frames from now on.
 *
 * @param onFrame - gets each frame, in order; it owns the bytes
 * @param onInvalid - called once if a frame has an invalid size; the stream is already reset
 * @returns the decoder, which knows whether the stream ended within a frame
 */
export function readFrames(
  stream: Stream,
  frameBytesMax: number,
  onFrame: (frame: Uint8Array) => void,
  onInvalid: (error: Error) => void
): FrameDecoder {
  const frames: Uint8Array[] = []
  const decoder = frameDecoder(frameBytesMax, frame => frames.push(frame))
  stream.addEventListener('message', ({ data }) => {
    for (const chunk of data instanceof Uint8Array ? [data] : data) {
      if (stream.status !== 'open' && stream.status !== 'closing') return
      const error = errorIn(() => decoder.decode(chunk))
      for (const frame of frames.splice(0)) onFrame(frame)
      if (error !== undefined) {
        stream.abort(error)
        onInvalid(error)
        return
      }
    }
  })
  return decoder
}

/**
 * Wait for one frame; later ones are ignored.
 *
 * @throws the reason of `signal`, the stream's error, or HIVE_NET_FRAME_SIZE; the stream is reset then
 */
export async function firstFrame(stream: Stream, frameBytesMax: number, signal: AbortSignal): Promise<Uint8Array> {
  return await new Promise((resolve, reject) => {
    const fail = (error: Error): void => {
      stream.abort(error)
      reject(error)
    }
    const onAbort = (): void => fail(signal.reason as Error)
    if (signal.aborted) return onAbort()
    signal.addEventListener('abort', onAbort, { once: true })
    onClose(stream, error => {
      signal.removeEventListener('abort', onAbort)
      reject(error ?? new Error('the stream was closed'))
    })
    stream.addEventListener('end', () => {
      if (stream.status === 'open') reject(new Error('the stream ended'))
    })
    readFrames(
      stream,
      frameBytesMax,
      frame => {
        signal.removeEventListener('abort', onAbort)
        resolve(frame)
      },
      fail
    )
  })
}

/** Send on a stream that may already be closed. @returns false if it was */
export const sendOn = (stream: Stream, bytes: Uint8Array): boolean => errorIn(() => stream.send(bytes)) === undefined

/** Call back once when a stream closes, or now if it is closed already: libp2p may hand over a stream after a reset. */
export function onClose(stream: Stream, closed: (error?: Error) => void): void {
  if (stream.status === 'open' || stream.status === 'closing') {
    stream.addEventListener('close', ({ error }) => closed(error), { once: true })
  } else closed(new Error(`the stream was ${stream.status}`))
}

export const isWritable = (stream: Stream): boolean => stream.status === 'open' && stream.writeStatus === 'writable'

function errorIn(work: () => void): Error | undefined {
  try {
    work()
    return undefined
  } catch (error) {
    return error as Error
  }
}
