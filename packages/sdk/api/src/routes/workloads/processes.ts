/** The routes for processes. The log has the desired state of a process, and its node reports the actual state. */
import { LIMITS, NAMES } from '@hivemind/base'
import * as z from 'zod'
import { list, one, place } from '../../schemas/envelope.ts'
import { accept, count, index, named, nodeId, reason, time } from '../../schemas/primitive.ts'
import { LEADER_ERRORS, type Routes } from '../../schemas/route.ts'
import { roleName } from './roles.ts'

const template = named(NAMES.word)

/** Name or ID of a process. */
const processRef = named(NAMES.reference)

const node = z.string().min(1).max(128).meta({ description: 'Name or ID of a member.' })
const templateSettings = z.record(template, z.string().max(1_024))
const localSource = z.object({ type: z.enum(['path', 'package']), at: z.string().min(1).max(1_024) })
const flag = z.enum(['true', 'false']).default('false')
const byProcess = z.strictObject({ name: processRef })
const states = ['STARTING', 'ONLINE', 'STOPPING', 'OFFLINE', 'FAILED', 'UNKNOWN'] as const

const state = z.enum(states)
export type ProcessState = z.output<typeof state>

const process = z
  .object({
    id: z.string().meta({ description: 'Empty in a dry run.' }),
    name: z.string(),
    node: z.string().meta({ description: 'Name of its node; empty if the node was removed.' }),
    nodeId: z.string(),
    role: roleName,
    template,
    templateState: z
      .enum(['current', 'outdated', 'removed'])
      .optional()
      .meta({
        description:
          'Whether it has the current template of its role. `removed`: the role is disabled, or no longer has the ' +
          'template. Agents before 0.1.8 omit it.'
      }),
    instance: z.int().min(1),
    managed: z.boolean().meta({ description: 'Whether hivemind starts and stops it, or only watches it.' }),
    wanted: z.enum(['online', 'offline', 'watched']),
    state: state.meta({
      description: 'The actual state; UNKNOWN while the node is unreachable or has not reported it yet.'
    }),
    last: state.meta({ description: 'The last reported state, even if the node is unreachable.' }),
    settled: z.boolean().meta({ description: 'Whether the node has acted on the current desired state.' }),
    since: time.nullable(),
    pid: z.int().nullable(),
    ends: count.meta({ description: 'Number of consecutive times it exited within a minute of starting.' }),
    restarts: count.optional().meta({
      description: 'Restarts after an exit, since it was last started on request.'
    }),
    problem: z.string(),
    endpoints: z.array(z.object({ name: z.string(), port: z.int() })),
    command: z.array(z.string()).meta({ description: 'Program and arguments; empty if it is not managed.' }),
    environment: z.record(z.string(), z.string()),
    settings: z.record(z.string(), z.string()),
    stop: z.object({ signal: z.string(), ms: z.int(), kills: z.boolean() }),
    user: z.string().nullable().default(null).meta({
      description: 'Account to run as; null for the account of the agent.'
    }),
    keys: z.array(z.string()),
    version: z.int().min(0),
    changedIndex: index,
    changedAt: time
  })
  .meta({ id: 'Process' })
export type Process = z.output<typeof process>

const processesWritten = z
  .object({
    place,
    node: z.object({ id: nodeId, name: z.string() }),
    enabled: z.array(z.string()).meta({ description: 'Roles that were newly enabled on the node.' }),
    processes: z.array(process)
  })
  .meta({ id: 'ProcessesWritten' })
export type ProcessesWritten = z.output<typeof processesWritten>

const processWritten = z.object({ place, process }).meta({ id: 'ProcessWritten' })
export type ProcessWritten = z.output<typeof processWritten>

const printed = z
  .object({
    name: z.string(),
    lines: z.array(z.string()).meta({ description: 'Oldest first.' })
  })
  .meta({ id: 'ProcessLines' })

