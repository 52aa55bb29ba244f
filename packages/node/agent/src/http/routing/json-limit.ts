/**
 * The limit on the values in a request. The time for parsing, validating and passing on JSON grows with its values far
 * more than with its bytes, and is spent on the thread that also renews leases. So they are counted first. Pure.
 */
import { API_LIMITS, errorOf, type RouteName } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'

const [QUOTE, BACKSLASH, COMMA, OPEN_LIST, CLOSE_LIST, OPEN_OBJECT, CLOSE_OBJECT] = Buffer.from('"\\,[]{}')
const SPACE = 0x20

/** Count the objects, lists and scalars of a JSON text without building them. Keys do not count. */
export function countValues(json: Uint8Array): number {
  let count = 1
  let hasOpened = false
  for (let at = 0; at < json.length; at++) {
    const byte = json[at] ?? 0
    if (byte <= SPACE) continue
    // Every value but the outermost one follows a comma or an opening bracket.
    if (byte === COMMA || (hasOpened && byte !== CLOSE_LIST && byte !== CLOSE_OBJECT)) count++
    hasOpened = byte === OPEN_LIST || byte === OPEN_OBJECT
    if (byte === QUOTE) at = closingQuote(json, at + 1)
  }
  return count
}

function closingQuote(json: Uint8Array, from: number): number {
  let at = from
  while (at < json.length && json[at] !== QUOTE) at += json[at] === BACKSLASH ? 2 : 1
  return at
}

/** @throws {HivemindError} HIVE_API_TOO_LARGE */
export function checkValueCount(count: number, route: RouteName | undefined): void {
  const most = route === 'log-append' ? API_LIMITS.appendValuesMax : API_LIMITS.bodyValuesMax
  if (count <= most) return
  const message = `the request has ${count} JSON values, and at most ${most} are allowed`
  throw new HivemindError(errorOf('HIVE_API_TOO_LARGE', message, { hint: 'Split it into several requests.' }))
}
