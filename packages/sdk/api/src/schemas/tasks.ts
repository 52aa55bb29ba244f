/** Tasks and their results on each target. */
import * as z from 'zod'
import { input, targetState, taskState } from '../requests/tasks.ts'
import { written } from './envelope.ts'
import { count, index, time } from './primitive.ts'

export const task = z.object({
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
}).meta({ id: 'Task' })
export type Task = z.output<typeof task>

export const ledgerRow = z.object({
  task: z.string(),
  target: z.string().meta({ description: 'Name of a member, or * for any holder of the role.' }),
  state: targetState,
  reachable: z.boolean().meta({
    description: 'Whether the target is reachable. If not, it runs the task when it is back.'
  }),
  attempt: count.meta({ description: 'Number of started attempts.' }),
  tries: count.meta({ description: 'Number of failed attempts.' }),
  by: z.string().meta({ description: 'Member that made the latest attempt, or empty.' }),
  fence: index,
  result: z.json(),
  problem: z.string(),
  beganAt: time.nullable(),
  at: time.nullable().meta({ description: 'Time of the last change.' })
}).meta({ id: 'LedgerRow' })
export type LedgerRow = z.output<typeof ledgerRow>

export const taskShown = task.extend({ ledger: z.array(ledgerRow) }).meta({ id: 'TaskShown' })
export type TaskShown = z.output<typeof taskShown>

export const taskWritten = written.extend({ task: z.object({ id: z.string(), targets: count }) })
  .meta({ id: 'TaskWritten' })
