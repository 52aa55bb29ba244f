/** The routes for resource kinds and their schemas. */
import { NAMES } from '@hivemind/base'
import * as z from 'zod'
import { list, one, written } from '../../schemas/envelope.ts'
import { dryRun, index, jsonValue, named, reason, reasonQuery, time } from '../../schemas/primitive.ts'
import { LEADER_ERRORS, type Routes } from '../../schemas/route.ts'

export const kind = named(NAMES.word)
const schema = z.record(z.string(), jsonValue)
const kindParams = z.strictObject({ name: kind })

const kindShown = z
  .object({
    name: z.string(),
    schema: schema.meta({
      description: 'A subset of JSON Schema. A field with `key` claims a unique key of that family.'
    }),
    role: z.string().nullable().default(null).meta({
      description: 'The role that defined it; null if an operator did.'
    }),
    revision: z.int().min(1),
    resources: z.int().min(0).meta({ description: 'Number of resources of this kind.' }),
    changedIndex: index,
    changedAt: time
  })
  .meta({ id: 'Kind' })
export type Kind = z.output<typeof kindShown>

const kindWritten = written
  .extend({ kind: z.object({ name: z.string(), revision: z.int().min(0) }) })
  .meta({ id: 'KindWritten' })

export const routes = {
  'kind-list': {
    about: 'List resource kinds with a schema.',
    method: 'GET',
    path: '/v1/kinds',
    permission: 'viewer',
    response: list('KindList', kindShown),
    errors: []
  },

  'kind-show': {
    about: 'Show a resource kind and its schema.',
    method: 'GET',
    path: '/v1/kinds/{name}',
    permission: 'viewer',
    params: kindParams,
    response: one('Kind', kindShown),
    errors: ['HIVE_NOT_FOUND']
  },

  'kind-define': {
    about: 'Define or replace the schema of a resource kind.',
    method: 'POST',
    path: '/v1/kinds',
    permission: 'admin',
    body: z.strictObject({
      name: kind,
      schema,
      revision: z.int().min(0).optional().meta({
        description: 'Expected current revision, 0 if there is no schema yet. The default is any revision.'
      }),
      dryRun: dryRun.optional(),
      reason: reason.optional()
    }),
    response: one('KindDefined', kindWritten),
    errors: [...LEADER_ERRORS, 'HIVE_NOT_FOUND']
  },

  'kind-remove': {
    about: 'Remove the schema of a resource kind.',
    method: 'DELETE',
    path: '/v1/kinds/{name}',
    permission: 'admin',
    params: kindParams,
    query: reasonQuery,
    response: one('KindRemoved', kindWritten),
    errors: [...LEADER_ERRORS, 'HIVE_NOT_FOUND']
  }
} as const satisfies Routes
