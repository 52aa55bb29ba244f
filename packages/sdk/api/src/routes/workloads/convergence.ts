/** The route that waits for the effect of changes, since every other route answers when its change is committed. */
import * as z from 'zod'
import { list } from '../../schemas/envelope.ts'
import { queryNumber } from '../../schemas/primitive.ts'
import { LEADER_ERRORS, type Routes } from '../../schemas/route.ts'

const laggingNode = z
  .object({
    node: z.string().meta({ description: 'Name of the member.' }),
    role: z.string().optional().meta({ description: 'The role that lags; absent if the agent does.' }),
    cause: z.enum(['silent', 'log', 'services', 'starting', 'working', 'failing']).meta({
      description:
        'The agent does not answer, or lacks entries of the log or services of other nodes. Or the role ' +
        'does not run yet, is still working, or fails.'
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
      sinceMs: queryNumber(0, Number.MAX_SAFE_INTEGER)
        .default(0)
        .meta({
          description:
            'How long ago the first change was sent. Roles that have received no change since then are not waited for.'
        })
    }),
    response: list('LaggingNodeList', laggingNode),
    errors: LEADER_ERRORS
  }
} as const satisfies Routes
