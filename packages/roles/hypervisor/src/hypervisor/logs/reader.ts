/**
 * Reads a part of one log. Its records are in the order of their time, so a binary search finds a moment, and the last
 * lines are counted from the end. Neither takes noticeably longer in a longer log. Texts have a character for each
 * byte.
 */
import { open } from 'node:fs/promises'
import type { LogRequest } from '@hivemind/contracts'
import { logTime } from '@hivemind/system'
import type { OutputPiece } from '../driver.ts'
import { decodeOutput, LINE_BYTES_MAX, LineJoiner, type OutputLine, textOf } from './output-files.ts'
import { endOffsetOf, type Segment } from './segments.ts'

/** Several records fit into a chunk, since conmon writes at most 8 KiB of text in one. */
const CHUNK_BYTES = 32_768
const TIME_BYTES_MAX = 40

export type Window = Pick<LogRequest, 'since' | 'until' | 'tail'>
export type TimedLine = OutputLine & { readonly time: string }
interface Range {
  readonly start: number
  readonly end: number
}

/** What no segment has, or has no longer, reads as line breaks. */
async function readRange(segments: readonly Segment[], { start, end }: Range): Promise<string> {
  const buffer = Buffer.alloc(end - start, '\n')
  for (const { path, offset, bytes } of segments) {
    const from = Math.max(start, offset)
    const to = Math.min(end, offset + bytes)
    if (from >= to) continue
    const file = await open(path).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'ENOENT') throw error
    })
    await file?.read(buffer, from - start, to - from, from - offset).finally(async () => await file.close())
  }
  return buffer.toString('latin1')
}

/** The whole records in a range, with their offsets. */
async function recordsIn(segments: readonly Segment[], { start, end }: Range) {
  const text = await readRange(segments, { start: start - 1, end })
  return [...text.matchAll(/\n([^\n]+)(?=\n)/g)].flatMap(({ index, 1: record = '' }) => {
    const piece = decodeOutput(record)
    return piece === null ? [] : [{ ...piece, offset: start + index }]
  })
}

/** The offset of the first record that is not before a time; the end of the range if there is none. */
async function seekTime(segments: readonly Segment[], range: Range, moment: string): Promise<number> {
  const isReached = ({ time = '' }: OutputPiece): boolean => logTime(time) >= moment
  let { start, end } = range
  while (end - start > CHUNK_BYTES) {
    const middle = Math.floor((start + end) / 2)
    const [record] = await recordsIn(segments, { start: middle, end: middle + CHUNK_BYTES })
    if (record === undefined || isReached(record)) end = middle
    else start = middle
  }
  // It takes one round, unless the search has met a damaged part. Rounds overlap, so that each record is whole in one.
  for (; start < range.end; start += CHUNK_BYTES) {
    const found = (await recordsIn(segments, { start, end: start + 2 * CHUNK_BYTES })).find(isReached)
    if (found !== undefined) return Math.min(found.offset, range.end)
  }
  return range.end
}

/** The offset at which the last lines of a range begin. */
async function seekTail(segments: readonly Segment[], range: Range, count: number): Promise<number> {
  let end = range.end
  let lines = 0
  let lineBytes = Infinity
  while (end > range.start) {
    const start = Math.max(range.start, end - CHUNK_BYTES)
    const records = await recordsIn(segments, { start, end })
    if (records.length === 0) end -= CHUNK_BYTES / 2 // A record before this damaged part may reach into it.
    for (const { offset, text, isComplete } of records.reverse()) {
      lineBytes += text.length
      if (isComplete || lineBytes > LINE_BYTES_MAX) [lines, lineBytes] = [lines + 1, text.length]
      if (lines > count) return end
      end = offset
    }
  }
  return range.start
}

/** The time of the first line; empty if that is not known. */
export async function firstTimeOf(segments: readonly Segment[]): Promise<string> {
  const start = segments[0]?.offset ?? 0
  return logTime((await readRange(segments, { start, end: start + TIME_BYTES_MAX })).split(' ')[0] ?? '')
}

/** A position in a log. It keeps no file open, so a slow client holds no space on the disk. */
export class LogReader {
  readonly #window: Window
  readonly #joiner = new LineJoiner(record => this.#decode(record))
  #position: number | undefined
  /** The last time as conmon wrote it, and in UTC. The lines of one write share it. */
  #stamp = ''
  #time = ''

  constructor(window: Window) {
    this.#window = window
  }

  /** The lines of the window that no earlier call has returned. @param isLast - whether an unfinished line counts */
  async *read(segments: readonly Segment[], isLast: boolean): AsyncGenerator<TimedLine, void, void> {
    const whole = { start: Math.max(this.#position ?? 0, (segments[0]?.offset ?? 0) - 1), end: endOffsetOf(segments) }
    const { start, end } = this.#position === undefined ? await this.#find(segments, whole) : whole
    this.#position = Math.max(start, end)
    for (let position = start; position < end; position += CHUNK_BYTES) {
      const chunk = await readRange(segments, { start: position, end: Math.min(end, position + CHUNK_BYTES) })
      yield* this.#finish(this.#joiner.push(chunk))
    }
    if (isLast) yield* this.#finish(this.#joiner.end())
  }

  async #find(segments: readonly Segment[], { start, end }: Range): Promise<Range> {
    const { since, until, tail } = this.#window
    if (since !== undefined) start = await seekTime(segments, { start, end }, logTime(since))
    if (until !== undefined) end = await seekTime(segments, { start, end }, logTime(until))
    if (tail !== undefined) start = await seekTail(segments, { start, end }, tail)
    return { start, end }
  }

  #decode(record: string): OutputPiece | null {
    const piece = decodeOutput(record)
    if (piece?.time === undefined) return null
    if (piece.time !== this.#stamp) [this.#stamp, this.#time] = [piece.time, logTime(piece.time) || this.#time]
    return { ...piece, time: this.#time }
  }

  #finish(lines: readonly OutputLine[]): TimedLine[] {
    return lines.map(line => ({ time: this.#time, ...textOf(line) }))
  }
}
