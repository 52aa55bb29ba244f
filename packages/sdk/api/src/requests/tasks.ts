/** Tasks. */
import { LIMITS, NAMES } from '@hivemind/base'
import * as z from 'zod'
import { label, named, queryNumber, reason } from '../schemas/primitive.ts'

const word = named(NAMES.role)
export const queueName = named(NAMES.queue)
export const input = z.record(z.string(), z.json())

export const targetState = z.enum(['waiting', 'begun', 'done', 'failed', 'gone', 'cancelled'])
export type TargetState = z.output<typeof targetState>
export const taskState = z.enum(['open', 'done', 'failed', 'cancelled'])

export const taskQuery = z.strictObject({
  state: taskState.optional(),
  queue: queueName.optional(),
  role: word.optional(),
  selector: z.string().max(2_048).optional().meta({
    description: 'Filter by tags of the targets, or by node, role, action, queue and state: `zone=ams,state!=done`.'
  }),
  limit: queryNumber(1, LIMITS.tasksMax).default(100).meta({ description: 'Return only the latest ones.' })
})
export const taskShowQuery = z.strictObject({
  open: queryNumber(0, LIMITS.taskTargetsMax).optional().meta({
    description: 'Long polling: respond when the number of open targets differs from this one, or shortly before the ' +
      'deadline.'
  })
})
export const ledgerQuery = z.strictObject({
  member: label.optional().meta({ description: 'Name or ID. The default is this node.' }),
  state: targetState.optional(),
  limit: queryNumber(1, LIMITS.tasksMax).default(100).meta({ description: 'Return only the latest ones.' })
})

export const taskBody = z.strictObject({
  id: label.max(64).optional().meta({
    description: 'ID of the task, to prevent duplicates. The default is a new one.'
  }),
  role: word,
  action: word,
  input: input.default({}),
  members: z.array(label).max(LIMITS.taskTargetsMax).default([]).meta({
    description: 'Names or IDs of members; empty for all holders of the role.'
  }),
  selector: z.string().max(1_024).default('').meta({
    description: 'Of these members, use only those with these tags.'
  }),
  any: z.boolean().default(false).meta({ description: 'Run it on the holder that runs the fewest tasks.' }),
  queue: z.union([queueName, z.literal('')]).default(''),
  holds: z.boolean().default(false),
  tries: z.int().min(1).max(LIMITS.taskTriesMax).default(1),
  reason: reason.optional()
})
export const taskReasonBody = z.strictObject({ reason: reason.optional() })
