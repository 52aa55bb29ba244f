/**
 * The limits on the structure of a new event, for clients and roles, and what an event counts for in the window of
 * appends. They apply only here: events that are in the log already may exceed them.
 *
 * Pure. The generators yield between their steps, for `runInSlices`.
 */
import { errorOf as apiErrorOf, eventJson } from '@hivemind/api/internal'
import { type ErrorDetails, excessError, HivemindError, LIMITS, measureJson } from '@hivemind/base'
import { type Draft, eventIn } from '@hivemind/control'
import { entrySize } from '../calls/drafts.ts'

type Steps<Result> = Generator<void, Result, void>

/** Every agent parses all that is committed together, and a value can take it as long as this many bytes of text. */
const BYTES_PER_VALUE = 192

/** What a JSON text counts for in the window of appends. */
export const weightOf = (json: string): number => json.length + BYTES_PER_VALUE * measureJson(json).values

/** The payload of a client's event, with the verdict about it. No JSON text can be parsed into an instance. */
export class CheckedPayload {
  /** Null for a refused payload, which may not have been parsed. */
  readonly value: unknown
  readonly bytes: number
  readonly weight: number
  readonly error: ErrorDetails | null

  constructor(value: unknown, json: string, error: ErrorDetails | null) {
    this.value = error === null ? value : null
    this.bytes = error === null ? json.length : 0
    this.weight = error === null ? weightOf(json) : 0
    this.error = error
  }

  /** For a delegated call. A refused payload must not turn into null there. */
  toJSON(): unknown {
    if (this.error !== null) throw new HivemindError(this.error)
    return this.value
  }
}

/** @throws {HivemindError} HIVE_API_BAD_REQUEST or HIVE_API_TOO_LARGE, which refuse the whole request */
export function checkPayload(type: string, payload: unknown): CheckedPayload {
  if (payload instanceof CheckedPayload) return payload
  const json = eventJson(type, payload)
  return new CheckedPayload(payload, json, excessError(type, json))
}

/**
 * Check a payload before it is parsed.
 *
 * @returns its error; null if it may be parsed
 * @throws {HivemindError} HIVE_API_TOO_LARGE
 */
export function* checkPayloadText(type: string, json: string): Steps<CheckedPayload | null> {
  if (json.length > LIMITS.eventBytesMax && measureJson(json).bytesMin > LIMITS.eventBytesMax) {
    const message = `event "${type.slice(0, LIMITS.eventTypeBytesMax)}" has more than ${LIMITS.eventBytesMax} bytes`
    throw new HivemindError(apiErrorOf('HIVE_API_TOO_LARGE', message))
  }
  yield
  const error = excessError(type, json)
  yield
  return error && new CheckedPayload(null, json, error)
}

/** As `checkPayload`, for a payload whose text has passed `checkPayloadText`. */
export function* checkPayloadValue(type: string, payload: unknown): Steps<CheckedPayload> {
  const json = eventJson(type, payload)
  yield
  return new CheckedPayload(payload, json, null)
}

/** @returns the bytes of the entry, or why the write of a role is refused */
export function checkRoleWrite(draft: Draft): number | ErrorDetails {
  const size = entrySize(draft)
  const event = typeof size === 'number' && size > LIMITS.eventKeyLengthMax ? eventIn(draft) : null
  return (event && excessError(String(event.event), JSON.stringify(event.payload) ?? '')) ?? size
}
