/**
 * Writes appends in order. Those that wait at the same time share one write and one fdatasync (group commit).
 *
 * After a failed write or sync nothing is written any more: what the disk holds is unknown.
 */
import { HivemindError, type Index, invariant } from '@hivemind/base'
import { type Disk, writeDurably } from '../disk.ts'
import { DiskSpace, ignoreFull, isFullError } from '../disk-space.ts'
import { errorOf } from '../errors.ts'
import { NO_CHAINS } from '../format/chain.ts'
import { ENTRY, recordsAt, type State, TRUNCATE } from '../format/format.ts'
import { type Cursor, encodeGroup, type LogRecord, sealRecord, type Write } from '../format/record-encoder.ts'
import { checksumBytes } from '../format/segment-checksum.ts'
import type { OpenedLog, Sizes } from '../recovery.ts'
import { eraseTornTail, fileBytesFor, removeSegments, type Segment, startSegment, takeVoided } from '../segment.ts'
import type { Base, ChainedEntries } from '../types.ts'
import { afterPendingCallbacks, GroupCommitDelay } from './group-commit-delay.ts'
import { Preallocation } from './preallocation.ts'
import { WriteBuffer } from './write-buffer.ts'
import {
  bytesOf,
  changesLog,
  countFitting,
  type MaintenanceJob,
  type PendingAppend,
  planWrite,
  type QueuedJob,
  RESERVE_BYTES,
  SEAL_BYTES,
  stateAfter
} from './write-plan.ts'

const LOG_NEEDS = 'the next records of the log'

export interface WriterOptions {
  /** These entries are durable now. */
  readonly onDurable: (entries: ChainedEntries) => void
  /** All pending appends were rejected, and the log ends here. */
  readonly onReset: (last: Base) => void
  /** The disk became full, or with null: there is space again. */
  readonly onFull: (error: HivemindError | null) => void
  readonly waitsForSpace: boolean
}

export class Writer {
  readonly segments: Segment[]
  #cursor: Cursor
  #state: State
  #last: Base
  #commit = 0
  /** Position up to which a failed write may have left bytes after the last record; 0 if there are none. */
  #leftoverEnd: number
  readonly #buffer = new WriteBuffer()
  /**
   * Part of a segment after which the next one is preallocated. It differs between nodes, because their segments fill
   * up at the same time: a quorum of disks is then never busy with it.
   */
  readonly #preallocateAt: number
  #failure: HivemindError | null = null
  #running: Promise<void> | null = null
  readonly #space: DiskSpace
  readonly #preallocation: Preallocation
  readonly #delay = new GroupCommitDelay()
  readonly #queue: QueuedJob[] = []
  readonly #disk: Disk
  readonly #sizes: Sizes
  readonly #options: WriterOptions

  constructor(disk: Disk, sizes: Sizes, opened: OpenedLog, options: WriterOptions) {
    this.#disk = disk
    this.#sizes = sizes
    this.#options = options
    this.segments = opened.segments
    this.#cursor = opened.cursor
    this.#state = opened.state
    this.#last = opened.last
    this.#commit = opened.restored.commit
    this.#leftoverEnd = opened.leftoverEnd
    this.#preallocateAt = 1 / 4 + (sizes.owner[0] ?? 0) / 512
    this.#space = new DiskSpace({ ...options, freeSpace: () => this.#freeSpace() })
    this.#preallocation = new Preallocation(disk, this.#space, sizes.segmentBytes)
  }

  /** The error that stopped the log; null while it works. */
  get failure(): HivemindError | null {
    return this.#failure
  }

  /** Why appends wait; null unless the disk is full. */
  get full(): HivemindError | null {
    return this.#space.full
  }

  /** @param delayable - whether the job may wait a moment for others, to share their sync */
  submit(job: PendingAppend | MaintenanceJob, delayable = false): Promise<void> {
    if (this.#failure !== null) return Promise.reject(this.#failure)
    return new Promise((resolve, reject) => {
      this.#queue.push({ job, resolve, reject })
      this.#running ??= this.#start(delayable)
      if (!delayable) this.#delay.end()
    })
  }

  async #start(delayable: boolean): Promise<void> {
    if (delayable) await this.#delay.wait()
    // A leader appends and sends in the same moment: messages go first, because they take longer.
    await afterPendingCallbacks()
    await this.#run()
  }

  /** Resolves when the queue is empty and all files are closed. */
  async close(): Promise<void> {
    this.#space.stopWaiting()
    this.#delay.end()
    await this.#running
    await this.#preallocation.release()
    for (const segment of this.segments) {
      await Promise.allSettled(segment.reads)
      await segment.file.close()
    }
  }

