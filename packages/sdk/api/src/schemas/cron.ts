/** Scheduled jobs. */
import { LIMITS } from '@hivemind/base'
import * as z from 'zod'
import { catchUp, jobName } from '../requests/cron.ts'
import { written } from './envelope.ts'
import { count, index, label, milliseconds, time } from './primitive.ts'

export const cronJob = z.object({
  name: jobName,
  schedule: z.string(),
  zone: z.string(),
  task: z.object({
    role: z.string(), action: z.string(), input: z.record(z.string(), z.json()), members: z.array(z.string()),
    any: z.boolean(), queue: z.string(), holds: z.boolean(), triesMax: z.int().min(1),
    selector: z.string().optional().meta({ description: 'Run only on holders with these tags, evaluated at each run.' })
  }),
  catchUp,
  overlaps: z.boolean().meta({ description: 'Whether to run the job while the task of an earlier run is open.' }),
  jitterMs: milliseconds,
  paused: z.boolean(),
  nextAt: time.nullable().meta({ description: 'Next scheduled run, without jitter; null while it is paused.' }),
  nextRuns: z.array(time).optional()
    .meta({ description: 'Next scheduled runs: five of a single job, one in a list. Releases before 0.1.1 send none.' }),
  actor: z.string(),
  addedIndex: index,
  addedAt: time,
  tickedAt: time.meta({ description: 'Time of the latest run, or when the job was added or resumed.' }),
  runs: count.meta({ description: 'Number of runs that added a task.' }),
  history: z.array(z.object({
    scheduled: time, at: time, index, task: z.string(),
    missed: count.meta({ description: 'Missed runs before this one that were skipped.' }),
    note: z.string().meta({ description: 'Why the run added no task, or an empty string.' })
  })).max(LIMITS.jobHistoryMax).meta({ description: 'The latest runs, newest last.' })
}).meta({ id: 'CronJob' })
export type CronJob = z.output<typeof cronJob>
export const cronAdded = written.extend({
  job: z.object({ name: label }),
  nextAt: time.optional().meta({ description: 'First scheduled run. Releases before 0.1.1 do not send it.' })
}).meta({ id: 'CronJobAdded' })
export const cronWritten = written.extend({ job: z.object({ name: label }) }).meta({ id: 'CronJobWritten' })
