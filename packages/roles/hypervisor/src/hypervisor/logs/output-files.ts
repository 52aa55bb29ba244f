/** Reads what a guest has printed from the files that its driver keeps, and follows the newest one. */
import { type FileHandle, open, stat } from 'node:fs/promises'
import { setTimeout as delay } from 'node:timers/promises'
import type { OutputFiles, OutputPiece } from '../driver.ts'

/** Of a larger file, only the end is read. */
const FILE_BYTES_MAX = 4_194_304
/** A longer line is cut, and marked as `partial`. As JSON it can be six times as long, and must fit into an answer. */
export const LINE_BYTES_MAX = 32_768
const POLL_MS = 200
/** Text is split into lines in pieces of this size, because a file can have millions of lines. */
const PIECE_BYTES = 16_384

const ESCAPE = '\u001b'
const BELL = '\u0007'
/**
 * The escape sequences of terminals: titles and links, colors and cursor moves, and all others. No search goes past the
 * next escape character: Node's `stripVTControlCharacters` takes minutes for a log of titles without an end.
 */
const SEQUENCES = new RegExp(
  String.raw`${ESCAPE}(?:\][^${ESCAPE}${BELL}]*${BELL}?|\[[0-?]*[ -/]*[@-~]|[ -/]*[0-~])`,
  'g'
)

/** `time` is absent if the driver does not note it. */
export interface OutputLine {
  readonly time?: string
  readonly text: string
  readonly partial?: true
}

export interface OutputRequest {
  /** How many of the last existing lines to return; all if absent. */
  readonly tail?: number | undefined
  /** Set to go on with new lines until it is aborted. */
  readonly follow?: AbortSignal | undefined
  /** Called while nothing is new; it may throw. */
  readonly idle?: () => void
}

export async function* readOutput(
  { paths, decode }: OutputFiles,
  { tail = Infinity, follow, idle }: OutputRequest
): AsyncGenerator<OutputLine, void, void> {
  const lines = new LineJoiner(decode)
  const newest = new GrowingFile(paths.at(-1) ?? '')
  try {
    const last = await newest.read()
    const present = [...(await readOlder(paths.slice(0, -1), newest.inode)), last].join('')
    const isWhole = follow === undefined
    let skipped = tail === Infinity ? 0 : countOf(linesIn(present, new LineJoiner(decode), isWhole)) - tail
    for (const line of linesIn(present, lines, isWhole)) if (skipped-- <= 0) yield textOf(line)
    while (follow?.aborted === false) {
      const bytes = await newest.read()
      for (const line of linesIn(bytes, lines, false)) yield textOf(line)
      if (bytes !== '') continue
      idle?.()
      await delay(POLL_MS)
    }
  } finally {
    await newest.close()
  }
}

/** @param isWhole - whether nothing follows, so that a line without an end counts */
function* linesIn(bytes: string, lines: LineJoiner, isWhole: boolean): Generator<OutputLine, void, void> {
  for (let offset = 0; offset < bytes.length; offset += PIECE_BYTES)
    yield* lines.push(bytes.slice(offset, offset + PIECE_BYTES))
  if (isWhole) yield* lines.end()
}

function countOf(lines: Iterator<OutputLine>): number {
  let count = 0
  while (lines.next().done !== true) count++
  return count
}

/** Read each older file once, although several of the paths may be hard links to it. */
async function readOlder(paths: readonly string[], newest: number | null): Promise<readonly string[]> {
  const contents = new Map<number | null, string>()
  for (const file of paths.map(path => new GrowingFile(path))) {
    const bytes = await file.read().finally(async () => await file.close())
    if (file.inode !== newest) contents.set(file.inode, bytes)
  }
  return [...contents.values()]
}

/** A file that may not exist yet, and may be replaced or emptied at any time. */
class GrowingFile {
  inode: number | null = null
  readonly #path: string
  #handle: FileHandle | null = null
  #position = 0

  constructor(path: string) {
    this.#path = path
  }

  /** @returns what is new, a character for each byte */
  async read(): Promise<string> {
    // Check for a new file before reading. If there is one, the old file no longer grows, so none of its end is lost.
    const inode = (await stat(this.#path).catch(() => null))?.ino ?? this.inode
    const rest = await this.#readRest()
    if (inode === this.inode) return rest
    await this.close()
    this.#handle = await open(this.#path).catch(() => null)
    this.inode = (await this.#handle?.stat())?.ino ?? null
    this.#position = 0
    return rest + (await this.#readRest())
  }

  async #readRest(): Promise<string> {
    if (this.#handle === null) return ''
    const { size } = await this.#handle.stat()
    const start = Math.max(size < this.#position ? 0 : this.#position, size - FILE_BYTES_MAX)
    const { buffer, bytesRead } = await this.#handle.read(Buffer.alloc(size - start), 0, size - start, start)
    this.#position = start + bytesRead
    return buffer.toString('latin1', 0, bytesRead)
  }

  async close(): Promise<void> {
    await this.#handle?.close()
    this.#handle = null
  }
}

/** Makes lines of bytes that arrive in any pieces. Texts have a character for each byte. Pure. */
export class LineJoiner {
  readonly #decode: OutputFiles['decode']
  /** The unfinished record of the file, and the unfinished line of the guest, which can span several records. */
  #record = ''
  #line = ''

  constructor(decode: OutputFiles['decode']) {
    this.#decode = decode
  }

  push(bytes: string): OutputLine[] {
    const records = (this.#record + bytes).split('\n')
    const rest = records.pop() ?? ''
    const decode = this.#decode ?? ((text: string): OutputPiece => ({ text, isComplete: true }))
    const pieces = records.map(record => decode(record)).filter(piece => piece !== null)
    // Without a format, an unfinished line of the file is one of the guest.
    if (this.#decode === undefined) pieces.push({ text: rest, isComplete: false })
    else this.#record = rest.slice(0, FILE_BYTES_MAX)
    return pieces.flatMap(piece => this.#join(piece))
  }

  /** The line that has no end yet. */
  end(): OutputLine[] {
    return this.#line === '' ? [] : this.#join({ text: '', isComplete: true })
  }

  #join({ time, text, isComplete }: OutputPiece): OutputLine[] {
    const lines: OutputLine[] = []
    this.#line += text
    while (this.#line.length > LINE_BYTES_MAX) {
      const end = characterStart(this.#line, LINE_BYTES_MAX)
      lines.push({ text: this.#line.slice(0, end), partial: true })
      this.#line = this.#line.slice(end)
    }
    if (isComplete) {
      lines.push({ text: this.#line })
      this.#line = ''
    }
    return lines.map(line => ({ ...(time !== undefined && { time }), ...line }))
  }
}

/** Where the character of UTF-8 begins to which a byte belongs. */
const characterStart = (bytes: string, offset: number): number =>
  offset - ([0, 1, 2, 3].find(back => (bytes.charCodeAt(offset - back) & 0xc0) !== 0x80) ?? 0)

/** A line as a terminal would show it, without colors: after a carriage return, a line is written again. */
export function textOf(line: OutputLine): OutputLine {
  const text = Buffer.from(line.text, 'latin1').toString().replace(SEQUENCES, '')
  return { ...line, text: text.split('\r').findLast(part => part !== '') ?? '' }
}

/** A line of the file that conmon writes: time, stream, `F` for a complete line or `P` for a part of one, and text. */
export function decodeOutput(record: string): OutputPiece | null {
  const [, time, part, text = ''] = /^(\S+) \S+ ([FP]) (.*)$/s.exec(record) ?? []
  return time === undefined ? null : { time, text, isComplete: part === 'F' }
}
