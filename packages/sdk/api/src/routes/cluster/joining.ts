/** The routes for the progress of this agent while it joins a cluster. */
import * as z from 'zod'
import { one, problem } from '../../schemas/envelope.ts'
import { index } from '../../schemas/primitive.ts'
import type { Routes } from '../../schemas/route.ts'

export const joining = z
  .object({
    step: z.enum(['reach', 'cluster', 'approval', 'catch-up', 'requires', 'ready', 'refused']),
    peer: z.string(),
    clusterName: z.string(),
    request: z.string().meta({ description: 'ID of the join request, if there is one.' }),
    appliedIndex: index,
    targetIndex: index,
    received: z.object({ statePercent: z.number(), index }).optional().meta({
      description: 'How much of the state has arrived, and then of the log. The state is applied only after both.'
    }),
    lacks: z
      .array(z.object({ role: z.string(), capability: z.string() }))
      .default([])
      .meta({
        description: 'Capabilities that roles on this node need to start and that no other reachable member provides.'
      }),
    refusal: problem.nullable()
  })
  .meta({ id: 'Joining' })
export type Joining = z.output<typeof joining>

export const routes = {
  'joining-show': {
    about: 'Show the join progress of this agent.',
    method: 'GET',
    path: '/v1/joining',
    permission: 'viewer',
    response: one('Joining', joining),
    errors: []
  },

  'joining-follow': {
    about: 'Stream the join progress until the node is ready or rejected.',
    method: 'GET',
    path: '/v1/joining/follow',
    permission: 'viewer',
    response: joining,
    stream: { media: 'text/event-stream', row: joining, when: 'always' },
    errors: []
  }
} as const satisfies Routes
