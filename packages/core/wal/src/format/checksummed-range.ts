/**
 * Reads all records that one checksum covers: a sealed segment, or the newest one up to its last copy of the state. If
 * the checksum matches, the records need no check of their own. docs/internals/wal-format.md
 *
 * Pure.
 */
import {
  type DecodedRecord,
  decodeRecord,
  decodeSlot,
  ENTRY,
  HEADER_BYTES,
  INDEX_AT,
  LENGTH_AT,
  RING_AT,
  readU64,
  recordBytes,
  recordsAt,
  SEAL,
  SLOT_BYTES,
  STATE,
  type Superblock,
  stateBytes,
  TRUNCATE,
  typeAt
} from './format.ts'
import { checksumAfter, checksumIn } from './segment-checksum.ts'

export interface ChecksummedRange {
  /** The record with the checksum: a seal, or a copy of the state. */
  readonly carrier: DecodedRecord
  readonly checksum: number
  /** The newest state record before the carrier. */
  readonly state: DecodedRecord | null
  /** Position of each entry after the base. */
  readonly offsets: number[]
  /** Position of each record by ordinal. */
  readonly positions: number[]
}

/**
 * Read a sealed segment.
 *
 * @param contentEnd - position after which there are only zeros
 * @returns null if the segment is not sealed or has changed since
 */
export function readSealedSegment(
  file: Buffer,
  block: Superblock,
  seed: number,
  contentEnd: number
): ChecksummedRange | null {
  const seal = findSeal(file, block, seed)
  const checksum = seal === null ? null : checksumIn(seal.payload)
  if (seal === null || checksum === null || contentEnd > seal.offset + recordBytes(seal.length)) return null
  const start = recordsAt(block.ringSlots)
  if (seal.offset < start || checksumAfter(0, file.subarray(start, seal.offset)) !== checksum) return null
  return listRecords(file, block, seed, seal, checksum)
}

/**
 * Read the part of a segment before its last copy of the state.
 *
 * @returns null if there is no copy, or the records before it have changed
 */
export function readCheckedPrefix(
  file: Buffer,
  block: Superblock,
  seed: number,
  contentEnd: number
): ChecksummedRange | null {
  const start = recordsAt(block.ringSlots)
  for (const at of findStates(file, start, contentEnd).toReversed()) {
    const copy = decodeRecord(file, at, seed)
    if (copy === null || copy.content === null) continue
    const checksum = checksumIn(copy.payload.subarray(stateBytes(copy.content)))
    if (checksum === null) continue
    return checksumAfter(0, file.subarray(start, at)) === checksum
      ? listRecords(file, block, seed, copy, checksum)
      : null
  }
  return null
}

/** Positions where states may be, according to record lengths that are not verified yet. */
function findStates(file: Buffer, start: number, contentEnd: number): readonly number[] {
  const states: number[] = []
  for (let at = start; at + HEADER_BYTES <= contentEnd;) {
    const length = file.readUInt32LE(at + LENGTH_AT)
    if (length > contentEnd - at) break
    if (typeAt(file, at) === STATE) states.push(at)
    at += recordBytes(length)
  }
  return states
}

/** Find the seal by its slot in the header ring. */
function findSeal(file: Buffer, { ringSlots }: Superblock, seed: number): DecodedRecord | null {
  for (let nth = 0; nth < ringSlots; nth++) {
    const at = RING_AT + nth * SLOT_BYTES
    if (typeAt(file, at) !== SEAL) continue
    const slot = decodeSlot(file, at, seed)
    if (slot === null || slot.ordinal % ringSlots !== nth) continue
    const record = decodeRecord(file, slot.offset, seed)
    if (record?.type === SEAL && record.ordinal === slot.ordinal) return record
  }
  return null
}

/** Go from record to record by their lengths, up to the carrier. */
function listRecords(
  file: Buffer,
  { base, ringSlots }: Superblock,
  seed: number,
  carrier: DecodedRecord,
  checksum: number
): ChecksummedRange | null {
  const [offsets, positions]: [number[], number[]] = [[], []]
  let at = recordsAt(ringSlots)
  let stateAt = -1
  while (at + HEADER_BYTES <= carrier.offset) {
    positions.push(at)
    const type = typeAt(file, at)
    if (type === ENTRY) offsets.push(at)
    else if (type === STATE) stateAt = at
    else if (type === TRUNCATE) offsets.length = readU64(file, at + INDEX_AT) - base.index - 1
    at += recordBytes(file.readUInt32LE(at + LENGTH_AT))
  }
  positions.push(carrier.offset)
  if (at !== carrier.offset || positions.length !== carrier.ordinal + 1) return null
  if (base.index + offsets.length !== carrier.index) return null
  return { carrier, checksum, state: stateAt === -1 ? null : decodeRecord(file, stateAt, seed), offsets, positions }
}
