/**
 * The Raft trace: a file with one JSON line per transition, for external checkers (docs/internals/checking.md).
 *
 * Lines of one event loop turn are written together, without a sync: they survive the process, not the host. When the
 * file cannot be written, tracing stops and the agent continues.
 */
import { closeSync, fstatSync, ftruncateSync, openSync, readSync, renameSync, statfsSync, writeSync } from 'node:fs'
import { dirname } from 'node:path'
import { formatSize, HivemindError } from '@hivemind/base'
import type { TraceRow } from '@hivemind/raft'
import { errorOf } from '../errors.ts'

/** At this size (about 100,000 lines) the file is renamed to FILE.1, which replaces the previous one. */
const BYTES_MAX = 64 * 1024 * 1024
/** The free space is checked after so many bytes. */
const CHECK_BYTES = 1024 * 1024

/** How each line begins, and more bytes than one has. */
const LINE_START = '{"time":'
const LINE_BYTES_MAX = 64 * 1024

interface TraceOptions {
  readonly path: string
  readonly bytesMax?: number
  /** The trace ends when the disk has less free space; by default it may use all. */
  readonly freeBytesMin?: number
  /** Called once when the file cannot be written, after which tracing stops. */
  readonly onFailure: (error: unknown) => void
}

export class TraceFile {
  readonly #path: string
  readonly #bytesMax: number
  readonly #freeBytesMin: number
  readonly #failed: (error: unknown) => void
  readonly #flush = (): void => this.flush()
  #file: number | null
  #bytes: number
  #lines: string[] = []
  #number = 0
  #uncheckedBytes = 0

  /**
   * Open the file; lines are added to what it holds.
   *
   * @throws {HivemindError} HIVE_AGENT_TRACE
   */
  constructor({ path, bytesMax = BYTES_MAX, freeBytesMin = 0, onFailure: failed }: TraceOptions) {
    this.#path = path
    this.#bytesMax = bytesMax
    this.#freeBytesMin = freeBytesMin
    this.#failed = failed
    try {
      this.#checkSpace()
      this.#file = openSync(path, 'a', 0o600)
      this.#bytes = dropTornLine(path, this.#file)
    } catch (cause) {
      throw new HivemindError(errorOf('HIVE_AGENT_TRACE', `cannot open ${path}: ${(cause as Error).message}`), {
        cause
      })
    }
    process.once('exit', this.#flush) // A crash in the middle of a turn must not lose the last lines.
  }

  write(rows: readonly TraceRow[]): void {
    if (this.#file === null) return
    if (this.#lines.length === 0) setImmediate(this.#flush)
    const time = Date.now()
    for (const row of rows) this.#lines.push(JSON.stringify({ time, number: ++this.#number, ...row }))
  }

  /** Write the buffered lines. */
  flush(): void {
    const lines = this.#lines
    this.#lines = []
    if (this.#file === null || lines.length === 0) return
    try {
      this.#file = this.#rotate(this.#file)
      const bytes = Buffer.from(`${lines.join('\n')}\n`)
      for (let at = 0; at < bytes.length;) at += writeSync(this.#file, bytes, at)
      this.#bytes += bytes.length
      this.#uncheckedBytes += bytes.length
      if (this.#uncheckedBytes >= CHECK_BYTES) this.#checkSpace()
    } catch (error) {
      try {
        closeSync(this.#file)
      } catch {
        /* It is of no use either way. */
      }
      this.#file = null
      this.#failed(error)
    }
  }

  close(): void {
    this.flush()
    process.off('exit', this.#flush)
    if (this.#file !== null) closeSync(this.#file)
    this.#file = null
  }

  /** Rotate the file when it is full. @returns the file to write to */
  #rotate(file: number): number {
    if (this.#bytes < this.#bytesMax) return file
    renameSync(this.#path, `${this.#path}.1`)
    const next = openSync(this.#path, 'a', 0o600)
    closeSync(file)
    this.#bytes = 0
    return next
  }

  #checkSpace(): void {
    this.#uncheckedBytes = 0
    if (this.#freeBytesMin === 0) return
    const { bavail, bsize } = statfsSync(dirname(this.#path))
    if (bavail * bsize < this.#freeBytesMin)
      throw new Error(
        `the disk has ${formatSize(bavail * bsize)} free; a trace needs ${formatSize(this.#freeBytesMin)}`
      )
  }
}

/** SIGKILL can end a write within a line, which the next line would continue. @returns the size of the file */
function dropTornLine(path: string, file: number): number {
  const { size } = fstatSync(file)
  if (size === 0) return 0
  const tail = Buffer.alloc(Math.min(size, LINE_BYTES_MAX))
  const reader = openSync(path, 'r')
  try {
    readSync(reader, tail, 0, tail.length, size - tail.length)
  } finally {
    closeSync(reader)
  }
  const torn = tail.subarray(tail.lastIndexOf('\n') + 1)
  if (!LINE_START.startsWith(torn.toString('utf8', 0, LINE_START.length))) return size // It is not ours.
  ftruncateSync(file, size - torn.length)
  return size - torn.length
}
