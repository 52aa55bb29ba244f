/** The handlers for cron jobs, which add a task on a schedule. */
import { randomBytes } from 'node:crypto'
import type { CronJob as ApiCronJob } from '@hivemind/api'
import { errorOf } from '@hivemind/api/internal'
import { canonical, checkAccepted, HivemindError, wallMs } from '@hivemind/base'
import { type CronJob, chooseTargets, lastFinished, resolveJobTask, runsIn, type Task } from '@hivemind/control'
import { revealedByInput } from '../../../admission/revealed-secrets.ts'
import { failureOf, firstFailedTarget, noteOf } from '../../../cron/results.ts'
import { timeText } from '../../../os/time.ts'
import { type AnyCall, type Call, type HandlersOf, list, one } from '../../call/call.ts'
import { memberNamed } from '../../call/lookups.ts'
import { catchUp, checkOne, draft, proposeOne, proposeRepeatable, waitForApplied } from '../../call/write-commands.ts'
import { ledgerRowOf } from './ledger.ts'
import { withTaskErrors } from './role-errors.ts'

/** Next runs of a job that are shown, so that people see how its schedule was understood. */
const SHOWN_RUNS = 5

export const handlers: HandlersOf<'cron'> = {
  async 'cron-list'(call) {
    const jobs = [...call.node.control().jobs.values()]
    const runsOf = runsIn(call.node.control())
    return list(call, 'CronJobList', await Promise.all(jobs.map(async job => await jobOf(call, job, runsOf(job), 1))))
  },

  async 'cron-show'(call) {
    const job = await findJob(call, call.params.name)
    return one(call, 'CronJob', await jobOf(call, job, runsIn(call.node.control())(job), SHOWN_RUNS))
  },

  async 'cron-add'(call) {
    const { name: id, schedule, zone, catchUp: missed, overlaps, jitterMs, task, dryRun, reason } = call.body
    const [next = null] = await call.node.nextRuns({ schedule, zone, paused: false, tickedAt: wallMs(0) }, 1)
    const { role, action, input, any, queue, holds, tries, selector } = task
    const members = await Promise.all(task.members.map(async name => (await memberNamed(call, name)).id))
    const fact = {
      id,
      schedule,
      zone,
      catchUp: missed,
      overlaps,
      jitterMs,
      task: {
        role,
        action,
        input,
        members: any ? [] : [...new Set(members)],
        any,
        queue,
        holds,
        triesMax: tries,
        ...(selector === '' ? {} : { selector })
      }
    }
    checkAccepted(revealedByInput(call.node.control(), fact.task), call.body.accept)
    const entry = draft(call, 'cron-added', fact, { reason })
    const earlier = () => {
      const job = call.node.control().jobs.get(id)
      return job !== undefined && contentOf(job) === contentOf(fact) ? job.addedIndex : null
    }
    const place = await (dryRun ? checkOne(call, entry) : proposeRepeatable(call, entry, 'HIVE_CRON_TAKEN', earlier))
    await waitForApplied(call, place.index)
    return one(
      call,
      'CronJobAdded',
      {
        ...place,
        job: { name: id },
        ...(next === null ? {} : { nextAt: timeText(next) })
      },
      'linearizable'
    )
  },

  async 'cron-remove'(call) {
    const { id } = await findJob(call, call.params.name)
    const { reason } = call.query
    return await writeJobEntry(call, 'CronJobRemoved', id, draft(call, 'cron-removed', { id }, { reason }))
  },

  async 'cron-pause'(call) {
    const { paused, reason } = call.body
    const { id } = await findJob(call, call.params.name)
    return await writeJobEntry(call, 'CronJobPaused', id, draft(call, 'cron-paused', { id, paused }, { reason }))
  },

  async 'cron-run'(call) {
    const job = await findJob(call, call.params.name)
    const id = `${job.id}.${randomBytes(5).toString('hex')}`
    const task = resolveJobTask(call.node.control(), job)
    if (task === null) {
      const { role, selector } = job.task
      throw new HivemindError(
        errorOf('HIVE_NOT_FOUND', `no node with role ${role} has the tags ${selector}`, {
          hint: 'See tags: hivemind node list; set them: hivemind node tag NAME KEY=VALUE.'
        })
      )
    }
    const options = { reason: call.body.reason, cause: `cron ${job.id}` }
    const fact = { ...task, ...chooseTargets(call.node.control(), task), id }
    const place = await proposeOne(call, draft(call, 'task-added', fact, options))
    await waitForApplied(call, place.index)
    const targets = call.node.control().tasks.get(id)?.targets.length ?? 0
    return one(call, 'TaskAdded', { ...place, task: { id, targets } }, 'linearizable')
  }
}

