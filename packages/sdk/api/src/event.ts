/** Validation of events, used by the client before sending and by the agent before appending. */
import { type ErrorDetails, HivemindError, LIMITS, NAMES, valueFlaw } from '@hivemind/base'
import { errorOf } from './errors.ts'
import { API_LIMITS } from './limits.ts'

const TYPE = NAMES.event.pattern

/** Whether an error says that one event was refused by itself, for its payload or its author. */
export const breaksDeclaration = ({ code }: { readonly code: string }): boolean =>
  code === 'HIVE_EVENT_INVALID' || code === 'HIVE_EVENT_FORBIDDEN' || code === 'HIVE_EVENT_TOO_COMPLEX'

/** Whether an error says that somebody else may have used the session, so that further events need a new one. */
export const spoilsSession = ({ code }: { readonly code: string }): boolean =>
  code === 'HIVE_SESSION_REUSED' || code === 'HIVE_SESSION_FORGOTTEN'

/** The error for an `unverified` result of an event that was sent only once, whose entry may be somebody else's. */
export const unverifiedError = (index: number): ErrorDetails =>
  errorOf(
    'HIVE_SESSION_REUSED',
    `the sequence number of a new event was already used for entry ${index}, which this node no longer has`,
    { changed: 'unknown', hint: 'Read the log before appending the event again.' }
  )

/**
 * Validate an event and serialise its payload.
 *
 * @throws {HivemindError} HIVE_API_BAD_REQUEST, HIVE_API_TOO_LARGE
 */
export function eventJson(type: string, payload: unknown): string {
  if (!TYPE.test(type) || type.length > LIMITS.eventTypeBytesMax) {
    throw badRequest(
      `event type "${type.slice(0, 140)}" must match ${TYPE.source}, ` +
        `with at most ${LIMITS.eventTypeBytesMax} characters`
    )
  }
  const flaw = valueFlaw(payload, 'payload', API_LIMITS.payloadDepthMax)
  if (flaw !== null) throw badRequest(`event "${type}": ${flaw}`)
  const json = serialise(type, payload)
  const bytes = type.length + Buffer.byteLength(json)
  if (bytes <= LIMITS.eventBytesMax) return json
  throw new HivemindError(
    errorOf('HIVE_API_TOO_LARGE', `event "${type}" has ${bytes} bytes; the maximum is ${LIMITS.eventBytesMax}`)
  )
}

function serialise(type: string, payload: unknown): string {
  let json: string | undefined
  try {
    json = JSON.stringify(payload)
  } catch (cause) {
    throw badRequest(`the payload of event "${type}" is not a JSON value: ${String(cause)}`, cause)
  }
  if (json === undefined) throw badRequest(`the payload of event "${type}" is not a JSON value but ${typeof payload}`)
  return json
}

const badRequest = (message: string, cause?: unknown): HivemindError =>
  new HivemindError(errorOf('HIVE_API_BAD_REQUEST', message), { cause })
