/** The route that moves a durable consumer of a role to another place in the log. */
import * as z from 'zod'
import { one, written } from '../../schemas/envelope.ts'
import { reason } from '../../schemas/primitive.ts'
import { LEADER_ERRORS, type Routes } from '../../schemas/route.ts'
import { byRole, roleName } from './roles.ts'

const entry = z.int().min(1)

const consumerMoved = written
  .extend({
    from: entry.nullable().meta({ description: 'The entry at which it was told to go on; null for `stored`.' }),
    nodes: z.array(
      z.object({
        node: z.string(),
        from: entry.nullable().meta({
          description:
            'The entry at which it went on, which is later if its store is ahead; null if it has not gone on.'
        }),
        followedUpThrough: entry.optional().meta({
          description: 'After a move backwards: events up to this entry get no follow-ups again. Since 0.1.7.'
        }),
        problem: z.string().meta({ description: 'Why it has not gone on; otherwise empty.' }),
        remedy: z.string().meta({ description: 'What to do about that; empty if nothing needs to be done.' })
      })
    )
  })
  .meta({ id: 'ConsumerMoved' })

export const routes = {
  'role-seek': {
    about: 'Move a consumer of a role in the log, and wait until the holders have followed.',
    method: 'POST',
    path: '/v1/roles/{name}/seek',
    permission: 'admin',
    params: byRole,
    body: z.strictObject({
      consumer: roleName,
      to: z.union([z.enum(['next', 'oldest', 'end', 'stored']), entry]).meta({
        description:
          'The first entry to deliver. `next` skips what holds the consumer up, and `stored` goes on at ' +
          'the position in its store.'
      }),
      node: z.string().min(1).max(128).optional().meta({ description: 'Name or ID of one holder; by default all.' }),
      reason: reason.optional()
    }),
    response: one('ConsumerMoved', consumerMoved),
    errors: [...LEADER_ERRORS, 'HIVE_NOT_FOUND', 'HIVE_LOG_COMPACTED']
  }
} as const satisfies Routes
