/**
 * A faster encoder and decoder for append requests, which carry log entries from the leader to the followers.
 *
 * The format is that of proto/raft.proto. For all other frames, and for invalid ones, these functions return null, and
 * `../raft.ts` uses generated code. Generated code takes three times as long to encode an entry.
 */
import { type ClusterId, type Epoch, HivemindError, type Index, LIMITS, type Term } from '@hivemind/base'
import type { Stamp } from '@hivemind/kernel'
import type { Entry, Message } from '@hivemind/raft'
import { entryOf, KINDS } from '../entry.ts'
import { cluster } from '../fields.ts'
import { Cursor, noLastText, readAscii, varintLength, writeVarint, writeVarintField } from './protobuf-cursor.ts'

export type AppendRequest = Extract<Message, { readonly type: 'append-request' }>
export interface StampedAppend {
  readonly stamp: Stamp
  readonly message: AppendRequest
}

/** Protobuf tags: field number * 8 + wire type. */
const STAMP = 10
const APPEND_REQUEST = 34
const CLUSTER = 10
const LINEAGE = 16
const EPOCH = 24
const TERM = 8
const PREV_INDEX = 16
const PREV_TERM = 24
const COMMIT = 32
const ENTRY = 42
const PREV_HASH = 48
const KIND = 16
const PAYLOAD = 26
const NO_BYTES = new Uint8Array(0)

const lastCluster = noLastText()

/** @returns null for any other frame, and for an uncommon one */
export function fastDecodeAppend(bytes: Uint8Array): StampedAppend | null {
  if (bytes.length > LIMITS.frameBytesMax) return null
  const cursor = new Cursor(bytes)
  if (cursor.tag() !== STAMP) return null
  const stampFrom = cursor.bytesField()
  const stampEnd = cursor.at
  if (stampFrom < 0 || cursor.tag() !== APPEND_REQUEST) return null
  const from = cursor.bytesField()
  if (from < 0 || cursor.at !== bytes.length) return null
  const stamp = readStamp(new Cursor(bytes, stampFrom, stampEnd))
  const message = stamp === null ? null : readAppend(new Cursor(bytes, from))
  return stamp === null || message === null ? null : { stamp, message }
}

function readStamp(cursor: Cursor): Stamp | null {
  let id: ClusterId | null = null
  const numbers: Record<number, number> = { [LINEAGE]: 0, [EPOCH]: 0 }
  while (cursor.at < cursor.end) {
    const tag = cursor.tag()
    if (tag === CLUSTER) id = readCluster(cursor)
    else if (tag === LINEAGE || tag === EPOCH) numbers[tag] = cursor.varint()
    else return null
  }
  const { [LINEAGE]: lineage = -1, [EPOCH]: epoch = -1 } = numbers
  return id === null || lineage < 0 || epoch < 0 ? null : { cluster: id, lineage, epoch: epoch as Epoch }
}

/** @throws {HivemindError} HIVE_WIRE_RANGE */
function readCluster(cursor: Cursor): ClusterId | null {
  const from = cursor.bytesField()
  if (from < 0) return null
  const text = readAscii(cursor.bytes, from, cursor.at, lastCluster)
  return text === null ? null : cluster(text, 'stamp cluster')
}

function readAppend(cursor: Cursor): AppendRequest | null {
  const fields: Record<number, number> = { [TERM]: 0, [PREV_INDEX]: 0, [PREV_TERM]: 0, [COMMIT]: 0 }
  let tag = cursor.tag()
  for (; tag === TERM || tag === PREV_INDEX || tag === PREV_TERM || tag === COMMIT; tag = cursor.tag()) {
    const value = cursor.varint()
    if (value < 0) return null
    fields[tag] = value
  }
  const { [TERM]: term = 0, [PREV_INDEX]: prevIndex = 0, [PREV_TERM]: prevTerm = 0, [COMMIT]: commit = 0 } = fields
  const entries: Entry[] = []
  for (let before = prevTerm; tag === ENTRY; tag = cursor.tag()) {
    const from = cursor.bytesField()
    if (from < 0 || entries.length === LIMITS.appendEntriesMax) return null
    const entry = readEntry(cursor.bytes, from, cursor.at, prevIndex + entries.length + 1)
    if (entry === null || entry.term < before) return null
    entries.push(entry)
    before = entry.term
  }
  const prevHash = tag === PREV_HASH ? cursor.varint() : 0
  if (cursor.at !== cursor.end || (tag !== -1 && prevHash <= 0)) return null
  if (prevTerm > term || (entries.at(-1)?.term ?? 0) > term) return null
  return {
    type: 'append-request',
    term: term as Term,
    prevIndex: prevIndex as Index,
    prevTerm: prevTerm as Term,
    entries,
    commit: commit as Index,
    ...(prevHash > 0 && { prevHash })
  }
}