export const routes = {
  'process-list': {
    about: 'List processes, optionally by node, role or tags.',
    method: 'GET',
    path: '/v1/processes',
    permission: 'viewer',
    query: z.strictObject({
      node: node.optional(),
      role: roleName.optional(),
      selector: z.string().max(2_048).optional().meta({
        description: 'Filter by tags of the node, or by node, role and template: `zone=ams,role=pages`.'
      })
    }),
    response: list('ProcessList', process),
    errors: ['HIVE_NOT_FOUND']
  },

  'process-show': {
    about: 'Show a process.',
    method: 'GET',
    path: '/v1/processes/{name}',
    permission: 'viewer',
    params: byProcess,
    response: one('Process', process),
    errors: ['HIVE_NOT_FOUND']
  },

  'process-add': {
    about: 'Add roles and their processes to a node and allocate ports, all or nothing.',
    method: 'POST',
    path: '/v1/processes',
    permission: 'operator',
    body: z.strictObject({
      node,
      roles: z
        .array(
          z.strictObject({
            role: z.string().min(1).max(1_024).meta({ description: 'Name of a role.' }),
            source: localSource
              .optional()
              .meta({ description: 'Location of its code if the role is not enabled yet.' }),
            template: template.optional().meta({ description: 'Template of the role. The default is all templates.' }),
            settings: templateSettings.default({}),
            bare: z.boolean().default(false).meta({
              description: 'Whether a role without templates is allowed; it is only enabled.'
            })
          })
        )
        .min(1)
        .max(LIMITS.rolesAtOnceMax),
      dryRun: z.boolean().default(false),
      accept: accept.optional(),
      reason: reason.optional()
    }),
    response: one('ProcessesAdded', processesWritten),
    errors: [...LEADER_ERRORS, 'HIVE_NOT_FOUND']
  },

  'process-want': {
    about: 'Start, stop or restart a managed process.',
    method: 'POST',
    path: '/v1/processes/{name}/wanted',
    permission: 'operator',
    params: byProcess,
    body: z.strictObject({
      wanted: z.enum(['online', 'offline', 'restarted']).meta({
        description: 'The desired state. `restarted` means online, after stopping the current process.'
      }),
      dryRun: z.boolean().default(false),
      reason: reason.optional()
    }),
    response: one('ProcessWanted', processWritten),
    errors: [...LEADER_ERRORS, 'HIVE_NOT_FOUND']
  },

  'process-update': {
    about:
      'Give a process the current template of its role, and restart it if it runs. An up-to-date process is not ' +
      'changed.',
    method: 'POST',
    path: '/v1/processes/{name}/update',
    permission: 'operator',
    params: byProcess,
    body: z.strictObject({
      revision: z.int().min(1).optional().meta({ description: 'Fail unless the role is at this revision.' }),
      dryRun: z.boolean().default(false),
      reason: reason.optional()
    }),
    response: one('ProcessUpdated', processWritten),
    errors: [...LEADER_ERRORS, 'HIVE_NOT_FOUND']
  },

  'process-remove': {
    about: 'Remove a stopped process and release its ports.',
    method: 'DELETE',
    path: '/v1/processes/{name}',
    permission: 'operator',
    params: byProcess,
    query: z.strictObject({ force: flag, dryRun: flag, reason: reason.optional() }),
    response: one('ProcessRemoved', processWritten),
    errors: [...LEADER_ERRORS, 'HIVE_NOT_FOUND']
  },

  'process-lines': {
    about:
      'Show the latest output of a process. A node that does not vote needs a token to read output from another node.',
    method: 'GET',
    path: '/v1/processes/{name}/lines',
    permission: 'viewer',
    params: byProcess,
    query: z.strictObject({ lines: z.coerce.number<number>().int().min(1).max(10_000).default(100) }),
    response: one('ProcessLines', printed),
    errors: ['HIVE_NOT_FOUND']
  }
} as const satisfies Routes
