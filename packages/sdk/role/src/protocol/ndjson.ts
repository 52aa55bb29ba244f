/**
 * NDJSON over a stream: JSON values, one a line, with a limit on the length of a line and on the lines read in one go.
 */
import type { Duplex } from 'node:stream'
import { StringDecoder } from 'node:string_decoder'

export interface NdjsonStreamOptions {
  readonly stream: Duplex
  /** Longest line that is accepted, in characters. */
  readonly lineMax: number
  readonly read: (value: unknown) => void
  /** Called for a line that is too long or not JSON. Nothing more is read. */
  readonly broken: (reason: string) => void
  /** Lines that are read before the event loop gets a turn, so that a flood does not block it. */
  readonly linesPerTurn?: number
}

const LINES_PER_TURN = 256

export class NdjsonStream {
  readonly #options: NdjsonStreamOptions
  readonly #decoder = new StringDecoder('utf8')
  #text = ''
  #closed = false
  #yielding = false

  constructor(options: NdjsonStreamOptions) {
    this.#options = options
    options.stream.on('data', (chunk: Buffer) => this.#append(this.#decoder.write(chunk)))
    options.stream.on('error', () => {
      this.#closed = true
    }) // The other process exited, which is handled elsewhere.
  }

  /** Characters that the other side has not read yet. */
  get waiting(): number {
    return this.#options.stream.writableLength
  }

  write(value: unknown): void {
    if (!this.#closed && this.#options.stream.writable) this.#options.stream.write(`${JSON.stringify(value)}\n`)
  }

  /** Write a value that is serialised already. The last piece must end with the only line break. */
  writeLine(pieces: Iterable<string>): void {
    const { stream } = this.#options
    for (const piece of pieces) if (!this.#closed && stream.writable) stream.write(piece)
  }

  #append(text: string): void {
    if (this.#closed) return
    this.#text += text
    if (this.#yielding) return
    // Searching all the text would copy a long line again for each of its chunks.
    if (text.includes('\n') || this.#text.length > this.#options.lineMax) this.#readLines()
  }

  #readLines(): void {
    const { lineMax, linesPerTurn = LINES_PER_TURN, stream } = this.#options
    let from = 0
    for (let count = 0; count < linesPerTurn && !this.#closed; count++) {
      const end = this.#text.indexOf('\n', from)
      if (end < 0) {
        this.#text = this.#text.slice(from)
        if (this.#text.length > lineMax) this.#fail(`a line is longer than ${lineMax} characters`)
        return
      }
      if (end - from > lineMax) return this.#fail(`a line has ${end - from} characters, at most ${lineMax} allowed`)
      this.#parse(this.#text.slice(from, end))
      from = end + 1
    }
    if (this.#closed) return
    this.#text = this.#text.slice(from)
    this.#yielding = true
    stream.pause()
    setImmediate(() => {
      this.#yielding = false
      stream.resume()
      this.#readLines()
    })
  }

  #parse(line: string): void {
    let value: unknown
    try {
      value = JSON.parse(line)
    } catch {
      return this.#fail(`"${line.slice(0, 80)}" is not JSON`)
    }
    this.#options.read(value)
  }

  #fail(reason: string): void {
    this.#closed = true
    this.#text = ''
    this.#options.stream.destroy()
    this.#options.broken(reason)
  }
}
