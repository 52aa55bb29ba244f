/** Scheduled jobs. */
import { NAMES } from '@hivemind/base'
import * as z from 'zod'
import { dryRun, named, reason } from '../schemas/primitive.ts'
import { taskBody } from './tasks.ts'

export const jobName = named(NAMES.word)
export const catchUp = z.enum(['skip', 'last', 'all']).meta({
  description: 'What to do about missed runs: skip them, run once, or run all.'
})

export const cronBody = z.strictObject({
  name: jobName,
  schedule: z.string().min(1).max(128)
    .meta({ description: 'Cron expression with five fields, or six with seconds first, or @daily and similar.' }),
  zone: z.string().min(1).max(64).default('UTC').meta({ description: 'IANA time zone.' }),
  task: taskBody.omit({ id: true, reason: true }),
  catchUp: catchUp.default('last'),
  overlaps: z.boolean().default(false),
  jitterMs: z.int().min(0).max(3_600_000).default(0),
  dryRun: dryRun.optional(),
  reason: reason.optional()
})
export const cronPauseBody = z.strictObject({ paused: z.boolean(), reason: reason.optional() })
