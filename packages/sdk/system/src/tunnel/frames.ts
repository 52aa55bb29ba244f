/** The frames of a tunnel: a byte for the type, a byte for the lane, three for the length, and the body. Pure. */

export const FRAME = { heartbeat: 0, data: 1, end: 2, credit: 3, note: 4, result: 5, failure: 6 } as const
/** What Node reads from a pipe or socket at once, so that each read is one frame. */
export const BODY_BYTES_MAX = 64 * 1024
const HEADER_BYTES = 5
const EMPTY: Buffer = Buffer.alloc(0)

export interface Frame {
  readonly type: number
  readonly lane: number
  readonly body: Buffer
}

function checked(bytes: number): number {
  if (bytes <= BODY_BYTES_MAX) return bytes
  throw new RangeError(`a frame has ${bytes} bytes, and at most ${BODY_BYTES_MAX} are allowed`)
}

/** @throws {RangeError} if the body is too long */
export function encodeFrame(type: number, lane = 0, body = EMPTY): Buffer {
  const header = Buffer.of(type, lane, 0, 0, 0)
  header.writeUIntBE(checked(body.length), 2, 3)
  return Buffer.concat([header, body])
}

export class FrameReader {
  #header: Buffer | null = null
  /** The header or body that is being filled. It is a copy, so that a small frame does not keep a large chunk alive. */
  #part = Buffer.allocUnsafeSlow(HEADER_BYTES)
  #filled = 0

  /** @returns the frames that this chunk completes @throws {RangeError} if a body is too long */
  take(chunk: Buffer): Frame[] {
    const frames: Frame[] = []
    for (let at = 0; ;) {
      const copied = chunk.copy(this.#part, this.#filled, at)
      at += copied
      this.#filled += copied
      if (this.#filled < this.#part.length) return frames
      const header = this.#header
      const part = this.#part
      if (header !== null) frames.push({ type: header.readUInt8(0), lane: header.readUInt8(1), body: part })
      this.#header = header === null ? part : null
      this.#part = Buffer.allocUnsafeSlow(header === null ? checked(part.readUIntBE(2, 3)) : HEADER_BYTES)
      this.#filled = 0
    }
  }
}
