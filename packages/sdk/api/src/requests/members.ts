/** Members and the control plane. */
import * as z from 'zod'
import { reason, tags } from '../schemas/primitive.ts'

export const memberQuery = z.strictObject({ selector: z.string().max(1_024).optional() })
export const reasonBody = z.strictObject({ reason: reason.optional() })
export const replaceBody = z.strictObject({ by: z.string().min(1).max(128), reason: reason.optional() })
export const renameBody = z.strictObject({ name: z.string().min(1).max(63), reason: reason.optional() })
export const tagBody = z.strictObject({
  put: tags.default({}),
  drop: z.array(z.string().max(63)).max(64).default([]),
  reason: reason.optional()
})
export const reasonQuery = z.strictObject({ reason: reason.optional() })
const FORCE = 'Also while the member has data, such as guests.'
export const removeQuery = reasonQuery.extend({ force: z.enum(['true', 'false']).optional().describe(FORCE) })
export const leaveBody = reasonBody.extend({ force: z.boolean().optional().describe(FORCE) })
export const transferBody = z.strictObject({ to: z.string().min(1).max(128).optional() })
