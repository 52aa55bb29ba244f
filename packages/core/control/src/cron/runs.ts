/** The runs of cron jobs, as long as the state keeps their tasks. Pure. */
import type { Control, CronJob, Task } from '../state.ts'

/** @returns a lookup of a job's tasks, also those of `cron run`, without those of an earlier job of its name */
export function runsIn({ tasks }: Pick<Control, 'tasks'>): (job: CronJob) => readonly Task[] {
  const byCause = Map.groupBy(tasks.values(), ({ cause }) => cause)
  return job => (byCause.get(`cron ${job.id}`) ?? []).filter(({ addedIndex }) => addedIndex > job.addedIndex)
}

/** The task that was the last to succeed or fail. A cancelled task has no result. */
export const lastFinished = (tasks: readonly Task[]): Task | undefined =>
  tasks
    .filter(({ state }) => state === 'done' || state === 'failed')
    .reduce<Task | undefined>((last, task) => (task.endedIndex > (last?.endedIndex ?? 0) ? task : last), undefined)
