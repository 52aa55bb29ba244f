/** Splits chunks of NDJSON into lines, for both ends of NDJSON RPC. */
import { GrowingBuffer } from '@hivemind/base'

const NEWLINE = 10

export class NdjsonReader {
  readonly #bytesMax: number
  readonly #unfinished: GrowingBuffer
  /** How much of the present line has been thrown away; 0 for nothing. */
  #droppedBytes = 0

  /** @param bytesMax - limit for a line */
  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
    this.#unfinished = new GrowingBuffer(bytesMax)
  }

  /** The memory that the unfinished line takes. */
  get heldBytes(): number {
    return this.#unfinished.capacity
  }

  /**
   * Add a chunk.
   *
   * @returns the lines that it completes, or null when a line is too long and reading must stop
   */
  take(chunk: Buffer): readonly string[] | null {
    return this.takeBytes(chunk)?.map(line => line.toString()) ?? null
  }

  /** Like `take`, for text whose encoding must be checked. */
  takeBytes(chunk: Buffer): readonly Buffer[] | null {
    const lines: Buffer[] = []
    for (let from = 0; from < chunk.length;) {
      const end = chunk.indexOf(NEWLINE, from)
      const piece = chunk.subarray(from, end === -1 ? chunk.length : end)
      if (this.#droppedBytes + this.#unfinished.length + piece.length > this.#bytesMax) return null
      from += piece.length + 1
      if (this.#droppedBytes > 0) this.#droppedBytes = end === -1 ? this.#droppedBytes + piece.length : 0
      else if (end !== -1 && this.#unfinished.length === 0) lines.push(piece)
      else {
        this.#unfinished.add(piece)
        if (end !== -1) lines.push(this.#takeUnfinished())
      }
    }
    return lines
  }

  /** Give up the unfinished line, and ignore the rest of it. @returns what has arrived of it */
  dropLine(): Buffer {
    this.#droppedBytes += this.#unfinished.length
    return this.#takeUnfinished()
  }

  #takeUnfinished(): Buffer {
    const { buffer, length } = this.#unfinished.take()
    return Buffer.from(buffer, 0, length)
  }
}
