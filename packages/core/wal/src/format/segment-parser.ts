/**
 * Parses a segment file and decides which of its records can be trusted.
 *
 * Pure. Source: protocol-aware recovery (Alagappan et al., FAST 2018). If the header slot and the body of a record are
 * missing, its write was torn; if only the body is missing, it may have been acknowledged.
 */
import type { Index, Term } from '@hivemind/base'
import type { Base } from '../types.ts'
import { chainAfter, sameChain } from './chain.ts'
import { readCheckedPrefix, readSealedSegment } from './checksummed-range.ts'
import {
  contentEnd,
  type DecodedRecord,
  decodeRecord,
  decodeSlot,
  decodeSuperblock,
  ENTRY,
  RING_AT,
  recordBytes,
  recordsAt,
  SEAL,
  SLOT_BYTES,
  type Slot,
  type State,
  SUPERBLOCK_AT,
  type Superblock,
  segmentSeed,
  slotAt,
  TRUNCATE
} from './format.ts'
import { findUnconfirmed, repairedRing } from './header-ring.ts'
import type { Cursor } from './record-encoder.ts'
import { checksumAfter } from './segment-checksum.ts'

/** Entries that the segment held, or may have held, and that cannot be read. */
export interface LostEntries {
  readonly through: number
  readonly term: number
}

export interface ParsedSegment {
  readonly superblock: Superblock
  /** Positions of corrupt copies of the superblock. */
  readonly corruptCopies: readonly number[]
  /** Position of each entry after the base. */
  readonly offsets: readonly number[]
  readonly last: Base
  /** The newest readable state, from a record or its slot; null if there is none. */
  readonly state: State | null
  /** A newer state than `state` was written and cannot be read. */
  readonly isStateLost: boolean
  /** There is no valid record, although the first one was durable before the file got its name. */
  readonly isEmpty: boolean
  readonly commit: number
  /** The segment has a seal, so there is or was a newer one. */
  readonly isSealed: boolean
  readonly lost: LostEntries | null
  /** Durable data is corrupt, even if all of it was restored from second copies. */
  readonly isCorrupt: boolean
  /** Bytes after the last record: the rest of a torn write. */
  readonly torn: { readonly offset: number; readonly bytes: number } | null
  /** Records without a slot: they may be in the page cache only. */
  readonly unconfirmed: { readonly offset: number; readonly bytes: number } | null
  /** The repaired header ring; null if the one on disk is right. */
  readonly ring: Buffer | null
  readonly cursor: Cursor
}

export type ParseFailure = 'unreadable' | 'version' | 'foreign'

interface ParserState {
  readonly file: Buffer
  /** Position after which there are only zeros. */
  readonly contentEnd: number
  readonly block: Superblock
  readonly seed: number
  offsets: number[]
  /** Position of each valid record by ordinal; undefined for a corrupt one. */
  positions: number[]
  last: Base
  /** Ordinal of the newest readable state record, changes and copies; -1 if there is none. */
  latestState: number
  state: State | null
  /** Highest ordinal of a state change that any record or slot refers to. */
  latestChange: number
  commit: number
  isSealed: boolean
  isCorrupt: boolean
  ordinal: number
  position: number
  link: number
  /** The checksum over all records before a position. */
  checksum: { readonly position: number; readonly value: number }
}

/**
 * Parse a segment file.
 *
 * @param sequence - sequence number in the file name, which the superblock must repeat
 * @param owner - SHA-256 of the identity that opens the log
 * @param end - position after which there are only zeros
 */
