/** The routes for the epoch of the cluster: show its history, and increase it. */
import * as z from 'zod'
import { one, written } from '../../schemas/envelope.ts'
import { count, epoch, index, reason, time } from '../../schemas/primitive.ts'
import { LEADER_ERRORS, type Routes } from '../../schemas/route.ts'

const epochState = z
  .object({
    epoch,
    lineage: count,
    history: z.array(z.object({ epoch, index, at: time, reason: z.string(), actor: z.string() })),
    tombstones: count
  })
  .meta({ id: 'Epoch' })
export type EpochState = z.output<typeof epochState>

const epochBumped = written
  .extend({
    shutOut: z
      .array(z.string())
      .optional()
      .meta({ description: 'Names of the members that need approval, including those shut out in an earlier epoch.' })
  })
  .meta({ id: 'EpochBumped' })

export const routes = {
  'epoch-show': {
    about: 'Show the epoch and its history.',
    method: 'GET',
    path: '/v1/epoch',
    permission: 'viewer',
    response: one('Epoch', epochState),
    errors: []
  },

  'epoch-bump': {
    about: 'Increase the epoch.',
    method: 'POST',
    path: '/v1/epoch/bump',
    permission: 'admin',
    body: z.strictObject({
      from: epoch
        .optional()
        .meta({ description: 'Expected current epoch. The default is the one known to the agent.' }),
      requireApproval: z.boolean().optional().meta({
        description: 'Shut out the members that do not answer now, until an admin approves their join requests.'
      }),
      reason: reason.optional()
    }),
    response: one('EpochBumped', epochBumped),
    errors: LEADER_ERRORS
  }
} as const satisfies Routes
