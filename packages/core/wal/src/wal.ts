/**
 * The write-ahead log: checks appends, tracks the end of the log, and reads entries that are durable or being written.
 *
 * Uses the disk through the writer.
 */
import { HivemindError, type Index, invariant, LIMITS } from '@hivemind/base'
import { type Disk, nodeDisk } from './disk.ts'
import { EntryCache } from './entry-cache.ts'
import { findSpan, readPosition, readSpan, type Span } from './entry-reader.ts'
import { errorOf } from './errors.ts'
import { chainsAfter, NO_CHAINS, shortHash } from './format/chain.ts'
import { CHAIN_BYTES, recordBytes, SEGMENT_BYTES_MAX, VOTE_BYTES_MAX } from './format/format.ts'
import { type OpenedLog, openLog, ownerOf, type Sizes } from './recovery.ts'
import { fileBytesFor } from './segment.ts'
import { timedDisk } from './timed-disk.ts'
import type { Base, Batch, LogEntry, RestoredLog, StoredEntry, Wal, WalOptions } from './types.ts'
import { UnsyncedEntries } from './writing/unsynced-entries.ts'
import { bytesOf, type PendingAppend, pointAt, RESERVE_BYTES } from './writing/write-plan.ts'
import { Writer } from './writing/writer.ts'

const SEGMENT_BYTES = 16 * 1024 * 1024
/** On a small disk, a segment takes this part of the free space, but at least the minimum. */
const SEGMENT_SHARE = 1 / 16
const SEGMENT_BYTES_MIN = 1024 * 1024
const RING_SLOTS = 512
/** A batch is a single write into one segment, so this limits its memory. */
const BATCH_BYTES_MAX = SEGMENT_BYTES_MAX / 4

/**
 * Open the log in a directory, or create it if the directory is empty.
 *
 * @throws {HIVE_WAL_FOREIGN} nothing changed
 * @throws {HIVE_WAL_VERSION} nothing changed
 * @throws {HIVE_WAL_FULL} nothing changed
 * @throws {HIVE_WAL_LIMIT} segment or ring size out of range; nothing changed
 */
export async function openWal(options: WalOptions): Promise<Wal> {
  const { ringSlots = RING_SLOTS, fs = nodeDisk(options.directory), onFlush } = options
  const disk = onFlush === undefined ? fs : timedDisk(fs, onFlush)
  await disk.list() // Creates the directory.
  const segmentBytes = options.segmentBytes ?? defaultSegmentBytes(await disk.free())
  const least = fileBytesFor(RESERVE_BYTES, ringSlots)
  if (segmentBytes < least || segmentBytes > SEGMENT_BYTES_MAX || ringSlots < 4) {
    const found = `segmentBytes is ${segmentBytes} with ${ringSlots} ring slots`
    throw limitError(`${found}, expected ${least}..${SEGMENT_BYTES_MAX} and at least 4 slots`)
  }
  const sizes = { segmentBytes: (segmentBytes + 7) & ~7, ringSlots, owner: ownerOf(options.identity) }
  return new DiskWal(disk, sizes, await openLog(disk, sizes), options)
}

const defaultSegmentBytes = (freeBytes: number): number =>
  Math.floor(Math.min(SEGMENT_BYTES, Math.max(SEGMENT_BYTES_MIN, freeBytes * SEGMENT_SHARE)))

class DiskWal implements Wal {
  readonly restored: RestoredLog
  readonly #writer: Writer
  #last: Base
  /** The base passed to `startAt`, until the new log is durable. */
  #newBase: Base | null = null
  #closed = false
  readonly #unsynced = new UnsyncedEntries()
  readonly #cache = new EntryCache()

