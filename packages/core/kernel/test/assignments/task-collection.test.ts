/** Which ended tasks the leader deletes. */
import { LIMITS, wallMs } from '@hivemind/base'
import { type CronJob, start, type Task } from '@hivemind/control'
import t from 'tap'
import { collectableIndex } from '../../src/assignments/task-collection.ts'

/** How many runs of a job can be deleted a month after they have ended in these states. */
function collectable(states: ReadonlyArray<Task['state']>, paused = false): number {
  const control = start()
  control.jobs.set('j', { id: 'j', addedIndex: 0, paused } as CronJob)
  for (const [at, state] of states.entries()) {
    const task = { id: `t${at}`, cause: 'cron j', state, addedIndex: at + 1, endedIndex: at + 1, endedAt: 0 }
    control.tasks.set(task.id, task as Task)
  }
  return collectableIndex(control, wallMs(31 * 86_400_000))
}

t.test('the failed last run of a job stays until the job has another result or is paused', async t => {
  t.equal(collectable(['done', 'failed', 'failed']), 2)
  t.equal(collectable(['failed', 'cancelled']), 0)
  t.equal(collectable(['failed', 'done']), 2)
  t.equal(collectable(['failed'], true), 1)
})

t.test('a failed run does not lift the limit on ended tasks', async t => {
  const states = ['failed', ...Array(2 * LIMITS.tasksEndedMax).fill('cancelled')]
  t.equal(collectable(states), states.length)
})
