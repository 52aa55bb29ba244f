/** Settings of the role `accounts`. */
import { parseDuration } from '@hivemind/role'
import * as z from 'zod'
import { MEGABITS_MAX } from './usage/report-limit.ts'

const INTERVAL_MS_MIN = 1_000

const interval = z.string().superRefine((text, context) => {
  try {
    if (parseDuration(text) < INTERVAL_MS_MIN)
      context.addIssue('expected at least 1s; to turn the events off, use --unset usageEvents')
  } catch (error) {
    context.addIssue(`expected ${(error as Error).message}`)
  }
})

export const config = z.strictObject({
  megabitsMax: z
    .number()
    .min(1)
    .max(1_000_000)
    .optional()
    .describe(
      `Maximum throughput of one node, in Mbit/s. Defaults to ${MEGABITS_MAX}. Reported traffic above this rate ` +
        'is counted later.'
    ),
  usageEvents: interval
    .optional()
    .describe(
      'How often to append changed monthly totals as `hivemind.ssh-usage` events, such as `1h`; ' +
        'at least `1s`. It also turns on `hivemind.ssh-suspension`. Off by default, because every viewer can read events.'
    )
})
export type Config = z.output<typeof config>
