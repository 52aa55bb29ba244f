/** Reading and appending to the log. */
import * as z from 'zod'
import { API_LIMITS } from '../limits.ts'
import { eventType, queryNumber, reason, session } from '../schemas/primitive.ts'

export const consistency = z.enum(['linearizable', 'stale'])
export type Consistency = z.output<typeof consistency>

export const logQuery = z.strictObject({
  from: queryNumber(1, Number.MAX_SAFE_INTEGER)
    .optional()
    .meta({ description: 'First index. The default is the first one on disk.' }),
  tail: queryNumber(1, 10_000).optional().meta({
    description: 'Instead of `from`: number of entries at the end of the log.'
  }),
  limit: queryNumber(1, 10_000).optional().meta({ description: 'Maximum number of entries, 100 by default.' }),
  type: eventType.optional().meta({ description: 'Return only entries of this type.' }),
  consistency: consistency.optional().meta({ description: 'The default is linearizable, or stale for an export.' })
})

export const searchQuery = z.strictObject({
  actor: z.string().max(256).optional().meta({ description: 'KIND:NAME, or another part of the actor.' }),
  object: z.string().max(256).optional().meta({ description: 'A name or an ID; for a resource also KIND/NAME.' }),
  ids: z.string().max(4_096).optional().meta({ description: '`page.ids` of the page before.' }),
  from: queryNumber(1, Number.MAX_SAFE_INTEGER).optional().meta({ description: 'The lowest index.' }),
  through: queryNumber(1, Number.MAX_SAFE_INTEGER).optional().meta({ description: 'The highest index.' }),
  limit: queryNumber(1, 1_000).optional().meta({ description: 'Maximum number of entries, 100 by default.' })
})

export const whyQuery = z.strictObject({
  object: z.string().min(1).max(256).meta({ description: 'NAME, KIND/NAME, node/NAME, or an ID.' }),
  zone: z.string().max(64).optional().meta({ description: 'IANA time zone of the sentences. The default is UTC.' })
})

export const followQuery = z.strictObject({
  from: queryNumber(1, Number.MAX_SAFE_INTEGER)
    .optional()
    .meta({ description: 'First index. The default is the next new entry.' })
})
export const indexParams = z.strictObject({ index: queryNumber(1, Number.MAX_SAFE_INTEGER) })
export const showQuery = z.strictObject({ consistency: consistency.optional() })

export const newEvent = z.strictObject({ type: eventType, payload: z.unknown() })
export type NewEvent = z.output<typeof newEvent>

export const appendBody = z.strictObject({
  events: z.array(newEvent).min(1).max(API_LIMITS.batchEventsMax),
  session: session.optional().meta({
    description: 'Together with `sequence`, prevents duplicates when a request is repeated.'
  }),
  sequence: z
    .int()
    .min(1)
    .optional()
    .meta({ description: 'Sequence number of the first event. The others follow consecutively.' }),
  reason: reason.optional()
})
.refine(
  body => (body.session === undefined) === (body.sequence === undefined),
  'session and sequence must be used together'
)