export function parseSegment(
  all: Buffer,
  sequence: number,
  owner: Uint8Array,
  end = all.length
): ParsedSegment | ParseFailure {
  const copies = SUPERBLOCK_AT.map(at => decodeSuperblock(all, at))
  const block = copies.find((copy): copy is Superblock => copy !== null && copy !== 'version')
  if (block === undefined) return copies.includes('version') ? 'version' : 'unreadable'
  if (block.owner.some((byte, at) => byte !== owner[at])) return 'foreign'
  if (block.sequence !== sequence) return 'unreadable'
  const short = all.length < block.fileBytes
  const file = short ? Buffer.concat([all], block.fileBytes) : all.subarray(0, block.fileBytes)
  const start = recordsAt(block.ringSlots)
  const parser: ParserState = {
    file,
    contentEnd: contentEnd(file.subarray(0, end)),
    block,
    seed: segmentSeed(owner, sequence),
    offsets: [],
    positions: [],
    last: block.base,
    latestState: -1,
    state: null,
    latestChange: -1,
    commit: 0,
    isSealed: false,
    isCorrupt: short,
    ordinal: 0,
    position: start,
    link: 0,
    checksum: { position: start, value: 0 }
  }
  readChecksummed(parser)
  if (!parser.isSealed) while (readNext(parser) || readFromSlot(parser) || skipDamage(parser));
  const lost = findLostEntries(parser)
  const tornBytes = lost === null ? Math.max(0, parser.contentEnd - parser.position) : 0
  return {
    superblock: block,
    corruptCopies: SUPERBLOCK_AT.filter((_, nth) => copies[nth] === null),
    offsets: parser.offsets,
    state: parser.state,
    last: { ...parser.last, chain: Uint8Array.from(parser.last.chain) },
    isStateLost: parser.latestChange > parser.latestState,
    isEmpty: parser.positions.length === 0,
    commit: parser.commit,
    isSealed: parser.isSealed,
    lost,
    isCorrupt: parser.isCorrupt || lost !== null,
    torn: tornBytes === 0 ? null : { offset: parser.position, bytes: tornBytes },
    unconfirmed: findUnconfirmed(parser),
    ring: lost === null && !parser.isCorrupt && !parser.isSealed ? repairedRing(parser) : null,
    cursor: cursorOf(parser)
  }
}

/** Where the next record goes. A sealed segment gets none, so its checksum is not computed. */
function cursorOf({
  file,
  isSealed,
  ordinal,
  position,
  link,
  latestChange,
  latestState,
  checksum
}: ParserState): Cursor {
  return {
    ordinal,
    position,
    link,
    stateChange: Math.max(0, latestChange),
    stateRecord: Math.max(0, latestState),
    checksum: isSealed ? 0 : checksumAfter(checksum.value, file.subarray(checksum.position, position))
  }
}

/** Read all records that one checksum covers: a sealed segment, or the part before the last copy of the state. */
function readChecksummed(parser: ParserState): void {
  const { file, block, seed, contentEnd } = parser
  const range = readSealedSegment(file, block, seed, contentEnd) ?? readCheckedPrefix(file, block, seed, contentEnd)
  if (range === null) return
  const { carrier, checksum, state, offsets, positions } = range
  if (state !== null) readMetadata(parser, state)
  readMetadata(parser, carrier)
  parser.offsets = offsets
  parser.positions = positions
  parser.last = pointAt(parser, carrier.index)
  parser.ordinal = carrier.ordinal + 1
  parser.position = carrier.offset + recordBytes(carrier.length)
  parser.link = carrier.crc
  parser.checksum = { position: carrier.offset, value: checksum }
}

/** Read the record at the current position if it is valid and continues the previous one. */
function readNext(parser: ParserState): boolean {
  const record = decodeRecord(parser.file, parser.position, parser.seed)
  if (record === null || record.ordinal !== parser.ordinal || record.link !== parser.link) return false
  if (!continuesLog(parser, record)) return false
  addRecord(parser, record)
  return true
}

/** Replace a corrupt record by its slot, which has a second copy of everything but the payload of an entry. */
function readFromSlot(parser: ParserState): boolean {
  const { file, block, seed, ordinal } = parser
  const slot = decodeSlot(file, slotAt(ordinal, block.ringSlots), seed)
  if (slot === null || slot.ordinal !== ordinal || slot.offset !== parser.position || slot.type === ENTRY) return false
  if (slot.type === TRUNCATE) {
    if (slot.index <= block.base.index || slot.index > parser.last.index) return false
    truncate(parser, slot.index - 1)
  } else if (slot.index !== parser.last.index) return false
  readMetadata(parser, slot)
  parser.isCorrupt = true
  parser.ordinal++
  parser.position += recordBytes(slot.length)
  parser.link = slot.link
  return true
}

/**
 * Continue after corrupt records if the chain hash of a later one continues the log: the records between held nothing
 * that still matters. A lost state is noticed by the ordinals that later records refer to.
 */
function skipDamage(parser: ParserState): boolean {
  const next = findContinuation(parser)
  if (next === null) return false
  const before = indexBefore(next)
  for (let ordinal = parser.ordinal; ordinal < next.ordinal; ordinal++) {
    const slot = decodeSlot(parser.file, slotAt(ordinal, parser.block.ringSlots), parser.seed)
    if (slot?.ordinal === ordinal) readMetadata(parser, slot)
  }
  if (before < parser.last.index) truncate(parser, before)
  parser.isCorrupt = true
  parser.ordinal = next.ordinal
  parser.position = next.offset
  parser.link = next.link
  return true
}

