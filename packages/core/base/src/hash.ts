/**
 * A 64-bit hash of plain data that does not depend on the order of keys, for comparing replicas.
 *
 * Pure. Not cryptographic: it finds divergence, not forgery (the log's hash chain does that).
 * The lanes are the two 32-bit halves of cyrb53 (public domain), widened to 64 bits.
 */

/** Two unsigned 32-bit lanes; adding fingerprints lane by lane gives the fingerprint of a set. */
export interface Fingerprint {
  high: number
  low: number
}

export const noFingerprint = (): Fingerprint => ({ high: 0, low: 0 })

/** The hash of a value's canonical JSON, computed without building that text. */
export function fingerprint(value: unknown): Fingerprint {
  const lanes = { ...NOTHING }
  readValue(lanes, value)
  return finished(lanes)
}

/** The first items of a list, read once for the many lists that begin with them. */
export function listStart(first: readonly [unknown, ...unknown[]]): Readonly<Fingerprint> {
  const lanes = { ...NOTHING }
  readText(lanes, canonical(first).slice(0, -1))
  return lanes
}

/**
 * The same as `fingerprint` of a list that goes on with whole numbers from 0, and perhaps a text. Each write hashes
 * four such lists on every node.
 */
export function fingerprintAfter(start: Readonly<Fingerprint>, counts: readonly number[], text?: string): Fingerprint {
  const lanes = { high: start.high, low: start.low }
  for (const count of counts) {
    readUnit(lanes, COMMA)
    readDigits(lanes, count)
  }
  if (text !== undefined) {
    readUnit(lanes, COMMA)
    readQuoted(lanes, text)
  }
  readUnit(lanes, BRACKET)
  return finished(lanes)
}

function readDigits(lanes: Fingerprint, count: number): void {
  let scale = 1
  while (scale * 10 <= count) scale *= 10
  for (let left = count; scale >= 1; scale /= 10) {
    const digit = Math.floor(left / scale)
    readUnit(lanes, ZERO + digit)
    left -= digit * scale
  }
}

function readUnit(lanes: Fingerprint, unit: number): void {
  lanes.high = Math.imul(lanes.high ^ unit, 2654435761)
  lanes.low = Math.imul(lanes.low ^ unit, 1597334677)
}

const NOTHING: Readonly<Fingerprint> = { high: 0xdeadbeef, low: 0x41c6ce57 }
const SPACE = 0x20
const QUOTE = 0x22
const COMMA = 0x2c
const ZERO = 0x30
const BACKSLASH = 0x5c
const BRACKET = 0x5d

function finished({ high, low }: Readonly<Fingerprint>): Fingerprint {
  high = Math.imul(high ^ (high >>> 16), 2246822507) ^ Math.imul(low ^ (low >>> 13), 3266489909)
  low = Math.imul(low ^ (low >>> 16), 2246822507) ^ Math.imul(high ^ (high >>> 13), 3266489909)
  return { high: high >>> 0, low: low >>> 0 }
}

function readText(lanes: Fingerprint, text: string): void {
  let { high, low } = lanes
  for (let at = 0; at < text.length; at++) {
    const unit = text.charCodeAt(at)
    high = Math.imul(high ^ unit, 2654435761)
    low = Math.imul(low ^ unit, 1597334677)
  }
  lanes.high = high
  lanes.low = low
}

function readValue(lanes: Fingerprint, value: unknown): void {
  if (typeof value === 'string') return readQuoted(lanes, value)
  if (value === null || typeof value !== 'object') return readText(lanes, canonical(value))
  let begin = Array.isArray(value) ? '[' : '{'
  if (Array.isArray(value)) {
    for (const one of value) {
      readText(lanes, begin)
      readValue(lanes, one)
      begin = ','
    }
    return readText(lanes, begin === '[' ? '[]' : ']')
  }
  const record = value as Readonly<Record<string, unknown>>
  for (const key of sortedKeys(record)) {
    const field = record[key]
    if (field === undefined) continue
    readText(lanes, begin)
    readQuoted(lanes, key)
    readText(lanes, ':')
    readValue(lanes, field)
    begin = ','
  }
  readText(lanes, begin === '{' ? '{}' : '}')
}

/** A text as in JSON. The few with characters that need escaping are read again. */
function readQuoted(lanes: Fingerprint, text: string): void {
  let { high, low } = lanes
  high = Math.imul(high ^ QUOTE, 2654435761)
  low = Math.imul(low ^ QUOTE, 1597334677)
  for (let at = 0; at < text.length; at++) {
    const unit = text.charCodeAt(at)
    if (unit < SPACE || unit === QUOTE || unit === BACKSLASH || (unit >= 0xd800 && unit <= 0xdfff))
      return readText(lanes, JSON.stringify(text))
    high = Math.imul(high ^ unit, 2654435761)
    low = Math.imul(low ^ unit, 1597334677)
  }
  lanes.high = Math.imul(high ^ QUOTE, 2654435761)
  lanes.low = Math.imul(low ^ QUOTE, 1597334677)
}

/** Add a record to the fingerprint of a set, in place. */
export function include(set: Fingerprint, one: Fingerprint): void {
  set.high = (set.high + one.high) >>> 0
  set.low = (set.low + one.low) >>> 0
}

/** Remove a record from the fingerprint of a set, in place. */
export function exclude(set: Fingerprint, one: Fingerprint): void {
  set.high = (set.high - one.high) >>> 0
  set.low = (set.low - one.low) >>> 0
}

/** Sixteen hexadecimal digits. */
export const fingerprintText = (one: Fingerprint): string =>
  one.high.toString(16).padStart(8, '0') + one.low.toString(16).padStart(8, '0')

/** JSON with sorted keys: equal data has equal text. */
export function canonical(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(canonical).join(',')}]`
  if (value === null || typeof value !== 'object') return JSON.stringify(value) ?? 'null'
  const record = value as Readonly<Record<string, unknown>>
  const keys = sortedKeys(record).filter(key => record[key] !== undefined)
  return `{${keys.map(key => `${JSON.stringify(key)}:${canonical(record[key])}`).join(',')}}`
}

/** Most records have sorted keys already, so check before sorting. */
function sortedKeys(record: object): readonly string[] {
  const keys = Object.keys(record)
  for (let at = 1; at < keys.length; at++) if ((keys[at - 1] ?? '') > (keys[at] ?? '')) return keys.sort()
  return keys
}
