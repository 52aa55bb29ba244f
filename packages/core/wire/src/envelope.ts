/**
 * The envelope of a log entry, and its draft: protobuf around a JSON body of limited size and depth.
 *
 * Here the body is any JSON value; `control` checks the body of each type.
 */

import { isUtf8 } from 'node:buffer'
import { type ErrorDetails, HivemindError, LIMITS } from '@hivemind/base'
import type { Draft, Envelope } from '@hivemind/control'
import { BOUNDS } from './bounds.ts'
import { malformed, tooLarge } from './errors.ts'
import { fastDecodeEnvelope, fastEncodeEnvelope } from './fast-path/envelope.ts'
import { withoutPayload } from './fast-path/skipped-payload.ts'
import { count, name, text, wallField } from './fields.ts'
import { hivemind } from './generated/messages.js'
import { decodeMessage, encodedBytes } from './protobuf.ts'

const BODY_BYTES_MAX = LIMITS.entryBytesMax
/** Up to this size, an entry is parsed faster than its payload is skipped, and no JSON in it is costly. */
const SMALL_ENTRY_BYTES = 640

/**
 * Encode an envelope as the payload of an entry.
 *
 * @throws {HivemindError} HIVE_WIRE_TOO_LARGE, HIVE_WIRE_RANGE or HIVE_WIRE_MALFORMED if it could not be decoded again
 */
export function encodeEnvelope(envelope: Envelope): Uint8Array {
  const json = jsonOf(envelope.body)
  const fast = fastEncodeEnvelope(envelope, json)
  if (fast !== null) return fast
  const raw = withBody(envelope, json)
  raw.at = count(envelope.at, 'envelope at')
  // The log keeps thousands of payloads in memory. Without a copy, each could keep a pool of Node's buffers alive.
  return encodedBytes('envelope', hivemind.Envelope.encode(raw), LIMITS.entryBytesMax).slice()
}

/** @returns null if the bytes are not an envelope; `readEnvelope` says why */
export function decodeEnvelope(bytes: Uint8Array): Envelope | null {
  const found = readEnvelope(bytes)
  return 'envelope' in found ? found.envelope : null
}

/** As `decodeEnvelope`, for readers that ignore the payload of an event: it may be null. */
export const decodeWithoutPayload = (bytes: Uint8Array): Envelope | null =>
  bytes.length <= SMALL_ENTRY_BYTES ? decodeEnvelope(bytes) : (splitEnvelope(bytes)?.envelope ?? null)

export interface SplitEnvelope {
  readonly envelope: Envelope
  /** The payload of its event, which is then null in the envelope. Undefined if the envelope is whole. */
  readonly payloadJson: string | undefined
}

/** Decode an envelope, and leave the payload of an event as text if possible. @returns null if it is no envelope */
export function splitEnvelope(bytes: Uint8Array): SplitEnvelope | null {
  try {
    const raw = decodeMessage('envelope', hivemind.Envelope, bytes, LIMITS.entryBytesMax)
    const whole = raw.body ?? new Uint8Array(0)
    const split = isUtf8(whole) ? withoutPayload(raw.type ?? '', textOf(whole), whole.length) : null
    const body = bodyOf(split === null ? whole : Buffer.from(split.rest))
    return { envelope: { ...fields(raw), body, at: wallField(raw.at, 'envelope at') }, payloadJson: split?.payloadJson }
  } catch (error) {
    if (error instanceof HivemindError) return null
    throw error
  }
}

const textOf = ({ buffer, byteOffset, byteLength }: Uint8Array): string =>
  Buffer.from(buffer, byteOffset, byteLength).toString('utf8')

/** Decode an envelope, or say why it is invalid. Never throws. */
export function readEnvelope(bytes: Uint8Array): { readonly envelope: Envelope } | { readonly error: ErrorDetails } {
  const fast = fastDecodeEnvelope(bytes)
  if (fast !== null) return { envelope: fast }
  try {
    const raw = decodeMessage('envelope', hivemind.Envelope, bytes, LIMITS.entryBytesMax)
    return { envelope: { ...toDraft(raw), at: wallField(raw.at, 'envelope at') } }
  } catch (error) {
    if (error instanceof HivemindError) return { error: error.details }
    throw error
  }
}

