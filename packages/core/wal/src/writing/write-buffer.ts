/** Memory for the bytes of a write. It is reused, because only one write runs at a time. Pure. */

/** Larger writes get a buffer of their own. */
const KEPT_BYTES_MAX = 512 * 1024

export class WriteBuffer {
  #kept = Buffer.alloc(0)

  /** A zeroed buffer, valid until the next call. */
  zeros(bytes: number): Buffer {
    if (bytes > KEPT_BYTES_MAX) return Buffer.alloc(bytes)
    if (bytes > this.#kept.length) this.#kept = Buffer.alloc(Math.min(KEPT_BYTES_MAX, 2 * bytes))
    return this.#kept.subarray(0, bytes).fill(0)
  }
}
