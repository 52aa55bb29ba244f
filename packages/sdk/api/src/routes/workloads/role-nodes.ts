/** The routes for what the nodes of a role report about it: its processes, its facts and its commands. */
import * as z from 'zod'
import { list } from '../../schemas/envelope.ts'
import { milliseconds, strings, time } from '../../schemas/primitive.ts'
import { LEADER_ERRORS, type Routes } from '../../schemas/route.ts'
import { byRole, roleHere, roleName } from './roles.ts'

export const roleMessage = z.object({
  at: time,
  level: z.enum(['info', 'warn']),
  text: z.string(),
  isError: z.boolean().optional().meta({ description: 'Whether a message of the level `warn` was logged as an error.' })
})
export type RoleMessage = z.output<typeof roleMessage>

/** A role on one of its nodes. */
const roleNode = z
  .object({
    node: z.string().meta({ description: 'Name of the member.' }),
    here: roleHere.nullable().meta({ description: 'State of the role on that node; null if it is not running.' }),
    programs: z
      .array(z.object({ name: z.string(), lines: z.array(z.string()) }))
      .optional()
      .meta({ description: 'The latest output of the programs that the role runs there.' }),
    messages: z.array(roleMessage).optional().meta({
      description: 'What the role has logged and printed there, and how its processes ended. Only for operators.'
    }),
    problem: z.string().optional().meta({ description: 'Why the member did not answer.' }),
    isUnreachable: z
      .boolean()
      .optional()
      .meta({ description: 'If the request failed: whether the cluster considers the member unreachable.' })
  })
  .meta({ id: 'RoleNode' })
export type RoleNode = z.output<typeof roleNode>

const roleFacts = z
  .object({
    topic: z.string(),
    node: z.string().meta({ description: 'Name of the member that publishes them.' }),
    at: time
      .nullable()
      .meta({ description: 'When the member published the facts, by its own clock; null if there are none.' }),
    ageMs: milliseconds.nullable(),
    facts: z.record(z.string(), z.json()),
    problem: z.string().optional().meta({ description: 'Why the member did not answer.' })
  })
  .meta({ id: 'RoleFacts' })
export type RoleFacts = z.output<typeof roleFacts>

const askRight = z
  .enum(['viewer', 'operator', 'admin', 'root'])
  .meta({ description: 'root: only root on the node that answers.' })

const askPermission = z.object({
  needs: askRight,
  ownNode: z.boolean().optional().meta({ description: 'Whether root on any node may send it to that node.' }),
  stricter: z.object({ needs: askRight, about: z.string() }).optional().meta({ description: 'Input that needs more.' }),
  scoped: z
    .object({ grant: z.string().optional() })
    .optional()
    .meta({ description: 'Present if a deployer may send it within its scope, with the grant that it needs.' })
})
export type AskPermission = z.output<typeof askPermission>

