/**
 * Reads the JSON of a request, for every way in. Invalid text, duplicate keys, numbers that would lose digits, and keys
 * that would change a prototype are errors.
 *
 * Parsing cannot be interrupted, and runs on the thread that also sends heartbeats. So a text is measured first, and a
 * costly append is parsed event by event. The generators yield between their steps, for `runInSlices`.
 */
import { isUtf8 } from 'node:buffer'
import type { RouteName } from '@hivemind/api'
import { API_LIMITS, errorOf } from '@hivemind/api/internal'
import {
  cutField,
  decodeText,
  HivemindError,
  LIMITS,
  measureJson,
  parseJson,
  parseJsonSteps,
  splitList,
  valueFlaw
} from '@hivemind/base'
import { checkPayloadText, checkPayloadValue } from '../../admission/events.ts'
import type { Admission } from './admission.ts'

type Steps<Result> = Generator<void, Result, void>

/** Up to these figures, any text is parsed and checked within about 30 ms. A full batch of a client has less. */
const CHEAP = { characters: LIMITS.entryBytesMax + 64 * 1024, values: LIMITS.eventKeysMax } as const
/** Other texts need no search for such keys. An escape can spell any key. */
const MAY_CHANGE_PROTOTYPE = /__proto__|constructor|\\u/
/** The strict parser's own limit. */
const LEVELS_MAX = 1_000

/** An empty object takes three bytes of text, and about this much memory once it is parsed. */
const BYTES_PER_VALUE = 64

/** @returns the memory that the values of a text will take, if it can be parsed in one step; otherwise null */
export function cheapBytesOf(json: string): number | null {
  if (json.length > CHEAP.characters) return null
  const { values, longestKey } = measureJson(json)
  return values <= CHEAP.values && longestKey <= LIMITS.eventKeyLengthMax ? values * BYTES_PER_VALUE : null
}

/** Limit the values of a text, and count their memory. @throws {HivemindError} HIVE_API_TOO_LARGE, HIVE_BUSY */
export function holdValues(json: string, route: RouteName | undefined, admission: Admission): void {
  const { values } = measureJson(json)
  const most = route === 'log-append' ? API_LIMITS.appendValuesMax : API_LIMITS.bodyValuesMax
  if (values > most) throw tooLarge(`the request has ${values} JSON values, and at most ${most} are allowed`)
  admission.hold(values * BYTES_PER_VALUE)
}

/** The body of a request; undefined if it is empty. @throws as `readJson` */
export function* readBody(bytes: Uint8Array, route: RouteName | undefined, admission: Admission): Steps<unknown> {
  const json = orBadRequest('body', () => decodeText(bytes))
  return json === '' ? undefined : yield* readJson(json, route, admission)
}

/** @throws {HivemindError} HIVE_API_BAD_REQUEST */
export function checkUtf8(bytes: Uint8Array, what: string): void {
  if (!isUtf8(bytes)) orBadRequest(what, () => decodeText(bytes))
}

/** Parse a body. @throws {HivemindError} HIVE_API_BAD_REQUEST, HIVE_API_TOO_LARGE, HIVE_BUSY */
export function* readJson(json: string, route: RouteName | undefined, admission: Admission): Steps<unknown> {
  const cheapBytes = cheapBytesOf(json)
  if (cheapBytes !== null) {
    admission.hold(cheapBytes)
    return readCheapJson(json, 'body')
  }
  yield
  holdValues(json, route, admission)
  yield
  const value = route === 'log-append' ? yield* readAppend(json) : yield* parseInSteps(json, 'body')
  yield // What the caller does next gets a turn of its own.
  return value
}

/** @throws {HivemindError} HIVE_API_BAD_REQUEST, or HIVE_API_TOO_LARGE if the text is not cheap */
function readOuterJson(json: string, what: string): Record<string, unknown> {
  if (cheapBytesOf(json) !== null) return Object(readCheapJson(json, what)) as Record<string, unknown>
  throw tooLarge(`${what} has too much JSON outside the payloads of its events`)
}

/** @param what - names the text in an error. @throws {HivemindError} HIVE_API_BAD_REQUEST */
export function readCheapJson(json: string, what: string): unknown {
  const value = orBadRequest(what, () => parseJson(json))
  checkKeys(value, json, what)
  return value
}

function* parseInSteps(json: string, what: string): Steps<unknown> {
  try {
    const value = yield* parseJsonSteps(json)
    yield
    checkKeys(value, json, what)
    return value
  } catch (error) {
    throw badRequest(what, error)
  }
}

/** One event more than a batch may have is enough for the schema to refuse the request. */
function* readAppend(json: string): Steps<unknown> {
  const field = cutField(json, 'events')
  yield
  const texts = field && splitList(field.value, API_LIMITS.batchEventsMax + 1)
  yield
  if (field === null || texts === null) return readOuterJson(json, 'body')
  const body = readOuterJson(field.rest, 'body')
  const events: unknown[] = []
  for (const [at, text] of texts.entries()) {
    yield
    events.push(yield* readEvent(text, `body.events[${at}]`))
  }
  return { ...body, events }
}

/** Its payload becomes a `CheckedPayload`, so that the handler has nothing costly left to do. */
function* readEvent(json: string, what: string): Steps<unknown> {
  const field = cutField(json, 'payload')
  const event = readOuterJson(field?.rest ?? json, what)
  const { type } = event
  if (field === null || typeof type !== 'string') return event
  yield
  const refused = yield* checkPayloadText(type, field.value)
  if (refused !== null) return { ...event, payload: refused }
  const value = yield* parseInSteps(field.value, `${what}.payload`)
  yield
  return { ...event, payload: yield* checkPayloadValue(type, value) }
}

function checkKeys(value: unknown, json: string, what: string): void {
  const flaw = MAY_CHANGE_PROTOTYPE.test(json) ? valueFlaw(value, what, LEVELS_MAX) : null
  if (flaw !== null) throw new HivemindError(errorOf('HIVE_API_BAD_REQUEST', flaw))
}

function orBadRequest<Result>(what: string, read: () => Result): Result {
  try {
    return read()
  } catch (error) {
    throw badRequest(what, error)
  }
}

const badRequest = (what: string, error: unknown): unknown =>
  error instanceof SyntaxError ? new HivemindError(errorOf('HIVE_API_BAD_REQUEST', `${what}: ${error.message}`)) : error

const tooLarge = (message: string): HivemindError =>
  new HivemindError(errorOf('HIVE_API_TOO_LARGE', message, { hint: 'Split it into several requests.' }))