/** @throws {HivemindError} when a receiver would reject it */
export const fromDraft = (draft: Draft): hivemind.Envelope.$Properties => withBody(draft, jsonOf(draft.body))

function withBody(draft: Draft, json: string): hivemind.Envelope.$Properties {
  const body = Buffer.from(json)
  checkDepth(body)
  return { ...fields(draft), body }
}

/** @throws {HivemindError} HIVE_WIRE_RANGE, HIVE_WIRE_TOO_LARGE, HIVE_WIRE_MALFORMED */
export function toDraft(raw: hivemind.Envelope.$Properties): Draft {
  return { ...fields(raw), body: bodyOf(raw.body ?? new Uint8Array(0)) }
}

/** Check the fields that need no conversion. Unpaired surrogates in text are replaced. */
function fields(from: hivemind.Envelope.$Properties | Draft): Omit<Draft, 'body'> {
  return {
    type: text(from.type?.toWellFormed(), 'envelope type', LIMITS.eventTypeBytesMax, 1),
    version: count(from.version, 'envelope version', 65_535, 1),
    txid: name(from.txid?.toWellFormed(), 'envelope txid'),
    actor: text(from.actor?.toWellFormed(), 'envelope actor', BOUNDS.actorBytesMax),
    cause: name(from.cause?.toWellFormed(), 'envelope cause'),
    reason: text(from.reason?.toWellFormed(), 'envelope reason', LIMITS.reasonBytesMax),
    trace: name(from.trace?.toWellFormed(), 'envelope trace'),
    session: text(from.session?.toWellFormed(), 'envelope session', LIMITS.sessionBytesMax),
    sequence: count(from.sequence, 'envelope sequence')
  }
}

function jsonOf(body: unknown): string {
  let json: string | undefined
  try {
    json = JSON.stringify(body)
  } catch (cause) {
    throw malformed(`envelope body cannot be JSON: ${String(cause)}`, { cause })
  }
  if (json === undefined) throw malformed(`envelope body is ${typeof body}, a JSON value expected`)
  return json
}

/**
 * Parse a body. It may be longer when it is encoded again: `1e20` becomes 21 digits. A proposal must fit into an entry
 * even then, otherwise a peer could make the leader fail on its own entry.
 */
function bodyOf(bytes: Uint8Array): unknown {
  if (!isUtf8(bytes)) throw malformed('envelope body is not UTF-8')
  checkDepth(bytes)
  let body: unknown
  try {
    body = JSON.parse(textOf(bytes))
  } catch {
    throw malformed(`envelope body of ${bytes.length} bytes is not JSON`)
  }
  if (bytes.length > BODY_BYTES_MAX / 8) text(JSON.stringify(body), 'envelope body, encoded again', BODY_BYTES_MAX)
  return body
}

const QUOTE = 0x22
const BACKSLASH = 0x5c

/** Count nested brackets outside of strings, before recursive code sees the body. */
function checkDepth(json: Uint8Array): void {
  let depth = 0
  for (let at = 0; at < json.length; at++) {
    const byte = json[at]
    if (byte === QUOTE) at = endOfString(json, at + 1)
    else if (byte === 0x5b || byte === 0x7b) {
      if (++depth > BOUNDS.bodyDepthMax) throw tooLarge('levels of an envelope body', depth, BOUNDS.bodyDepthMax)
    } else if (byte === 0x5d || byte === 0x7d) depth--
  }
}

/** @returns the position of the closing quote. A search is faster than a loop, unless it stops at many escapes. */
function endOfString(json: Uint8Array, from: number): number {
  const quote = json.indexOf(QUOTE, from)
  if (quote < 0) return json.length
  if (json[quote - 1] !== BACKSLASH) return quote
  let at = from
  while (at < json.length && json[at] !== QUOTE) at += json[at] === BACKSLASH ? 2 : 1
  return at
}
