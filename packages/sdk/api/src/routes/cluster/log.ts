/** The routes for the replicated log: append events, and read, follow and search its entries. */
import * as z from 'zod'
import { API_LIMITS } from '../../limits.ts'
import { list, one, problem, written } from '../../schemas/envelope.ts'
import {
  dryRun,
  epoch,
  eventType,
  index,
  queryNumber,
  reason,
  session,
  sha256,
  term,
  time,
  txid
} from '../../schemas/primitive.ts'
import { LEADER_ERRORS, type Routes } from '../../schemas/route.ts'

const consistency = z.enum(['linearizable', 'stale'])
export type Consistency = z.output<typeof consistency>

const newEvent = z.strictObject({ type: eventType, payload: z.unknown() })
export type NewEvent = z.output<typeof newEvent>

const logRow = z
  .object({
    index,
    term,
    epoch: epoch.meta({ description: 'Epoch in force after the entry.' }),
    kind: z.enum(['event', 'decision', 'configuration', 'noop']),
    type: z.string().meta({ description: 'Type of the event, or of the internal entry.' }),
    payload: z.unknown(),
    hash: sha256.meta({ description: 'SHA-256 hash chain over the log up to this entry.' }),
    at: time.nullable().meta({ description: 'When the entry was appended, according to the leader.' }),
    txid: txid.nullable().meta({ description: 'Transaction ID. It stays the same when a request is retried.' }),
    actor: z.string().nullable(),
    cause: z
      .string()
      .optional()
      .meta({
        description:
          'What caused this entry: the index or transaction ID of another entry, a task or cron job, or a removed ' +
          'KIND/NAME.'
      }),
    reason: z.string(),
    outcome: z
      .enum(['refused', 'repeated', 'unknown'])
      .optional()
      .meta({
        description:
          'Absent if the entry took effect, and in an export. A refused entry and the second copy of a ' +
          'repeated command had no effect. The value is unknown if this node has no record of the entry.'
      }),
    position: z.string().optional().meta({ description: 'In a stream with positions: the value for `after`.' })
  })
  .meta({ id: 'LogRow' })
export type LogRow = z.output<typeof logRow>

/** How far a filtered stream has read. */
export interface FollowProgress {
  readonly index: number
  readonly position: string
}

/** Whether the node of a stream is cut off or behind, and the time since it last had all entries. */
export interface FollowStatus {
  readonly stale: boolean
  readonly ageMs: number
  /** True if it is stale although it knows a leader. */
  readonly behind?: boolean
}

const typeList = z
  .string()
  .max(4_096)
  .refine(
    text => text.split(',').every(type => eventType.safeParse(type).success),
    'expected entry types, separated by commas'
  )

const logPage = list('LogRowList', logRow).extend({
  page: z.object({
    first: index.meta({ description: 'First index on the disk of this agent.' }),
    next: index.meta({ description: 'First index of the next page.' }),
    end: index.meta({ description: 'Last applied index when the page was read.' })
  })
})
export type LogPage = z.output<typeof logPage>

const logMatches = list(
  'LogMatchList',
  logRow
    .extend({
      object: z
        .string()
        .optional()
        .meta({ description: 'KIND/NAME of the resource that the entry writes, if it is known.' }),
      member: z.string().optional().meta({ description: 'Name of the removed node that the entry is about.' }),
      preview: z.string().optional().meta({ description: 'The payload as JSON, shortened to 200 characters.' })
    })
    .meta({ id: 'LogMatch' })
).extend({
  page: z.object({
    next: index
      .nullable()
      .meta({ description: '`through` of the next page; null after the last. A page may be empty.' }),
    ids: z.string().meta({ description: 'Removed resources that had the same name as the object.' }),
    first: index.optional().meta({ description: 'First index on the disk of this agent. Since 0.1.8.' })
  })
})

/** The log position of an event, or its error. */
const appendResult = z
  .discriminatedUnion('type', [
    z.object({
      type: z.literal('appended'),
      index,
      term,
      epoch,
      txid,
      dryRun: written.shape.dryRun,
      unverified: z.literal(true).optional().meta({
        description:
          'The sequence number was used before, and the node no longer has that entry to compare it with the event.'
      })
    }),
    z.object({ type: z.literal('refused'), problem })
  ])
  .meta({ id: 'AppendResult' })
export type AppendResult = z.output<typeof appendResult>

