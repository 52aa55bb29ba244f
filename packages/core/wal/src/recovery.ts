/**
 * Log recovery: reads all segments, decides what can be trusted, and continues the log there.
 *
 * Nothing is written until all segments are read. A crash before the new repair mark is durable finds the same damage
 * again.
 */
import { createHash } from 'node:crypto'
import { HivemindError, type Index, index, type Term, term } from '@hivemind/base'
import { type Disk, type DiskFile, isFull } from './disk.ts'
import { errorOf } from './errors.ts'
import { NO_CHAIN, sameChain } from './format/chain.ts'
import { CHAIN_BYTES, HEADER_BYTES, SEGMENT_BYTES_MAX, type State, segmentSeed, VERSION } from './format/format.ts'
import type { Cursor } from './format/record-encoder.ts'
import { type LostEntries, type ParsedSegment, parseSegment } from './format/segment-parser.ts'
import { type ReadBuffer, readBufferFor, readSegment } from './read-buffer.ts'
import {
  eraseTornTail,
  fileBytesFor,
  PREALLOCATED_NAME,
  preallocateFile,
  removeSegments,
  repairHeader,
  rewriteUnconfirmed,
  type Segment,
  segmentName,
  sequenceOf,
  startSegment
} from './segment.ts'
import type { Base, Damage, Repair, RestoredLog } from './types.ts'

export interface Sizes {
  readonly segmentBytes: number
  readonly ringSlots: number
  readonly owner: Uint8Array
}

export interface OpenedLog {
  readonly restored: RestoredLog
  readonly segments: Segment[]
  readonly cursor: Cursor
  readonly state: State
  readonly last: Base
  /** Position up to which a torn write is not erased yet, for lack of space; 0 if there is none. */
  readonly leftoverEnd: number
}

/** The first segment of a new log is small, because a joining node waits for it. */
const FIRST_SEGMENT_BYTES = 1024 * 1024
const NEW_BASE: Base = { index: index(0), term: term(0), chain: NO_CHAIN }
const NEW_STATE: State = { term: term(0), votedFor: null, repair: null, amnesia: false }

/** Result of reading the segments. */
interface Scan {
  /** Segments of the log in order, each one up to the base of the next. */
  readonly log: Segment[]
  /** Segments to delete. */
  readonly voided: Segment[]
  readonly damage: Damage[]
  last: Base
  lost: (LostEntries & { where: string }) | null
  /** A segment is missing or unreadable. The log ends there, unless a later segment continues it. */
  hasGap: boolean
  state: State | null
  commit: number
  highestTerm: number
  newest: { parsed: ParsedSegment; segment: Segment } | null
  amnesia: string | null
  sequence: number
  /** All open files, to close them after an error. */
  readonly files: DiskFile[]
}

export function ownerOf(identity: string): Uint8Array {
  return createHash('sha256').update(identity).digest()
}

/**
 * Open the log in a directory, or create one in an empty directory.
 *
 * @throws {HIVE_WAL_FOREIGN} nothing changed
 * @throws {HIVE_WAL_VERSION} nothing changed
 * @throws {HIVE_WAL_FULL} no space for a new segment; nothing changed
 * @throws {HIVE_WAL_FAILED} the disk failed
 */
export async function openLog(disk: Disk, sizes: Sizes): Promise<OpenedLog> {
  const names = (await disk.list()).filter(name => sequenceOf(name) !== null).sort()
  const scan: Scan = {
    log: [],
    voided: [],
    damage: [],
    last: NEW_BASE,
    lost: null,
    hasGap: false,
    state: null,
    commit: 0,
    highestTerm: 0,
    newest: null,
    amnesia: null,
    sequence: 0,
    files: []
  }
  try {
    await scanSegments(disk, sizes, scan, names)
    if ((await disk.list()).includes(PREALLOCATED_NAME)) await disk.remove(PREALLOCATED_NAME)
    assessDamage(scan, names.length > 0)
    return names.length > 0 && canContinue(scan)
      ? await continueSegment(disk, scan)
      : await startNewSegment(disk, sizes, scan)
  } catch (error) {
    await Promise.allSettled(scan.files.map(file => file.close()))
    if (error instanceof HivemindError) throw error
    throw new HivemindError(
      errorOf(isFull(error) ? 'HIVE_WAL_FULL' : 'HIVE_WAL_FAILED', `the log cannot be opened: ${String(error)}`),
      { cause: error }
    )
  }
}

async function scanSegments(disk: Disk, sizes: Sizes, scan: Scan, names: readonly string[]): Promise<void> {
  const bytesMax = Math.max(0, ...(await Promise.all(names.map(name => disk.size(name)))))
  const buffer = readBufferFor(Math.min(bytesMax, SEGMENT_BYTES_MAX))
  for (const name of names) await scanSegment(disk, sizes, scan, name, buffer)
  buffer.bytes.buffer.transfer(0) // Free it now; the garbage collector of an idle agent would take minutes.
}

