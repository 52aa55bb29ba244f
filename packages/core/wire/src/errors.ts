/** Errors of invalid input, and of messages that a receiver would reject. */
import { defineErrors, EXIT, errorFactory, HivemindError } from '@hivemind/base'

export const errors = defineErrors({
  HIVE_WIRE_MALFORMED: {
    about: 'Data from a peer or from disk cannot be decoded.',
    hint: "Compare the two agents' versions with hivemind node list.",
    exit: EXIT.failure,
    status: 400,
    changed: 'no',
    retry: 'no'
  },
  HIVE_WIRE_TOO_LARGE: {
    about: 'A message, or a part of it, is too large.',
    hint: 'Send less data at a time. The error message shows the limit.',
    exit: EXIT.failure,
    status: 413,
    changed: 'no',
    retry: 'no'
  },
  HIVE_WIRE_RANGE: {
    about: 'A field of a message has an invalid value.',
    hint: "Compare the two agents' versions with hivemind node list.",
    exit: EXIT.failure,
    status: 400,
    changed: 'no',
    retry: 'no'
  },
  HIVE_WIRE_CONFIGURATION: {
    about: 'A log entry that changes the voters does not contain them.',
    hint: 'Report it with the output of hivemind debug state; the log may come from a different release.',
    exit: EXIT.failure,
    status: 400,
    changed: 'no',
    retry: 'no'
  }
})

export const errorOf = errorFactory(errors)

export const malformed = (message: string, options?: ErrorOptions): HivemindError =>
  new HivemindError(errorOf('HIVE_WIRE_MALFORMED', message), options)

export const tooLarge = (what: string, found: number, most: number): HivemindError =>
  new HivemindError(errorOf('HIVE_WIRE_TOO_LARGE', `${what}: ${found} found, at most ${most} expected`))

export const outOfRange = (what: string, found: unknown, expected: string): HivemindError =>
  new HivemindError(errorOf('HIVE_WIRE_RANGE', `${what} is ${shown(found)}, ${expected} expected`))

/** A value for an error message, truncated. */
const shown = (value: unknown): string => (JSON.stringify(value) ?? String(value)).slice(0, 80)
