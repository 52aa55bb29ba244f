/**
 * The format of a backup file: sections, each with its own SHA-256, and a last one that covers them all.
 *
 * A file is `HIVEBAK\n`, a version (u32, little-endian), then sections: a name of four letters, the length of the
 * payload (u32), the payload, and the SHA-256 of all that. META (JSON) comes first, then STAT (parts of the applied
 * state), HIST (entries), CODE (archives of roles, if there are any) and DONE (JSON). DONE holds the SHA-256 over the
 * hashes of all sections before it, so none can be missing, reordered or repeated.
 * See packages/node/agent/src/backup/README.md.
 */
import { createHash, hash } from 'node:crypto'
import { HivemindError, LIMITS, index as toIndex, term as toTerm } from '@hivemind/base'
import type { LogEntry } from '@hivemind/wal'
import { errorOf } from '../errors.ts'

export const MAGIC = Buffer.from('HIVEBAK\n')
export const FORMAT = 1
/** Longest section. A reader holds one at a time. */
export const SECTION_BYTES_MAX = 4 * 1024 * 1024
const HEAD_BYTES = 8
const HASH_BYTES = 32
const KINDS = ['noop', 'command', 'configuration'] as const
/** Term (u64), kind (u8), length of the payload (u32). */
const ENTRY_HEAD_BYTES = 13

const SECTION_TYPES = ['META', 'STAT', 'HIST', 'CODE', 'DONE'] as const
export type SectionType = (typeof SECTION_TYPES)[number]
export interface Section {
  readonly type: SectionType
  readonly payload: Buffer
  readonly sha256: Buffer
}

/** The first section. */
export interface BackupMeta {
  readonly software: string
  readonly createdAt: string
  /** The node that created it. */
  readonly from: { readonly id: string; readonly name: string }
  readonly cluster: { readonly id: string; readonly name: string }
  readonly epoch: number
  readonly lineage: number
  /** The entry before the first one of the history; index 0 when the history is complete. */
  readonly base: { readonly index: number; readonly term: number; readonly chain: string }
  /** The last entry. The state is the one after it. */
  readonly index: number
  readonly term: number
  readonly chain: string
  readonly stateHash: string
  readonly members: number
  readonly events: number
}

export interface BackupDone {
  readonly entries: number
  readonly stateBytes: number
  readonly stateSha256: string
  readonly sectionsSha256: string
}

/** Encodes sections, and computes the hash that covers them all. */
export class SectionWriter {
  readonly #all = createHash('sha256')

  head(): Buffer {
    const version = Buffer.alloc(4)
    version.writeUInt32LE(FORMAT)
    return Buffer.concat([MAGIC, version])
  }

  section(type: SectionType, payload: Uint8Array): Buffer {
    const head = Buffer.alloc(HEAD_BYTES)
    head.write(type, 0, 'latin1')
    head.writeUInt32LE(payload.length, 4)
    const body = Buffer.concat([head, payload])
    const sha256 = hash('sha256', body, 'buffer')
    if (type !== 'DONE') this.#all.update(sha256)
    return Buffer.concat([body, sha256])
  }

  /** SHA-256 over the hashes of all sections. Nothing can be written after it. */
  bound(): string {
    return this.#all.digest('hex')
  }
}

export const jsonBytes = (value: unknown): Buffer => Buffer.from(JSON.stringify(value))

/** Encode consecutive entries as the payload of a HIST section. */
export function encodeEntries(entries: readonly LogEntry[]): Buffer {
  const bytes = Buffer.alloc(entries.reduce((sum, { payload }) => sum + ENTRY_HEAD_BYTES + payload.length, 0))
  let at = 0
  for (const { term, kind, payload } of entries) {
    at = bytes.writeBigUInt64LE(BigInt(term), at)
    at = bytes.writeUInt8(KINDS.indexOf(kind), at)
    at = bytes.writeUInt32LE(payload.length, at)
    bytes.set(payload, at)
    at += payload.length
  }
  return bytes
}

/** A part of an archive with the code of a role, as the payload of a CODE section: its SHA-256, and the bytes. */
export const encodeCode = (sha256: string, bytes: Uint8Array): Buffer =>
  Buffer.concat([Buffer.from(sha256, 'hex'), bytes])

export const decodeCode = (payload: Buffer): { readonly sha256: string; readonly bytes: Buffer } => ({
  sha256: payload.toString('hex', 0, HASH_BYTES),
  bytes: payload.subarray(HASH_BYTES)
})

