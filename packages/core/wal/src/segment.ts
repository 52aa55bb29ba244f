/**
 * Segment files: creating, repairing and deleting them.
 */
import { type Disk, type DiskFile, isFull, noSpaceError } from './disk.ts'
import { noRetry, type SpaceRetry } from './disk-space.ts'
import {
  encodeSuperblock,
  RING_AT,
  recordBytes,
  recordsAt,
  type State,
  SUPERBLOCK_AT,
  type Superblock,
  segmentSeed
} from './format/format.ts'
import { type Cursor, encodeGroup, stateRecord } from './format/record-encoder.ts'
import type { ParsedSegment } from './format/segment-parser.ts'
import type { Base } from './types.ts'

/** Name of the preallocated file for the next segment. It has only zeros, and is deleted when the log is opened. */
export const PREALLOCATED_NAME = 'prepared.next'
const CHUNK_BYTES = 1024 * 1024

export interface Segment {
  readonly sequence: number
  readonly name: string
  readonly file: DiskFile
  readonly base: Base
  readonly seed: number
  readonly ringSlots: number
  readonly fileBytes: number
  /** Position of each entry after the base, without truncated ones and those that a later segment replaces. */
  readonly offsets: number[]
  /** Position after the last record. */
  end: number
  /** Running reads. The file is closed after them. */
  readonly reads: Set<Promise<unknown>>
}

export const segmentName = (sequence: number): string => `${String(sequence).padStart(16, '0')}.wal`

/** @returns the sequence number in the name of a segment; null for other files */
export function sequenceOf(name: string): number | null {
  return /^\d{16}\.wal$/.test(name) ? Number(name.slice(0, 16)) : null
}

export const lastIndexOf = (segment: Pick<Segment, 'base' | 'offsets'>): number =>
  segment.base.index + segment.offsets.length

/** Size of a segment for `bytes` of records after the first state record. */
export const fileBytesFor = (bytes: number, ringSlots: number): number =>
  recordsAt(ringSlots) + recordBytes(128) + bytes

/**
 * Create a file of zeros and sync it, so that later writes change no metadata.
 *
 * @param spareBytes - space that must remain free for other files of the agent
 * @param inSteps - sync after each chunk: a single large sync would delay those of the log
 * @throws ENOSPC, and leaves no file
 */
export async function preallocateFile(
  disk: Disk,
  name: string,
  fileBytes: number,
  spareBytes = 0,
  inSteps = false
): Promise<DiskFile> {
  const free = await disk.free()
  if (free < fileBytes + spareBytes) throw noSpaceError(`${free} bytes are free, ${fileBytes + spareBytes} are needed`)
  const file = await disk.create(name)
  try {
    const zeros = Buffer.alloc(Math.min(CHUNK_BYTES, fileBytes))
    for (let at = 0; at < fileBytes; at += CHUNK_BYTES) {
      await file.write(zeros.subarray(0, fileBytes - at), at)
      if (inSteps) await file.sync()
    }
    if (!inSteps) await file.sync()
    return file
  } catch (error) {
    await file.close()
    await disk.remove(name)
    throw error
  }
}

/**
 * Turn a preallocated file into a segment. It gets its name when its superblock and first state record are durable.
 */
export async function startSegment(
  disk: Disk,
  file: DiskFile,
  block: Superblock,
  state: State,
  space: SpaceRetry = noRetry
): Promise<{ segment: Segment; cursor: Cursor }> {
  const { sequence, base, ringSlots, fileBytes } = block
  const seed = segmentSeed(block.owner, sequence)
  const start: Cursor = {
    ordinal: 0,
    position: recordsAt(ringSlots),
    link: 0,
    stateChange: 0,
    stateRecord: 0,
    checksum: 0
  }
  const { cursor, writes } = encodeGroup({ seed, ringSlots }, start, [stateRecord(base, state, 0, true)])
  const superblock = encodeSuperblock(block)
  const name = segmentName(sequence)
  await space.retry('the next segment of the log', async () => {
    for (const at of SUPERBLOCK_AT) await file.write(superblock, at)
    for (const write of writes) await file.write(write.bytes, write.at)
    await file.sync()
  })
  await space.retry('the next segment of the log', () => disk.rename(PREALLOCATED_NAME, name))
  await disk.syncDirectory()
  const segment: Segment = {
    sequence,
    name,
    file,
    base,
    seed,
    ringSlots,
    fileBytes,
    offsets: [],
    end: cursor.position,
    reads: new Set()
  }
  return { segment, cursor }
}

/**
 * Overwrite a torn write with zeros.
 *
 * @returns 0, or the end of the torn write if there is no space: then it must be erased before the next write
 */
export async function eraseTornTail(
  { file }: Segment,
  { offset, bytes }: NonNullable<ParsedSegment['torn']>
): Promise<number> {
  try {
    await file.write(Buffer.alloc(bytes), offset)
    return 0
  } catch (error) {
    if (!isFull(error)) throw error
    return offset + bytes
  }
}

/**
 * Write records again that may be in the page cache only. After a failed sync the kernel marks their pages as clean,
 * and the next sync would skip them (Rebello et al., ATC 2020).
 */
export async function rewriteUnconfirmed({ file }: Segment, unconfirmed: ParsedSegment['unconfirmed']): Promise<void> {
  if (unconfirmed === null) return
  const bytes = Buffer.alloc(unconfirmed.bytes)
  await file.write(bytes.subarray(0, await file.read(bytes, unconfirmed.offset)), unconfirmed.offset)
}

/**
 * Repair the header ring and the superblock, which only have second copies, so a full disk does not matter. The records
 * must be durable already: a slot without its record, which a power cut could leave, looks like lost entries.
 */
export async function repairHeader(
  { file }: Segment,
  { superblock, corruptCopies, ring }: ParsedSegment
): Promise<void> {
  if (ring === null && corruptCopies.length === 0) return
  try {
    if (ring !== null) await file.write(ring, RING_AT)
    for (const at of corruptCopies) await file.write(encodeSuperblock(superblock), at)
  } catch (error) {
    if (!isFull(error)) throw error
  }
  await file.sync()
}

/** Remove segments from the list that the last one, which begins after `base`, makes void. */
export function takeVoided(segments: Segment[], base: Base): readonly Segment[] {
  const kept = segments.findIndex((segment, nth) => nth > 0 && segment.base.index >= base.index)
  const voided = segments.splice(kept, segments.length - 1 - kept)
  const before = segments.at(-2)
  if (before !== undefined) before.offsets.length = Math.min(before.offsets.length, base.index - before.base.index)
  return voided
}

/** Close and delete segments. The oldest goes first, so that a crash leaves no gap. */
export async function removeSegments(
  disk: Disk,
  segments: readonly Segment[],
  space: SpaceRetry = noRetry
): Promise<void> {
  for (const segment of segments) {
    await Promise.allSettled(segment.reads)
    await segment.file.close()
    await space.retry(`deleting ${segment.name}`, () => disk.remove(segment.name))
    await disk.syncDirectory()
  }
}
