/** The routes for cron jobs, which add a task on a schedule. */
import { LIMITS, NAMES } from '@hivemind/base'
import * as z from 'zod'
import { list, one, written } from '../../schemas/envelope.ts'
import {
  accept,
  byName,
  count,
  dryRun,
  index,
  label,
  milliseconds,
  named,
  reason,
  reasonBody,
  reasonQuery,
  time
} from '../../schemas/primitive.ts'
import { LEADER_ERRORS, type Routes } from '../../schemas/route.ts'
import { taskBody, taskState, taskWritten } from './tasks.ts'

const jobName = named(NAMES.word)

const catchUp = z.enum(['skip', 'last', 'all']).meta({
  description: 'What to do about missed runs: skip them, run once, or run all.'
})

const result = z.object({
  task: z.string(),
  state: taskState,
  problem: z.string().meta({ description: 'Why the task has failed, or an empty string.' })
})

const cronJob = z
  .object({
    name: jobName,
    schedule: z.string(),
    zone: z.string(),
    task: z.object({
      role: z.string(),
      action: z.string(),
      input: z.record(z.string(), z.json()),
      members: z.array(z.string()),
      any: z.boolean(),
      queue: z.string(),
      holds: z.boolean(),
      triesMax: z.int().min(1),
      selector: z
        .string()
        .optional()
        .meta({ description: 'Run only on holders with these tags, evaluated at each run.' })
    }),
    catchUp,
    overlaps: z.boolean().meta({ description: 'Whether to run the job while the task of an earlier run is open.' }),
    jitterMs: milliseconds,
    paused: z.boolean(),
    nextAt: time.nullable().meta({ description: 'Next scheduled run, without jitter; null while it is paused.' }),
    nextRuns: z.array(time).meta({
      description: 'Next scheduled runs: five when showing one job, one when listing jobs.'
    }),
    actor: z.string(),
    addedIndex: index,
    addedAt: time,
    tickedAt: time.meta({ description: 'Time of the latest run, or when the job was added or resumed.' }),
    runs: count.meta({ description: 'Number of runs that added a task.' }),
    lastResult: result.optional().meta({
      description: 'The last run that succeeded or failed, scheduled or not, as long as its task is retained.'
    }),
    history: z
      .array(
        z.object({
          scheduled: time,
          at: time,
          index,
          task: z.string(),
          result: result.optional().meta({ description: 'Present while its task is kept.' }),
          missed: count.meta({ description: 'Missed runs before this one that were skipped.' }),
          note: z.string().meta({ description: 'Why the run added no task, or an empty string.' })
        })
      )
      .max(LIMITS.jobHistoryMax)
      .meta({ description: 'The latest runs, newest last.' })
  })
  .meta({ id: 'CronJob' })
export type CronJob = z.output<typeof cronJob>

const cronAdded = written
  .extend({
    job: z.object({ name: label }),
    nextAt: time.optional().meta({ description: 'First scheduled run.' })
  })
  .meta({ id: 'CronJobAdded' })

const cronWritten = written.extend({ job: z.object({ name: label }) }).meta({ id: 'CronJobWritten' })

export const routes = {
  'cron-list': {
    about: 'List scheduled jobs.',
    method: 'GET',
    path: '/v1/cron',
    permission: 'viewer',
    response: list('CronJobList', cronJob),
    errors: []
  },

  'cron-show': {
    about: 'Show a job and its latest runs.',
    method: 'GET',
    path: '/v1/cron/{name}',
    permission: 'viewer',
    params: byName,
    response: one('CronJob', cronJob),
    errors: ['HIVE_NOT_FOUND']
  },

  'cron-add': {
    about: 'Schedule a task.',
    method: 'POST',
    path: '/v1/cron',
    permission: 'operator',
    body: z.strictObject({
      name: jobName,
      schedule: z
        .string()
        .min(1)
        .max(128)
        .meta({ description: 'Cron expression with five fields, or six with seconds first, or @daily and similar.' }),
      zone: z.string().min(1).max(64).default('UTC').meta({ description: 'IANA time zone.' }),
      task: taskBody.omit({ id: true, accept: true, reason: true }),
      catchUp: catchUp.default('last'),
      overlaps: z.boolean().default(false),
      jitterMs: z.int().min(0).max(3_600_000).default(0),
      dryRun: dryRun.optional(),
      accept: accept.optional(),
      reason: reason.optional()
    }),
    response: one('CronJobAdded', cronAdded),
    errors: [...LEADER_ERRORS, 'HIVE_NOT_FOUND']
  },

  'cron-remove': {
    about: 'Remove a job. Its open tasks continue.',
    method: 'DELETE',
    path: '/v1/cron/{name}',
    permission: 'operator',
    params: byName,
    query: reasonQuery,
    response: one('CronJobRemoved', cronWritten),
    errors: [...LEADER_ERRORS, 'HIVE_NOT_FOUND']
  },

  'cron-pause': {
    about: 'Pause or resume a job. Runs missed while it is paused are skipped.',
    method: 'POST',
    path: '/v1/cron/{name}/pause',
    permission: 'operator',
    params: byName,
    body: z.strictObject({ paused: z.boolean(), reason: reason.optional() }),
    response: one('CronJobPaused', cronWritten),
    errors: [...LEADER_ERRORS, 'HIVE_NOT_FOUND']
  },

  'cron-run': {
    about: 'Run a job now.',
    method: 'POST',
    path: '/v1/cron/{name}/run',
    permission: 'operator',
    params: byName,
    body: reasonBody,
    response: one('TaskAdded', taskWritten),
    errors: [...LEADER_ERRORS, 'HIVE_NOT_FOUND']
  }
} as const satisfies Routes
