/**
 * Waits while the disk is full, and reports it.
 *
 * Copy-on-write file systems (btrfs, ZFS) need free space to overwrite a preallocated file too, so every write of an
 * open log goes through here. Uses a timer while the disk is full.
 *
 * btrfs frees the space of deleted files up to 30 s late.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { HivemindError } from '@hivemind/base'
import { isFull } from './disk.ts'
import { errorOf } from './errors.ts'

/** Retry interval while the disk is full. */
const RETRY_MS = 250

export interface DiskSpaceOptions {
  /** Whether to wait for space, or to fail with HIVE_WAL_FULL. */
  readonly waitsForSpace: boolean
  /** Called when the disk becomes full, and with null when there is space again. */
  readonly onFull: (error: HivemindError | null) => void
  /** Delete what is not needed any more. Called before each pause. */
  readonly freeSpace: () => Promise<void>
}

/** Runs operations that may need disk space. */
export type SpaceRetry = Pick<DiskSpace, 'retry'>

/** Throws the error of a full disk at once. */
export const noRetry: SpaceRetry = { retry: (_needs, operation) => operation() }

export class DiskSpace {
  readonly #options: DiskSpaceOptions
  readonly #closing = new AbortController()
  #full: HivemindError | null = null
  #isFreeing = false

  constructor(options: DiskSpaceOptions) {
    this.#options = options
  }

  /** Why the log waits; null unless the disk is full. */
  get full(): HivemindError | null {
    return this.#full
  }

  /**
   * Run a disk operation, again and again while there is no space for it. It must be repeatable: a failed write may
   * have written a part, and after a failed sync everything must be written again.
   *
   * @param needs - what needs the space, for the error message
   * @throws {HIVE_WAL_FULL} the log was closed before there was space, or does not wait for it
   */
  async retry<Result>(needs: string, operation: () => Promise<Result>): Promise<Result> {
    for (;;) {
      try {
        const result = await operation()
        this.#report(null)
        return result
      } catch (cause) {
        if (!isFull(cause)) throw cause
        await this.#wait(new HivemindError(errorOf('HIVE_WAL_FULL', `the disk has no room for ${needs}`), { cause }))
      }
    }
  }

  /** End all waiting with HIVE_WAL_FULL. */
  stopWaiting(): void {
    this.#closing.abort()
  }

  async #wait(full: HivemindError): Promise<void> {
    if (!this.#options.waitsForSpace) throw full
    this.#report(full)
    // Deleting files may need space too, and then waits here.
    if (!this.#isFreeing) {
      this.#isFreeing = true
      try {
        await this.#options.freeSpace()
      } finally {
        this.#isFreeing = false
      }
    }
    await pause(RETRY_MS, undefined, { signal: this.#closing.signal }).catch(() => {
      throw full
    })
  }

  #report(full: HivemindError | null): void {
    if ((full === null) === (this.#full === null)) return
    this.#full = full
    this.#options.onFull(full)
  }
}

export const isFullError = (error: unknown): error is HivemindError =>
  error instanceof HivemindError && error.code === 'HIVE_WAL_FULL'

export function ignoreFull(error: unknown): void {
  if (!isFullError(error)) throw error
}
