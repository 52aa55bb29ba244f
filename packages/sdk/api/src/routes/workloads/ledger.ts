/** The route for the ledger, which records the result of each task on each of its target nodes. */
import { LIMITS } from '@hivemind/base'
import * as z from 'zod'
import { list } from '../../schemas/envelope.ts'
import { count, index, label, queryNumber, time } from '../../schemas/primitive.ts'
import type { Routes } from '../../schemas/route.ts'

export const targetState = z.enum(['waiting', 'begun', 'done', 'failed', 'gone', 'cancelled'])
export type TargetState = z.output<typeof targetState>

export const ledgerRow = z
  .object({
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
  })
  .meta({ id: 'LedgerRow' })
export type LedgerRow = z.output<typeof ledgerRow>

export const routes = {
  'ledger-list': {
    about: 'List the tasks of a member and their results.',
    method: 'GET',
    path: '/v1/ledger',
    permission: 'viewer',
    query: z.strictObject({
      member: label.optional().meta({ description: 'Name or ID. The default is this node.' }),
      state: targetState.optional(),
      limit: queryNumber(1, LIMITS.tasksMax).default(100).meta({ description: 'Return only the latest ones.' })
    }),
    response: list('LedgerRowList', ledgerRow),
    errors: ['HIVE_NOT_FOUND']
  }
} as const satisfies Routes