/** The fields that a caller sets, as canonical text, by which a repeated request is recognised. */
const contentOf = ({
  schedule,
  zone,
  catchUp,
  overlaps,
  jitterMs,
  task
}: Pick<CronJob, 'schedule' | 'zone' | 'catchUp' | 'overlaps' | 'jitterMs' | 'task'>): string =>
  canonical({ schedule, zone, catchUp, overlaps, jitterMs, task: { ...task, members: task.members.toSorted() } })

async function writeJobEntry<Kind extends string>(
  call: Call<'cron-remove' | 'cron-pause'>,
  kind: Kind,
  name: string,
  fact: Parameters<typeof proposeOne>[1]
) {
  const place = await proposeOne(call, fact)
  await waitForApplied(call, place.index)
  return one(call, kind, { ...place, job: { name } }, 'linearizable')
}

/** Find a job. One that is unknown here may have been added through another agent a moment ago. */
async function findJob(call: AnyCall, name: string): Promise<CronJob> {
  const known = call.node.control().jobs.get(name)
  if (known !== undefined) return known
  await catchUp(call)
  const found = call.node.control().jobs.get(name)
  if (found !== undefined) return found
  throw new HivemindError(
    errorOf('HIVE_NOT_FOUND', `there is no job "${name}"`, {
      hint: 'List them: hivemind cron list.'
    })
  )
}

/** The errors of the failed runs by their tasks, as far as the caller may read them. */
async function errorsOf(call: AnyCall, runs: readonly Task[]): Promise<ReadonlyMap<string, string>> {
  const control = call.node.control()
  const rows = runs.flatMap(run => {
    const target = firstFailedTarget(control, run)
    return target === undefined ? [] : ledgerRowOf(control, run, target)
  })
  return new Map((await withTaskErrors(call, rows)).map(({ task, problem }) => [task, problem]))
}

async function jobOf(call: AnyCall, job: CronJob, runs: readonly Task[], nextCount: number): Promise<ApiCronJob> {
  const { node } = call
  const { id: name, task, addedAt, history, tickedAt, ...rest } = job
  const nameOf = (id: string): string => node.control().members.get(id as never)?.name ?? id
  // A schedule that this release cannot parse is shown without its next time.
  const next = (await node.nextRuns(job, nextCount).catch(() => [])).map(timeText)
  const errors = await errorsOf(call, runs)
  const resultOf = (run: Task) => ({
    task: run.id,
    state: run.state,
    problem: failureOf(node.control(), run, errors.get(run.id))
  })
  const last = lastFinished(runs)
  return {
    ...rest,
    name,
    addedAt: timeText(addedAt),
    tickedAt: timeText(tickedAt),
    nextAt: next[0] ?? null,
    nextRuns: next,
    ...(last && { lastResult: resultOf(last) }),
    task: { ...task, members: task.members.map(nameOf), input: { ...task.input } as ApiCronJob['task']['input'] },
    history: history.map(tick => {
      const run = node.control().tasks.get(tick.task)
      const times = { scheduled: timeText(tick.scheduled), at: timeText(tick.at) }
      return { ...tick, ...times, note: noteOf(tick), ...(run && { result: resultOf(run) }) }
    })
  }
}
