/** What became of tasks and of the runs of cron jobs, as long as the state keeps those tasks. Pure. */
import { type Control, type CronJob, rowKey, type Task } from '@hivemind/control'

const PROBLEM_MAX = 200

/** @returns a lookup of a job's tasks, also those of `cron run`, without those of an earlier job of its name */
export function runsIn ({ tasks }: Pick<Control, 'tasks'>): (job: CronJob) => readonly Task[] {
  const byCause = Map.groupBy(tasks.values(), ({ cause }) => cause)
  return job => (byCause.get(`cron ${job.id}`) ?? []).filter(({ addedIndex }) => addedIndex > job.addedIndex)
}

/** The task that was the last to succeed or fail. A cancelled task has no result. */
export const lastFinished = (tasks: readonly Task[]): Task | undefined => tasks
  .filter(({ state }) => state === 'done' || state === 'failed')
  .reduce<Task | undefined>((last, task) => task.endedIndex > (last?.endedIndex ?? 0) ? task : last, undefined)

/** Why a task has failed, in one line that names the first such node; empty if it has not failed. */
export function failureOf ({ ledger, members }: Pick<Control, 'ledger' | 'members'>, task: Task): string {
  if (task.state !== 'failed') return ''
  const row = task.targets.map(target => ledger.get(rowKey(task.id, target)))
    .find(one => one?.state === 'failed')
  if (row === undefined) return `its nodes no longer hold role ${task.role}`
  const node = row.member === '' ? undefined : members.get(row.member)?.name
  return `${row.problem.slice(0, PROBLEM_MAX).replace(/\p{C}+/gu, ' ')} (on ${node ?? 'a removed node'})`
}
