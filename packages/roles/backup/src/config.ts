/** Settings of the role. Where backups go is a secret (target.ts), since it comes with keys. */
import * as z from 'zod'

const periods = (unit: string, count: number): z.ZodDefault<z.ZodInt> =>
  z.int().min(0).max(400).default(count).describe(`Number of ${unit} for which to keep the last backup.`)

export const config = z.strictObject({
  keepLast: z.int().min(1).max(400).default(10).describe('Number of most recent backups to keep.'),
  keepHourly: periods('hours', 24),
  keepDaily: periods('days', 7),
  keepWeekly: periods('weeks', 4),
  keepMonthly: periods('months', 6),
  // restic divides a repository into at most 256 parts.
  readBackDays: z
    .int()
    .min(0)
    .max(256)
    .default(30)
    .describe('Days over which each repository is fully checked for integrity, one part a day; 0 to disable.')
})
export type Config = z.output<typeof config>
