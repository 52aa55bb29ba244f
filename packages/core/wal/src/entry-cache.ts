/**
 * The last appended entries in memory, which most readers want.
 *
 * Pure. Entries are in a ring, and their chain hashes in one buffer beside it; a `StoredEntry` is only created when it
 * is read. Truncating the log must truncate the cache too.
 */
import { shortHash } from './format/chain.ts'
import { CHAIN_BYTES } from './format/format.ts'
import type { ChainedEntries, LogEntry, StoredEntry } from './types.ts'

const ENTRIES_MAX = 4_096
/** Limit for all payloads together. */
const BYTES_MAX = 4 * 1024 * 1024

export class EntryCache {
  /** The entry of an index is at `index % ENTRIES_MAX`. */
  readonly #entries: (LogEntry | undefined)[] = []
  /** Entries with their chain hash, created on first read. */
  readonly #stored: (StoredEntry | undefined)[] = []
  #chains = Buffer.alloc(0)
  /** Indexes of the first and last cached entry. `#last` is `#first - 1` when the cache is empty. */
  #first = 0
  #last = -1
  #bytes = 0

  /** Entries `from`..`through`; null unless all of them are cached. */
  read(from: number, through: number): readonly StoredEntry[] | null {
    const found: StoredEntry[] = []
    if (from > through) return found
    if (from < this.#first || through > this.#last) return null
    for (let index = from; index <= through; index++) found.push(this.#readSlot(index % ENTRIES_MAX))
    return found
  }

  /** Short chain hash through an entry; null unless it is cached. */
  hashAt(index: number): number | null {
    return index < this.#first || index > this.#last
      ? null
      : shortHash(this.#chains, (index % ENTRIES_MAX) * CHAIN_BYTES)
  }

  add({ entries, chains }: ChainedEntries): void {
    const [first] = entries
    if (first === undefined) return
    if (this.#chains.length === 0) this.#chains = Buffer.alloc(ENTRIES_MAX * CHAIN_BYTES)
    if (first.index !== this.#last + 1) this.#restartAt(first.index)
    for (let nth = 0; nth < entries.length; nth++) {
      const entry = entries[nth] as LogEntry
      if (entry.index - this.#first === ENTRIES_MAX) this.#dropFirst()
      const slot = entry.index % ENTRIES_MAX
      this.#entries[slot] = entry
      this.#stored[slot] = undefined
      // All hashes up to the end of the ring at once.
      if (nth === 0 || slot === 0) chains.copy(this.#chains, slot * CHAIN_BYTES, nth * CHAIN_BYTES)
      this.#bytes += entry.payload.length
      this.#last = entry.index
    }
    while (this.#bytes > BYTES_MAX) this.#dropFirst()
  }

  /** Remove all entries after an index. */
  truncateTo(last: number): void {
    while (this.#last > last && this.#last >= this.#first) this.#drop(this.#last--)
  }

  clear(): void {
    this.#restartAt(0)
  }

  /** Remove all entries; the next one has this index. */
  #restartAt(index: number): void {
    while (this.#last >= this.#first) this.#dropFirst()
    this.#first = index
    this.#last = index - 1
  }

  #dropFirst(): void {
    this.#drop(this.#first++)
  }

  #drop(index: number): void {
    const slot = index % ENTRIES_MAX
    this.#bytes -= this.#entries[slot]?.payload.length ?? 0
    this.#entries[slot] = undefined
    this.#stored[slot] = undefined
  }

  #readSlot(slot: number): StoredEntry {
    const known = this.#stored[slot]
    if (known !== undefined) return known
    const { index, term, kind, payload } = this.#entries[slot] as LogEntry
    const chain = Buffer.from(this.#chains.subarray(slot * CHAIN_BYTES, (slot + 1) * CHAIN_BYTES))
    const stored = { index, term, kind, payload, chain }
    this.#stored[slot] = stored
    return stored
  }
}