export const routes = {
  'log-append': {
    about:
      'Append events. The response has a log position or an error for each event, in the same order. ' +
      'A single event can be refused with HIVE_EVENT_INVALID, HIVE_EVENT_FORBIDDEN or HIVE_EVENT_TOO_COMPLEX.',
    method: 'POST',
    path: '/v1/log',
    permission: 'operator',
    needsNoVoter: true,
    body: z
      .strictObject({
        events: z.array(newEvent).min(1).max(API_LIMITS.batchEventsMax),
        session: session.optional().meta({
          description: 'Together with `sequence`, prevents duplicates when a request is repeated.'
        }),
        sequence: z
          .int()
          .min(1)
          .optional()
          .meta({ description: 'Sequence number of the first event. The others follow consecutively.' }),
        dryRun: dryRun.optional(),
        reason: reason.optional()
      })
      .refine(
        body => (body.session === undefined) === (body.sequence === undefined),
        'session and sequence must be used together'
      ),
    response: list('AppendResultList', appendResult),
    errors: [...LEADER_ERRORS, 'HIVE_API_TOO_LARGE', 'HIVE_LOW_SPACE']
  },

  'log-read': {
    about: 'Read a page of the log; with Accept: application/x-ndjson, all entries from an index on.',
    method: 'GET',
    path: '/v1/log',
    permission: 'viewer',
    query: z.strictObject({
      from: queryNumber(1, Number.MAX_SAFE_INTEGER)
        .optional()
        .meta({ description: 'First index. The default is the first one on disk.' }),
      tail: queryNumber(1, 10_000).optional().meta({
        description: 'Instead of `from`: number of entries at the end of the log.'
      }),
      limit: queryNumber(1, 10_000).optional().meta({ description: 'Maximum number of entries, 100 by default.' }),
      type: eventType.optional().meta({ description: 'Return only entries of this type.' }),
      consistency: consistency.optional().meta({ description: 'The default is linearizable, or stale for an export.' })
    }),
    response: logPage,
    stream: { media: 'application/x-ndjson', row: logRow, when: 'accepted' },
    errors: [...LEADER_ERRORS, 'HIVE_LOG_COMPACTED']
  },

  'log-follow': {
    about: 'Stream new entries of the log. The event ID is the index or the position; Last-Event-ID resumes after it.',
    method: 'GET',
    path: '/v1/log/follow',
    permission: 'viewer',
    query: z.strictObject({
      from: queryNumber(1, Number.MAX_SAFE_INTEGER)
        .optional()
        .meta({ description: 'First index. The default is the next new entry.' }),
      after: z
        .string()
        .max(64)
        .optional()
        .meta({ description: 'Instead of `from`: continue after this position. It implies `positions`.' }),
      positions: z.enum(['true', 'false']).optional().meta({ description: 'Use positions as event IDs.' }),
      type: typeList.optional().meta({ description: 'Send only entries of these types, separated by commas.' })
    }),
    response: logRow,
    stream: { media: 'text/event-stream', row: logRow, when: 'always' },
    errors: [...LEADER_ERRORS, 'HIVE_LOG_COMPACTED', 'HIVE_LOG_HISTORY_LOST', 'HIVE_API_NOT_KNOWN']
  },

  'log-search': {
    about: 'Find entries on the disk of this agent by actor, object and type of event, the latest first.',
    method: 'GET',
    path: '/v1/log-search',
    permission: 'viewer',
    query: z.strictObject({
      actor: z.string().max(256).optional().meta({ description: 'KIND:NAME, or another part of the actor.' }),
      object: z.string().max(256).optional().meta({ description: 'A name or an ID; for a resource also KIND/NAME.' }),
      event: eventType.or(z.literal('*')).optional().meta({ description: 'Only events of this type, or * for all.' }),
      preview: z.enum(['true', 'false']).optional().meta({ description: 'Return `preview`, and a null `payload`.' }),
      ids: z.string().max(4_096).optional().meta({ description: '`page.ids` of the previous page.' }),
      indexes: z
        .string()
        .regex(/^[1-9]\d{0,14}(,[1-9]\d{0,14}){0,499}$/)
        .optional()
        .meta({
          description: 'Search only these entries, at most 500, separated by commas. Not with `object` or `event`.'
        }),
      from: queryNumber(1, Number.MAX_SAFE_INTEGER).optional().meta({ description: 'The lowest index.' }),
      through: queryNumber(1, Number.MAX_SAFE_INTEGER).optional().meta({ description: 'The highest index.' }),
      limit: queryNumber(1, 1_000).optional().meta({ description: 'Maximum number of entries, 100 by default.' })
    }),
    response: logMatches,
    errors: [...LEADER_ERRORS, 'HIVE_LOG_COMPACTED']
  },

  'log-show': {
    about: 'Show an entry of the log.',
    method: 'GET',
    path: '/v1/log/{index}',
    permission: 'viewer',
    params: z.strictObject({ index: queryNumber(1, Number.MAX_SAFE_INTEGER) }),
    query: z.strictObject({ consistency: consistency.optional() }),
    response: one('LogRow', logRow),
    errors: [...LEADER_ERRORS, 'HIVE_LOG_COMPACTED', 'HIVE_NOT_FOUND']
  }
} as const satisfies Routes
