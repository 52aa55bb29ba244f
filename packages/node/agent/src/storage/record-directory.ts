/**
 * Small files in which the agent notes what runs on its node, for its next process. They are written while the log is
 * applied, where a full disk must not end the agent. So a write that finds no space is repeated until there is some.
 */
import { existsSync, mkdirSync, readdirSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { type ReplaceOptions, replaceFileSync } from '@hivemind/system'
import { isDiskFull } from './disk-full.ts'

const RETRY_MS = 1_000

export class RecordDirectory {
  readonly #path: string
  readonly #options: ReplaceOptions
  /** The next attempt for each record that is not on the disk yet. */
  readonly #retries = new Map<string, NodeJS.Timeout>()

  /** @param path - created with the first record */
  constructor(path: string, options: Pick<ReplaceOptions, 'durable'>) {
    this.#path = path
    this.#options = options
  }

  names(): readonly string[] {
    return existsSync(this.#path) ? readdirSync(this.#path) : []
  }

  write(name: string, record: object): void {
    this.#cancelRetry(name)
    const file = join(this.#path, name)
    try {
      mkdirSync(dirname(file), { recursive: true, mode: 0o700 })
      replaceFileSync(file, JSON.stringify(record), this.#options)
    } catch (error) {
      if (!isDiskFull(error)) throw error
      this.#retries.set(name, setTimeout(() => this.write(name, record), RETRY_MS).unref())
    }
  }

  remove(name: string): void {
    this.#cancelRetry(name)
    rmSync(join(this.#path, name), { force: true })
  }

  #cancelRetry(name: string): void {
    clearTimeout(this.#retries.get(name))
    this.#retries.delete(name)
  }
}
