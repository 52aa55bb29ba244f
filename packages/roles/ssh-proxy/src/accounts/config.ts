/** Settings of the role `accounts`. */
import * as z from 'zod'
import { MEGABITS_MAX } from './usage/report-limit.ts'

export const config = z.strictObject({
  megabitsMax: z
    .number()
    .min(1)
    .max(1_000_000)
    .optional()
    .describe(
      `Megabits a second that one node can carry; by default ${MEGABITS_MAX}. What it reports beyond that ` +
        'counts later.'
    )
})
export type Config = z.output<typeof config>
