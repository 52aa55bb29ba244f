/** The types of problems of cron jobs and tasks. Pure. */
import { defineProblem, hivemind, type Step, step } from '@hivemind/base'
import { enablingStep } from './roles.ts'

export interface FailedTask {
  readonly task: string
  readonly why: string
  /** The queue that waits for it, or empty. */
  readonly heldQueue: string
}

export interface LostTask {
  readonly task: string
  readonly action: string
  readonly why: string
  readonly hasBegun: boolean
  readonly canRetry: boolean
  /** The number of later tasks of the action that are lost too. */
  readonly others: number
}

const showStep = (task: string): Step => step('See its state on each node (', hivemind`task show ${task}`, ').')
const retryStep = (task: string): Step => step('After a repair, repeat it: ', hivemind`task retry ${task}`)
const runStep = (job: string): Step => step('After fixing the cause, run the job: ', hivemind`cron run ${job}`)
const cancelStep = (task: string): Step => step('To give it up: ', hivemind`task cancel ${task}`)

export const TASK_TYPES = {
  'cron-failed': defineProblem({
    about: ['cron'],
    reporter: 'voter',
    severity: 'warning',
    afterMs: 0,
    meaning: 'The last finished run of a cron job has failed.',
    advice: 'Check `task show`. After fixing the cause, run `cron run` to clear the problem.',
    cause: ({ job, why }: FailedTask & { job: string }) => `the last run of cron job ${job} has failed: ${why}`,
    remedy: ({ job, task, heldQueue }) => [showStep(task), heldQueue === '' ? runStep(job) : retryStep(task)]
  }),

  'cron-missed': defineProblem({
    about: ['cron'],
    reporter: 'voter',
    severity: 'warning',
    meaning: 'The last scheduled run of a cron job did not take place, or its role is disabled.',
    advice: 'Run it now with `cron run`, or pause the job.',
    cause: (missed: { job: string; why: string } | { job: string; disabled: string }) =>
      'why' in missed
        ? `cron job ${missed.job} has missed its last run: ${missed.why}`
        : `cron job ${missed.job} cannot run: role ${missed.disabled} is disabled`,
    remedy: missed => [
      'why' in missed ? runStep(missed.job) : enablingStep(missed.disabled),
      step('If you do not need the job: ', hivemind`cron pause ${missed.job}`)
    ]
  }),

  'cron-blocked': defineProblem({
    about: ['cron'],
    reporter: 'voter',
    severity: 'warning',
    meaning:
      'The cron job has skipped three runs because an earlier run is still in progress. After an hour, one ' +
      'skipped run is enough.',
    advice: 'Read `task show`. If the task hangs, run `task cancel`.',
    cause: ({ job, task }: { job: string; task: string }) =>
      `cron job ${job} is skipping runs, because task ${task} has not finished`,
    remedy: ({ task }) => [showStep(task), cancelStep(task)]
  }),

  'task-failed': defineProblem({
    about: ['task'],
    reporter: 'voter',
    severity: {
      rule: 'warning if it blocks a queue, otherwise info',
      of: ({ heldQueue }) => (heldQueue === '' ? 'info' : 'warning')
    },
    meaning: 'A failed task blocks its queue, or the latest task of an action has failed within the last day.',
    advice: 'Read `task show`, then run `task retry`.',
    cause: ({ task, action, why, heldQueue }: FailedTask & { action: string }) =>
      `task ${task} (${action}) has failed${heldQueue === '' ? '' : `, and holds up queue ${heldQueue}`}: ${why}`,
    remedy: ({ task, heldQueue }) => [showStep(task), retryStep(task), ...(heldQueue === '' ? [] : [cancelStep(task)])]
  }),

  'task-lost': defineProblem({
    about: ['task'],
    reporter: 'voter',
    severity: 'warning',
    afterMs: 0,
    meaning: 'A task has ended without a result, because its nodes lost the role or its last attempt was interrupted.',
    advice: 'If it had started, check how far it got. Then run `task retry` or `task cancel`.',
    cause: ({ task, action, why, hasBegun, others }: LostTask) =>
      `task ${task} (${action}) ${hasBegun ? 'has no result, but may have had an effect' : 'never ran'}: ${why}` +
      (others === 0 ? '' : `; ${others + 1} tasks of this action are lost`),
    remedy: ({ task, canRetry }) => [
      showStep(task),
      ...(canRetry ? [step('If the task still needs to run: ', hivemind`task retry ${task}`)] : []),
      cancelStep(task)
    ]
  }),

  'task-stalls': defineProblem({
    about: ['task'],
    reporter: 'voter',
    severity: 'warning',
    meaning: 'An unfinished task has not started or finished an attempt for a day, or its role is disabled.',
    advice: 'Read `task show`. If the task hangs, run `task cancel`.',
    cause: ({ task, action, disabled }: { task: string; action: string; disabled: string | null }) =>
      `task ${task} (${action}) ` +
      (disabled === null ? 'has been open for over a day' : `cannot run: role ${disabled} is disabled`),
    remedy: ({ task, disabled }) => [disabled === null ? showStep(task) : enablingStep(disabled), cancelStep(task)]
  })
}
