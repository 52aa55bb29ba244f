/**
 * Measures and splits a JSON text without parsing it. Parsing takes far longer than a scan, and cannot be interrupted,
 * so an agent first finds out what a text would cost. Invalid JSON gives no error here: the parser finds it later.
 *
 * Pure.
 */
import { type ErrorDetails, errorFactory } from '../error.ts'
import { errors } from '../errors.ts'
import { LIMITS } from '../limits.ts'

const QUOTE = 0x22
const COMMA = 0x2c
const COLON = 0x3a
const BACKSLASH = 0x5c
const OPEN_LIST = 0x5b
const CLOSE_LIST = 0x5d
const OPEN_OBJECT = 0x7b
const CLOSE_OBJECT = 0x7d
const SPACE = 0x20
const SHORT_STRING_LENGTH = 24
/** The repetition has a limit, because each round takes stack space. */
const STRING_CONTENT = /(?:[^"\\]+|\\.){0,1024}/sy
/** An escape of this many characters stands for one byte or more. */
const ESCAPE_LENGTH_MAX = 6

/** @returns the position of the quote that closes a string, or the end of the text */
function closingQuote(json: string, openingQuote: number): number {
  // Most strings are so short that a loop is faster than the expression.
  let from = openingQuote + 1
  for (const end = from + SHORT_STRING_LENGTH; from < end; from += json.charCodeAt(from) === BACKSLASH ? 2 : 1)
    if (json.charCodeAt(from) === QUOTE) return from
  if (from >= json.length) return json.length
  for (let at = from; ; at = STRING_CONTENT.lastIndex) {
    STRING_CONTENT.lastIndex = at
    STRING_CONTENT.test(json)
    if (json.charCodeAt(STRING_CONTENT.lastIndex) === QUOTE) return STRING_CONTENT.lastIndex
    if (STRING_CONTENT.lastIndex === at) return json.length
  }
}

export interface JsonSize {
  /** Its objects, lists and scalars. Keys do not count. */
  readonly values: number
  /** The characters of its longest key, as it is written. */
  readonly longestKey: number
  /** It has at least this many bytes when it is written without spaces and needless escapes. */
  readonly bytesMin: number
}

export function measureJson(json: string): JsonSize {
  let values = 1
  let longestKey = 0
  let bytesMin = 0
  let lastString = 0
  let hasOpened = false
  for (let at = 0; at < json.length; at++) {
    const code = json.charCodeAt(at)
    if (code <= SPACE) continue
    // Every value but the outermost one follows a comma or an opening bracket.
    if (code === COMMA || (hasOpened && code !== CLOSE_LIST && code !== CLOSE_OBJECT)) values++
    hasOpened = code === OPEN_LIST || code === OPEN_OBJECT
    if (code === COLON) longestKey = Math.max(longestKey, lastString)
    if (code === QUOTE) {
      lastString = closingQuote(json, at) - at - 1
      at += lastString + 1
      bytesMin += 1 + Math.ceil(lastString / ESCAPE_LENGTH_MAX)
    }
  }
  return { values, longestKey, bytesMin: bytesMin + 2 * values - 1 }
}

/** The keys that have followed one sequence of keys. V8 keeps such a tree too, and each new branch costs it a class. */
type KeyTree = Map<string, KeyTree>

/** Check the payload of a new event against the limits on its structure. Stored events may exceed them. */
export function excessError(type: string, payloadJson: string): ErrorDetails | null {
  const excess = excessOf(payloadJson)
  if (excess === null) return null
  const message = `the payload of event "${type.slice(0, LIMITS.eventTypeBytesMax)}" has ${excess}`
  return errorFactory(errors)('HIVE_EVENT_TOO_COMPLEX', message)
}

function excessOf(json: string): string | null {
  if (json.length <= LIMITS.eventKeyLengthMax) return null // It has no room for too much of anything.
  const root: KeyTree = new Map()
  const outer: KeyTree[] = []
  let branch = root
  let keys = 0
  let containers = 0
  let [stringFrom, stringEnd] = [0, 0]
  for (let at = 0; at < json.length; at++) {
    const code = json.charCodeAt(at)
    if (code === QUOTE) {
      stringFrom = at + 1
      stringEnd = at = closingQuote(json, at)
    } else if (code === OPEN_LIST || code === OPEN_OBJECT) {
      if (++containers > LIMITS.eventContainersMax) return `more than ${LIMITS.eventContainersMax} objects and lists`
      outer.push(branch)
      branch = root
    } else if (code === CLOSE_LIST || code === CLOSE_OBJECT) branch = outer.pop() ?? root
    else if (code === COLON) {
      if (stringEnd - stringFrom > LIMITS.eventKeyLengthMax)
        return `a key of more than ${LIMITS.eventKeyLengthMax} characters`
      const key = json.slice(stringFrom, stringEnd)
      stringFrom = stringEnd
      const known = branch.get(key)
      if (known === undefined && ++keys > LIMITS.eventKeysMax)
        return `more than ${LIMITS.eventKeysMax} keys, where objects with the same keys in the same order count once`
      const next: KeyTree = known ?? new Map()
      if (known === undefined) branch.set(key, next)
      branch = next
    }
  }
  return null
}

/** The start and the end of each member of the object or list that opens at a position. */
function* membersAt(json: string, opening: number): Generator<readonly [number, number], void, void> {
  let depth = 0
  let from = opening + 1
  for (let at = from; at < json.length; at++) {
    const code = json.charCodeAt(at)
    if (code === QUOTE) at = closingQuote(json, at)
    else if (code === OPEN_LIST || code === OPEN_OBJECT) depth++
    else if (code === CLOSE_LIST || code === CLOSE_OBJECT) depth--
    if (depth > 0 || (depth === 0 && code !== COMMA)) continue
    yield [from, at]
    if (depth < 0) return
    from = at + 1
  }
}

/**
 * Take the value of one field out of an object.
 *
 * @param name - a word, which is found only if it is written without escapes
 * @returns the value, and the object with null in its place; null if the text is no object with this field
 */
export function cutField(json: string, name: string): { readonly value: string; readonly rest: string } | null {
  const opening = json.search(/\S/)
  if (json.charCodeAt(opening) !== OPEN_OBJECT) return null
  const key = new RegExp(`\\s*"${name}"\\s*:`, 'y')
  for (const [from, end] of membersAt(json, opening)) {
    key.lastIndex = from
    if (key.test(json))
      return { value: json.slice(key.lastIndex, end), rest: `${json.slice(0, key.lastIndex)}null${json.slice(end)}` }
  }
  return null
}

/** @returns the first items of a list, up to `limit`; null if the text is no list, or an empty one */
export function splitList(json: string, limit: number): readonly string[] | null {
  if (!/^[ \t\n\r]*\[\s*[^\s\]]/.test(json)) return null
  const members = membersAt(json, json.indexOf('[')).take(limit).toArray()
  const isWhole = members.length === limit || /^\][ \t\n\r]*$/.test(json.slice(members.at(-1)?.[1]))
  return isWhole ? members.map(([from, end]) => json.slice(from, end)) : null
}
