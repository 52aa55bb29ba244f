/**
 * Encodes the records of one write: their bodies in a row, and their slots in the header ring.
 *
 * Pure.
 */

import type { ChainedEntries, EntryKind, LogEntry } from '../types.ts'
import {
  CHAIN_BYTES,
  ENTRY,
  encodeRecord,
  encodeSlot,
  HEADER_BYTES,
  type RecordFields,
  type RecordType,
  RING_AT,
  recordBytes,
  SEAL,
  SLOT_BYTES,
  STATE,
  type State,
  slotAt,
  stateBytes,
  TRUNCATE
} from './format.ts'
import { CHECKSUM_BYTES, checksumAfter } from './segment-checksum.ts'

/** Position of the next record in a segment, and what it refers to. */
export interface Cursor {
  readonly ordinal: number
  readonly position: number
  /** Checksum of the previous record. */
  readonly link: number
  /** Ordinal of the last record that changed the state. */
  readonly stateChange: number
  /** Ordinal of the newest state record, a change or a copy. */
  readonly stateRecord: number
  /** Checksum over all records so far, which the seal and copies of the state store. */
  readonly checksum: number
}

export interface Geometry {
  readonly seed: number
  readonly ringSlots: number
}

/** A record to write. */
export interface LogRecord {
  readonly type: RecordType
  readonly kind: EntryKind
  readonly index: number
  readonly term: number
  readonly commit: number
  /** Contains the chain hash after this record. */
  readonly chain: Uint8Array
  /** Position of the hash in `chain`; default 0. */
  readonly chainAt?: number
  readonly body: Uint8Array | State | null
  /** State records only: true for a change, false for a copy of the previous state. */
  readonly changes?: boolean
}

export interface Write {
  readonly at: number
  readonly bytes: Buffer
}

export interface Encoded {
  /** First the bodies, then one or two parts of the ring. */
  readonly writes: readonly Write[]
  /** Position of each record in the file. */
  readonly offsets: readonly number[]
  readonly cursor: Cursor
}

/** The last entry of the log. */
type EndOfLog = Pick<LogRecord, 'index' | 'term' | 'chain'>

export const stateRecord = ({ index, chain }: EndOfLog, state: State, commit: number, changes: boolean): LogRecord => ({
  type: STATE,
  kind: 'noop',
  index,
  term: state.term,
  commit,
  chain,
  body: state,
  changes
})

/** @param last - the last entry to keep */
export const truncateRecord = ({ index, term, chain }: EndOfLog, commit: number): LogRecord => ({
  type: TRUNCATE,
  kind: 'noop',
  index: index + 1,
  term,
  commit,
  chain,
  body: null
})

/** @param checksum - checksum over all previous records; null if there is no space for it */
export const sealRecord = (
  { index, term, chain }: EndOfLog,
  commit: number,
  checksum: Uint8Array | null
): LogRecord => ({ type: SEAL, kind: 'noop', index, term, commit, chain, body: checksum })

export function entryRecord({ entries, chains }: ChainedEntries, nth: number, commit: number): LogRecord {
  const { index, term, kind, payload } = entries[nth] as LogEntry
  return { type: ENTRY, kind, index, term, commit, chain: chains, chainAt: nth * CHAIN_BYTES, body: payload }
}

export const recordBytesOf = (body: LogRecord['body']): number => recordBytes(bodyBytes(body))

const bodyBytes = (body: LogRecord['body']): number =>
  body === null ? 0 : body instanceof Uint8Array ? body.length : stateBytes(body)

/** Copies of the state store a checksum from this record on. Checking fewer records one by one takes no time. */
const CHECKSUMS_FROM = 1_024

const hasChecksum = ({ changes }: LogRecord, ordinal: number): boolean => changes === false && ordinal >= CHECKSUMS_FROM

const payloadBytes = (record: LogRecord, ordinal: number): number =>
  bodyBytes(record.body) + (hasChecksum(record, ordinal) ? CHECKSUM_BYTES : 0)

/** The checksum over all records, including the first `bytes` of the current write. */
interface RunningChecksum {
  value: number
  bytes: number
}

function updateChecksum(checksum: RunningChecksum, bodies: Buffer, end: number): number {
  checksum.value = checksumAfter(checksum.value, bodies.subarray(checksum.bytes, end))
  checksum.bytes = end
  return checksum.value
}

/**
 * Encode records.
 *
 * @param allocate - returns a zeroed buffer, which is used until all writes are done
 */
export function encodeGroup(
  { seed, ringSlots }: Geometry,
  cursor: Cursor,
  records: readonly LogRecord[],
  allocate: (bytes: number) => Buffer = Buffer.alloc
): Encoded {
  const size = records.reduce((sum, record, nth) => sum + recordBytes(payloadBytes(record, cursor.ordinal + nth)), 0)
  const slotCount = Math.min(records.length, ringSlots)
  const buffer = allocate(size + slotCount * SLOT_BYTES)
  const bodies = buffer.subarray(0, size)
  const slots = buffer.subarray(size)
  const offsets: number[] = []
  const checksum: RunningChecksum = { value: cursor.checksum, bytes: 0 }
  let { link, stateChange, stateRecord, position } = cursor
  for (let nth = 0; nth < records.length; nth++) {
    const record = records[nth] as LogRecord
    const { type, kind, index, term, commit, body, chain, chainAt = 0 } = record
    const ordinal = cursor.ordinal + nth
    if (type === STATE) stateRecord = ordinal
    if (record.changes === true) stateChange = ordinal
    const length = payloadBytes(record, ordinal)
    const fields: RecordFields = {
      ordinal,
      offset: position,
      length,
      link,
      type,
      kind,
      state: stateChange,
      index,
      term,
      commit
    }
    const at = position - cursor.position
    if (hasChecksum(record, ordinal))
      bodies.writeUInt32LE(updateChecksum(checksum, bodies, at), at + HEADER_BYTES + bodyBytes(body))
    link = encodeRecord(bodies, at, seed, fields, chain, body, chainAt)
    const slot = nth - (records.length - slotCount)
    const content = body === null || body instanceof Uint8Array ? null : body
    if (slot >= 0) encodeSlot(slots, slot * SLOT_BYTES, seed, fields, link, chain, content, chainAt)
    offsets.push(position)
    position += recordBytes(length)
  }
  const ordinal = cursor.ordinal + records.length
  return {
    writes: [{ at: cursor.position, bytes: bodies }, ...ringWrites(slots, ordinal - slotCount, ringSlots)],
    offsets,
    cursor: {
      ordinal,
      position,
      link,
      stateChange,
      stateRecord,
      checksum: updateChecksum(checksum, bodies, bodies.length)
    }
  }
}

/** The ring wraps at most once, because at most one slot for each place is written. */
function ringWrites(slots: Buffer, firstOrdinal: number, ringSlots: number): Write[] {
  if (slots.length === 0) return []
  const untilEnd = (ringSlots - (firstOrdinal % ringSlots)) * SLOT_BYTES
  const first = { at: slotAt(firstOrdinal, ringSlots), bytes: slots.subarray(0, untilEnd) }
  return slots.length <= untilEnd ? [first] : [first, { at: RING_AT, bytes: slots.subarray(untilEnd) }]
}
