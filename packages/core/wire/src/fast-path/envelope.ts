/**
 * A faster encoder and decoder for common envelopes: ASCII text within its limits, and a JSON object that is flat or
 * has few brackets, as most events have.
 *
 * Every node decodes every entry. Generated code takes twice as long and creates 9 KB of garbage per write, most of it
 * here and in `append-frame.ts`. For all other envelopes, and for invalid ones, these functions return null, and
 * `../envelope.ts` uses generated code. The bytes are the same (test/fast-path.property.test.ts).
 */
import { LIMITS, type WallMs } from '@hivemind/base'
import type { Envelope } from '@hivemind/control'
import { BOUNDS } from '../bounds.ts'
import { bufferOver, Cursor, noLastText, readAscii, writeVarint, writeVarintField } from './protobuf-cursor.ts'

/** A body up to this size fits into an entry even when it is encoded again (../envelope.ts). */
export const BODY_BYTES_MAX = LIMITS.entryBytesMax / 8
const VERSION_MAX = 65_535

/** Protobuf tags: field number * 8 + wire type. */
export const TYPE = 10
export const VERSION = 16
const TXID = 26
export const ACTOR = 34
const CAUSE = 42
const REASON = 50
const TRACE = 58
export const AT = 64
const SESSION = 74
export const SEQUENCE = 80
export const BODY = 90

export const BYTES_MAX: Readonly<Record<number, number>> = {
  [TYPE]: LIMITS.eventTypeBytesMax,
  [TXID]: BOUNDS.nameBytesMax,
  [ACTOR]: BOUNDS.actorBytesMax,
  [CAUSE]: BOUNDS.nameBytesMax,
  [REASON]: LIMITS.reasonBytesMax,
  [TRACE]: BOUNDS.nameBytesMax,
  [SESSION]: LIMITS.sessionBytesMax
}

const lastType = noLastText()
const lastActor = noLastText()
const lastReason = noLastText()
const lastSession = noLastText()

type Numbers = Pick<Envelope, 'version' | 'sequence'> & { at: number }
type Texts = Pick<Envelope, 'type' | 'txid' | 'actor' | 'cause' | 'reason' | 'trace' | 'session'>
type Writable<Record> = { -readonly [Field in keyof Record]: Record[Field] }

/** @returns null when the bytes are not a common envelope; they may be a valid one nevertheless */
export function fastDecodeEnvelope(bytes: Uint8Array): Envelope | null {
  const cursor = new Cursor(bytes)
  const fields: Writable<Texts & Numbers> = {
    type: '',
    version: 0,
    txid: '',
    actor: '',
    cause: '',
    reason: '',
    trace: '',
    session: '',
    sequence: 0,
    at: 0
  }
  let bodyFrom = -1
  let bodyEnd = -1
  while (cursor.at < bytes.length) {
    const tag = bytes[cursor.at++] as number
    if (tag === VERSION || tag === AT || tag === SEQUENCE) {
      const value = cursor.varint()
      if (value < 0) return null
      if (tag === VERSION) fields.version = value
      else if (tag === AT) fields.at = value
      else fields.sequence = value
      continue
    }
    const from = cursor.bytesField()
    if (from < 0) return null
    if (tag === BODY) [bodyFrom, bodyEnd] = [from, cursor.at]
    else if (!readText(fields, tag, bytes, from, cursor.at)) return null
  }
  if (fields.type === '' || fields.version < 1 || fields.version > VERSION_MAX || bodyFrom < 0) return null
  const body = readBody(bytes, bodyFrom, bodyEnd)
  if (body === undefined) return null
  const { type, version, txid, actor, cause, reason, trace, session, sequence, at } = fields
  return { type, version, txid, actor, cause, reason, trace, session, sequence, body, at: at as WallMs }
}

function readText(fields: Writable<Texts>, tag: number, bytes: Uint8Array, from: number, end: number): boolean {
  const most = BYTES_MAX[tag]
  if (most === undefined || end - from > most) return false
  const last =
    tag === SESSION
      ? lastSession
      : tag === ACTOR
        ? lastActor
        : tag === TYPE
          ? lastType
          : tag === REASON
            ? lastReason
            : null
  const text = readAscii(bytes, from, end, last)
  if (text === null) return false
  switch (tag) {
    case TYPE:
      fields.type = text
      break
    case TXID:
      fields.txid = text
      break
    case ACTOR:
      fields.actor = text
      break
    case CAUSE:
      fields.cause = text
      break
    case REASON:
      fields.reason = text
      break
    case TRACE:
      fields.trace = text
      break
    default:
      fields.session = text
  }
  return true
}

