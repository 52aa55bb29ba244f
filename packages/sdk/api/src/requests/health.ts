/** Health checks, mutes, metrics and service discovery. */
import * as z from 'zod'
import { reason } from '../schemas/primitive.ts'

export const healthLevel = z.enum(['agent', 'data', 'control'])
export const healthQuery = z.strictObject({
  level: healthLevel
    .optional()
    .meta({
      description: 'agent: the process; data: also its disk and state; control: also the quorum.'
    }),
  verbose: z.enum(['', '0', '1', 'false', 'true']).optional().meta({ description: 'Include successful checks.' })
})
export type HealthLevel = z.output<typeof healthLevel>

export const problemHistoryQuery = z.strictObject({
  since: z.iso.datetime({ offset: true }).optional().meta({ description: 'Only those that ended after it. RFC 3339.' })
})

/** Not strict: scrapers add parameters of their own. */
export const metricsQuery = z.object({
  node: z.string().max(128).optional().meta({ description: 'Name of another node, whose agent is asked.' })
})
export const usageQuery = z.strictObject({
  node: z.string().max(128).optional().meta({ description: 'Only this node, with its last hour.' })
})
const fill = z.object({ usedBytes: z.number().min(0), totalBytes: z.number().min(0) })
/** An agent checks the samples that another one sends. */
export const usageSample = z.object({
  at: z.iso.datetime().meta({ description: 'When its ten seconds began.' }),
  cpuPercent: z.number().min(0).max(100).nullable().meta({ description: '100 means that all CPUs are busy.' }),
  memory: fill.meta({ description: 'Caches that the kernel can drop do not count as used.' }),
  disk: fill.nullable().meta({ description: 'The file system of the data directory.' })
})
export const serviceTargetsQuery = z.strictObject({
  service: z.string().max(63).optional().meta({ description: 'Only the instances of this service.' })
})

/** A year. */
const MUTE_MS_MAX = 365 * 24 * 3_600_000

const problem = z.strictObject({ role: z.string().max(63), type: z.string().max(48), object: z.string().max(160) })
export const muteBody = problem.extend({
  forMs: z.int().min(1_000).max(MUTE_MS_MAX, 'expected at most 365 days'),
  reason: reason.refine(text => text.trim() !== '', 'is empty')
})
export const unmuteBody = problem.extend({ reason: reason.optional() })