  constructor(disk: Disk, sizes: Sizes, opened: OpenedLog, { onFull = () => {}, waitsForRoom = true }: WalOptions) {
    this.restored = opened.restored
    this.#last = opened.last
    this.#writer = new Writer(disk, sizes, opened, {
      onDurable: batch => this.#unsynced.markDurable(batch),
      onReset: last => {
        this.#unsynced.clear()
        this.#cache.clear()
        this.#newBase = null
        this.#last = last
      },
      onFull,
      waitsForSpace: waitsForRoom
    })
  }

  append(batch: Batch): Promise<void> {
    try {
      this.#checkUsable()
      return this.#writer.submit(this.#prepare(batch), batch.delayable)
    } catch (error) {
      return Promise.reject(error)
    }
  }

  first(): Index {
    return (this.#base().index + 1) as Index
  }

  last(): Base {
    const { index, term, chain } = this.#last
    return { index, term, chain }
  }

  async read(from: Index, through: Index, bytesMax: number): Promise<readonly StoredEntry[]> {
    if (this.#closed) throw closedError()
    if (from < this.first())
      throw new HivemindError(
        errorOf('HIVE_WAL_COMPACTED', `entry ${from} was requested, the first stored one is ${this.first()}`)
      )
    const until = Math.min(through, this.#last.index)
    const parts: (Span | StoredEntry)[] = []
    const durable = (this.#unsynced.first() ?? this.#last.index + 1) - 1
    let left = bytesMax
    for (let next: number = from; next <= until && (left > 0 || parts.length === 0);) {
      const unsynced = this.#unsynced.find(next as Index)
      if (unsynced !== null) {
        left -= recordBytes(unsynced.payload.length)
        if (left < 0 && parts.length > 0) break
        parts.push(unsynced)
        next++
        continue
      }
      const span = findSpan(this.#writer.segments, next, Math.min(until, durable), left)
      invariant(span !== null, 'every entry up to the last is in a segment or unsynced')
      left -= span.end - (span.offsets[0] as number)
      if (left < 0 && parts.length > 0) break
      parts.push(span)
      next += span.offsets.length
    }
    const read = await Promise.all(parts.map(part => ('segment' in part ? readSpan(part) : [part])))
    // Most reads have one part, and flattening it takes as long as its checksums.
    return read.length === 1 ? (read[0] as readonly StoredEntry[]) : read.flat()
  }

  readCached(from: Index, through: Index): readonly StoredEntry[] | null {
    return this.#closed || from < this.first() ? null : this.#cache.read(from, through)
  }

  hashAt(index: Index): number {
    if (this.#closed || index > this.#last.index || index < this.first() - 1) return 0
    if (index === this.#last.index) return shortHash(this.#last.chain)
    const cached = this.#cache.hashAt(index)
    if (cached !== null) return cached
    try {
      return shortHash(this.#pointBefore((index + 1) as Index).chain)
    } catch (error) {
      if (error instanceof HivemindError && error.code === 'HIVE_WAL_DAMAGED') return 0
      throw error
    }
  }

  async startAt(base: Base): Promise<void> {
    this.#checkUsable()
    if (base.chain.length !== CHAIN_BYTES)
      throw limitError(`a chain hash has ${CHAIN_BYTES} bytes, this one ${base.chain.length}`)
    const copy = { ...base, chain: Uint8Array.from(base.chain) }
    const done = this.#writer.submit({ type: 'maintenance', perform: () => this.#writer.restartAt(copy) })
    this.#unsynced.clear()
    this.#cache.clear()
    this.#newBase = copy
    this.#last = copy
    await done
    if (this.#newBase === copy) this.#newBase = null
  }

  async dropBefore(index: Index): Promise<Index> {
    this.#checkUsable()
    await this.#writer.submit({
      type: 'maintenance',
      perform: () => this.#writer.dropBefore(index),
      freesSpace: true
    })
    return this.first()
  }

  async setRepaired(): Promise<void> {
    this.#checkUsable()
    await this.#writer.submit({
      type: 'append',
      hard: null,
      truncateTo: null,
      entries: [],
      chains: NO_CHAINS,
      commit: 0,
      repaired: true,
      last: this.#last
    })
  }

  full(): HivemindError | null {
    return this.#writer.full
  }

  roomBytes(freeBytes: number): number {
    return this.#writer.roomBytes(freeBytes)
  }

  sizeBytes(): number {
    return this.#writer.sizeBytes()
  }

  async close(): Promise<void> {
    if (this.#closed) return
    this.#closed = true
    await this.#writer.close()
  }

  #checkUsable(): void {
    if (this.#closed) throw closedError()
    if (this.#writer.failure !== null) throw this.#writer.failure
  }

  #base(): Base {
    if (this.#newBase !== null) return this.#newBase
    const [first] = this.#writer.segments
    invariant(first !== undefined, 'an open log has a segment')
    return first.base
  }

  /** Check a batch against the end of the log and compute its chain hashes. The end of the log moves immediately. */
  #prepare(batch: Batch): PendingAppend {
    const { hard, truncateFrom, entries, commit } = batch
    const voteBytes = Buffer.byteLength(hard?.votedFor ?? '')
    if (voteBytes > VOTE_BYTES_MAX) throw limitError(`the vote has ${voteBytes} bytes, at most ${VOTE_BYTES_MAX} fit`)
    const truncateTo = truncateFrom === null || truncateFrom > this.#last.index ? null : this.#pointBefore(truncateFrom)
    const before = truncateTo ?? this.last()
    let previous: Pick<LogEntry, 'index' | 'term'> = before
    for (const entry of entries) {
      checkEntry(entry, previous)
      previous = entry
    }
    const bytes = bytesOf(entries, 4)
    if (bytes > BATCH_BYTES_MAX)
      throw limitError(`the batch has ${bytes} bytes, at most ${BATCH_BYTES_MAX} are allowed`)
    const chained = {
      entries,
      chains: batch.chains ?? (entries.length === 0 ? NO_CHAINS : chainsAfter(before.chain, entries))
    }
    invariant(chained.chains.length === entries.length * CHAIN_BYTES, 'each entry has a chain hash')
    const last = entries.length === 0 ? before : pointAt(chained, entries.length - 1)
    if (truncateTo !== null) {
      this.#unsynced.truncateTo(truncateTo.index)
      this.#cache.truncateTo(truncateTo.index)
    }
    this.#unsynced.add(chained)
    this.#cache.add(chained)
    this.#last = last
    return { type: 'append', hard, truncateTo, ...chained, commit, repaired: false, last }
  }

  #pointBefore(from: Index): Base {
    const before = (from - 1) as Index
    if (from < this.first()) throw orderError(`truncation from ${from}, the first stored entry is ${this.first()}`)
    if (before === this.#newBase?.index) return this.#newBase
    const unsynced = this.#unsynced.find(before)
    if (unsynced !== null) return { index: unsynced.index, term: unsynced.term, chain: unsynced.chain }
    const point = readPosition(this.#writer.segments, before)
    invariant(point !== null, 'the entry before a truncation is in a segment or unsynced')
    return point
  }
}

function checkEntry(entry: LogEntry, previous: Pick<LogEntry, 'index' | 'term'>): void {
  const { index, term, payload } = entry
  if (index !== previous.index + 1)
    throw orderError(`entry ${index} after ${previous.index}, expected ${previous.index + 1}`)
  if (term < previous.term) throw orderError(`entry ${index} has term ${term}, the one before has ${previous.term}`)
  if (payload.length > LIMITS.entryBytesMax)
    throw limitError(`entry ${index} has ${payload.length} bytes, at most ${LIMITS.entryBytesMax} are allowed`)
}

const orderError = (message: string): HivemindError => new HivemindError(errorOf('HIVE_WAL_ORDER', message))
const limitError = (message: string): HivemindError => new HivemindError(errorOf('HIVE_WAL_LIMIT', message))
const closedError = (): HivemindError => new HivemindError(errorOf('HIVE_WAL_CLOSED', 'the log was closed'))
