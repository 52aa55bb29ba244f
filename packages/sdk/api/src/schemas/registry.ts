/** Resources, their kinds and unique keys. */
import * as z from 'zod'
import { definition, schema, tags } from '../requests/registry.ts'
import { problem, written } from './envelope.ts'
import { count, index, milliseconds, nodeId, time } from './primitive.ts'

export const resource = z.object({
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
}).meta({ id: 'Resource' })
export type Resource = z.output<typeof resource>

export const observation = z.object({
  member: z.string().meta({ description: 'Name of the member that reported it.' }),
  memberId: nodeId,
  role: z.string(),
  at: time.meta({ description: 'Time of the last change, by the clock of that member.' }),
  ageMs: milliseconds,
  reachable: z.boolean().meta({ description: 'Whether the member is reachable. If not, this is its last report.' }),
  boot: count,
  seq: count.meta({ description: 'Sequence number of the report since start number `boot` of the agent.' }),
  value: z.json()
}).meta({ id: 'Observation' })
export type Observation = z.output<typeof observation>

export const resourceShown = resource.extend({
  observed: z.array(observation).default([]).meta({ description: 'Observations by roles, newest first.' })
}).meta({ id: 'ResourceShown' })
export const resourceWritten = written
  .extend({ resource: z.object({ id: z.string(), kind: z.string(), name: z.string(), version: z.int().min(0) }) })
  .meta({ id: 'ResourceWritten' })
const named = { kind: z.string(), name: z.string() }
export const resourceOutcome = z.discriminatedUnion('outcome', [
  z.object({ ...named, outcome: z.enum(['created', 'changed', 'unchanged']) }),
  z.object({ ...named, outcome: z.literal('refused'), problem })
]).meta({ id: 'ResourceOutcome' })
export type ResourceOutcome = z.output<typeof resourceOutcome>
export const kindShown = z.object({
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
}).meta({ id: 'Kind' })
export type Kind = z.output<typeof kindShown>
export const kindWritten = written
  .extend({ kind: z.object({ name: z.string(), revision: z.int().min(0) }) })
  .meta({ id: 'KindWritten' })

export const keyClaim = z.object({
  key: z.string(),
  holder: z.string().meta({ description: 'Any text, or the kind and name of a resource.' }),
  resource: z.string().nullable().meta({ description: 'ID of the resource that holds it.' }),
  index,
  at: time
}).meta({ id: 'KeyClaim' })
export type KeyClaim = z.output<typeof keyClaim>
export const keyWritten = written.extend({ key: z.string(), holder: z.string() }).meta({ id: 'KeyWritten' })
