/** What the agent asks of a role's consumer, and how such a call ends. Each consumer has one call at a time. */
import { EVENT_AUTHORS, LIMITS } from '@hivemind/base'
import * as z from 'zod'
import type { LoggedEvent } from '../definition/consumers.ts'
import { REPORT_MAX } from '../failures/error-report.ts'

export const CONSUMER_ERROR_MAX = 1_000
/** How long a call of `each` may go on after its role was told to stop. */
export const EACH_GRACE_MS = 3_000

const about = { consumer: z.string(), lineage: z.string() }
const error = z.string().max(CONSUMER_ERROR_MAX)

/** The cluster has checked the author of every event of that type after that entry. */
const restriction = z.object({ type: z.string(), needs: z.enum(EVENT_AUTHORS), sinceIndex: z.int() })
export type Restriction = z.output<typeof restriction>

export const storedPosition = z
  .string()
  .regex(/^[\x21-\x7e]+$/)
  .max(LIMITS.positionBytesMax)
  .nullable()

const resumeTerms = z.object({
  /** The consumer has applied events, and no admin has confirmed a replay. */
  hasApplied: z.boolean().optional(),
  /** The last event that the consumer is known to have applied. */
  applied: storedPosition.optional(),
  formerKeys: z.array(z.string()).optional(),
  /** Only read the rows of the consumer and of `formerKeys`. */
  onlyReads: z.boolean().optional(),
  /** The position for a store without a row, or with `overwrites` for any store. */
  position: z.string().optional(),
  overwrites: z.boolean().optional()
})
export type ResumeTerms = z.output<typeof resumeTerms>

export const consumerCall = z.discriminatedUnion('type', [
  z.object({ type: z.literal('resume'), ...about, ...resumeTerms.shape }),
  /** The agent makes these records, so only their payloads are checked, by the schemas of the role. */
  z.object({
    type: z.literal('apply'),
    ...about,
    events: z.custom<readonly LoggedEvent[]>(Array.isArray),
    previous: z.string().nullish(),
    restrictions: z.array(restriction).optional()
  })
])
export type ConsumerCall = z.output<typeof consumerCall>

/** Where one of the SDK's stores has found `hivemind_consumers`. The name of the schema is not quoted. */
export const storeTable = z.object({ dialect: z.enum(['postgres', 'sqlite']), schema: z.string().max(256).optional() })
export type StoreTable = z.output<typeof storeTable>

export const consumerOutcome = z.discriminatedUnion('type', [
  z.object({
    type: z.literal('resumed'),
    position: storedPosition,
    followUp: storedPosition.optional(),
    table: storeTable.optional(),
    /** With `onlyReads`, the positions that one of the SDK's stores has found, by key. */
    rows: z.record(z.string(), storedPosition).optional()
  }),
  /** Only with `hasApplied`: the position is not in the search path, but may be in another schema. Nothing changed. */
  z.object({ type: z.literal('misplaced'), error }),
  /** The store has no row, although the consumer has applied events. Nothing changed. */
  z.object({ type: z.literal('missing'), error }),
  z.object({ type: z.literal('applied') }),
  /** The event at that offset of the batch fails its schema, or its author was not checked. Nothing was applied. */
  z.object({ type: z.literal('invalid'), offset: z.int().min(0), error }),
  z.object({ type: z.literal('failed'), error, stack: z.string().max(REPORT_MAX).optional() }),
  /** The role was revoked, and it is unknown how far the call got. */
  z.object({ type: z.literal('interrupted') })
])
export type ConsumerOutcome = z.output<typeof consumerOutcome>
