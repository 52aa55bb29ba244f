/** The routes for the code of roles: a client uploads an archive in parts, and the voters keep copies of it. */
import * as z from 'zod'
import { one } from '../../schemas/envelope.ts'
import { count } from '../../schemas/primitive.ts'
import { LEADER_ERRORS, type Routes } from '../../schemas/route.ts'

const codeParams = z.strictObject({ sha256: z.string().regex(/^[0-9a-f]{64}$/) })

const codeReceived = z
  .object({
    sha256: z.string(),
    bytes: count,
    received: count.meta({ description: 'Number of bytes that this agent has received.' })
  })
  .meta({ id: 'RoleCodeReceived' })

const codeShared = z
  .object({
    sha256: z.string(),
    bytes: count,
    enough: z.boolean().meta({ description: 'Whether a majority of the voters has the complete archive.' }),
    copies: z
      .array(z.object({ name: z.string(), received: count, problem: z.string() }))
      .meta({ description: 'What each voter has.' })
  })
  .meta({ id: 'RoleCodeShared' })

export const routes = {
  'role-code-send': {
    about: 'Send a part of an archive with the code of a role to this agent.',
    method: 'POST',
    path: '/v1/role-code/{sha256}',
    permission: 'admin',
    params: codeParams,
    body: z.strictObject({
      bytes: z.int().min(1).meta({ description: 'Size of the whole archive.' }),
      from: z.int().min(0).meta({ description: 'Where this part begins.' }),
      data: z.string().meta({ description: 'The part, in Base64; empty to ask how much has been received.' })
    }),
    response: one('RoleCodeReceived', codeReceived),
    errors: LEADER_ERRORS
  },

  'role-code-share': {
    about: 'Distribute an archive to the voters. A role can be enabled when a majority of them has its code.',
    method: 'POST',
    path: '/v1/role-code/{sha256}/copies',
    permission: 'admin',
    params: codeParams,
    body: z.strictObject({
      waitMs: z.int().min(0).max(60_000).default(1_000).meta({ description: 'Maximum time to wait for a majority.' })
    }),
    response: one('RoleCodeShared', codeShared),
    errors: LEADER_ERRORS
  }
} as const satisfies Routes
