/**
 * Pages of the log, shared by its followers: those at the same entry use one disk read and one encoding.
 *
 * Applied entries never change, so a cached page stays valid; only the size of the cache is limited.
 */
import { index } from '@hivemind/base'
import { rowOf } from '../../history/log-rows.ts'
import type { LocalNode } from '../../status/local-node.ts'
import { eventText } from './streamed.ts'

/** Rows as server-sent events, and the index that follows them. Without rows that is the requested index. */
export interface Page { readonly bytes: Uint8Array, readonly next: number }

/** The number of rows that an export or a follower reads from disk at a time. */
export const CHUNK_ROWS = 256
/** Limit of the cache, which serves followers that read the same page a little later. */
const CACHED_BYTES_MAX = 4 * 1024 * 1024

export class LogPages {
  readonly #node: Pick<LocalNode, 'readLog'>
  /** Both by first index; the oldest cached page comes first. */
  readonly #reading = new Map<number, Promise<Page>>()
  readonly #cached = new Map<number, Page>()
  #cachedBytes = 0

  constructor (node: Pick<LocalNode, 'readLog'>) { this.#node = node }

  /**
   * Get the page that begins at an index.
   *
   * @param end - last index that may be read; a page that is being read for another follower may end earlier
   * @throws {HivemindError} HIVE_LOG_COMPACTED below the first kept entry
   */
  async from (first: number, end: number): Promise<Page> {
    const cached = this.#cached.get(first)
    if (cached !== undefined && cached.next > Math.min(end, first + CHUNK_ROWS - 1)) return cached
    const inProgress = this.#reading.get(first)
    if (inProgress !== undefined) return await inProgress
    const reading = this.#read(first, end)
    this.#reading.set(first, reading)
    try {
      const page = await reading
      if (page.next > first) this.#cache(first, page)
      return page
    } finally {
      this.#reading.delete(first)
    }
  }

  async #read (first: number, end: number): Promise<Page> {
    const rows = await this.#node.readLog(index(first), Math.min(CHUNK_ROWS, end - first + 1))
    const text = rows.map(row => eventText('entry', rowOf(row), row.index)).join('')
    return { bytes: Buffer.from(text), next: first + rows.length }
  }

  #cache (first: number, page: Page): void {
    this.#drop(first)
    this.#cached.set(first, page)
    this.#cachedBytes += page.bytes.length
    for (const oldest of this.#cached.keys()) {
      if (this.#cachedBytes <= CACHED_BYTES_MAX) return
      this.#drop(oldest)
    }
  }

  #drop (first: number): void {
    this.#cachedBytes -= this.#cached.get(first)?.bytes.length ?? 0
    this.#cached.delete(first)
  }
}