function findContinuation(parser: ParserState): DecodedRecord | null {
  for (const record of findRecords(parser, parser.position)) {
    if (record.ordinal > parser.ordinal && continuesAfterDamage(parser, record)) return record
  }
  return null
}

/** Whether a record after corrupt ones continues the log from an entry that was read. */
function continuesAfterDamage(parser: ParserState, record: DecodedRecord): boolean {
  const before = indexBefore(record)
  if (before < parser.block.base.index || before > parser.last.index) return false
  const point = pointAt(parser, before)
  return sameChain(record.type === ENTRY ? chainAfter(point.chain, record) : point.chain, record.chain)
}

const indexBefore = (record: DecodedRecord): number =>
  record.type === ENTRY || record.type === TRUNCATE ? record.index - 1 : record.index

function continuesLog(parser: ParserState, record: DecodedRecord): boolean {
  const { last, block } = parser
  switch (record.type) {
    case ENTRY:
      return (
        record.index === last.index + 1 &&
        record.term >= last.term &&
        sameChain(chainAfter(last.chain, record), record.chain)
      )
    case TRUNCATE:
      return (
        record.index > block.base.index &&
        record.index <= last.index &&
        sameChain(pointAt(parser, record.index - 1).chain, record.chain)
      )
    default:
      return record.index === last.index && sameChain(last.chain, record.chain)
  }
}

function addRecord(parser: ParserState, record: DecodedRecord): void {
  readMetadata(parser, record)
  if (record.type === ENTRY) {
    parser.offsets.push(record.offset)
    parser.last = { index: record.index as Index, term: record.term as Term, chain: record.chain }
  } else if (record.type === TRUNCATE) truncate(parser, record.index - 1)
  parser.positions[record.ordinal] = record.offset
  parser.ordinal = record.ordinal + 1
  parser.position = record.offset + recordBytes(record.length)
  parser.link = record.crc
}

/** Take over the state, commit index and seal from a record or slot. */
function readMetadata(parser: ParserState, record: DecodedRecord | Slot): void {
  parser.latestChange = Math.max(parser.latestChange, record.state)
  parser.commit = Math.max(parser.commit, record.commit)
  if (record.type === SEAL) parser.isSealed = true
  if (record.content !== null && record.ordinal > parser.latestState) {
    parser.latestState = record.ordinal
    parser.state = record.content
  }
}

function truncate(parser: ParserState, through: number): void {
  const point = pointAt(parser, through)
  parser.offsets.length = through - parser.block.base.index
  parser.last = point
}

function pointAt(parser: ParserState, index: number): Base {
  const { file, block, offsets } = parser
  const offset = offsets[index - block.base.index - 1]
  if (offset === undefined) return block.base
  const record = decodeRecord(file, offset, parser.seed)
  return record === null ? block.base : { index: index as Index, term: record.term as Term, chain: record.chain }
}

/** Valid records from a position on, searched at every possible offset. */
function* findRecords(parser: ParserState, from: number): Generator<DecodedRecord, undefined> {
  const { file, seed, contentEnd } = parser
  for (let at = from; at < contentEnd; at += 8) {
    const record = decodeRecord(file, at, seed)
    if (record === null) continue
    yield record
    at += recordBytes(record.length) - 8
  }
  return undefined
}

/**
 * Entries that were durable and cannot be read. Only a slot proves that, because it is written after the sync of its
 * record. Valid records behind corrupt ones prove nothing: they may be part of one torn write.
 */
function findLostEntries(parser: ParserState): LostEntries | null {
  const { file, block, seed, ordinal } = parser
  let newest: DecodedRecord | Slot | null = null
  let through = 0
  const add = (record: DecodedRecord | Slot): void => {
    if (record.ordinal < ordinal) return
    // Its commit index may cover entries that replaced ours, if the truncation is among the corrupt records.
    readMetadata(parser, { ...record, commit: 0 })
    if (newest === null || record.ordinal > newest.ordinal) newest = record
    through = Math.max(through, record.type === TRUNCATE ? record.index - 1 : record.index)
  }
  for (let nth = 0; nth < block.ringSlots; nth++) {
    const slot = decodeSlot(file, RING_AT + nth * SLOT_BYTES, seed)
    if (slot !== null && slot.ordinal % block.ringSlots === nth) add(slot)
  }
  if (newest === null) return null
  for (const record of findRecords(parser, parser.position)) add(record)
  const { term } = newest as DecodedRecord | Slot
  return { through: Math.max(through, parser.last.index + 1), term: Math.max(term, parser.last.term) }
}
