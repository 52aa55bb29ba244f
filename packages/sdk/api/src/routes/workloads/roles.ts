/** The routes for roles: list, enable, update and disable them. */
import { EVENT_AUTHORS, NAMES } from '@hivemind/base'
import * as z from 'zod'
import { list, one, written } from '../../schemas/envelope.ts'
import {
  accept,
  acceptQuery,
  count,
  dryRun,
  index,
  jsonValue,
  milliseconds,
  named,
  nodeId,
  reason,
  strings,
  time
} from '../../schemas/primitive.ts'
import { LEADER_ERRORS, LOSS_ERRORS, type Routes } from '../../schemas/route.ts'

export const roleName = named(NAMES.role)
const settings = z.record(z.string(), jsonValue)

const source = z.object({
  type: z.enum(['path', 'package', 'archive']).meta({
    description: 'An archive is sent to the agent first, and distributed to the nodes that need it.'
  }),
  at: z.string().min(1).max(1_024).meta({ description: 'The path, the package, or the SHA-256 of the archive.' }),
  packedFrom: z.string().max(1_024).optional().meta({ description: 'The directory that the archive was packed from.' })
})

const roleBody = z.strictObject({
  source,
  members: z
    .array(z.string().min(1).max(128))
    .max(1_000)
    .default([])
    .meta({ description: 'Names or IDs of members that may run it. A new role runs on all by default.' }),
  selector: z
    .string()
    .max(1_024)
    .default('')
    .meta({
      description:
        'Use members with these tags, including those that join or are tagged later. With `members`, use only the ' +
        'listed members that have the tags now.'
    }),
  config: settings.default({}).meta({ description: 'Settings to change. Objects are merged field by field.' }),
  user: named(NAMES.account).optional().meta({
    description: 'Account to run as. A new role runs under the account of the agent by default.'
  }),
  reset: z
    .array(z.enum(['settings', 'nodes', 'user']))
    .max(3)
    .optional()
    .meta({ description: 'What to replace with this request and the defaults, instead of keeping it. Since 0.1.9.' }),
  accept: accept.optional(),
  dryRun: dryRun.optional(),
  reason: reason.optional()
})

export const byRole = z.strictObject({ name: roleName })

const roleConsumer = z
  .object({
    name: z.string(),
    state: z.enum([
      'starting',
      'running',
      'failing',
      'stalled',
      'unconfirmed',
      'invalid',
      'compacted',
      'lost',
      'misplaced',
      'replaced',
      'pending',
      'unread',
      'missing',
      'rewound'
    ]),
    position: z
      .string()
      .nullable()
      .meta({ description: 'Position of the last event that it has applied; null before the first.' }),
    index: count.nullable().meta({ description: 'The last entry that it has applied or passed; null while unknown.' }),
    lag: count.nullable().meta({ description: 'Number of entries of any type on its node after `index`.' }),
    entry: count.nullable().meta({ description: 'The index of the entry that blocks it, if that is known.' }),
    error: z.string().meta({ description: 'Why the consumer is blocked; empty if it is not.' })
  })
  .meta({ id: 'RoleConsumer' })
export type RoleConsumer = z.output<typeof roleConsumer>

export const roleHere = z
  .object({
    state: z.enum(['starting', 'working', 'ready', 'failing', 'waiting', 'suspended', 'stopping', 'refused']),
    pid: z.int().nullable(),
    asleep: z.boolean().optional().meta({ description: 'The role is idle, and has no process until there is work.' }),
    fence: index.nullable(),
    crashes: count.meta({ description: 'Number of consecutive times its process exited within a minute of starting.' }),
    lastEnd: z.string(),
    againMs: milliseconds.nullable().meta({
      description: 'Time until the next start; null if it is running or should not run.'
    }),
    reconciledIndex: index.meta({ description: 'Applied index of the last state that the role has reconciled.' }),
    reconcilingMs: milliseconds.default(0).meta({
      description: 'How long the role has been working on the current state; 0 if it has finished.'
    }),
    stalled: z.boolean().optional().meta({ description: 'The role is making no progress on the current state.' }),
    problem: z.string(),
    report: z.string().meta({ description: 'Status text of the role.' }),
    rssBytes: count,
    revision: count.optional().meta({ description: 'The revision of the role that its process runs.' }),
    missingPackages: strings.default([]).meta({ description: 'System packages that it needs and the node lacks.' }),
    missingSecrets: strings.default([]).meta({ description: 'Secrets that the role requested but did not receive.' }),
    consumers: z.array(roleConsumer).optional().meta({ description: 'Absent for a role without consumers.' }),
    words: strings.meta({
      description: 'The latest lines of output. A viewer gets one line that says they are hidden.'
    })
  })
  .meta({ id: 'RoleHere' })
export type RoleHere = z.output<typeof roleHere>

