/**
 * An index of the log: where the entries with a key are. One has events by their type, another entries by their object.
 *
 * Records: `<rows>:<key>:<last index>` for the entries of one key in one batch, and `<batches>:<number>` for each
 * batch. Level may lose a batch without an error, so the batch numbers are checked: if one is missing, the index is
 * deleted and rebuilt from the log. Batches are consecutive parts of the log, so the records of a key never overlap,
 * and a search begins at the first one whose last index is high enough.
 */
import { type Index, index } from '@hivemind/base'
import { addChecksum, decodeJson, encodeJson, sortableHex, verifyValue } from './checksummed-value.ts'
import type { Store } from './store.ts'

export interface IndexRow {
  readonly key: string
  readonly index: Index
}

export interface Layout {
  /** For people. */
  readonly name: string
  /** How the keys of its two kinds of records begin. */
  readonly rows: string
  readonly batches: string
  /** So many entries without a row are not worth a write: they are read again after a start. */
  readonly unsavedMax: number
}

export const EVENT_INDEX: Layout = { name: 'event index', rows: 'events', batches: 'leaf', unsavedMax: 0 }
export const OBJECT_INDEX: Layout = {
  name: 'object index',
  rows: 'objects',
  batches: 'object-batch',
  unsavedMax: 1_000
}

/** Batch numbers to keep. Only batches in level's unflushed log (4 MB) can get lost, and it has fewer of them. */
const BATCHES_KEPT = 32_768
/** Deletions in one write. */
const DELETIONS_MAX = 1_000

const rangeOf = (prefix: string): Readonly<Record<'gte' | 'lt', string>> => ({ gte: `${prefix}:`, lt: `${prefix};` })
/** The first index and the differences to the next ones. */
const encodeIndexes = (indexes: readonly number[]): Uint8Array =>
  Buffer.from(indexes.map((at, nth) => at - (indexes[nth - 1] ?? 0)).join(' '))
function decodeIndexes(bytes: Uint8Array): Index[] {
  let at = 0
  return Buffer.from(bytes)
    .toString('latin1')
    .split(' ')
    .map(distance => {
      at += Number(distance)
      return index(at)
    })
}

export class EntryIndex {
  readonly #store: Store
  readonly #note: (problem: string) => void
  readonly #layout: Layout
  /** Number of the last batch, and how far it reaches. */
  #batch = 0
  #saved = 0
  #through = 0

  constructor(store: Store, note: (problem: string) => void, layout: Layout) {
    this.#store = store
    this.#note = note
    this.#layout = layout
  }

  #batchKey(number: number): string {
    return `${this.#layout.batches}:${sortableHex(number)}`
  }

  /** In hexadecimal, because a key may contain the separators. */
  #prefix(key: string): string {
    return `${this.#layout.rows}:${Buffer.from(key).toString('hex')}:`
  }

  /** Read how far the index reaches. An index with a gap is deleted. */
  async open(): Promise<void> {
    let last = 0
    let through = 0
    let count = 0
    for await (const [key, value] of this.#store.iterator(rangeOf(this.#layout.batches))) {
      const batch = decodeJson(key, value) as { readonly number: number; readonly through: number } | undefined
      if (batch === undefined) return this.#clear(last)
      last = batch.number
      through = batch.through
      count++
    }
    if (count < Math.min(last, BATCHES_KEPT)) return this.#clear(last)
    this.#batch = last
    this.#saved = this.#through = through
  }

  async #clear(batch: number): Promise<void> {
    const { name, rows, batches } = this.#layout
    this.#note(`the ${name} has a gap near batch ${batch}; it is rebuilt from the log`)
    await this.#store.clear(rangeOf(rows))
    await this.#store.clear(rangeOf(batches))
  }

  /** @returns the log index up to which all entries are indexed */
  through(): Index {
    return index(this.#through)
  }

  /**
   * Add rows in one atomic batch. It is not synced: after a power cut, the missing rows are added again.
   *
   * @param rows - in log order, none after `through`; rows that are indexed already are ignored
   */
  async add(rows: readonly IndexRow[], through: Index): Promise<void> {
    const number = this.#batch + 1
    const batch = { number, through: Math.max(through, this.#through) }
    const byKey = Map.groupBy(
      rows.filter(row => row.index > this.#through),
      ({ key }) => key
    )
    if (byKey.size > 0 || batch.through - this.#saved >= this.#layout.unsavedMax) {
      const puts = [...byKey].map(([name, own]) => {
        const key = this.#prefix(name) + sortableHex(own.at(-1)?.index ?? 0)
        return { type: 'put' as const, key, value: addChecksum(key, encodeIndexes(own.map(row => row.index))) }
      })
      await this.#store.batch([
        ...puts,
        { type: 'put', key: this.#batchKey(number), value: encodeJson(this.#batchKey(number), batch) },
        { type: 'del', key: this.#batchKey(Math.max(0, number - BATCHES_KEPT)) }
      ])
      this.#batch = number
      this.#saved = batch.through
    }
    this.#through = batch.through
  }

  /** Indexes of the entries with a key through `through`, the latest first. Corrupt records are skipped. */
  async latest(key: string, through: Index, limit: number): Promise<Index[]> {
    const prefix = this.#prefix(key)
    const bound = prefix + sortableHex(through)
    // The first record that ends at or after it may begin before it.
    const [last = bound] = await this.#store.keys({ gte: bound, lt: `${prefix}~`, limit: 1 }).all()
    const found: Index[] = []
    if (limit <= 0) return found
    for await (const [key, bytes] of this.#store.iterator({ gte: prefix, lte: last, reverse: true })) {
      const value = verifyValue(key, bytes)
      if (value === null) this.#note(`the ${this.#layout.name} is damaged at ${key}`)
      else
        found.push(
          ...decodeIndexes(value)
            .filter(at => at <= through)
            .reverse()
        )
      if (found.length >= limit) break
    }
    return found.slice(0, limit)
  }

  /** The keys of the records that end before an index, in portions. It reads all keys. */
  async *endingBefore(first: Index): AsyncGenerator<readonly string[], void, void> {
    const bound = sortableHex(first)
    const old: string[] = []
    for await (const key of this.#store.keys(rangeOf(this.#layout.rows))) {
      if (key.slice(-bound.length) < bound) old.push(key)
      if (old.length === DELETIONS_MAX) yield old.splice(0)
    }
    yield old
  }
}
