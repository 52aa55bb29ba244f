/**
 * Cron jobs: tasks on a schedule, where each tick counts once.
 *
 * Pure. A tick names the one before it and is only accepted after that one. So no tick is accepted twice, even when it
 * is proposed repeatedly or by two leaders, and ticks only move forward.
 */
import { type ErrorDetails, type Index, LIMITS, readSelector, type WallMs, wallMs } from '@hivemind/base'
import type { Change } from '../effect.ts'
import type { CronBodies, JobTask } from '../entries/cron.ts'
import type { EnvelopeOf } from '../entries/envelope.ts'
import { errorOf } from '../errors.ts'
import type { Control, CronJob, CronTick } from '../state.ts'
import { drop, put } from '../state-hash.ts'
import { applyTaskAdded, checkAction, checkTaskAdded, selectHolders } from '../tasks/tasks.ts'

const unknownJob = (id: string): ErrorDetails => errorOf('HIVE_CRON_UNKNOWN', `there is no job "${id}"`)

export function checkCronAdded(control: Control, { id, task }: CronBodies['cron-added']): ErrorDetails | null {
  const before = control.jobs.get(id)
  if (before !== undefined) return errorOf('HIVE_CRON_TAKEN', `job ${id} exists since index ${before.addedIndex}`)
  if (control.jobs.size >= LIMITS.jobsMax)
    return errorOf('HIVE_CRON_LIMIT', `the cluster has ${control.jobs.size} jobs, the maximum`)
  const selector = readSelector(task.selector ?? '')
  return 'code' in selector ? selector : checkAction(control, task)
}

export function applyCronAdded(
  control: Control,
  { body, actor, at }: EnvelopeOf<'cron-added'>,
  index: Index
): readonly Change[] {
  const { id, schedule, zone, task, catchUp, overlaps, jitterMs } = body
  const { role, action, input, members, any, queue, holds, triesMax, selector = '' } = task
  put(control, 'jobs', id, {
    id,
    schedule,
    zone,
    catchUp,
    overlaps,
    task: {
      role,
      action,
      input,
      members: [...members],
      any,
      queue,
      holds,
      triesMax,
      ...(selector === '' ? {} : { selector })
    },
    jitterMs,
    paused: false,
    actor,
    addedIndex: index,
    addedAt: at,
    tickedAt: at,
    runs: 0,
    history: []
  })
  return []
}

export const checkCronExists = (control: Control, { id }: { readonly id: string }): ErrorDetails | null =>
  control.jobs.has(id) ? null : unknownJob(id)

export function applyCronRemoved(control: Control, { body }: EnvelopeOf<'cron-removed'>): readonly Change[] {
  drop(control, 'jobs', body.id)
  return []
}

export function applyCronPaused(control: Control, { body, at }: EnvelopeOf<'cron-paused'>): readonly Change[] {
  const job = control.jobs.get(body.id)
  if (job === undefined) return []
  const tickedAt = job.paused && !body.paused ? wallMs(Math.max(job.tickedAt, at)) : job.tickedAt
  put(control, 'jobs', job.id, { ...job, paused: body.paused, tickedAt })
  return []
}

export function checkCronTicked(control: Control, body: CronBodies['cron-ticked']): ErrorDetails | null {
  const job = control.jobs.get(body.id)
  if (job === undefined) return unknownJob(body.id)
  if (job.paused) return errorOf('HIVE_CRON_PAUSED', `job ${body.id} is paused`)
  if (job.tickedAt === body.after && body.scheduled > body.after) return null
  return errorOf(
    'HIVE_CRON_TICKED',
    `the last tick of job ${body.id} is ${job.tickedAt}, and the tick ${body.scheduled} follows ${body.after}`
  )
}

/** The id of a tick's task: the job and the scheduled time in seconds. */
export const tickTaskId = (id: string, scheduled: WallMs): string => `${id}.${Math.floor(scheduled / 1_000)}`

/** The note of a tick for which the leader has asked for no task. It is a stored format. */
export const NOT_RUN_NOTE = 'nobody was there for it'

export function applyCronTicked(control: Control, entry: EnvelopeOf<'cron-ticked'>, index: Index): readonly Change[] {
  const { id, scheduled, missed, run } = entry.body
  const job = control.jobs.get(id)
  if (job === undefined) return []
  const { task, note } = run ? addTickTask(control, job, entry, index) : { task: '', note: NOT_RUN_NOTE }
  const tick: CronTick = { scheduled, at: entry.at, index, task, missed, note }
  put(control, 'jobs', id, {
    ...job,
    tickedAt: scheduled,
    runs: job.runs + (task === '' ? 0 : 1),
    history: [...job.history, tick].slice(-LIMITS.jobHistoryMax)
  })
  return []
}

/** Replace the selector of a job's task by the members that match it now; null when none does. */
export function resolveJobTask(
  control: Pick<Control, 'roles' | 'grants' | 'members'>,
  { task: { selector: text = '', ...task } }: Pick<CronJob, 'task'>
): Omit<JobTask, 'selector'> | null {
  const selector = readSelector(text)
  if ('code' in selector || selector.length === 0 || task.any) return task
  const members = selectHolders(control, task.role, task.members, selector)
  return members.length === 0 ? null : { ...task, members }
}

function addTickTask(
  control: Control,
  job: CronJob,
  entry: EnvelopeOf<'cron-ticked'>,
  index: Index
): { readonly task: string; readonly note: string } {
  const open = job.history.findLast(({ task }) => task !== '' && control.pending.has(task))
  if (open !== undefined && !job.overlaps) return { task: '', note: `${open.task} is not over yet` }
  const task = resolveJobTask(control, job)
  if (task === null) return { task: '', note: `no holder of ${job.task.role} has the tags ${job.task.selector}` }
  const body = { ...task, any: entry.body.any ?? task.any, id: tickTaskId(job.id, entry.body.scheduled) }
  const error = checkTaskAdded(control, body)
  if (error !== null) return { task: '', note: `${error.code}: ${error.message}`.slice(0, 256) }
  applyTaskAdded(control, { ...entry, type: 'task-added', body, cause: `cron ${job.id}` }, index)
  return { task: body.id, note: '' }
}
