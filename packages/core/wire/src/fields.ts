/**
 * Checks fields of untrusted messages. Each function returns a valid value, or throws an error that names the field.
 *
 * Sizes are in bytes of UTF-8. An absent field is `undefined` or `null`, and means the protobuf default.
 */
import {
  type ClusterId,
  clusterId,
  type Epoch,
  type ErrorCode,
  epoch,
  type Index,
  index,
  LIMITS,
  type NodeId,
  nodeId,
  type Term,
  term,
  type WallMs,
  wallMs
} from '@hivemind/base'
import { BOUNDS } from './bounds.ts'
import { malformed, outOfRange, tooLarge } from './errors.ts'

type Absent = null | undefined

const ID = /^[A-Za-z0-9]{1,128}$/
const CLUSTER = /^[A-Za-z0-9_-]{0,128}$/
const CODE = /^HIVE_[A-Z0-9_]{1,59}$/
const HEX_256 = /^[0-9a-f]{64}$/

const LARGEST: number = Number.MAX_SAFE_INTEGER

/** A whole number from `least` to `most`. protobufjs represents an absent one by a Long object. */
export function count(value: number | Absent, what: string, most = LARGEST, least = 0): number {
  const found = typeof value === 'number' ? value : 0
  if (!Number.isSafeInteger(found) || found < least || found > most) {
    throw outOfRange(what, found, `a whole number from ${least} to ${most}`)
  }
  return found
}

export const indexField = (value: number | Absent, what: string): Index => index(count(value, what))
export const termField = (value: number | Absent, what: string): Term => term(count(value, what))
export const epochField = (value: number | Absent, what: string): Epoch => epoch(count(value, what))
export const wallField = (value: number | Absent, what: string): WallMs => wallMs(count(value, what))

export function text(value: string | Absent, what: string, bytesMax: number, bytesMin = 0): string {
  const found = value ?? ''
  // A UTF-16 unit has at most three bytes, so short text need not be measured.
  const bytes = found.length * 3 <= bytesMax ? found.length : Buffer.byteLength(found)
  if (bytes > bytesMax) throw tooLarge(`bytes of ${what}`, bytes, bytesMax)
  if (bytes < bytesMin) throw outOfRange(what, found, `at least ${bytesMin} bytes`)
  return found
}

export const name = (value: string | Absent, what: string): string => text(value, what, BOUNDS.nameBytesMax)

export function node(value: string | Absent, what: string): NodeId {
  const found = value ?? ''
  if (!ID.test(found)) throw outOfRange(what, found, `1 to ${BOUNDS.idBytesMax} letters and digits`)
  return nodeId(found)
}

/** A node id that may be unknown, which is encoded as an empty text. */
export const nodeOrNull = (value: string | Absent, what: string): NodeId | null =>
  (value ?? '') === '' ? null : node(value, what)

export function cluster(value: string | Absent, what: string): ClusterId {
  const found = value ?? ''
  if (!CLUSTER.test(found)) throw outOfRange(what, found, `at most ${BOUNDS.clusterBytesMax} letters, digits, - and _`)
  return clusterId(found)
}

export function code(value: string | Absent, what: string): ErrorCode {
  const found = value ?? ''
  if (!CODE.test(found)) throw outOfRange(what, found, 'HIVE_ and at most 59 capitals, digits and _')
  return found as ErrorCode
}

export function hexHash(value: string | Absent, what: string): string {
  const found = value ?? ''
  if (!HEX_256.test(found)) throw outOfRange(what, found, '64 lower-case hexadecimal digits')
  return found
}

/** Bytes of a fixed length. They are copied, so that they do not keep the frame alive. */
export function fixedBytes(value: Uint8Array | Absent, what: string, size: number): Uint8Array {
  const found = value?.length ?? 0
  if (value == null || found !== size) throw outOfRange(`length of ${what}`, found, `${size}`)
  return value.slice()
}

const NO_BYTES = new Uint8Array(0)

/** At most `bytesMax` bytes: a view of the frame, not a copy. */
export function boundedBytes(value: Uint8Array | Absent, what: string, bytesMax: number): Uint8Array {
  // protobufjs represents an absent field by a Buffer.
  const found = value == null || value.length === 0 ? NO_BYTES : value
  if (found.length > bytesMax) throw tooLarge(`bytes of ${what}`, found.length, bytesMax)
  return found
}

type Check<Raw, Checked> = (value: Raw, what: string) => Checked

export function list<Raw, Checked>(
  values: readonly Raw[] | Absent,
  what: string,
  most: number,
  check: Check<Raw, Checked>
): Checked[] {
  const found = values ?? []
  if (found.length > most) throw tooLarge(what, found.length, most)
  return found.map(value => check(value, what))
}

/** The name of an enum value. */
export function enumField<Name extends string>(value: number | Absent, what: string, names: readonly Name[]): Name {
  const found = names[value ?? 0]
  if (found === undefined) throw outOfRange(what, value, `a number below ${names.length} (${names.join(', ')})`)
  return found
}

export function required<Raw>(value: Raw | Absent, what: string): Raw {
  if (value == null) throw malformed(`${what} is missing`)
  return value
}

export const voters = (values: readonly string[] | Absent, what: string): NodeId[] =>
  list(values, what, LIMITS.votersMax, node)
export const learners = (values: readonly string[] | Absent, what: string): NodeId[] =>
  list(values, what, BOUNDS.learnersMax, node)

/** Truncate text to at most `bytesMax` bytes, between two characters. */
export function truncate(value: string, bytesMax: number): string {
  const bytes = Buffer.from(value)
  let end = Math.min(bytes.length, bytesMax)
  // Go back to the start of a character: continuation bytes are 10xxxxxx.
  while (end > 0 && ((bytes[end] ?? 0) & 0xc0) === 0x80) end--
  return bytes.toString('utf8', 0, end)
}

/** The members that a leader names as storing no entries, as a field that is absent if there are none. */
export function stalledField(values: readonly string[] | Absent): { readonly stalled?: readonly NodeId[] } {
  const stalled = list(values, 'stalled members', 2 * LIMITS.votersMax + BOUNDS.learnersMax, node)
  return stalled.length === 0 ? {} : { stalled }
}
