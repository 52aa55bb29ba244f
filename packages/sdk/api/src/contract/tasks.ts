
import type { RouteContract } from '../contract.ts'
import * as cron from '../schemas/cron.ts'
import { list, one } from '../schemas/envelope.ts'
import * as tasks from '../schemas/tasks.ts'
import { found, waits } from './route-errors.ts'

export const taskContract = {
  'task-list': {
    about: 'List open tasks in the order of execution, then completed ones, newest last.',
    response: list('TaskList', tasks.task),
    errors: found
  },
  'task-show': {
    about: 'Show a task and its results. With `open`, wait until the number of open targets changes.',
    response: one('Task', tasks.taskShown),
    errors: found
  },
  'task-add': {
    about: 'Run an action of a role on its holders.',
    response: one('TaskAdded', tasks.taskWritten),
    errors: [...waits, ...found]
  },
  'task-retry': {
    about: 'Retry a task where it failed, was cancelled or was lost.',
    response: one('TaskRetried', tasks.taskWritten),
    errors: [...waits, ...found]
  },
  'task-cancel': {
    about: 'Cancel a task and ask running actions to stop.',
    response: one('TaskCancelled', tasks.taskWritten),
    errors: [...waits, ...found]
  },
  'cron-list': {
    about: 'List scheduled jobs.',
    response: list('CronJobList', cron.cronJob),
    errors: []
  },
  'cron-show': {
    about: 'Show a job and its latest runs.',
    response: one('CronJob', cron.cronJob),
    errors: found
  },
  'cron-add': {
    about: 'Schedule a task.',
    response: one('CronJobAdded', cron.cronAdded),
    errors: [...waits, ...found]
  },
  'cron-remove': {
    about: 'Remove a job. Its open tasks continue.',
    response: one('CronJobRemoved', cron.cronWritten),
    errors: [...waits, ...found]
  },
  'cron-pause': {
    about: 'Pause or resume a job. Runs that are missed meanwhile are not made up for.',
    response: one('CronJobPaused', cron.cronWritten),
    errors: [...waits, ...found]
  },
  'cron-run': {
    about: 'Run a job now.',
    response: one('TaskAdded', tasks.taskWritten),
    errors: [...waits, ...found]
  },
  'ledger-list': {
    about: 'List the tasks of a member and their results.',
    response: list('LedgerRowList', tasks.ledgerRow),
    errors: found
  }
} as const satisfies Readonly<Record<string, RouteContract>>