/** @throws {HivemindError} HIVE_BACKUP_DAMAGED */
export function decodeEntries(payload: Buffer, after: number): LogEntry[] {
  const entries: LogEntry[] = []
  for (let at = 0; at < payload.length;) {
    if (at + ENTRY_HEAD_BYTES > payload.length) throw damaged('an entry is truncated')
    const term = payload.readBigUInt64LE(at)
    const kind = KINDS[payload.readUInt8(at + 8)]
    const bytes = payload.readUInt32LE(at + 9)
    at += ENTRY_HEAD_BYTES
    if (
      kind === undefined ||
      term > BigInt(Number.MAX_SAFE_INTEGER) ||
      bytes > LIMITS.entryBytesMax ||
      at + bytes > payload.length
    )
      throw damaged(`entry ${after + entries.length + 1} has an invalid header`)
    const index = toIndex(after + entries.length + 1)
    entries.push({ index, term: toTerm(Number(term)), kind, payload: payload.subarray(at, at + bytes) })
    at += bytes
  }
  return entries
}

/**
 * Read the sections of a backup one by one, and check the hash of each.
 *
 * @throws {HivemindError} HIVE_BACKUP_FORMAT, HIVE_BACKUP_DAMAGED
 */
export async function* sectionsOf(source: AsyncIterable<Uint8Array>): AsyncGenerator<Section, void, void> {
  const bytes = new ByteReader(source)
  const head = await bytes.take(MAGIC.length + 4)
  if (head === null || !head.subarray(0, MAGIC.length).equals(MAGIC))
    throw new HivemindError(errorOf('HIVE_BACKUP_FORMAT', 'the file is not a backup'))
  const version = head.readUInt32LE(MAGIC.length)
  if (version !== FORMAT)
    throw new HivemindError(
      errorOf('HIVE_BACKUP_FORMAT', `the file has format ${version}; this release reads format ${FORMAT}`)
    )
  for (;;) {
    const start = await bytes.take(HEAD_BYTES)
    if (start === null) throw damaged('the file ends before its last section')
    const section = await sectionAfter(start, bytes)
    yield section
    if (section.type !== 'DONE') continue
    if ((await bytes.take(1)) !== null) throw damaged('there is trailing data after the last section')
    return
  }
}

async function sectionAfter(start: Buffer, bytes: ByteReader): Promise<Section> {
  const type = start.toString('latin1', 0, 4) as SectionType
  if (!SECTION_TYPES.includes(type)) throw damaged('a section has an unknown name')
  const length = start.readUInt32LE(4)
  if (length > SECTION_BYTES_MAX)
    throw damaged(`a section has ${length} bytes, at most ${SECTION_BYTES_MAX} are allowed`)
  const rest = await bytes.take(length + HASH_BYTES)
  if (rest === null) throw damaged(`section ${type} is truncated`)
  const payload = rest.subarray(0, length)
  const sha256 = rest.subarray(length)
  const found = createHash('sha256').update(start).update(payload).digest()
  if (!found.equals(sha256)) throw damaged(`the SHA-256 of section ${type} is wrong`)
  return { type, payload, sha256 }
}

/** Reads a given number of bytes from a stream. */
class ByteReader {
  readonly #source: AsyncIterator<Uint8Array>
  #buffered: Buffer[] = []
  #length = 0

  constructor(source: AsyncIterable<Uint8Array>) {
    this.#source = source[Symbol.asyncIterator]()
  }

  /** @returns exactly `count` bytes, or null at the end of the stream. @throws when it ends in between */
  async take(count: number): Promise<Buffer | null> {
    while (this.#length < count) {
      const next = await this.#source.next()
      if (next.done === true) {
        if (this.#length === 0) return null
        throw damaged(`the file is truncated: ${count - this.#length} bytes are missing`)
      }
      this.#buffered.push(Buffer.from(next.value.buffer, next.value.byteOffset, next.value.byteLength))
      this.#length += next.value.byteLength
    }
    const [first] = this.#buffered
    const whole = this.#buffered.length === 1 && first !== undefined ? first : Buffer.concat(this.#buffered)
    this.#buffered = whole.length > count ? [whole.subarray(count)] : []
    this.#length -= count
    return whole.subarray(0, count)
  }
}

export const damaged = (why: string): HivemindError =>
  new HivemindError(errorOf('HIVE_BACKUP_DAMAGED', `the backup cannot be used: ${why}`))
