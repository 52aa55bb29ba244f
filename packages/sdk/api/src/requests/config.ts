/** Changes of cluster settings. */
import * as z from 'zod'
import { reason } from '../schemas/primitive.ts'

export const settingBody = z.strictObject({ value: z.string().min(1).max(256), reason: reason.optional() })
