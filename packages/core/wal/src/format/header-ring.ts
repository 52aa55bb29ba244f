/**
 * The header ring of a segment: which records it confirms as durable, and how to repair it.
 *
 * Pure.
 */
import { decodeRecord, decodeSlot, encodeSlot, RING_AT, SLOT_BYTES, type Superblock, slotAt } from './format.ts'

/** The valid records of a segment file. */
export interface ParsedRecords {
  readonly file: Buffer
  readonly block: Superblock
  readonly seed: number
  /** Position of each record by ordinal; undefined for a corrupt one. */
  readonly positions: readonly number[]
  /** Ordinal and position of the next record. */
  readonly ordinal: number
  readonly position: number
}

/** Records at the end without a slot, which may not be durable; null if all have one. */
export function findUnconfirmed({
  file,
  block,
  seed,
  positions,
  ordinal,
  position
}: ParsedRecords): { readonly offset: number; readonly bytes: number } | null {
  let first = ordinal
  while (first > 0 && decodeSlot(file, slotAt(first - 1, block.ringSlots), seed)?.ordinal !== first - 1) first--
  const offset = positions[first]
  return offset === undefined ? null : { offset, bytes: position - offset }
}

/** The ring that matches the records; null if it is on disk already. */
export function repairedRing(records: ParsedRecords): Buffer | null {
  const { file, block, seed, positions, ordinal } = records
  const ring = Buffer.alloc(block.ringSlots * SLOT_BYTES)
  for (let nth = Math.max(0, ordinal - block.ringSlots); nth < ordinal; nth++) {
    const record = decodeRecord(file, positions[nth] ?? 0, seed)
    if (record === null) continue
    encodeSlot(ring, (nth % block.ringSlots) * SLOT_BYTES, seed, record, record.crc, record.chain, record.content)
  }
  return ring.equals(file.subarray(RING_AT, RING_AT + ring.length)) ? null : ring
}
