/**
 * Small files in which the agent notes what runs on its node, for its next process. They are written while the log is
 * applied, where a full disk must not end the agent. So a write that finds no space is repeated until there is some.
 */
import { existsSync, mkdirSync, readdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { removeFile, replaceFile, replaceFileSync } from '@hivemind/system'
import { isDiskFull } from './disk-full.ts'

const RETRY_MS = 1_000

export class RecordDirectory {
  readonly #path: string
  /** What each file should contain. A write is repeated only while its record is the latest. */
  readonly #latest = new Map<string, object>()

  /** @param path - created with the first record */
  constructor(path: string) {
    this.#path = path
  }

  names(): readonly string[] {
    return existsSync(this.#path) ? readdirSync(this.#path) : []
  }

  /** Write a record that means nothing after a reboot. */
  write(name: string, record: object): void {
    try {
      replaceFileSync(this.#prepare(name, record), JSON.stringify(record), { durable: false })
    } catch (error) {
      this.#repeat(error, name, record, () => this.write(name, record))
    }
  }

  /** Write a record that survives a power cut. Resolves when it is on the disk, or has found no space. */
  async writeDurably(name: string, record: object): Promise<void> {
    try {
      await replaceFile(this.#prepare(name, record), JSON.stringify(record))
    } catch (error) {
      this.#repeat(error, name, record, () => void this.writeDurably(name, record))
    }
  }

  remove(name: string): void {
    this.#latest.delete(name)
    removeFile(join(this.#path, name))
  }

  #prepare(name: string, record: object): string {
    const file = join(this.#path, name)
    this.#latest.set(name, record)
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 })
    return file
  }

  #repeat(error: unknown, name: string, record: object, write: () => void): void {
    if (!isDiskFull(error)) throw error
    setTimeout(() => {
      if (this.#latest.get(name) === record) write()
    }, RETRY_MS).unref()
  }
}
