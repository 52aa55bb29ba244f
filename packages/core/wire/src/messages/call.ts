/** Calls: requests of an agent to another one, and the frames of their answers (proto/call.proto). */
import { type ErrorDetails, LIMITS, parseBoundedJson } from '@hivemind/base'
import { BOUNDS } from '../bounds.ts'
import { malformed } from '../errors.ts'
import { text } from '../fields.ts'
import { hivemind } from '../generated/messages.js'
import { decodeMessage, encodedBytes } from '../protobuf.ts'
import { fromErrorDetails, toErrorDetails } from './error-details.ts'

export interface CallMessage {
  /** Which request, such as `role-ask`. */
  readonly name: string
  readonly input: unknown
}

export type CallFrame =
  | { readonly type: 'value'; readonly value: unknown }
  /** The last frame of a request that failed. */
  | { readonly type: 'error'; readonly error: ErrorDetails }
  /** The answer continues. */
  | { readonly type: 'idle' }

/** @throws {HivemindError} HIVE_WIRE_TOO_LARGE */
export const encodeCall = ({ name, input }: CallMessage): Uint8Array =>
  encodedBytes('call', hivemind.CallRequest.encode({ name, input: jsonText(input) }), LIMITS.frameBytesMax)

/** @throws {HivemindError} HIVE_WIRE_* */
export function decodeCall(bytes: Uint8Array): CallMessage {
  const raw = decodeMessage('call', hivemind.CallRequest, bytes, LIMITS.frameBytesMax)
  return { name: text(raw.name, 'name', BOUNDS.nameBytesMax, 1), input: jsonValue(raw.input, 'input') }
}

/** @throws {HivemindError} HIVE_WIRE_TOO_LARGE */
export const encodeCallFrame = (frame: CallFrame): Uint8Array =>
  encodedBytes('call frame', hivemind.CallFrame.encode(fromFrame(frame)), LIMITS.frameBytesMax)

/** @throws {HivemindError} HIVE_WIRE_* */
export function decodeCallFrame(bytes: Uint8Array): CallFrame {
  const raw = decodeMessage('call frame', hivemind.CallFrame, bytes, LIMITS.frameBytesMax)
  if (raw.value != null) return { type: 'value', value: jsonValue(raw.value, 'value') }
  if (raw.error != null) return { type: 'error', error: toErrorDetails(raw.error) }
  if (raw.idle === true) return { type: 'idle' }
  throw malformed('the call frame is empty')
}

function fromFrame(frame: CallFrame): hivemind.CallFrame.$Properties {
  switch (frame.type) {
    case 'value':
      return { value: jsonText(frame.value) }
    case 'error':
      return { error: fromErrorDetails(frame.error) }
    case 'idle':
      return { idle: true }
  }
}

const jsonText = (value: unknown): string => JSON.stringify(value) ?? 'null'

function jsonValue(json: string | null | undefined, what: string): unknown {
  try {
    return parseBoundedJson(json ?? '')
  } catch (cause) {
    throw malformed(`${what} of the call is not JSON, or is nested too deeply`, { cause })
  }
}