const roleUpdate = z
  .object({
    version: z.string(),
    source,
    revision: z.int().min(1).meta({ description: 'The new revision.' }),
    done: count.meta({ description: 'Holders with the new version.' }),
    left: count.meta({ description: 'Reachable holders that do not have the new version yet.' }),
    turn: z.string().nullable().meta({ description: 'Name of the member that is updating.' }),
    failed: z
      .object({ member: z.string(), problem: z.string() })
      .nullable()
      .meta({ description: 'Where the update failed. The update is paused until it is resumed or aborted.' })
  })
  .meta({ id: 'RoleUpdate' })
export type RoleUpdate = z.output<typeof roleUpdate>

const role = z
  .object({
    name: roleName,
    version: z.string(),
    source,
    holders: z.int().min(0).meta({ description: 'Number of holders; 0 for all members.' }),
    members: strings.meta({
      description: 'Members that may run it; empty for all, or for those with the tags of `selector`.'
    }),
    selector: z.string().nullable().default(null).meta({
      description: 'Tags of members that may run it, including members that join later; null for none.'
    }),
    user: z.string().nullable().default(null).meta({
      description: 'Account to run as; null for the account of the agent.'
    }),
    performs: strings,
    requires: strings,
    observes: strings.default([]).meta({ description: 'Resource kinds that it observes.' }),
    bootstrapRequires: strings,
    prepares: z
      .boolean()
      .optional()
      .meta({ description: 'True if a new node serves only after this role was ready there.' }),
    unmet: strings.meta({ description: 'Required capabilities that no reachable member provides.' }),
    degraded: z.enum(['continue', 'stop']),
    config: settings,
    actions: z
      .array(
        z.object({
          name: z.string(),
          about: z.string(),
          repeatable: z.boolean(),
          needs: z.literal('admin').optional().meta({ description: 'Absent if operators may run it.' })
        })
      )
      .meta({ description: 'Actions for tasks.' }),
    consumes: z
      .array(
        z.object({
          name: z.string(),
          events: strings,
          from: z.enum(['now', 'oldest']),
          resumes: z.boolean().meta({ description: 'Whether the role keeps the position in a store of its own.' })
        })
      )
      .optional()
      .meta({ description: 'Its consumers of events; absent for none.' }),
    eventTypes: z
      .array(z.object({ type: z.string(), needs: z.enum(EVENT_AUTHORS).nullable() }))
      .optional()
      .meta({ description: 'The event types that it declares.' }),
    warnings: strings
      .optional()
      .meta({ description: 'Likely mistakes in its definition; each completes "this role ...".' }),
    templates: z
      .array(
        z.object({
          name: z.string(),
          about: z.string(),
          multiplicity: count,
          opens: strings,
          managed: z.boolean()
        })
      )
      .meta({ description: 'Templates for processes.' }),
    code: z
      .object({
        bytes: count.meta({ description: 'Size of its archive on this node; 0 if it is not here.' }),
        storedBytes: count.meta({ description: 'Size of all archives on this node.' })
      })
      .nullable()
      .default(null)
      .meta({ description: 'Its code, if that is distributed in an archive.' }),
    kinds: z
      .array(
        z.object({
          name: z.string(),
          fields: strings,
          alike: z.boolean().meta({ description: 'Whether the current schema matches this version of the role.' })
        })
      )
      .default([])
      .meta({ description: 'Resource kinds that it defines.' }),
    revision: z.int().min(1),
    update: roleUpdate.nullable().default(null).meta({ description: 'The rolling update in progress, if any.' }),
    previous: z
      .object({ version: z.string(), source, config: settings })
      .nullable()
      .default(null)
      .meta({ description: 'The previous version, if its code is kept.' }),
    changedIndex: index,
    changedAt: time,
    holding: z
      .array(
        z.object({
          id: nodeId,
          name: z.string(),
          fence: index,
          reachable: z.boolean()
        })
      )
      .meta({ description: 'Its holders, at most 100.' }),
    holdingCount: count.meta({ description: 'Number of reachable holders.' }),
    here: roleHere.nullable().meta({ description: 'Its state on this node; null if it does not run here.' })
  })
  .meta({ id: 'Role' })
export type Role = z.output<typeof role>

const described = z
  .object({
    name: roleName,
    version: z.string(),
    enabled: z.string().meta({ description: 'The enabled version.' }),
    fits: z.boolean().meta({ description: 'Whether this code can run in place of the enabled version.' }),
    differs: strings.meta({ description: 'Fields of the manifest that differ from the enabled version.' }),
    undeclared: strings.optional().meta({ description: 'Asks and actions that do not say who may use them.' })
  })
  .meta({ id: 'RoleDescribed' })

