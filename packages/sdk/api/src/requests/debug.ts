/** The log level and the trace of an agent, and its report for a bug. */
import * as z from 'zod'
import { label, reason } from '../schemas/primitive.ts'

/** A week. */
const FOR_MS_MAX = 7 * 24 * 3_600_000

const node = label.optional().meta({ description: 'Name or ID of a member. The default is this node.' })

export const debugQuery = z.strictObject({ node })

export const debugChange = z.strictObject({
  logLevel: z.enum(['trace', 'debug', 'info', 'warn', 'error', 'reset']).optional()
    .meta({ description: '`reset` is the level of agent.json.' }),
  trace: z.boolean().optional().meta({ description: 'Whether to write the Raft trace.' }),
  forMs: z.int().min(0).max(FOR_MS_MAX).default(0)
    .meta({ description: 'When the change ends by itself; with 0 it lasts until the agent stops.' }),
  reason: reason.optional()
})
export type DebugChange = z.output<typeof debugChange>

export const debugBody = debugChange.extend({ node })