function readEntry(bytes: Uint8Array, from: number, end: number, index: number): Entry | null {
  const cursor = new Cursor(bytes, from, end)
  let term = 0
  let kindNumber = 0
  let payload = NO_BYTES
  while (cursor.at < end) {
    const tag = cursor.tag()
    if (tag === PAYLOAD) {
      const at = cursor.bytesField()
      if (at < 0) return null
      payload = new Uint8Array(bytes.buffer as ArrayBuffer, bytes.byteOffset + at, cursor.at - at)
    } else if (tag === TERM) term = cursor.varint()
    else if (tag === KIND) kindNumber = cursor.varint()
    else return null
  }
  const kind = KINDS[kindNumber]
  if (kind === undefined || term < 0 || payload.length > LIMITS.entryBytesMax) return null
  if (kind === 'command') return { index: index as Index, term: term as Term, kind, payload }
  try {
    return entryOf(index as Index, term as Term, kind, payload)
  } catch (error) {
    if (error instanceof HivemindError) return null
    throw error
  }
}

/**
 * Encode an append request.
 *
 * @param message - its entries are consecutive
 * @returns null when the frame would be too large
 */
export function fastEncodeAppend(stamp: Stamp, message: AppendRequest): Uint8Array | null {
  const { term, prevIndex, prevTerm, commit, entries, prevHash = 0 } = message
  const stampBytes =
    1 + varintLength(stamp.cluster.length) + stamp.cluster.length + fieldBytes(stamp.lineage) + fieldBytes(stamp.epoch)
  let bodyBytes =
    fieldBytes(term) + fieldBytes(prevIndex) + fieldBytes(prevTerm) + fieldBytes(commit) + fieldBytes(prevHash)
  for (const entry of entries) {
    const inner = entryBytes(entry)
    bodyBytes += 1 + varintLength(inner) + inner
  }
  const size = 1 + varintLength(stampBytes) + stampBytes + 1 + varintLength(bodyBytes) + bodyBytes
  if (size > LIMITS.frameBytesMax || stamp.cluster === '') return null
  const bytes = new Uint8Array(Buffer.allocUnsafeSlow(size).buffer)
  let at = writeStamp(bytes, stamp, stampBytes)
  bytes[at] = APPEND_REQUEST
  at = writeVarint(bytes, at + 1, bodyBytes)
  at = writeVarintField(bytes, at, TERM, term)
  at = writeVarintField(bytes, at, PREV_INDEX, prevIndex)
  at = writeVarintField(bytes, at, PREV_TERM, prevTerm)
  at = writeVarintField(bytes, at, COMMIT, commit)
  for (const entry of entries) at = writeEntry(bytes, at, entry)
  writeVarintField(bytes, at, PREV_HASH, prevHash)
  return bytes
}

const fieldBytes = (value: number): number => (value === 0 ? 0 : 1 + varintLength(value))

function entryBytes({ term, kind, payload: { length } }: Entry): number {
  return fieldBytes(term) + fieldBytes(KINDS.indexOf(kind)) + (length === 0 ? 0 : 1 + varintLength(length) + length)
}

function writeStamp(bytes: Uint8Array, { cluster: name, lineage, epoch }: Stamp, size: number): number {
  bytes[0] = STAMP
  let at = writeVarint(bytes, 1, size)
  bytes[at] = CLUSTER
  at = writeVarint(bytes, at + 1, name.length)
  for (let unit = 0; unit < name.length; unit++) bytes[at++] = name.charCodeAt(unit)
  return writeVarintField(bytes, writeVarintField(bytes, at, LINEAGE, lineage), EPOCH, epoch)
}

function writeEntry(bytes: Uint8Array, from: number, entry: Entry): number {
  const { term, kind, payload } = entry
  bytes[from] = ENTRY
  let at = writeVarint(bytes, from + 1, entryBytes(entry))
  at = writeVarintField(bytes, at, TERM, term)
  at = writeVarintField(bytes, at, KIND, KINDS.indexOf(kind))
  if (payload.length === 0) return at
  bytes[at] = PAYLOAD
  at = writeVarint(bytes, at + 1, payload.length)
  bytes.set(payload, at)
  return at + payload.length
}
