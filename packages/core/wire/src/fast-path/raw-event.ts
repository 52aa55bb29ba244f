/**
 * Reads the event in a common entry, and leaves its payload as JSON text. The agent passes that text on to a consumer,
 * which saves parsing it and serialising it again.
 *
 * Another node may have written the body. So all of it must match a subset of JSON's grammar (RFC 8259), with exactly
 * the fields that we write, in our order. The payload is then one complete value without a line break, and cannot
 * affect the JSON into which it is copied. For all other entries the caller uses `decodeEnvelope`.
 */
import { ACTOR, AT, BODY, BODY_BYTES_MAX, BYTES_MAX, SEQUENCE, TYPE, VERSION } from './envelope.ts'
import { bufferOver, Cursor, noLastText, readAscii } from './protobuf-cursor.ts'

export interface RawEvent {
  /** It has no character that JSON escapes. */
  readonly type: string
  readonly payloadJson: string
  readonly at: number
  readonly actor: string
}

/** Each level doubles the size of the pattern. */
const PAYLOAD_DEPTH_MAX = 4

/** Invalid UTF-8 decodes to U+FFFD. */
const UNESCAPED = String.raw`[^"\\\x00-\x1f\ufffd]*`
const STRING = String.raw`"${UNESCAPED}(?:\\(?:["\\bfnrt]|u[0-9a-f]{4})${UNESCAPED})*"`
/** This excludes numbers that parse to -0 or an infinity, because serialising would change them. */
const NUMBER = String.raw`-?(?:[1-9]\d{0,20}(?:\.\d+)?|0\.0{0,5}[1-9]\d*)(?:e[+-]\d\d?)?|0`
const NAME = '[A-Za-z0-9._/-]+'

/** The next character always decides between the alternatives, so a mismatch takes linear time too. */
function valuePattern(depth: number): string {
  const scalar = `${STRING}|${NUMBER}|true|false|null`
  if (depth === 0) return `(?:${scalar})`
  const inner = valuePattern(depth - 1)
  const listOf = (item: string, close: string): string => `(?:${item}(?:,(?!${close})|(?=${close})))*${close}`
  return `(?:${scalar}|\\{${listOf(`${STRING}:${inner}`, '\\}')}|\\[${listOf(inner, '\\]')})`
}

const PAYLOAD = new RegExp(valuePattern(PAYLOAD_DEPTH_MAX), 'y')
const EVENT_START = String.raw`\{"event":"(${NAME})","payload":`
const ROLE_FIELDS = `"role":${STRING},"member":${STRING},"fence":(?:${NUMBER})`

/** The text before and after the payload, by the type of the entry. */
export const SURROUNDINGS = new Map<string, { readonly before: RegExp; readonly after: RegExp }>([
  [
    'event-appended',
    {
      before: new RegExp(`^${EVENT_START}`),
      after: new RegExp(String.raw`(?:,"permission":${STRING})?\}$`, 'y')
    }
  ],
  [
    'role-wrote',
    {
      before: new RegExp(String.raw`^\{${ROLE_FIELDS},"fact":\{"type":"event-appended","body":${EVENT_START}`),
      after: new RegExp(String.raw`\}\}(?:,"once":${valuePattern(2)})?\}$`, 'y')
    }
  ]
])

const lastType = noLastText()
const lastActor = noLastText()

/** @returns null when the bytes are not a common event; they may be an event nevertheless */
export function readRawEvent(bytes: Uint8Array): RawEvent | null {
  const cursor = new Cursor(bytes)
  let entryType: string | null = ''
  let actor: string | null = ''
  let version = 0
  let at = 0
  for (let tag = cursor.tag(); tag !== BODY; tag = cursor.tag()) {
    if (tag === VERSION || tag === AT || tag === SEQUENCE) {
      const value = cursor.varint()
      if (value < 0) return null
      if (tag === VERSION) version = value
      else if (tag === AT) at = value
      continue
    }
    const from = cursor.bytesField()
    if (from < 0 || cursor.at - from > (BYTES_MAX[tag] ?? -1)) return null
    if (tag === TYPE) entryType = readAscii(bytes, from, cursor.at, lastType)
    else if (tag === ACTOR) actor = readAscii(bytes, from, cursor.at, lastActor)
    else if (!isAscii(bytes, from, cursor.at)) return null
    if (entryType === null || actor === null) return null
  }
  const from = cursor.bytesField()
  const isLastField = from >= 0 && cursor.at === bytes.length
  const around = SURROUNDINGS.get(entryType)
  if (!isLastField || cursor.at - from > BODY_BYTES_MAX || around === undefined || version !== 1) return null
  const body = bufferOver(bytes).toString('utf8', bytes.byteOffset + from, bytes.byteOffset + cursor.at)
  const start = around.before.exec(body)
  if (start === null) return null
  const payloadEnd = endOfMatch(PAYLOAD, body, start[0].length)
  if (payloadEnd < 0 || endOfMatch(around.after, body, payloadEnd) < 0) return null
  return { type: start[1] as string, payloadJson: body.slice(start[0].length, payloadEnd), at, actor }
}

/** @returns -1 unless the sticky pattern matches at `from` */
export function endOfMatch(pattern: RegExp, text: string, from: number): number {
  pattern.lastIndex = from
  return pattern.test(text) ? pattern.lastIndex : -1
}

function isAscii(bytes: Uint8Array, from: number, end: number): boolean {
  for (let at = from; at < end; at++) if ((bytes[at] as number) > 127) return false
  return true
}
