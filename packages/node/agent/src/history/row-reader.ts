/** Reads applied entries as decoded rows, for the API. Limits in bytes bound each read, and all reads together. */
import { type Epoch, type Index, index as toIndex } from '@hivemind/base'
import type { NodeView } from '@hivemind/kernel'
import type { StoredEntry, Wal } from '@hivemind/wal'
import { decodeEnvelope, splitEnvelope } from '@hivemind/wire'
import PQueue from 'p-queue'
import { mapInSlices } from '../os/slices.ts'
import type { LogRow } from './log-rows.ts'

export const READ_BYTES_MAX = 8 * 1024 * 1024
/** Each read allocates its whole size before it begins, and the writer of the log needs one of Node's four threads. */
const READS_AT_ONCE = 2

export interface ReadOptions {
  /** The stored size of the entries; `READ_BYTES_MAX` by default. */
  readonly bytesMax?: number
  /** Read recent entries from the disk of this node too, and not from memory. */
  readonly fromDisk?: boolean
  /** Allow rows with `payloadJson`, which take far less time if their events are large. */
  readonly keepsPayloadText?: boolean
}

type Epochs = NodeView['epochs']

export class RowReader {
  readonly #wal: Pick<Wal, 'read' | 'readCached'>
  readonly #applied: () => Index
  readonly #epochs: () => Epochs
  /** Rows of recent entries, which several clients read; applied entries never change. */
  readonly #rows = new WeakMap<StoredEntry, LogRow>()
  readonly #diskReads = new PQueue({ concurrency: READS_AT_ONCE })

  constructor(wal: Pick<Wal, 'read' | 'readCached'>, applied: () => Index, epochs: () => Epochs) {
    this.#wal = wal
    this.#applied = applied
    this.#epochs = epochs
  }

  /** @throws {HivemindError} HIVE_LOG_COMPACTED */
  async read(from: Index, limit: number, options: ReadOptions = {}): Promise<readonly LogRow[]> {
    const { bytesMax = READ_BYTES_MAX, fromDisk = false, keepsPayloadText = false } = options
    const through = toIndex(Math.min(this.#applied(), from + limit - 1))
    if (from > through) return []
    const recent = fromDisk ? null : this.#wal.readCached(from, through)
    const entries =
      recent === null
        ? await this.#diskReads.add(() => this.#wal.read(from, through, bytesMax))
        : firstWithin(recent, bytesMax)
    return await mapInSlices(entries, entry => (keepsPayloadText ? this.#splitRowOf(entry) : this.#rowOf(entry)))
  }

  #rowOf(entry: StoredEntry): LogRow {
    const known = this.#rows.get(entry)
    if (known !== undefined) return known
    const row = { ...this.#headOf(entry), envelope: entry.kind === 'noop' ? null : decodeEnvelope(entry.payload) }
    this.#rows.set(entry, row)
    return row
  }

  #splitRowOf(entry: StoredEntry): LogRow {
    return { ...this.#headOf(entry), envelope: null, ...(entry.kind !== 'noop' && splitEnvelope(entry.payload)) }
  }

  #headOf({ index, term, kind, payload, chain }: StoredEntry): Omit<LogRow, 'envelope'> {
    const hash = Buffer.from(chain).toString('hex')
    return { index, term, kind, epoch: epochAt(this.#epochs(), index), hash, bytes: payload.length }
  }
}

/** At least one entry is returned. */
function firstWithin(entries: readonly StoredEntry[], bytesMax: number): readonly StoredEntry[] {
  let bytes = 0
  for (const [at, { payload }] of entries.entries()) {
    bytes += payload.length
    if (at > 0 && bytes > bytesMax) return entries.slice(0, at)
  }
  return entries
}

const epochAt = (epochs: Epochs, index: Index): Epoch =>
  epochs.findLast(change => change.index <= index)?.epoch ?? (0 as Epoch)
