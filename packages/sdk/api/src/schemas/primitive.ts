/** Schemas that the routes of many nouns share: numbers, names, times, and the most common parts of requests. */
import { LIMITS, LOSS_LIMITS, NAMES, type NameForm, storedReason, tagProblem, valueFlaw } from '@hivemind/base'

import * as z from 'zod'

export const index = z
  .int()
  .min(0)
  .meta({ description: 'Position in the log. The first entry has index 1; 0 means none.' })
export const term = z.int().min(0).meta({ description: 'Raft term.' })
export const epoch = z.int().min(0).meta({ description: 'Epoch of the cluster.' })
export const nodeId = z.string().meta({ description: 'ID of a node (libp2p peer ID).' })
export const txid = z.string().meta({ description: 'Transaction ID, hexadecimal.' })
export const time = z.iso.datetime().meta({ description: 'RFC 3339, UTC.' })
export const sha256 = z.string().regex(/^[0-9a-f]{64}$/)
export const count = z.int().min(0)
export const milliseconds = z.number().min(0)

export const dryRun = z.boolean().meta({ description: 'Check the request and change nothing.' })

export const accept = z
  .array(z.string().max(2 * LOSS_LIMITS.nameCharactersMax))
  .max(LOSS_LIMITS.acceptedMax)
  .meta({ description: 'The losses that the change may cause, as listed by HIVE_LOSS_REFUSED.' })

/** A DELETE has no body, so it takes `accept` in its query. */
export const acceptQuery = z
  .string()
  .meta({ description: 'The losses that the change may cause, separated by commas.' })

/** The reason for a change, as free text. */
export const reason = z
  .string()
  .overwrite(storedReason)
  .refine(text => Buffer.byteLength(text) <= LIMITS.reasonBytesMax, `has more than ${LIMITS.reasonBytesMax} bytes`)
  .meta({ maxLength: LIMITS.reasonBytesMax })

export const tags = z.record(z.string(), z.string()).superRefine((given, context) => {
  for (const [key, value] of Object.entries(given)) {
    const problem = tagProblem(key, value)
    if (problem !== null) context.addIssue({ code: 'custom', path: [key], message: problem })
  }
})

/** A string that must match one of the patterns in `NAMES`. The error says what was expected. */
export const named = ({ pattern, expected }: NameForm) => z.string().regex(pattern, `expected ${expected}`)

/** A name or ID in a path. */
export const label = named(NAMES.reference)

/** Type of an event. */
export const eventType = named(NAMES.event)

/** ID of a session, for exactly-once appends. */
export const session = named(NAMES.identifier)

/** A whole number in a query string. */
export const queryNumber = (min: number, max: number) => z.coerce.number<number>().int().min(min).max(max)

const JSON_LEVELS_MAX = 1_000
type JsonValue = z.output<ReturnType<typeof z.json>>

/** Any JSON value in a request. `z.json()` would try six schemas on each value in it, which can take seconds. */
export const jsonValue = z
  .unknown()
  .refine(
    value => valueFlaw(value, '', JSON_LEVELS_MAX) === null,
    `expected JSON nested at most ${JSON_LEVELS_MAX} levels deep`
  ) as z.ZodType<JsonValue, JsonValue>

export const strings = z.array(z.string())

/** The parameters of a path with `{name}`. */
export const byName = z.strictObject({ name: label })
/** The parameters of a path with `{id}`. */
export const byId = z.strictObject({ id: label })

/** The body of a POST that takes nothing but the reason for the change. */
export const reasonBody = z.strictObject({ reason: reason.optional() })
/** A DELETE has no body, so it takes the reason in its query. */
export const reasonQuery = z.strictObject({ reason: reason.optional() })
