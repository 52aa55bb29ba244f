/** Result of a health check. */
import * as z from 'zod'
import { healthLevel } from '../requests/health.ts'

export const health = z.object({
  status: z.enum(['ok', 'failing']),
  level: healthLevel,
  checks: z.array(z.object({ name: z.string(), level: healthLevel, ok: z.boolean(), reason: z.string() }))
}).meta({ id: 'Health' })
export type Health = z.output<typeof health>