async function scanSegment(disk: Disk, sizes: Sizes, scan: Scan, name: string, buffer: ReadBuffer): Promise<void> {
  const sequence = sequenceOf(name) ?? 0
  scan.sequence = sequence
  scan.newest = null
  const file = await disk.open(name)
  scan.files.push(file)
  const { contents, zerosFrom } = await readSegment(file, await disk.size(name), buffer)
  const parsed = parseSegment(contents, sequence, sizes.owner, zerosFrom)
  if (parsed === 'foreign')
    throw new HivemindError(errorOf('HIVE_WAL_FOREIGN', `${name} was written by another identity`))
  if (parsed === 'version')
    throw new HivemindError(errorOf('HIVE_WAL_VERSION', `${name} is not in format version ${VERSION}`))
  const segment = segmentOf(name, sequence, file, parsed, sizes)
  if (parsed === 'unreadable') {
    scan.hasGap = true
    scan.voided.push(segment)
    scan.lost = {
      through: Math.max(scan.lost?.through ?? 0, scan.last.index + 1),
      term: scan.last.term,
      where: `superblock of ${name}`
    }
    return
  }
  scan.newest = { parsed, segment }
  await linkSegment(scan, parsed, segment)
  if (parsed.state !== null) scan.state = parsed.state
  if (!scan.hasGap) scan.commit = Math.max(scan.commit, parsed.commit)
  scan.highestTerm = Math.max(scan.highestTerm, parsed.last.term, parsed.lost?.term ?? 0)
}

function segmentOf(
  name: string,
  sequence: number,
  file: DiskFile,
  parsed: ParsedSegment | 'unreadable',
  sizes: Sizes
): Segment {
  const seed = segmentSeed(sizes.owner, sequence)
  if (parsed === 'unreadable') {
    const empty = { base: NEW_BASE, ringSlots: 1, fileBytes: 0, offsets: [], end: 0 }
    return { name, sequence, file, seed, ...empty, reads: new Set() }
  }
  const { base, ringSlots, fileBytes } = parsed.superblock
  return {
    name,
    sequence,
    file,
    base,
    seed,
    ringSlots,
    fileBytes,
    offsets: [...parsed.offsets],
    end: parsed.cursor.position,
    reads: new Set()
  }
}

/** Add a segment to the log if its base proves that it continues it. */
async function linkSegment(scan: Scan, parsed: ParsedSegment, segment: Segment): Promise<void> {
  const { base } = segment
  const starts = parsed.superblock.supersedes || (scan.log.length === 0 && !scan.hasGap)
  if (starts) {
    scan.voided.push(...scan.log.splice(0))
    scan.commit = 0
  } else if (!(await isOnLog(scan, base))) {
    const through = Math.max(parsed.last.index, parsed.lost?.through ?? 0, scan.lost?.through ?? 0, scan.last.index + 1)
    const where = scan.lost?.where ?? `gap before ${segment.name}`
    scan.lost = { through, term: Math.max(parsed.last.term, parsed.lost?.term ?? 0), where }
    scan.hasGap = true
    scan.voided.push(segment)
    return
  } else {
    while (scan.log.length > 0 && (scan.log.at(-1)?.base.index ?? 0) >= base.index && scan.log.length > 1) {
      const voided = scan.log.pop()
      if (voided !== undefined) scan.voided.push(voided)
    }
    const before = scan.log.at(-1)
    if (before !== undefined) before.offsets.length = Math.min(before.offsets.length, base.index - before.base.index)
  }
  scan.hasGap = false
  scan.log.push(segment)
  scan.last = parsed.last
  scan.lost = parsed.lost === null ? null : { ...parsed.lost, where: `records of ${segment.name}` }
}

/** Whether the log has an entry with the index and chain hash of `base`. */
async function isOnLog(scan: Scan, base: Base): Promise<boolean> {
  if (base.index === scan.last.index) return scan.log.length > 0 && sameChain(base.chain, scan.last.chain)
  const holder = scan.log.findLast(segment => segment.base.index <= base.index)
  if (holder === undefined || base.index > scan.last.index) return false
  if (holder.base.index === base.index) return sameChain(holder.base.chain, base.chain)
  const offset = holder.offsets[base.index - holder.base.index - 1]
  if (offset === undefined) return false
  const chain = Buffer.alloc(CHAIN_BYTES)
  await holder.file.read(chain, offset + HEADER_BYTES - CHAIN_BYTES)
  return sameChain(chain, base.chain)
}

