/**
 * The routes for resources, which hold the desired state of everything that the cluster manages by name. These schemas
 * only limit sizes; the state machine in `@hivemind/control` validates the rest.
 */
import { LIMITS, NAMES } from '@hivemind/base'
import * as z from 'zod'
import { API_LIMITS } from '../../limits.ts'
import { list, one, problem, written } from '../../schemas/envelope.ts'
import {
  accept,
  acceptQuery,
  count,
  dryRun,
  index,
  jsonValue,
  label,
  milliseconds,
  named,
  nodeId,
  reason,
  tags,
  time
} from '../../schemas/primitive.ts'
import { LOSS_ERRORS, type Routes } from '../../schemas/route.ts'
import { key } from './keys.ts'
import { kind } from './kinds.ts'

/** Name, KIND/NAME or ID of a resource. */
const resourceRef = z.string().regex(/^[A-Za-z0-9][A-Za-z0-9._-]{0,127}(\/[A-Za-z0-9][A-Za-z0-9._-]{0,126})?$/)

const name = named(NAMES.resource)
const definition = z.record(z.string(), jsonValue)
const keys = z.array(key).max(LIMITS.resourceKeysMax)

/** The parent of a resource: a member or another resource. Empty for none. */
const parent = z.union([resourceRef, z.literal('')])

const byResource = z.strictObject({ name: resourceRef })

const resource = z
  .object({
    id: z.string(),
    kind: z.string(),
    name: z.string(),
    definition,
    tags,
    parent: z.string().meta({ description: 'ID of the parent resource or member, or empty.' }),
    parentName: z.string().meta({ description: 'Name of the parent: `vm/web`, or the name of a member.' }),
    keys: z.array(z.string()).meta({
      description: 'Unique keys of the resource; those from the schema of its kind come last.'
    }),
    version: z.int().min(1),
    createdIndex: index,
    createdAt: time,
    changedIndex: index,
    changedAt: time
  })
  .meta({ id: 'Resource' })
export type Resource = z.output<typeof resource>

const observation = z
  .object({
    member: z.string().meta({ description: 'Name of the member that reported it.' }),
    memberId: nodeId,
    role: z.string(),
    at: time.meta({ description: 'Time of the last change, according to the clock of that member.' }),
    ageMs: milliseconds,
    reachable: z.boolean().meta({ description: 'Whether the member is reachable. If not, this is its last report.' }),
    boot: count,
    seq: count.meta({ description: 'Sequence number of the report since start number `boot` of the agent.' }),
    value: z.json()
  })
  .meta({ id: 'Observation' })
export type Observation = z.output<typeof observation>

const resourceShown = resource
  .extend({
    observed: z.array(observation).default([]).meta({ description: 'Observations by roles, newest first.' })
  })
  .meta({ id: 'ResourceShown' })

const resourceWritten = written
  .extend({
    resource: z.object({ id: z.string(), kind: z.string(), name: z.string(), version: z.int().min(0) }),
    claims: z.array(z.string()).optional().meta({ description: 'The new unique keys that a dry run would claim.' })
  })
  .meta({ id: 'ResourceWritten' })

const kindAndName = { kind: z.string(), name: z.string() }

const resourceOutcome = z
  .discriminatedUnion('outcome', [
    z.object({ ...kindAndName, outcome: z.enum(['created', 'changed', 'unchanged']) }),
    z.object({ ...kindAndName, outcome: z.literal('refused'), problem })
  ])
  .meta({ id: 'ResourceOutcome' })
export type ResourceOutcome = z.output<typeof resourceOutcome>

export const routes = {
  'resource-list': {
    about: 'List resources, optionally by kind, tags or parent.',
    method: 'GET',
    path: '/v1/resources',
    permission: 'viewer',
    query: z.strictObject({
      kind: kind.optional(),
      selector: z.string().max(2_048).optional().meta({ description: 'Filter by tags: `zone=ams,!retired`.' }),
      inherited: z.enum(['true', 'false']).default('false').meta({
        description: 'Whether resources inherit the tags of their parents.'
      }),
      parent: resourceRef.optional()
    }),
    response: list('ResourceList', resource),
    errors: ['HIVE_NOT_FOUND']
  },

  'resource-show': {
    about: 'Show a resource. The name can be NAME, KIND/NAME or an ID.',
    method: 'GET',
    path: '/v1/resources/{name}',
    permission: 'viewer',
    params: byResource,
    response: one('Resource', resourceShown),
    errors: ['HIVE_NOT_FOUND']
  },

  'resource-create': {
    about: 'Create a resource and claim its unique keys.',
    method: 'POST',
    path: '/v1/resources',
    permission: 'operator',
    body: z.strictObject({
      id: label.max(64).optional(),
      kind,
      name,
      definition: definition.default({}),
      tags: tags.default({}),
      parent: parent.default(''),
      keys: keys.default([]),
      dryRun: dryRun.optional(),
      accept: accept.optional(),
      reason: reason.optional()
    }),
    response: one('ResourceCreated', resourceWritten),
    errors: [...LOSS_ERRORS, 'HIVE_NOT_FOUND']
  },

  'resource-change': {
    about: 'Change a resource. Omitted fields stay the same.',
    method: 'POST',
    path: '/v1/resources/{name}',
    permission: 'operator',
    params: byResource,
    body: z.strictObject({
      version: z.int().min(1).optional().meta({ description: 'Expected current version. The default is any version.' }),
      name: name.optional(),
      definition: definition.optional(),
      tags: tags.optional(),
      parent: parent.optional(),
      keys: keys.optional(),
      dryRun: dryRun.optional(),
      accept: accept.optional(),
      reason: reason.optional()
    }),
    response: one('ResourceChanged', resourceWritten),
    errors: [...LOSS_ERRORS, 'HIVE_NOT_FOUND']
  },

  'resource-remove': {
    about: 'Remove a resource and release its unique keys.',
    method: 'DELETE',
    path: '/v1/resources/{name}',
    permission: 'operator',
    params: byResource,
    query: z.strictObject({
      version: z.coerce.number<number>().int().min(1).optional(),
      accept: acceptQuery.optional(),
      reason: reason.optional()
    }),
    response: one('ResourceRemoved', resourceWritten),
    errors: [...LOSS_ERRORS, 'HIVE_NOT_FOUND']
  },

  'resource-batch': {
    about: 'Create resources, or change their definitions. The response has an outcome for each, in the same order.',
    method: 'POST',
    path: '/v1/resource-batches',
    permission: 'operator',
    body: z.strictObject({
      resources: z.array(z.strictObject({ kind, name, definition })).min(1).max(API_LIMITS.batchEventsMax),
      dryRun: dryRun.optional(),
      accept: accept.optional(),
      reason: reason.optional()
    }),
    response: list('ResourceOutcomeList', resourceOutcome),
    errors: LOSS_ERRORS
  }
} as const satisfies Routes
