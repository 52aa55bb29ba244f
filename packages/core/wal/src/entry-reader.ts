/**
 * Reads entries from segment files and verifies them.
 *
 * The positions of the entries are taken before the first `await`. A truncation during the read does no harm, because
 * records are never overwritten.
 */
import { HivemindError, type Index, type Term } from '@hivemind/base'
import { errorOf } from './errors.ts'
import { continuesChain } from './format/chain.ts'
import { CHAIN_BYTES, decodeRecord, ENTRY, HEADER_BYTES, readU64, recordBytes } from './format/format.ts'
import { lastIndexOf, type Segment } from './segment.ts'
import type { Base, StoredEntry } from './types.ts'

/** The chain hash before a span comes with the same read if it is this close, which saves a system call. */
const NEAR_BYTES_MAX = 4 * 1024

/** Consecutive entries in one file. */
export interface Span {
  readonly segment: Segment
  readonly first: number
  readonly offsets: readonly number[]
  /** Position after the last entry, possibly including other records. */
  readonly end: number
  /** Position of the entry before the first one; null if that is the base of the segment. */
  readonly before: number | null
}

const segmentWith = (segments: readonly Segment[], index: number): Segment | undefined =>
  segments.findLast(segment => segment.base.index < index && index <= lastIndexOf(segment))

/**
 * Find entries `from`..`through`, as many as one file has and `bytesMax` allows.
 *
 * @returns null if no file has entry `from`
 */
export function findSpan(segments: readonly Segment[], from: number, through: number, bytesMax: number): Span | null {
  const segment = segmentWith(segments, from)
  if (segment === undefined) return null
  const at = from - segment.base.index - 1
  const start = segment.offsets[at] as number
  const endOf = (nth: number): number => segment.offsets[nth + 1] ?? segment.end
  let until = at
  while (until + 1 < segment.offsets.length && until + 1 - at <= through - from && endOf(until + 1) - start <= bytesMax)
    until++
  return {
    segment,
    first: from,
    offsets: segment.offsets.slice(at, until + 1),
    end: endOf(until),
    before: segment.offsets[at - 1] ?? null
  }
}

/** @throws {HIVE_WAL_DAMAGED} nothing changed */
export function readSpan(span: Span): Promise<readonly StoredEntry[]> {
  const reading = readBytes(span).catch(error => {
    if (error instanceof HivemindError) throw error
    throw new HivemindError(
      errorOf('HIVE_WAL_DAMAGED', `${span.segment.name} cannot be read at byte ${span.offsets[0]}`),
      { cause: error }
    )
  })
  const { reads } = span.segment
  reads.add(reading)
  return reading.finally(() => reads.delete(reading))
}

async function readBytes(span: Span): Promise<readonly StoredEntry[]> {
  const { segment, offsets } = span
  const chainAt = span.before === null ? null : span.before + HEADER_BYTES - CHAIN_BYTES
  const isChainNear = chainAt !== null && (offsets[0] as number) - chainAt <= NEAR_BYTES_MAX
  const start = isChainNear ? chainAt : (offsets[0] as number)
  const buffer = Buffer.allocUnsafeSlow(span.end - start)
  let chain = segment.base.chain
  if (isChainNear) chain = buffer.subarray(0, CHAIN_BYTES)
  else if (chainAt !== null) {
    chain = Buffer.alloc(CHAIN_BYTES)
    await segment.file.read(chain, chainAt)
  }
  const bytes = buffer.subarray(0, await segment.file.read(buffer, start))
  const entries: StoredEntry[] = []
  for (let nth = 0; nth < offsets.length; nth++) {
    const offset = offsets[nth] as number
    const index = span.first + nth
    const entry = verifyRecord(decodeRecord(bytes, offset - start, segment.seed, offset), chain, index)
    if (entry === null)
      throw damagedError(`entry ${index} in ${segment.name} at byte ${offset} does not match its checksum or chain`)
    entries.push(entry)
    chain = entry.chain
  }
  return entries
}

function verifyRecord(record: ReturnType<typeof decodeRecord>, before: Uint8Array, index: number): StoredEntry | null {
  if (record === null || record.type !== ENTRY || record.index !== index) return null
  if (!continuesChain(before, record)) return null
  return {
    index: record.index as Index,
    term: record.term as Term,
    kind: record.kind,
    payload: record.payload,
    chain: record.chain
  }
}

const damagedError = (message: string): HivemindError => new HivemindError(errorOf('HIVE_WAL_DAMAGED', message))

/**
 * Read term and chain hash of an entry synchronously, since a truncation needs them before it returns.
 *
 * @returns null if no file has the entry
 * @throws {HIVE_WAL_DAMAGED} nothing changed
 */
export function readPosition(segments: readonly Segment[], index: number): Base | null {
  const base = segments.find(segment => segment.base.index === index)?.base
  if (base !== undefined) return base
  const segment = segmentWith(segments, index)
  const offset = segment?.offsets[index - segment.base.index - 1]
  if (segment === undefined || offset === undefined) return null
  const header = Buffer.alloc(HEADER_BYTES)
  segment.file.readSync(header, offset)
  const bytes = Buffer.alloc(recordBytes(header.readUInt32LE(12) % 2 ** 30))
  segment.file.readSync(bytes, offset)
  const record = decodeRecord(bytes, 0, segment.seed, offset)
  if (record === null || readU64(header, 32) !== index)
    throw damagedError(`entry ${index} in ${segment.name} at byte ${offset} is not readable`)
  return { index: index as Index, term: record.term as Term, chain: Uint8Array.from(record.chain) }
}