  sizeBytes(): number {
    return this.segments.reduce((sum, segment) => sum + segment.fileBytes, this.#preallocation.bytes)
  }

  roomBytes(freeBytes: number): number {
    const { segmentBytes } = this.#sizes
    // A segment is allocated only while another one would fit.
    const segments = Math.max(0, Math.floor(freeBytes / segmentBytes) - 1)
    return this.#active.fileBytes - this.#cursor.position + this.#preallocation.bytes + segments * segmentBytes
  }

  /** Delete all entries and continue after `base`. Only for maintenance jobs. */
  async restartAt(base: Base): Promise<void> {
    const old = this.segments.slice()
    await this.#rotate(base, this.#state, 0, true)
    this.#commit = base.index
    this.segments.splice(0, old.length)
    await removeSegments(this.#disk, old, this.#space)
  }

  /** Delete sealed segments that are completely below an index. Only for maintenance jobs. */
  async dropBefore(index: Index): Promise<void> {
    let count = 0
    while (count < this.segments.length - 1 && (this.segments[count + 1]?.base.index ?? index) < index) count++
    await removeSegments(this.#disk, this.segments.splice(0, count), this.#space)
  }

  /** An open log always has a segment. */
  get #active(): Segment {
    return this.segments.at(-1) as Segment
  }

  async #run(): Promise<void> {
    while (this.#queue.length > 0) {
      try {
        if (this.#queue[0]?.job.type === 'maintenance') await this.#runMaintenance()
        else await this.#writeGroup()
      } catch (error) {
        this.#rejectAll(error)
      }
    }
    this.#running = null
  }

  /** Reject all pending jobs. The log remains usable after HIVE_WAL_FULL, but not after any other error. */
  #rejectAll(cause: unknown): void {
    const isFull = isFullError(cause)
    const error = isFull
      ? cause
      : new HivemindError(errorOf('HIVE_WAL_FAILED', `the log on disk failed: ${String(cause)}`), { cause })
    if (!isFull) this.#failure = error
    this.#options.onReset(this.#last)
    for (const { reject } of this.#queue.splice(0)) reject(error)
  }

  async #runMaintenance(): Promise<void> {
    const [queued] = this.#queue
    if (queued?.job.type !== 'maintenance') return
    await queued.job.perform()
    this.#queue.shift()
    queued.resolve()
  }

  /**
   * While an append waits for space, delete the preallocated file, and run the jobs behind it that only delete files.
   */
  async #freeSpace(): Promise<void> {
    await this.#preallocation.release()
    if (this.#queue[0]?.job.type !== 'append') return
    for (const queued of this.#queue.filter(({ job }) => job.type === 'maintenance' && job.freesSpace === true)) {
      if (queued.job.type === 'maintenance') await queued.job.perform()
      this.#queue.splice(this.#queue.indexOf(queued), 1)
      queued.resolve()
    }
  }

  async #writeGroup(): Promise<void> {
    const first = this.#queue[0]?.job
    if (first?.type !== 'append') return
    if (first.truncateTo !== null && first.truncateTo.index < this.#active.base.index) await this.#rotateFor(first)
    if (changesLog(first) && stateAfter(this.#state, first) !== this.#state) await this.#writeStateFirst(first)
    let count = this.#countFitting()
    if (count === 0) {
      await this.#rotateFor(first)
      count = this.#countFitting()
      invariant(count > 0, 'a new segment has room for the batch it was made for')
    }
    const group = this.#queue.slice(0, count)
    await this.#write(group.map(({ job }) => job).filter(job => job.type === 'append'))
    this.#queue.splice(0, count)
    for (const { resolve } of group) resolve()
    const start = recordsAt(this.#active.ringSlots)
    const preallocateAt = start + (this.#active.fileBytes - start) * this.#preallocateAt
    if (this.#cursor.position >= preallocateAt) this.#preallocation.start()
  }

  #countFitting(): number {
    const { fileBytes, base } = this.#active
    const jobs = this.#queue.map(({ job }) => job)
    return countFitting(jobs, fileBytes - this.#cursor.position, base, this.#state, this.#sizes.ringSlots)
  }

  /**
   * Write and sync the state of an append before its entries. If both were in one torn write, the entries could survive
   * without the state, which looks like a corrupt vote (amnesia) although it was only a power cut. The commit index
   * belongs to the entries: written with the state, it could cover entries that the append truncates.
   */
  async #writeStateFirst(job: PendingAppend): Promise<void> {
    const stateOnly: PendingAppend = {
      ...job,
      truncateTo: null,
      chains: NO_CHAINS,
      entries: [],
      commit: 0,
      last: this.#last
    }
    const bytes = bytesOf(stateOnly.entries, this.#sizes.ringSlots)
    if (bytes > this.#active.fileBytes - this.#cursor.position - SEAL_BYTES) await this.#rotateFor(job)
    else await this.#write([stateOnly])
    job.hard = null
    job.repaired = false
  }

  async #write(jobs: readonly PendingAppend[]): Promise<void> {
    const before = { state: this.#state, last: this.#last, commit: this.#commit }
    const { records, state, last, commit } = planWrite(jobs, before, this.#cursor, this.#sizes.ringSlots)
    if (records.length > 0) await this.#writeRecords(records)
    this.#state = state
    this.#commit = commit
    this.#last = last
    for (const job of jobs) this.#options.onDurable(job)
  }

  async #writeRecords(records: readonly LogRecord[]): Promise<void> {
    const active = this.#active
    const { writes, offsets, cursor } = encodeGroup(active, this.#cursor, records, bytes => this.#buffer.zeros(bytes))
    const [bodies, ...slots] = writes
    // Slots are written after the sync, so that each one proves that its record is durable. They become durable with
    // the next sync. If the log is closed while they wait for space, recovery writes them.
    for (const slot of await this.#writeAndSync([bodies as Write], cursor.position, slots))
      await this.#space.retry(LOG_NEEDS, () => active.file.write(slot.bytes, slot.at)).catch(ignoreFull)
    for (const [nth, { type, index }] of records.entries()) {
      if (type === TRUNCATE) active.offsets.length = index - active.base.index - 1
      if (type === ENTRY) active.offsets.push(offsets[nth] as number)
    }
    this.#cursor = cursor
    active.end = cursor.position
  }

  /**
   * Write to the active segment and sync it, again from the beginning if there is no space. Bytes that an earlier
   * failed write left are erased, because they may look like records.
   *
   * @param end - position after the last record
   * @returns the slots, unless the file has written them too
   */
  async #writeAndSync(writes: readonly Write[], end: number, slots: Write[] = []): Promise<readonly Write[]> {
    const active = this.#active
    const offset = this.#cursor.position
    const leftover = Math.max(0, this.#leftoverEnd - end)
    const all = leftover === 0 ? writes : [...writes, { bytes: Buffer.alloc(leftover), at: end }]
    try {
      const left = await this.#space.retry(LOG_NEEDS, () => writeDurably(active.file, all, slots))
      this.#leftoverEnd = 0
      return left
    } catch (error) {
      const bytes = end + leftover - offset
      if (isFullError(error)) this.#leftoverEnd = await eraseTornTail(active, { offset, bytes })
      throw error
    }
  }

  /**
   * Start a new segment with space for an append; it takes over the state of the append. If the append truncates the
   * log, the base of the new segment does that, and segments above the base are deleted.
   */
  async #rotateFor(job: PendingAppend): Promise<void> {
    const base = job.truncateTo ?? this.#last
    await this.#rotate(base, stateAfter(this.#state, job), bytesOf(job.entries, this.#sizes.ringSlots), false)
    job.truncateTo = null
    await removeSegments(this.#disk, takeVoided(this.segments, base), this.#space)
  }

  /** Start the next segment, then seal the old one. @throws {HIVE_WAL_FULL} */
  async #rotate(base: Base, state: State, bytes: number, supersedes: boolean): Promise<void> {
    const old = this.#active
    const { owner, ringSlots } = this.#sizes
    const { file, fileBytes } = await this.#preallocation.take(fileBytesFor(bytes + RESERVE_BYTES, ringSlots))
    const superblock = { sequence: old.sequence + 1, base, owner, ringSlots, fileBytes, supersedes }
    const { segment, cursor } = await startSegment(this.#disk, file, superblock, state, this.#space)
    // A segment that an earlier release wrote may only have space for a seal without a checksum.
    const isShort = old.fileBytes - this.#cursor.position < SEAL_BYTES
    const checksum = isShort ? null : checksumBytes(this.#cursor.checksum)
    const sealed = encodeGroup(old, this.#cursor, [sealRecord(this.#last, this.#commit, checksum)])
    // A missing seal is valid: the base of the new segment proves that it continues the log.
    await this.#writeAndSync(sealed.writes, sealed.cursor.position).catch(ignoreFull)
    this.#leftoverEnd = 0
    this.segments.push(segment)
    this.#cursor = cursor
    this.#state = state
    this.#last = base
  }
}
