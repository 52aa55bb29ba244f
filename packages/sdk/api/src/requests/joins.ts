/** Join tokens and join requests. */
import * as z from 'zod'
import { label, reason, tags } from '../schemas/primitive.ts'

/** A token with its voters has at most 4,096 characters. */
const TAGS_CHARACTERS_MAX = 1_024

export const joinTokenBody = z.strictObject({
  role: z.union([label, z.literal('')]).default(''),
  uses: z.int().min(1).max(10_000).default(1),
  ttlMs: z.int().min(1_000).max(90 * 24 * 3_600_000).default(3_600_000),
  voter: z.boolean().default(false),
  tags: tags.refine(given => JSON.stringify(given).length <= TAGS_CHARACTERS_MAX, 'they are too long for a token')
    .optional().meta({ description: 'Tags of the nodes that join with it.' }),
  replaces: label.optional().meta({
    description: 'An unreachable node. The one that replaces it with this token also gets its roles that manage ' +
      'machines or users.'
  }),
  reason: reason.optional()
})

export const joinRequestQuery = z.strictObject({ status: z.enum(['waiting', 'approved', 'denied']).optional() })
export const denyBody = z.strictObject({ reason: reason.min(1) })
