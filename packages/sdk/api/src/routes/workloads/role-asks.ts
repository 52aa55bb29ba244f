/** The routes for asks, which are requests that a running role answers on this node or on another one. */
import { NAMES } from '@hivemind/base'
import * as z from 'zod'
import { one, problem, written } from '../../schemas/envelope.ts'
import { accept, dryRun, jsonValue, named, reason } from '../../schemas/primitive.ts'
import { LEADER_ERRORS, LOSS_ERRORS, type Routes } from '../../schemas/route.ts'
import { roleName } from './roles.ts'

const askParams = z.strictObject({ name: roleName, ask: named(NAMES.role) })

const on = z
  .string()
  .min(1)
  .max(128)
  .optional()
  .meta({
    description:
      'Name or ID of the holder to ask, or `all`. By default this member answers if it holds the role, ' +
      'otherwise a holder that can be reached.'
  })

const lastWrite = written.optional().meta({ description: 'The last entry that the role has written for the request.' })

/** The answer of one node, or one value of a streamed answer. If the node failed, the row has `problem` instead. */
const roleAnswerRow = z
  .object({
    node: z.string().meta({ description: 'Name of the member that answers.' }),
    value: z.json().optional(),
    written: lastWrite,
    problem: problem.optional()
  })
  .meta({ id: 'RoleAnswerRow' })
export type RoleAnswerRow = z.output<typeof roleAnswerRow>

const roleAnswer = z
  .object({
    role: roleName,
    ask: z.string(),
    answer: z.json().meta({ description: 'The answer; a list of its values if it is streamed; null with `on=all`.' }),
    node: z.string().optional().meta({ description: 'Name of the member that answered.' }),
    written: lastWrite,
    losses: z.array(z.string()).optional().meta({
      description: 'What a dry run announces about the request, such as interruptions. Each text completes "this ...".'
    }),
    fromLog: z
      .boolean()
      .optional()
      .meta({ description: 'True if no holder has answered: the data comes from the log.' }),
    answers: z.array(roleAnswerRow).optional().meta({ description: 'The answers of all holders, with `on=all`.' })
  })
  .meta({ id: 'RoleAnswer' })
export type RoleAnswer = z.output<typeof roleAnswer>

export const routes = {
  'role-look': {
    about: 'Send a read-only query to a role; with Accept: application/x-ndjson, get a streamed answer as it arrives.',
    method: 'GET',
    path: '/v1/roles/{name}/asks/{ask}',
    permission: 'viewer',
    openToDeployers: true,
    params: askParams,
    query: z.strictObject({
      input: z.string().max(8_192).default('{}').meta({ description: 'Input as JSON.' }),
      on
    }),
    response: one('RoleAnswer', roleAnswer),
    stream: { media: 'application/x-ndjson', row: roleAnswerRow, when: 'accepted' },
    errors: [...LEADER_ERRORS, 'HIVE_NOT_FOUND']
  },

  'role-ask': {
    about: 'Send a request to a role. The response has the same format as for a query.',
    method: 'POST',
    path: '/v1/roles/{name}/asks/{ask}',
    permission: 'operator',
    openToDeployers: true,
    params: askParams,
    body: z.strictObject({
      input: jsonValue.default({}),
      on,
      reason: reason.optional(),
      dryRun: dryRun.optional(),
      accept: accept.optional()
    }),
    response: one('RoleAnswer', roleAnswer),
    stream: { media: 'application/x-ndjson', row: roleAnswerRow, when: 'accepted' },
    errors: [...LOSS_ERRORS, 'HIVE_NOT_FOUND']
  }
} as const satisfies Routes
