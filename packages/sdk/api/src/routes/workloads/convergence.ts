/** The route that waits for the effect of changes, since every other route answers when its change is committed. */
import * as z from 'zod'
import { list } from '../../schemas/envelope.ts'
import { queryNumber } from '../../schemas/primitive.ts'
import { LEADER_ERRORS, type Routes } from '../../schemas/route.ts'

const laggingNode = z
  .object({
    node: z.string().meta({ description: 'Name of the member.' }),
    role: z.string().optional().meta({ description: 'The role that is behind; absent if the agent itself is behind.' }),
    cause: z.enum(['silent', 'log', 'services', 'starting', 'working', 'failing']).meta({
      description:
        'Why it is behind. An agent may be unresponsive, or lack log entries or the services of other ' +
        'nodes. A role may be not yet running, busy or failing.'
    })
  })
  .meta({ id: 'LaggingNode' })
export type LaggingNode = z.output<typeof laggingNode>

export const routes = {
  'convergence-wait': {
    about: 'Wait until nodes and roles have applied recent changes, for at most ten seconds. List those that have not.',
    method: 'GET',
    path: '/v1/convergence',
    permission: 'viewer',
    openToDeployers: true,
    query: z.strictObject({
      sinceMs: queryNumber(0, Number.MAX_SAFE_INTEGER).default(0).meta({
        description:
          'How long ago the first change was sent. Roles that have received no change since then are not waited for.'
      })
    }),
    response: list('LaggingNodeList', laggingNode),
    errors: LEADER_ERRORS
  }
} as const satisfies Routes
