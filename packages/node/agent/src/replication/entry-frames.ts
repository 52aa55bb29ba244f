/**
 * Encodes committed entries as frames for followers, and caches the last few: followers of one node ask for the same
 * entries at the same time.
 */
import { type Index, index as toIndex } from '@hivemind/base'
import type { Wal } from '@hivemind/wal'
import { encodePullFrame } from '@hivemind/wire'

const ENTRIES_BYTES = 512 * 1024
/** Number and size of cached frames: at most 256 KiB together. */
const CACHED_MAX = 4
const CACHED_BYTES_MAX = 64 * 1024

export interface EntryFrame { readonly bytes: Uint8Array, readonly last: Index }

export class EntryFrames {
  readonly #wal: Pick<Wal, 'read'>
  readonly #cache = new Map<string, Promise<EntryFrame | null>>()

  constructor (wal: Pick<Wal, 'read'>) { this.#wal = wal }

  /**
   * Entries after `at`, through `through` or as many as fit in a frame.
   *
   * @returns null when there are none
   * @throws {HivemindError} as `Wal.read`
   */
  after (at: Index, through: Index): Promise<EntryFrame | null> {
    const key = `${at} ${through}`
    const cached = this.#cache.get(key)
    if (cached !== undefined) return cached
    const frame = this.#read(at, through)
    this.#cache.set(key, frame)
    const [oldest] = this.#cache.keys()
    if (this.#cache.size > CACHED_MAX && oldest !== undefined) this.#cache.delete(oldest)
    const forget = (): void => { if (this.#cache.get(key) === frame) this.#cache.delete(key) }
    frame.then(made => { if (made === null || made.bytes.length > CACHED_BYTES_MAX) forget() }, forget)
    return frame
  }

  async #read (at: Index, through: Index): Promise<EntryFrame | null> {
    const rows = await this.#wal.read(toIndex(at + 1), through, ENTRIES_BYTES)
    const last = rows.at(-1)
    if (last === undefined) return null
    const entries = rows.map(({ index, term, kind, payload }) => ({ index, term, kind, payload }))
    return { bytes: encodePullFrame({ type: 'entries', entries, chain: last.chain }), last: last.index }
  }
}
