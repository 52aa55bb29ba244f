/**
 * Writes the log to the standard output, and fatal errors to the standard error, without ever blocking.
 *
 * A full or stuck disk, or a pipe that nobody reads, must neither delay nor end the agent: it loses lines and counts
 * them. `agent.log` is rotated at a size limit, and any file is opened again on request, after logrotate renamed it.
 */
import { close, fstatSync, openSync, readlinkSync, statSync, write } from 'node:fs'
import { copyFile, rename, rm, truncate } from 'node:fs/promises'
import { setTimeout as delay } from 'node:timers/promises'
import { promisify } from 'node:util'
import { lacksLogSpaceAt } from './log-space.ts'

/** Lines that wait for a slow reader; more are lost. */
const QUEUE_CHARACTERS_MAX = 1024 * 1024
const RETRY_MS = 100
/** The size limit on a nearly full disk. Refused calls are logged too, and must not take the last space. */
const SHORT_FILE_BYTES = 1024 * 1024

export interface Rotation {
  readonly bytesMax: number
  readonly files: number
}

const writeSome = promisify(write)

export class OutputWriter {
  #fd: number
  /** Null unless the output is a file. */
  readonly #path: string | null
  #size = 0
  #rotation: Rotation | null = null
  #queue: string[] = []
  #queued = 0
  #writing: Promise<void> | null = null
  #shouldReopen = false
  /** Whether the last write ended in the middle of a line. */
  #isTorn = false
  #lostLines = 0
  #reportLoss: (lines: number) => void = () => {}

  constructor(fd: 1 | 2) {
    this.#fd = fd
    const found = fstatSync(fd)
    this.#path = found.isFile() ? pathOf(fd) : null
    this.#size = found.size
    // The first use of `process.stdout` makes a pipe or socket non-blocking, so that no thread waits for the reader.
    if (found.isFIFO() || found.isSocket()) void (fd === 1 ? process.stdout : process.stderr)
  }

  /** Rotate the output if it is this file. */
  rotate(path: string, rotation: Rotation): void {
    if (path === this.#path) this.#rotation = rotation
  }

  /** @param report - called when lines were lost and the output accepts new ones */
  onLoss(report: (lines: number) => void): void {
    this.#reportLoss = report
  }

  write(text: string): void {
    if (this.#queued > QUEUE_CHARACTERS_MAX) {
      this.#lostLines++
      return
    }
    this.#queue.push(text)
    this.#queued += text.length
    this.#writing ??= this.#writeQueue()
  }

  /** Open the file of this name again: the present one was renamed. */
  reopen(): void {
    this.#shouldReopen = true
    this.#writing ??= this.#writeQueue()
  }

  /** Resolves when everything is written, or after `limitMs`. */
  async flush(limitMs: number): Promise<void> {
    await Promise.race([this.#writing, delay(limitMs, undefined, { ref: false })])
  }

  async #writeQueue(): Promise<void> {
    await null // Lines of one event loop turn are written together.
    while (this.#queue.length > 0 || this.#shouldReopen) {
      if (this.#shouldReopen) this.#reopenFile()
      const lines = this.#queue.splice(0)
      this.#queued = 0
      try {
        await this.#writeText(`${this.#isTorn ? '\n' : ''}${lines.join('')}`)
        if (this.#lostLines > 0) this.#reportLoss(this.#lostLines)
        this.#lostLines = 0
      } catch {
        this.#lostLines += lines.length
      }
      if (this.#rotation !== null && (await this.#isTooLarge(this.#rotation))) await this.#rotateFile(this.#rotation)
    }
    this.#writing = null
  }

  async #isTooLarge({ bytesMax }: Rotation): Promise<boolean> {
    return this.#size > bytesMax || (this.#size > SHORT_FILE_BYTES && (await lacksLogSpaceAt(this.#path ?? '')))
  }

  async #writeText(text: string): Promise<void> {
    const bytes = Buffer.from(text)
    for (let at = 0; at < bytes.length;) {
      try {
        const { bytesWritten } = await writeSome(this.#fd, bytes, at)
        at += bytesWritten
        this.#size += bytesWritten
        this.#isTorn = at < bytes.length
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'EAGAIN') throw error
        await delay(RETRY_MS, undefined, { ref: false })
      }
    }
  }

  #reopenFile(): void {
    this.#shouldReopen = false
    if (this.#path === null) return
    try {
      const fd = openSync(this.#path, 'a', 0o600)
      if (this.#fd > 2) close(this.#fd, () => {})
      this.#fd = fd
      this.#size = fstatSync(fd).size
    } catch {
      /* The present file remains in use. */
    }
  }

  /**
   * The file is copied and emptied, not renamed: the last output of a process that crashes goes to the same open file.
   * On a disk that is too full for the copy the lines are lost.
   */
  async #rotateFile({ files }: Rotation): Promise<void> {
    const path = this.#path ?? ''
    if (!this.#isOpenFile(path)) return this.#reopenFile() // logrotate has renamed it.
    this.#size = 0
    for (let number = files - 1; number > 0; number--)
      await rename(`${path}.${number}`, `${path}.${number + 1}`).catch(() => {})
    await copyFile(path, `${path}.1`)
      .catch(() => rm(`${path}.1`, { force: true }))
      .catch(() => {})
    await truncate(path).catch(() => {})
  }

  #isOpenFile(path: string): boolean {
    const found = statSync(path, { throwIfNoEntry: false })
    return found !== undefined && found.ino === fstatSync(this.#fd).ino
  }
}

function pathOf(fd: number): string | null {
  try {
    return readlinkSync(`/proc/self/fd/${fd}`)
  } catch {
    return null
  }
}