const roleCommands = z
  .object({
    role: roleName,
    commands: z.array(
      z.object({
        name: z.string(),
        about: z.string(),
        details: z.string().optional(),
        examples: strings,
        ask: z.string().meta({ description: 'The request that it sends to the role.' }),
        reads: z.boolean().meta({ description: 'Whether the command needs only read access.' }),
        permission: askPermission
          .optional()
          .meta({ description: 'Who may use it; absent if its role does not specify this.' }),
        fields: z
          .array(
            z.object({
              name: z.string(),
              about: z.string(),
              kind: z.enum(['flag', 'text', 'number', 'list', 'file', 'path', 'json']),
              required: z.boolean(),
              choices: strings.optional(),
              default: z.string().optional(),
              option: z
                .string()
                .optional()
                .meta({ description: 'Name of the option. By default it is derived from `name`.' }),
              short: z.string().optional().meta({ description: 'Single-letter alias of the option.' }),
              pairs: z
                .boolean()
                .optional()
                .meta({ description: 'An object of strings, which can be given as KEY=VALUE.' }),
              numbers: z
                .boolean()
                .optional()
                .meta({ description: 'A list of numbers, which can be given with commas.' }),
              split: z.boolean().optional().meta({ description: 'False for a list that is not split at commas.' }),
              join: z
                .string()
                .optional()
                .meta({ description: 'The separator that joins the values of a repeatable text option.' })
            })
          )
          .meta({ description: 'Options and arguments: the fields of its input.' }),
        arguments: strings.meta({ description: 'Fields that are given as positional arguments, in this order.' }),
        columns: strings.meta({ description: 'Response fields to show as table columns; empty for JSON.' }),
        problems: z.string().optional().meta({ description: 'Response field that lists the rejected items.' }),
        format: z
          .enum(['json', 'fields', 'lines'])
          .optional()
          .meta({ description: 'How an answer without columns is shown.' }),
        notes: z.string().optional().meta({ description: 'Response field with notes to print below the output.' }),
        confirm: z.string().optional().meta({ description: 'What it destroys; on a terminal the command asks first.' }),
        dryRun: z.boolean().optional().meta({ description: 'Whether its request supports a dry run.' }),
        announces: z.boolean().optional().meta({
          description: 'Whether a dry run is made first, to show what the request would remove or interrupt.'
        }),
        fromLog: z.boolean().optional().meta({ description: 'Whether it works while no holder answers.' }),
        readsNode: z.boolean().optional().meta({
          description: 'Whether it reads the state of the answering node, so that other nodes must specify a holder.'
        }),
        writesNode: z
          .boolean()
          .optional()
          .meta({ description: 'Whether it changes the queried node, so that no other agent may answer instead.' }),
        next: z
          .object({ role: roleName, ask: z.string(), reads: z.boolean() })
          .optional()
          .meta({
            description:
              'Follow-up request to another role, which takes the response as input. Its field `on` ' +
              'names the node to ask.'
          }),
        terminal: z.object({ input: z.string() }).optional().meta({
          description: "For a terminal session: the request that carries the user's input."
        }),
        pipe: z
          .object({ input: z.string(), tunnel: z.boolean().optional() })
          .optional()
          .meta({
            description:
              'For a running program: the request that carries its stdin, and whether the role can offer a ' +
              'tunnel instead.'
          }),
        explain: z.object({ role: roleName, ask: z.string() }).optional().meta({
          description: 'Query whose output explains a failure. Its input is the field `explain` of a streamed value.'
        })
      })
    ),
    problem: z
      .string()
      .optional()
      .meta({ description: 'Why its commands could not be listed: the role may be starting or moving.' })
  })
  .meta({ id: 'RoleCommands' })
export type RoleCommands = z.output<typeof roleCommands>

export const routes = {
  'role-nodes': {
    about: 'Show the processes of a role on its nodes, with their latest output.',
    method: 'GET',
    path: '/v1/roles/{name}/nodes',
    permission: 'viewer',
    params: byRole,
    query: z.strictObject({
      on: z
        .string()
        .min(1)
        .max(128)
        .optional()
        .meta({ description: 'Name or ID of a member. The default is all holders.' }),
      messages: z.coerce.number<number>().int().min(1).max(10_000).optional().meta({
        description: 'Include this many recent messages from each member, and from former holders that have messages.'
      }),
      since: time
        .optional()
        .meta({ description: 'Only messages since this time, according to the clock of each member.' })
    }),
    response: list('RoleNodeList', roleNode),
    errors: [...LEADER_ERRORS, 'HIVE_NOT_FOUND']
  },

  'role-facts': {
    about: 'Show the facts that the nodes of a role publish. The name can be that of a role or of a topic.',
    method: 'GET',
    path: '/v1/roles/{name}/facts',
    permission: 'viewer',
    params: byRole,
    response: list('RoleFactsList', roleFacts),
    errors: [...LEADER_ERRORS, 'HIVE_NOT_FOUND']
  },

  'command-list': {
    about: 'List the commands that enabled roles add to hivemind.',
    method: 'GET',
    path: '/v1/commands',
    permission: 'viewer',
    openToDeployers: true,
    query: z.strictObject({
      role: roleName.optional().meta({ description: 'Only the commands of this role.' })
    }),
    response: list('RoleCommandsList', roleCommands),
    errors: LEADER_ERRORS
  }
} as const satisfies Routes
