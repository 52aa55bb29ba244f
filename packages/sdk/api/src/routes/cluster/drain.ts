/** The routes that take a member out of service: a drain moves its roles, and a teardown prepares its departure. */
import * as z from 'zod'
import { one, place } from '../../schemas/envelope.ts'
import { accept, byName, nodeId, reason } from '../../schemas/primitive.ts'
import { LOSS_ERRORS, type Routes } from '../../schemas/route.ts'

const drained = z
  .object({
    place,
    member: z.object({ id: nodeId, name: z.string() }),
    draining: z.boolean(),
    roles: z.array(z.string()).meta({ description: 'Roles that are to move to other members.' }),
    staying: z
      .array(z.string())
      .optional()
      .meta({ description: 'Roles that should move, but that no other member can take.' })
  })
  .meta({ id: 'MemberDrained' })

const tornDown = z
  .object({
    member: drained.shape.member,
    isTornDown: z.boolean().meta({ description: 'False in a dry run, and if the member cannot be torn down.' })
  })
  .meta({ id: 'MemberTornDown' })

export const routes = {
  'member-drain': {
    about: 'Drain a member and move its roles, or cancel the drain.',
    method: 'POST',
    path: '/v1/members/{name}/drain',
    permission: 'operator',
    params: byName,
    body: z.strictObject({
      draining: z.boolean().default(true),
      dryRun: z.boolean().default(false),
      accept: accept.optional(),
      reason: reason.optional()
    }),
    response: one('MemberDrained', drained),
    errors: [...LOSS_ERRORS, 'HIVE_NOT_FOUND']
  },

  'member-teardown': {
    about: 'Tear down a member that is about to leave. It serves nothing afterwards, until its drain is cancelled.',
    method: 'POST',
    path: '/v1/members/{name}/teardown',
    permission: 'admin',
    params: byName,
    body: z.strictObject({ dryRun: z.boolean().default(false), accept: accept.optional(), reason: reason.optional() }),
    response: one('MemberTornDown', tornDown),
    errors: [...LOSS_ERRORS, 'HIVE_NOT_FOUND']
  }
} as const satisfies Routes
