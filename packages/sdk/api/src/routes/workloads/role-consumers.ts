/** The routes for the durable consumers of a role: show what they have not read, and move them in the log. */
import * as z from 'zod'
import { list, one, written } from '../../schemas/envelope.ts'
import { count, reason } from '../../schemas/primitive.ts'
import { LEADER_ERRORS, type Routes } from '../../schemas/route.ts'
import { byRole, roleName } from './roles.ts'

const entry = z.int().min(1)

const eventSpan = z
  .object({
    count: count.meta({ description: 'A lower bound, because a long range is not scanned completely.' }),
    first: entry,
    last: entry
  })
  .meta({ id: 'EventSpan' })

const consumerBacklog = z
  .object({
    consumer: z.string(),
    node: z.string().nullable().meta({ description: 'Null in a role with one holder.' }),
    unread: eventSpan.nullable().meta({ description: 'Only with `unread`: the events that it has not read yet.' }),
    skipped: eventSpan.nullable().meta({ description: 'The events between its position and its first successor.' }),
    isUnknown: z
      .boolean()
      .meta({ description: 'The consumer was replaced, and its node has not reported its last position.' }),
    successors: z.array(z.string()).meta({ description: 'The consumers that replaced it.' }),
    changedIndex: entry.nullable().meta({ description: 'When it was removed or replaced; null if it is active.' }),
    wait: z
      .object({ reason: z.string(), offer: entry.nullable(), unreadFrom: entry.nullable() })
      .nullable()
      .meta({
        description:
          'Set while the consumer is waiting for an admin. Seek to `offer`, or to `next` if that is null. A seek to ' +
          '`unreadFrom` first applies its unread events.'
      })
  })
  .meta({ id: 'ConsumerBacklog' })
export type ConsumerBacklog = z.output<typeof consumerBacklog>

const replay = z.object({
  storedThrough: entry.meta({ description: 'The store contains the results of the events up to this entry.' }),
  position: z.string().meta({ description: 'The position that the store must be set to for the replay.' }),
  dialect: z.enum(['postgres', 'sqlite']).optional(),
  sql: z.string().optional().meta({ description: "For the SDK's stores: SQL that moves the position, or fails." })
})

const consumerMoved = written
  .extend({
    from: entry.nullable().meta({
      description: 'The entry at which it was told to resume; null for `stored`, or if it will be blocked again later.'
    }),
    nodes: z.array(
      z.object({
        node: z.string(),
        from: entry.nullable().meta({
          description:
            'The entry at which it resumed, which is later if its store is ahead; null if it has not resumed.'
        }),
        followedUpThrough: entry.optional().meta({
          description: 'After a move backwards: events up to this entry do not produce follow-up events again.'
        }),
        replay: replay.optional().meta({ description: 'Set if its store has refused to go back. Since 0.1.8.' }),
        problem: z.string().meta({ description: 'Why it has not resumed; otherwise empty.' }),
        remedy: z.string().meta({ description: 'Suggested remedy; empty if nothing needs to be done.' })
      })
    )
  })
  .meta({ id: 'ConsumerMoved' })

export const routes = {
  'role-backlogs': {
    about: "List the unread events of a role's consumers, including consumers that an update has removed.",
    method: 'GET',
    path: '/v1/roles/{name}/backlogs',
    permission: 'viewer',
    params: byRole,
    query: z.strictObject({
      unread: z
        .enum(['true', 'false'])
        .optional()
        .meta({ description: 'Also count the unread events of active consumers.' })
    }),
    response: list('ConsumerBacklogList', consumerBacklog),
    errors: ['HIVE_NOT_FOUND']
  },

  'role-seek': {
    about: 'Move a consumer of a role in the log, and wait until the holders have applied the move.',
    method: 'POST',
    path: '/v1/roles/{name}/seek',
    permission: 'admin',
    params: byRole,
    body: z.strictObject({
      consumer: roleName,
      to: z.union([z.enum(['next', 'oldest', 'end', 'stored']), entry]).meta({
        description:
          'The first entry to deliver. `next` skips the entry that blocks the consumer, and `stored` continues from ' +
          'the position in its store.'
      }),
      node: z.string().min(1).max(128).optional().meta({ description: 'Name or ID of one holder; by default all.' }),
      reason: reason.optional()
    }),
    response: one('ConsumerMoved', consumerMoved),
    errors: [...LEADER_ERRORS, 'HIVE_NOT_FOUND', 'HIVE_LOG_COMPACTED']
  }
} as const satisfies Routes
