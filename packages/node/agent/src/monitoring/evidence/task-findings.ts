/** The cron jobs and tasks that have failed, did not run, or do not end, according to the log. Pure. */
import { LIMITS } from '@hivemind/base'
import {
  ANY_HOLDER,
  blocksQueue,
  type Control,
  type CronJob,
  canRetryTask,
  isLostTask,
  isUnreachable,
  lastFinished,
  openTargets,
  rowKey,
  runsIn,
  type Task,
  tasksKeepMs
} from '@hivemind/control'
import { failureOf } from '../../cron/results.ts'
import type { Finding } from '../finding.ts'
import { NAMES_SHOWN } from '../problem-types/cluster.ts'
import { finding } from '../problem-types/index.ts'
import type { FailedTask } from '../problem-types/tasks.ts'

const HOUR_MS = 3_600_000
const DAY_MS = 24 * HOUR_MS
/** A frequent job may take a little longer than its interval. */
const SKIPPED_MAX = 2

export function taskFindings(control: Control, now: number): readonly Finding[] {
  const runsOf = runsIn(control)
  const jobs = [...control.jobs.values()]
    .filter(({ paused }) => !paused)
    .map(job => ({ job, blocker: blockingRun(job, runsOf(job), now) }))
  const blockers = new Set(jobs.map(({ blocker }) => blocker))
  const keptSince = resultsKeptSince(control, now)
  return [
    ...jobs.flatMap(({ job, blocker }) => [
      ...failedJob(control, job, runsOf(job)),
      ...(blocker === undefined ? [] : [blockedJob(control, job, blocker)]),
      ...(control.roles.has(job.task.role) ? missedRun(job, runsOf(job), keptSince) : [jobWithoutRole(job)])
    ]),
    // One task stands for the others of its action, so that a long queue does not fill the list.
    ...[...Map.groupBy(control.tasks.values(), actionOf).values()].flatMap(tasks => [
      ...lostTask(control, tasks),
      ...failedTask(control, tasks, now),
      ...stalledTask(
        control,
        tasks.filter(one => !blockers.has(one)),
        now
      )
    ])
  ]
}

const actionOf = ({ role, action }: Task): string => `${role} ${action}`

const oldestOpen = (tasks: readonly Task[]): Task | undefined =>
  tasks.filter(({ state }) => state === 'open').sort((one, other) => one.order - other.order)[0]

const failed = (control: Control, task: Task): FailedTask => ({
  task: task.id,
  why: failureOf(control, task),
  heldQueue: blocksQueue(task) ? task.queue : ''
})

/** The role of a task, and the absent nodes that it waits for. */
const dependenciesOf = (control: Control, { id, role }: Task): readonly string[] => [
  `role/${role}`,
  ...[...openTargets(control, id)]
    .flatMap(target =>
      target !== ANY_HOLDER && isUnreachable(control, target)
        ? `node/${control.members.get(target)?.name ?? target}`
        : []
    )
    .slice(0, NAMES_SHOWN)
]

const jobWithoutRole = ({ id, task: { role } }: CronJob): Finding =>
  finding('cron-missed', `cron/${id}`, { job: id, disabled: role }, { dependsOn: [`role/${role}`] })

function failedJob(control: Control, { id }: CronJob, runs: readonly Task[]): readonly Finding[] {
  const last = lastFinished(runs)
  if (last?.state !== 'failed') return []
  const dependsOn = [blocksQueue(last) ? `task/${last.id}` : `role/${last.role}`]
  return [finding('cron-failed', `cron/${id}`, { job: id, ...failed(control, last) }, { dependsOn })]
}

function blockingRun({ overlaps, history }: CronJob, runs: readonly Task[], now: number): Task | undefined {
  const open = oldestOpen(runs)
  if (open === undefined || overlaps) return undefined
  const skipped = history.filter(({ task, index }) => task === '' && index > open.order).length
  return skipped > (now - open.addedAt < HOUR_MS ? SKIPPED_MAX : 0) ? open : undefined
}

const blockedJob = (control: Control, { id }: CronJob, run: Task): Finding =>
  finding('cron-blocked', `cron/${id}`, { job: id, task: run.id }, { dependsOn: dependenciesOf(control, run) })

/** Tasks that ended before this time may have been deleted. */
function resultsKeptSince(control: Control, now: number): number {
  const { tasks, pending } = control
  const isFull = tasks.size - pending.size >= LIMITS.tasksEndedMax
  const oldest = isFull ? [...tasks.values()].find(({ id }) => !pending.has(id)) : undefined
  return Math.max(now - tasksKeepMs(control), oldest?.endedAt ?? 0)
}

/** A run that was open at the scheduled time, or came after it, makes up for the missed one. */
function missedRun({ id, task, history }: CronJob, runs: readonly Task[], keptSince: number): readonly Finding[] {
  const tick = history.at(-1)
  if (tick?.task !== '' || tick.at < keptSince) return []
  if (runs.some(run => run.state === 'open' || blocksQueue(run) || run.endedIndex > tick.index)) return []
  return [finding('cron-missed', `cron/${id}`, { job: id, why: tick.note }, { dependsOn: [`role/${task.role}`] })]
}

const isCronRun = ({ cause }: Task): boolean => cause.startsWith('cron ')

/** A later task does not make up for a lost one, because its input may differ. The next run of a cron job does. */
function lostTask(control: Control, tasks: readonly Task[]): readonly Finding[] {
  const [task, ...others] = tasks
    .filter(one => !isCronRun(one) && !blocksQueue(one) && isLostTask(control, one))
    .sort((one, other) => one.order - other.order)
  if (task === undefined) return []
  const hasBegun = task.targets.some(target => (control.ledger.get(rowKey(task.id, target))?.attempt ?? 0) > 0)
  return [
    finding('task-lost', `task/${task.id}`, {
      task: task.id,
      action: actionOf(task),
      why: failureOf(control, task),
      hasBegun,
      others: others.length,
      canRetry: canRetryTask(control, task)
    })
  ]
}

function failedTask(control: Control, tasks: readonly Task[], now: number): readonly Finding[] {
  const recent = tasks.filter(one => !isCronRun(one) && !isLostTask(control, one) && now - one.endedAt < DAY_MS)
  const task = tasks.find(blocksQueue) ?? lastFinished(recent)
  if (task?.state !== 'failed' || !(blocksQueue(task) || control.roles.has(task.role))) return []
  return [finding('task-failed', `task/${task.id}`, { action: actionOf(task), ...failed(control, task) })]
}

function stalledTask(control: Control, tasks: readonly Task[], now: number): readonly Finding[] {
  const task = oldestOpen(tasks)
  if (task === undefined) return []
  const { id, role, targets, addedAt } = task
  const disabled = control.roles.has(role) ? null : role
  const isActive = targets.some(target => now - (control.ledger.get(rowKey(id, target))?.at ?? addedAt) < DAY_MS)
  if (isActive && disabled === null) return []
  const dependsOn = dependenciesOf(control, task)
  return [finding('task-stalls', `task/${id}`, { task: id, action: actionOf(task), disabled }, { dependsOn })]
}
