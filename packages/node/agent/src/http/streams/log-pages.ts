/**
 * Pages of the log, shared by its followers: those at the same entry, and with the same form, use one disk read and
 * one encoding.
 *
 * Applied entries never change, so a cached page stays valid; only the size of the cache is limited.
 *
 * Unlike events/event-reader.ts, a page shows the log itself, including entries that had no effect. Each row tells its
 * outcome, so an unknown outcome need not stop a follower. Such a page is not cached, because the node may still learn
 * the outcome.
 */
import type { FollowProgress } from '@hivemind/api'
import { index } from '@hivemind/base'
import { rowWithOutcome } from '../../history/log-rows.ts'
import { positionOf } from '../../history/position.ts'
import type { LocalNode } from '../../status/local-node.ts'
import { eventText } from './streamed.ts'

/** Rows as server-sent events, and the index that follows them. Without rows that is the requested index. */
export interface Page {
  readonly bytes: Uint8Array
  readonly next: number
  /** The last entry of the page, if the filter has dropped it. */
  readonly dropped: FollowProgress | null
  /** False if it shows an outcome as unknown, which this node may still learn. */
  readonly isFinal: boolean
  /** Whether a limit has ended it, so that a later read would give no more. */
  readonly isFull: boolean
}

/** What a follower has asked for. Without types, it gets every entry. */
export interface PageForm {
  readonly hasPositions: boolean
  readonly types: readonly string[] | null
}
const PLAIN: PageForm = { hasPositions: false, types: null }

/** Followers with the same key get the same page. */
export const pageKey = (first: number, form: PageForm): string => `${first} ${form.hasPositions} ${form.types ?? ''}`

type Source = Pick<LocalNode, 'readLog'> & {
  readonly events: Pick<LocalNode['events'], 'outcomeOf' | 'waitForOutcome'>
}

/** What an export or a follower reads at a time, and so holds while its client does not read. */
export const CHUNK = { rows: 256, bytesMax: 256 * 1024 } as const
/** Limit of the cache, which serves followers that read the same page a little later. */
const CACHED_BYTES_MAX = 4 * 1024 * 1024
/** A filter can leave pages empty, so their number needs a limit too. */
const CACHED_PAGES_MAX = 1_024

export class LogPages {
  readonly #node: Source
  /** Both by first index and form; the oldest cached page comes first. */
  readonly #reading = new Map<string, Promise<Page>>()
  readonly #cached = new Map<string, Page>()
  #cachedBytes = 0

  constructor(node: Source) {
    this.#node = node
  }

  /**
   * Get the page that begins at an index.
   *
   * @param end - last index that may be read; a page that is being read for another follower may end earlier
   * @throws {HivemindError} HIVE_LOG_COMPACTED below the first kept entry
   */
  async from(first: number, end: number, form: PageForm = PLAIN): Promise<Page> {
    const key = pageKey(first, form)
    const cached = this.#cached.get(key)
    if (cached !== undefined && (cached.isFull || cached.next > end)) return cached
    const inProgress = this.#reading.get(key)
    if (inProgress !== undefined) return await inProgress
    const reading = this.#read(first, end, form)
    this.#reading.set(key, reading)
    try {
      const page = await reading
      if (page.next > first && page.isFinal) this.#cache(key, page)
      return page
    } finally {
      this.#reading.delete(key)
    }
  }

  async #read(first: number, end: number, { hasPositions, types }: PageForm): Promise<Page> {
    const { events } = this.#node
    const rows = await this.#node.readLog(index(first), Math.min(CHUNK.rows, end - first + 1), CHUNK)
    const unknown = rows.find(row => events.outcomeOf(row.index) === 'unknown')
    if (unknown !== undefined) await events.waitForOutcome(unknown.index)
    let text = ''
    let dropped: Page['dropped'] = null
    for (const stored of rows) {
      const row = rowWithOutcome(stored, events)
      const position = positionOf(row.index, row.hash)
      if (hasPositions) row.position = position
      dropped = types === null || types.includes(row.type) ? null : { index: row.index, position }
      if (dropped === null) text += eventText('entry', row, row.position ?? row.index)
    }
    const next = first + rows.length
    const isFull = next <= end || rows.length === CHUNK.rows
    return { bytes: Buffer.from(text), next, dropped, isFinal: unknown === undefined, isFull }
  }

  #cache(key: string, page: Page): void {
    this.#drop(key)
    this.#cached.set(key, page)
    this.#cachedBytes += page.bytes.length
    for (const oldest of this.#cached.keys()) {
      if (this.#cachedBytes <= CACHED_BYTES_MAX && this.#cached.size <= CACHED_PAGES_MAX) return
      this.#drop(oldest)
    }
  }

  #drop(key: string): void {
    this.#cachedBytes -= this.#cached.get(key)?.bytes.length ?? 0
    this.#cached.delete(key)
  }
}
