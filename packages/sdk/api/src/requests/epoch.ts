/** Increasing the epoch. */
import * as z from 'zod'
import { epoch, reason } from '../schemas/primitive.ts'

export const epochBumpBody = z.strictObject({
  from: epoch
    .optional()
    .meta({ description: 'Expected current epoch. The default is the one known to the agent.' }),
  reason: reason.optional()
})
