/**
 * Length-prefixed frames: a little-endian 32-bit header, then the bytes that it announces.
 *
 * The decoder reads untrusted input. Its memory grows with the bytes that arrived, not with the length that was
 * announced, and it copies each frame, so that a small one does not keep a large receive buffer alive.
 */
import { HivemindError } from '@hivemind/base'
import { errorOf } from './errors.ts'

export const HEADER_BYTES = 4
/** The first allocation for a frame that arrives in parts. */
const PARTIAL_BYTES = 4_096

export interface Header {
  readonly length: number
  /** Deliver the bytes as one frame, ignore them, or pass them on as they arrive. */
  readonly mode: 'frame' | 'skip' | 'stream'
}

export interface DecoderHandlers {
  /** Interpret a header. @throws {HivemindError} when it is invalid; nothing after it can be decoded */
  header(value: number): Header
  /** A whole frame. The handler owns the bytes. */
  frame(bytes: Uint8Array): void
  /** A part of the receive buffer. */
  stream(bytes: Uint8Array): void
}

export class FrameDecoder {
  readonly #handlers: DecoderHandlers
  #header = 0
  #headerBytes = 0
  #mode: Header['mode'] = 'frame'
  /** Bytes of the current frame that are still to come. */
  #missing = 0
  #partial = new Uint8Array(0)
  #partialBytes = 0

  constructor(handlers: DecoderHandlers) {
    this.#handlers = handlers
  }

  get isMidFrame(): boolean {
    return this.#headerBytes > 0 || this.#missing > 0
  }
  get allocatedBytes(): number {
    return this.#partial.byteLength
  }

  /** @throws {HivemindError} what `handlers.header` throws */
  decode(chunk: Uint8Array): void {
    let at = 0
    while (at < chunk.byteLength) {
      if (this.#missing === 0) {
        this.#header |= (chunk[at++] ?? 0) << (8 * this.#headerBytes++)
        if (this.#headerBytes === HEADER_BYTES) this.#begin()
        continue
      }
      const bytes = chunk.subarray(at, at + this.#missing)
      at += bytes.byteLength
      this.#missing -= bytes.byteLength
      if (this.#mode === 'frame') this.#collect(bytes)
      else if (this.#mode === 'stream') this.#handlers.stream(bytes)
    }
  }

  #begin(): void {
    const header = this.#header >>> 0
    this.#header = 0
    this.#headerBytes = 0
    const { length, mode } = this.#handlers.header(header)
    this.#missing = length
    this.#mode = mode
  }

  #collect(bytes: Uint8Array): void {
    // `bytes` may be a Buffer, whose `slice` would not copy.
    if (this.#partialBytes === 0 && this.#missing === 0) return this.#handlers.frame(new Uint8Array(bytes))
    const needed = this.#partialBytes + bytes.byteLength
    if (needed > this.#partial.byteLength) {
      const doubled = Math.max(needed, PARTIAL_BYTES, this.#partial.byteLength * 2)
      const larger = new Uint8Array(Math.min(needed + this.#missing, doubled))
      larger.set(this.#partial.subarray(0, this.#partialBytes))
      this.#partial = larger
    }
    this.#partial.set(bytes, this.#partialBytes)
    this.#partialBytes = needed
    if (this.#missing > 0) return
    const frame = this.#partial.subarray(0, needed)
    this.#partial = new Uint8Array(0)
    this.#partialBytes = 0
    this.#handlers.frame(frame)
  }
}

/** A decoder for a stream that holds frames and nothing else. It throws HIVE_NET_FRAME_SIZE at an invalid length. */
export const frameDecoder = (frameBytesMax: number, onFrame: (frame: Uint8Array) => void): FrameDecoder =>
  new FrameDecoder({
    header(length) {
      checkLength(length, frameBytesMax)
      return { length, mode: 'frame' }
    },
    frame: onFrame,
    stream: () => undefined
  })

/**
 * Join frames, each with its header.
 *
 * @param kind - the highest byte of the headers
 * @throws {HivemindError} HIVE_NET_FRAME_SIZE
 */
export function encodeFrames(frames: readonly Uint8Array[], frameBytesMax: number, kind = 0): Uint8Array {
  let size = 0
  for (const frame of frames) {
    checkLength(frame.byteLength, frameBytesMax)
    size += HEADER_BYTES + frame.byteLength
  }
  const bytes = Buffer.allocUnsafe(size)
  let at = 0
  for (const frame of frames) {
    at = bytes.writeUInt32LE(kind * 2 ** 24 + frame.byteLength, at)
    bytes.set(frame, at)
    at += frame.byteLength
  }
  return bytes
}

/** @throws {HivemindError} HIVE_NET_FRAME_SIZE */
export function checkLength(length: number, frameBytesMax: number): void {
  if (length >= 1 && length <= frameBytesMax) return
  throw new HivemindError(errorOf('HIVE_NET_FRAME_SIZE', `a frame of ${length} bytes, expected 1 to ${frameBytesMax}`))
}