/** Describe the damage to the newest segment, term, vote and entries. */
function assessDamage(scan: Scan, hasSegments: boolean): void {
  const newest = scan.newest?.parsed ?? null
  const name = segmentName(scan.sequence)
  if (newest !== null && newest.torn !== null) scan.damage.push({ type: 'torn-tail', segment: name, ...newest.torn })
  if (newest !== null && newest.lost === null && (newest.isCorrupt || newest.corruptCopies.length > 0)) {
    scan.damage.push({ type: 'healed', where: name })
  }
  if (hasSegments) {
    if (newest === null) scan.amnesia = `the newest segment ${name} is unreadable`
    else if (newest.isEmpty) scan.amnesia = 'the newest segment has no valid record'
    else if (newest.isStateLost || newest.state === null) scan.amnesia = 'the newest term and vote are unreadable'
    else if (newest.isSealed) scan.amnesia = `the segment after ${name} is missing`
    else if (newest.state.amnesia) scan.amnesia = 'found at an earlier start'
  }
  if (scan.lost !== null) {
    const { through, term: lostTerm, where } = scan.lost
    scan.damage.push({ type: 'damaged', through: index(through), term: term(lostTerm), where })
  }
  if (scan.amnesia !== null) scan.damage.push({ type: 'amnesia', reason: scan.amnesia })
}

/** Whether the newest segment is intact, so that appends can continue in it. */
function canContinue(scan: Scan): boolean {
  const { newest } = scan
  if (newest === null || scan.lost !== null || newest.parsed.isCorrupt || newest.segment !== scan.log.at(-1))
    return false
  return (
    scan.amnesia === null ||
    (newest.parsed.state?.amnesia === true && !newest.parsed.isSealed && !newest.parsed.isStateLost)
  )
}

async function continueSegment(disk: Disk, scan: Scan): Promise<OpenedLog> {
  const { parsed, segment } = scan.newest as NonNullable<Scan['newest']>
  const leftoverEnd = parsed.torn === null ? 0 : await eraseTornTail(segment, parsed.torn)
  await rewriteUnconfirmed(segment, parsed.unconfirmed)
  // What was read counts as durable from now on, but may still be in the page cache only.
  await segment.file.sync()
  await repairHeader(segment, parsed)
  await disk.syncDirectory()
  await removeSegments(disk, scan.voided)
  const state = parsed.state ?? NEW_STATE
  const restored = restoredOf(scan, state)
  return { restored, segments: scan.log, cursor: parsed.cursor, state, last: scan.last, leftoverEnd }
}

/**
 * Start a new segment after the last entry that can be trusted. Its first record stores the repair mark.
 */
async function startNewSegment(disk: Disk, sizes: Sizes, scan: Scan): Promise<OpenedLog> {
  const known = scan.state ?? NEW_STATE
  const state: State = {
    // If the state is lost, the terms of the entries show at least which terms have passed.
    term: term(scan.amnesia === null ? known.term : Math.max(known.term, scan.highestTerm)),
    votedFor: scan.amnesia !== null && scan.highestTerm > known.term ? null : known.votedFor,
    repair: laterRepair(known.repair, scan.lost),
    amnesia: known.amnesia || scan.amnesia !== null
  }
  const isNew = scan.log.length === 0
  const base = isNew ? NEW_BASE : scan.last
  const segmentBytes = isNew ? Math.min(FIRST_SEGMENT_BYTES, sizes.segmentBytes) : sizes.segmentBytes
  const fileBytes = Math.max(segmentBytes, fileBytesFor(0, sizes.ringSlots))
  // What was read counts as durable from now on, but may still be in the page cache only.
  if (scan.newest !== null && scan.newest.segment === scan.log.at(-1))
    await rewriteUnconfirmed(scan.newest.segment, scan.newest.parsed.unconfirmed)
  for (const { file } of scan.log) await file.sync()
  const file = await preallocateFile(disk, PREALLOCATED_NAME, fileBytes)
  scan.files.push(file)
  const { segment, cursor } = await startSegment(
    disk,
    file,
    {
      sequence: scan.sequence + 1,
      base,
      owner: sizes.owner,
      ringSlots: sizes.ringSlots,
      fileBytes,
      supersedes: isNew
    },
    state
  )
  await removeSegments(disk, scan.voided)
  const restored = restoredOf(scan, state)
  return { restored, segments: [...scan.log, segment], cursor, state, last: base, leftoverEnd: 0 }
}

function laterRepair(known: Repair | null, lost: LostEntries | null): Repair | null {
  if (lost === null) return known
  return {
    index: Math.max(known?.index ?? 0, lost.through) as Index,
    term: Math.max(known?.term ?? 0, lost.term) as Term
  }
}

function restoredOf(scan: Scan, state: State): RestoredLog {
  const base = scan.log[0]?.base ?? NEW_BASE
  const last = scan.log.length === 0 ? NEW_BASE : scan.last
  return {
    hard: { term: state.term, votedFor: state.votedFor },
    base,
    lastIndex: last.index,
    lastTerm: last.term,
    commit: index(Math.max(base.index, Math.min(scan.commit, last.index))),
    repair: state.repair,
    damage: scan.damage
  }
}
