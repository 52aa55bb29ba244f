/** The routes for tasks, which run an action of a role on the nodes that hold the role. */
import { LIMITS, NAMES } from '@hivemind/base'
import * as z from 'zod'
import { list, one, written } from '../../schemas/envelope.ts'
import {
  accept,
  byId,
  count,
  index,
  jsonValue,
  label,
  named,
  queryNumber,
  reason,
  reasonBody,
  time
} from '../../schemas/primitive.ts'
import { LEADER_ERRORS, type Routes } from '../../schemas/route.ts'
import { ledgerRow, targetState } from './ledger.ts'

const word = named(NAMES.role)
const queueName = named(NAMES.queue)
const input = z.record(z.string(), jsonValue)
export const taskState = z.enum(['open', 'done', 'failed', 'cancelled'])

export const taskBody = z.strictObject({
  id: label.max(64).optional().meta({
    description: 'ID of the task, to prevent duplicates. The default is a new one.'
  }),
  role: word,
  action: word,
  input: input.default({}),
  members: z.array(label).max(LIMITS.taskTargetsMax).default([]).meta({
    description: 'Names or IDs of members; empty for all holders of the role, or to follow a role with one holder.'
  }),
  selector: z.string().max(1_024).default('').meta({
    description: 'Of these members, use only those with these tags.'
  }),
  any: z.boolean().default(false).meta({ description: 'Run it on the holder that runs the fewest tasks.' }),
  queue: z.union([queueName, z.literal('')]).default(''),
  holds: z.boolean().default(false),
  tries: z.int().min(1).max(LIMITS.taskTriesMax).default(1),
  accept: accept.optional(),
  reason: reason.optional()
})

const task = z
  .object({
    id: z.string(),
    role: z.string(),
    action: z.string(),
    input,
    queue: z.string().meta({ description: 'Name of the queue, or empty.' }),
    holds: z.boolean().meta({
      description: 'Whether a failure blocks the queue until the task is retried or cancelled.'
    }),
    triesMax: z.int().min(1),
    state: taskState,
    waitsFor: z.string().meta({ description: 'Why the task is not running, or an empty string.' }),
    targets: z.record(targetState, count).meta({ description: 'Number of targets in each state.' }),
    open: count.meta({ description: 'Number of targets without a final state.' }),
    actor: z.string(),
    cause: z.string().meta({ description: 'What caused the task, or an empty string if an operator added it.' }),
    addedIndex: index,
    addedAt: time,
    endedIndex: index,
    endedAt: time.nullable()
  })
  .meta({ id: 'Task' })
export type Task = z.output<typeof task>

const taskShown = task.extend({ ledger: z.array(ledgerRow) }).meta({ id: 'TaskShown' })
export type TaskShown = z.output<typeof taskShown>

export const taskWritten = written
  .extend({ task: z.object({ id: z.string(), targets: count }) })
  .meta({ id: 'TaskWritten' })

export const routes = {
  'task-list': {
    about: 'List open tasks in the order of execution, then completed ones, newest last.',
    method: 'GET',
    path: '/v1/tasks',
    permission: 'viewer',
    query: z.strictObject({
      state: taskState.optional(),
      queue: queueName.optional(),
      role: word.optional(),
      selector: z.string().max(2_048).optional().meta({
        description: 'Filter by tags of the targets, or by node, role, action, queue and state: `zone=ams,state!=done`.'
      }),
      limit: queryNumber(1, LIMITS.tasksMax).default(100).meta({ description: 'Return only the latest ones.' })
    }),
    response: list('TaskList', task),
    errors: ['HIVE_NOT_FOUND']
  },

  'task-show': {
    about: 'Show a task and its results. With `open`, wait until the number of open targets changes.',
    method: 'GET',
    path: '/v1/tasks/{id}',
    permission: 'viewer',
    params: byId,
    query: z.strictObject({
      open: queryNumber(0, LIMITS.taskTargetsMax)
        .optional()
        .meta({
          description:
            'Long polling: respond when the number of open targets differs from this one, or shortly ' +
            'before the deadline.'
        })
    }),
    response: one('Task', taskShown),
    errors: ['HIVE_NOT_FOUND']
  },

  'task-add': {
    about: 'Run an action of a role on its holders.',
    method: 'POST',
    path: '/v1/tasks',
    permission: 'operator',
    body: taskBody,
    response: one('TaskAdded', taskWritten),
    errors: [...LEADER_ERRORS, 'HIVE_NOT_FOUND']
  },

  'task-retry': {
    about: 'Retry a task where it failed, was cancelled or was lost.',
    method: 'POST',
    path: '/v1/tasks/{id}/retry',
    permission: 'operator',
    params: byId,
    body: reasonBody,
    response: one('TaskRetried', taskWritten),
    errors: [...LEADER_ERRORS, 'HIVE_NOT_FOUND']
  },

  'task-cancel': {
    about: 'Cancel a task and ask running actions to stop.',
    method: 'POST',
    path: '/v1/tasks/{id}/cancel',
    permission: 'operator',
    params: byId,
    body: reasonBody,
    response: one('TaskCancelled', taskWritten),
    errors: [...LEADER_ERRORS, 'HIVE_NOT_FOUND']
  }
} as const satisfies Routes
