/**
 * Collects input that arrives in chunks. The chunks are copied, because a list of them would take a hundred times the
 * size of the input if they are tiny, and would keep alive the larger buffers that they are cut from.
 *
 * Pure.
 */

const EMPTY = new Uint8Array(0)

export class GrowingBuffer {
  readonly #capacityMax: number
  #buffer = EMPTY
  #length = 0

  /** @param capacityMax - it reserves no more than this in advance */
  constructor(capacityMax: number) {
    this.#capacityMax = capacityMax
  }

  get length(): number {
    return this.#length
  }

  /** The memory that it holds. */
  get capacity(): number {
    return this.#buffer.length
  }

  add(chunk: Uint8Array): void {
    const length = this.#length + chunk.length
    if (length > this.capacity) {
      const larger = new Uint8Array(Math.max(length, Math.min(2 * this.capacity, this.#capacityMax)))
      larger.set(this.#buffer.subarray(0, this.#length))
      this.#buffer = larger
    }
    this.#buffer.set(chunk, this.#length)
    this.#length = length
  }

  /** Return all that was added, and begin anew. */
  take(): Uint8Array {
    const bytes = this.#buffer.subarray(0, this.#length)
    this.#buffer = EMPTY
    this.#length = 0
    return bytes
  }
}