/** @returns undefined when it is not a JSON object, or may be nested too deeply */
function readBody(bytes: Uint8Array, from: number, end: number): unknown {
  if (end - from > BODY_BYTES_MAX) return undefined
  const text = bufferOver(bytes).toString('utf8', bytes.byteOffset + from, bytes.byteOffset + end)
  if (text.includes('\ufffd')) return undefined // Invalid UTF-8 decodes to this. A real one is rare.
  try {
    const body: unknown = JSON.parse(text)
    return isFlat(body) || isShallowObject(text) ? body : undefined
  } catch {
    return undefined
  }
}

/** JSON cannot have more levels than opening brackets, and counting those needs no parser. */
const isShallowObject = (json: string): boolean =>
  json.startsWith('{') && countOf('{', json) + countOf('[', json) <= BOUNDS.bodyDepthMax

function countOf(character: string, text: string): number {
  let count = 0
  for (let at = text.indexOf(character); at >= 0; at = text.indexOf(character, at + 1)) count++
  return count
}

/** Whether a body is an object without objects in it, and without values that JSON does not have. */
function isFlat(body: unknown): boolean {
  if (typeof body !== 'object' || body === null || Array.isArray(body)) return false
  for (const key in body) {
    const value = (body as Readonly<Record<string, unknown>>)[key]
    if (typeof value === 'bigint' || (typeof value === 'object' && value !== null)) return false
  }
  return true
}

/** Payloads are allocated one after another in slabs of this size. Entries are freed in the order of their creation. */
const SLAB_BYTES = 64 * 1024
/** Larger payloads are left to generated code. */
const SLAB_PAYLOAD_BYTES_MAX = SLAB_BYTES / 4
/** The largest size of the fields around a body. */
const FIELDS_BYTES_MAX = 4 * 1024

let slab = new Uint8Array(0)
let slabUsed = 0
const scratch = Buffer.alloc(SLAB_PAYLOAD_BYTES_MAX + FIELDS_BYTES_MAX)

/** @param json - its body. @returns null when the envelope is not a common one */
export function fastEncodeEnvelope(envelope: Envelope, json: string): Uint8Array | null {
  if (json.length * 3 > SLAB_PAYLOAD_BYTES_MAX || !isCommon(envelope)) return null
  if (!isFlat(envelope.body) && !(envelope.type === 'event-appended' && isShallowObject(json))) return null
  const { type, version, txid, actor, cause, reason, trace, session, sequence } = envelope
  let at = writeText(0, TYPE, type)
  at = writeVarintField(scratch, at, VERSION, version)
  at = writeText(at, TXID, txid)
  at = writeText(at, ACTOR, actor)
  at = writeText(at, CAUSE, cause)
  at = writeText(at, REASON, reason)
  at = writeText(at, TRACE, trace)
  at = writeVarintField(scratch, at, AT, envelope.at)
  at = writeText(at, SESSION, session)
  at = writeVarintField(scratch, at, SEQUENCE, sequence)
  if (!Number.isSafeInteger(at)) return null // A text is not ASCII.
  scratch[at] = BODY
  at = writeVarint(scratch, at + 1, Buffer.byteLength(json))
  at += scratch.write(json, at, 'utf8')
  return copyToSlab(at)
}

/** Whether texts and numbers are within their limits, and the body has no `toJSON`. */
function isCommon(envelope: Envelope): boolean {
  const { type, version, txid, actor, cause, reason, trace, at, session, sequence, body } = envelope
  return (
    type !== '' &&
    type.length <= LIMITS.eventTypeBytesMax &&
    version >= 1 &&
    version <= VERSION_MAX &&
    Number.isSafeInteger(version) &&
    Number.isSafeInteger(at) &&
    at >= 0 &&
    Number.isSafeInteger(sequence) &&
    sequence >= 0 &&
    txid.length <= BOUNDS.nameBytesMax &&
    actor.length <= BOUNDS.actorBytesMax &&
    cause.length <= BOUNDS.nameBytesMax &&
    reason.length <= LIMITS.reasonBytesMax &&
    trace.length <= BOUNDS.nameBytesMax &&
    session.length <= LIMITS.sessionBytesMax &&
    Object(body).toJSON === undefined
  )
}

/** @returns the next position; NaN when the text is not ASCII */
function writeText(from: number, tag: number, text: string): number {
  if (text === '') return from
  let at = from
  scratch[at++] = tag
  at = writeVarint(scratch, at, text.length)
  for (let unit = 0; unit < text.length; unit++) {
    const code = text.charCodeAt(unit)
    if (code > 127) return Number.NaN
    scratch[at++] = code
  }
  return at
}

/** Copy the start of the scratch buffer into a slab. */
function copyToSlab(length: number): Uint8Array {
  if (slabUsed + length > slab.length) {
    slab = new Uint8Array(Buffer.allocUnsafeSlow(SLAB_BYTES).buffer)
    slabUsed = 0
  }
  const bytes = new Uint8Array(slab.buffer, slabUsed, length)
  bytes.set(scratch.subarray(0, length))
  slabUsed += length
  return bytes
}
