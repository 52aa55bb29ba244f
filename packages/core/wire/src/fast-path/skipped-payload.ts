/**
 * Finds the payload of an event in the body of an entry, and checks it without building its value. The applied state
 * keeps nothing of a payload, and a follower may have to apply megabytes of them in one step. Parsing those can take
 * V8 a fifth of a second for each megabyte, while this scan takes about the same short time for any JSON.
 *
 * It accepts a subset of RFC 8259, without spaces, as `JSON.stringify` writes it.
 */
import { LIMITS } from '@hivemind/base'
import { BOUNDS } from '../bounds.ts'
import { endOfMatch, SURROUNDINGS } from './raw-event.ts'

const STRING = String.raw`"[^"\\\x00-\x1f]*(?:\\(?:["\\bfnrt]|u[0-9a-f]{4})[^"\\\x00-\x1f]*)*"`
const KEY = new RegExp(`${STRING}:`, 'y')
/** Written again, none of these is longer. */
const SHORT_SCALAR = new RegExp(
  String.raw`${STRING}|-?(?:0|[1-9]\d{0,6})(?:\.\d{1,8})?(?![\d.eE])|true|false|null`,
  'y'
)
const NUMBER = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y
/** The body of a role's event has three levels around the payload, and an empty list or object is not counted. */
const DEPTH_MAX = BOUNDS.bodyDepthMax - 4
/** `1e20` becomes 21 digits. */
const GROWTH_FACTOR_MAX = 6

export interface SplitBody {
  /** The body with null as its payload, which is valid exactly if the whole body is. */
  readonly rest: string
  readonly payloadJson: string
}

/**
 * @param bytes - the size of the body
 * @returns null if it is no event, or if only a parser can tell whether it is valid
 */
export function withoutPayload(entryType: string, body: string, bytes: number): SplitBody | null {
  const start = SURROUNDINGS.get(entryType)?.before.exec(body)?.[0]
  const payload = start === undefined ? null : scanValue(body, start.length)
  if (start === undefined || payload === null) return null
  const rest = `${start}null${body.slice(payload.end)}`
  const fits = bytes + payload.growth + GROWTH_FACTOR_MAX * rest.length <= LIMITS.entryBytesMax
  return fits ? { rest, payloadJson: body.slice(start.length, payload.end) } : null
}

/** @returns the end of the value, and at most how much it grows when it is written again; null if it is invalid */
function scanValue(text: string, from: number): { readonly end: number; readonly growth: number } | null {
  const closers: string[] = []
  let growth = 0
  for (let at = from; at >= 0 && closers.length <= DEPTH_MAX;) {
    const closer = text[at] === '{' ? '}' : text[at] === '[' ? ']' : null
    if (closer !== null && text[at + 1] !== closer) closers.push(closer)
    else {
      let end = closer === null ? endOfMatch(SHORT_SCALAR, text, at) : at + 2
      if (end < 0) {
        end = endOfMatch(NUMBER, text, at)
        if (end < 0) return null
        growth += Math.max(0, String(Number(text.slice(at, end))).length - (end - at))
      }
      for (at = end; closers.length > 0 && text[at] === closers.at(-1); at++) closers.pop()
      if (closers.length === 0) return { end: at, growth }
      if (text[at] !== ',') return null
    }
    at = closers.at(-1) === '}' ? endOfMatch(KEY, text, at + 1) : at + 1
  }
  return null
}
