/** Splits chunks of NDJSON into lines, for both ends of NDJSON RPC. */
export class NdjsonReader {
  readonly #bytesMax: number
  #pieces: Buffer[] = []
  #bytes = 0

  /** @param bytesMax - limit for a line */
  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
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
    let from = 0
    for (let end = chunk.indexOf(10); end !== -1; end = chunk.indexOf(10, from)) {
      if (this.#bytes + end - from > this.#bytesMax) return null
      this.#pieces.push(chunk.subarray(from, end))
      lines.push(this.#pieces.length === 1 ? chunk.subarray(from, end) : Buffer.concat(this.#pieces))
      this.#pieces = []
      this.#bytes = 0
      from = end + 1
    }
    if (from === chunk.length) return lines
    this.#pieces.push(chunk.subarray(from))
    this.#bytes += chunk.length - from
    return this.#bytes > this.#bytesMax ? null : lines
  }
}
