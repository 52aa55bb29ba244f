/**
 * The applied state as msgpack, for snapshots on disk and for new members.
 *
 * It uses no extension types and no shared record shapes, so that equal states have equal bytes.
 */
import { LIMITS } from '@hivemind/base'
import type { ControlSnapshot } from '@hivemind/control'
import { Packr, Unpackr } from 'msgpackr'
import { malformed, tooLarge } from './errors.ts'
import { checkMsgpack } from './msgpack.ts'

const options = { useRecords: false, moreTypes: false } as const
/**
 * Users' data may have the keys `constructor` and `toJSON`, which must not make it look like an instance of a class.
 */
const packr = new Packr({ ...options, useToJSON: false })
const unpackr = new Unpackr(options)

/** A state needs six levels: a map of lists of sessions with lists of answers. The others are for later releases. */
const LEVELS_MAX = 16

/** Records that are encoded at once, which takes a fraction of a millisecond. */
const SLICE_RECORDS = 200

/** @throws {HivemindError} HIVE_WIRE_TOO_LARGE */
export const encodeState = (snapshot: ControlSnapshot): Uint8Array => concatState([...encodeStateSlices(snapshot)])

/** The bytes of `encodeState` in slices, so that the event loop can run between them. */
export function* encodeStateSlices(snapshot: ControlSnapshot): Generator<Uint8Array, void, void> {
  yield* recordSlices({ ...snapshot })
}

function* listSlices(list: readonly unknown[]): Generator<Uint8Array, void, void> {
  yield listHeader(list.length)
  for (let at = 0; at < list.length; at += SLICE_RECORDS) {
    const slice = list.slice(at, at + SLICE_RECORDS)
    yield packr.pack(slice).subarray(slice.length < 16 ? 1 : 3) // Without the header of its own list.
  }
}

function* recordSlices(record: Readonly<Record<string, unknown>>): Generator<Uint8Array, void, void> {
  const fields = Object.entries(record)
  yield mapHeader(fields.length)
  for (const [name, value] of fields) {
    yield packr.pack(name)
    if (name === 'sessions' && Array.isArray(value)) yield* sessionSlices(value)
    else if (Array.isArray(value)) yield* listSlices(value)
    else yield packr.pack(value)
  }
}

/** A session may have thousands of answers, too many for one slice. */
function* sessionSlices(sessions: readonly unknown[]): Generator<Uint8Array, void, void> {
  yield listHeader(sessions.length)
  for (const session of sessions) {
    if (typeof session === 'object' && session !== null && !Array.isArray(session))
      yield* recordSlices(session as Readonly<Record<string, unknown>>)
    else yield packr.pack(session)
  }
}

/** Join slices. @throws {HivemindError} HIVE_WIRE_TOO_LARGE */
export function concatState(slices: readonly Uint8Array[]): Uint8Array {
  const steps = concatStateSteps(slices)
  for (;;) {
    const { done, value } = steps.next()
    if (done === true) return value
  }
}

/**
 * Join slices step by step, so that the event loop can run between them: writing to new memory takes a millisecond per
 * megabyte or two.
 *
 * @throws {HivemindError} HIVE_WIRE_TOO_LARGE
 */
export function* concatStateSteps(slices: readonly Uint8Array[]): Generator<void, Uint8Array, void> {
  const size = slices.reduce((sum, { length }) => sum + length, 0)
  if (size > LIMITS.stateBytesMax) throw tooLarge('bytes of a state', size, LIMITS.stateBytesMax)
  const bytes = Buffer.allocUnsafeSlow(size) // All of it is overwritten.
  let at = 0
  for (const slice of slices) {
    bytes.set(slice, at)
    at += slice.length
    yield
  }
  return bytes
}

/** The header of a map with fewer than 65,536 fields. */
const mapHeader = (fields: number): Uint8Array => Uint8Array.of(0xde, fields >> 8, fields & 0xff)

/** The header of a list. */
function listHeader(length: number): Uint8Array {
  const header = Buffer.alloc(5, 0xdd)
  header.writeUInt32BE(length, 1)
  return header
}

/**
 * Decode a state. `importState` of control checks its structure and its hash.
 *
 * @throws {HivemindError} HIVE_WIRE_TOO_LARGE, HIVE_WIRE_MALFORMED
 */
export function decodeState(bytes: Uint8Array): ControlSnapshot {
  if (bytes.length > LIMITS.stateBytesMax) throw tooLarge('bytes of a state', bytes.length, LIMITS.stateBytesMax)
  checkMsgpack(bytes, LEVELS_MAX)
  const found = unpacked(bytes)
  if (typeof found !== 'object' || found === null || Array.isArray(found)) throw malformed('the state is not a map')
  return found as ControlSnapshot
}

function unpacked(bytes: Uint8Array): unknown {
  try {
    return unpackr.unpack(bytes)
  } catch (cause) {
    throw malformed(`state of ${bytes.length} bytes cannot be decoded: ${String(cause)}`, { cause })
  }
}