const roleWritten = written
  .extend({
    role: z.object({
      name: z.string(),
      version: z.string(),
      revision: z.int().min(0),
      selector: z.string().optional().meta({
        description: 'The stored selector. Absent if it was applied only to the current members.'
      }),
      config: settings.optional().meta({ description: 'Its settings including defaults, if the request wrote them.' }),
      actions: strings.optional().meta({ description: 'The actions of the new version.' }),
      consumers: z
        .array(
          z.object({
            name: z.string(),
            events: strings,
            continues: strings
              .optional()
              .meta({ description: 'The consumers whose work it takes over, as ROLE/CONSUMER. Since 0.1.9.' })
          })
        )
        .optional()
        .meta({ description: 'The consumers of the new version.' }),
      warnings: strings
        .optional()
        .meta({ description: 'What the change means for events; each completes "this ...".' }),
      kept: z.boolean().optional().meta({
        description: 'Its settings, account and nodes are kept while it is disabled, or were restored. Since 0.1.9.'
      }),
      companion: z.string().optional().meta({ description: 'A required role that was enabled along with it.' }),
      adopts: strings
        .optional()
        .meta({ description: 'Kinds whose schema was defined by an operator and now belongs to the role.' })
    })
  })
  .meta({ id: 'RoleWritten' })

export const routes = {
  'role-list': {
    about: 'List enabled roles, their holders, and their state on this node.',
    method: 'GET',
    path: '/v1/roles',
    permission: 'viewer',
    openToDeployers: true,
    response: list('RoleList', role),
    errors: []
  },

  'role-show': {
    about: 'Show a role.',
    method: 'GET',
    path: '/v1/roles/{name}',
    permission: 'viewer',
    params: byRole,
    response: one('Role', role),
    errors: ['HIVE_NOT_FOUND']
  },

  'role-enable': {
    about:
      'Enable a role, or change its settings, members or version. The role keeps the settings, account and members ' +
      'that the request does not name. This agent reads its code.',
    method: 'POST',
    path: '/v1/roles',
    permission: 'admin',
    body: roleBody,
    response: one('RoleEnabled', roleWritten),
    errors: [...LOSS_ERRORS, 'HIVE_NOT_FOUND']
  },

  'role-update': {
    about:
      'Start a rolling update of a role, one holder at a time. It stops at the first failure. Can also change the ' +
      "role's members.",
    method: 'POST',
    path: '/v1/roles/{name}/update',
    permission: 'admin',
    params: byRole,
    body: z.strictObject({
      source: roleBody.shape.source.optional().meta({
        description: 'Location of the new version. The default is the current one.'
      }),
      config: settings.optional().meta({ description: 'New settings. The default is the current ones.' }),
      nodes: roleBody.pick({ members: true, selector: true }).optional().meta({
        description: 'New members for the role, applied all at once. Cannot be combined with `source` or `config`.'
      }),
      rollback: z
        .boolean()
        .optional()
        .meta({
          description:
            'Whether this returns to an earlier state, which is never refused for a loss. The default is true if ' +
            '`source` and `config` are those of `previous`. Settings that were changed after the release then stay. ' +
            'Since 0.1.9.'
        }),
      accept: accept.optional(),
      dryRun: dryRun.optional(),
      reason: reason.optional()
    }),
    response: one('RoleUpdating', roleWritten),
    errors: [...LOSS_ERRORS, 'HIVE_NOT_FOUND']
  },

  'role-update-decide': {
    about: 'Resume a stopped update, or return to the previous version.',
    method: 'POST',
    path: '/v1/roles/{name}/update/decide',
    permission: 'admin',
    params: byRole,
    body: z.strictObject({
      go: z.boolean().meta({ description: 'true to continue the update, false to return to the previous version.' }),
      reason: reason.optional()
    }),
    response: one('RoleUpdateDecided', roleWritten),
    errors: [...LEADER_ERRORS, 'HIVE_NOT_FOUND']
  },

  'role-describe': {
    about: 'Compare the code of a role on this node with the enabled version.',
    method: 'POST',
    path: '/v1/roles/{name}/describe',
    permission: 'admin',
    params: byRole,
    body: z.strictObject({}),
    response: one('RoleDescribed', described),
    errors: ['HIVE_NOT_FOUND']
  },

  'role-disable': {
    about: 'Disable a role, on all members or on one.',
    method: 'DELETE',
    path: '/v1/roles/{name}',
    permission: 'admin',
    params: byRole,
    query: z.strictObject({
      member: z.string().min(1).max(128).optional().meta({ description: 'Disable it on this member only.' }),
      accept: acceptQuery.optional(),
      dryRun: z.enum(['true', 'false']).optional().meta({ description: 'Check the request and change nothing.' }),
      reason: reason.optional()
    }),
    response: one('RoleDisabled', roleWritten),
    errors: [...LOSS_ERRORS, 'HIVE_NOT_FOUND']
  }
} as const satisfies Routes
