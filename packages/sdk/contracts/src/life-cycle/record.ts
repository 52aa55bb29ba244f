/**
 * The fields in which a `vm` resource stores the life cycle of its disks. Pure.
 *
 * Only this folder reads and writes them. Other code holds a `LifeRecord`, whose type hides them, and asks `state.ts`
 * what it is, `permissions.ts` what it may do, `reports.ts` what a node has of it, and `transitions.ts` for its writes.
 * See packages/sdk/contracts/src/life-cycle/README.md.
 */
import * as z from 'zod'
import { followsField } from '../storage/standby.ts'

const fields = z.record(z.string(), z.unknown())
const setStamp = {
  /** Twelve random hexadecimal digits. */
  set: z.string().max(32),
  /** When it was ordered, in milliseconds since 1970. A later set supersedes an earlier one. */
  at: z.int().min(0)
}

/** A failover takes standbys as they are. A switchover first fetches the last changes of their volumes. */
const promotionMode = z.enum(['failover', 'switchover'])
export type PromotionMode = z.output<typeof promotionMode>

const discardsField = z.object({
  /** The kept disks whose deletion a refresh has announced. */
  ids: z.array(z.string()),
  /** The services that were meant to run when it was ordered, and must work with its data first. */
  services: z.array(z.string())
})
export type Discards = z.output<typeof discardsField>

/** The field `replaces`, which makes a resource a replacement until it has taken over its name. */
const replacesField = z.object({
  ...setStamp,
  /** The name of the resource whose place it takes. That need not exist. */
  name: z.string().max(128),
  /** The fields that it gets only with that name, such as addresses, which two guests cannot share. */
  fields: fields.optional(),
  /** Only for the refresh of a copy. */
  discards: discardsField.optional(),
  head: z
    .object({
      count: z.int().min(1),
      /** From `switching` on, the set cannot be cancelled, unless it is tentative. */
      phase: z.enum(['filling', 'switching', 'cancelled']),
      /** When it entered the phase `switching`. */
      since: z.int().min(0).optional(),
      /** Set if the members are standbys. */
      promotion: promotionMode.optional(),
      /** Set while a switchover lacks its last transfer: the time at which `placement` cancels it. */
      tentativeUntil: z.int().min(0).optional()
    })
    .optional()
})
export type Membership = z.output<typeof replacesField>

/** The field `replaced`, in which a resource remembers its predecessors once it has taken over their name. */
export const replacedField = z.object({
  ...setStamp,
  /** The IDs of its predecessors, the latest first. A node that still runs one of them stops it. */
  ids: z.array(z.string()),
  /** After an automatic failover: the time up to which the standby had the data; 0 if a wrong clock hides it. */
  lostAfter: z.int().min(0).max(8e15).optional(),
  /** The end of the lost period. `at` only orders the sets, and stays in the future once a clock was ahead. */
  lostUntil: z.int().min(0).max(8e15).optional(),
  /** By ID: when a predecessor was replaced while its node was away, so that nobody could stop its writers. */
  abandonedAt: z.record(z.string(), z.int().min(0).max(8e15)).optional(),
  /** The predecessors that the refresh of a copy has replaced. A later refresh may delete their disks. */
  disposable: z.array(z.string()).optional(),
  /** Those of them that were admin-only when they were replaced. Only the refresh of an admin deletes them. */
  adminOnly: z.array(z.string()).optional(),
  /** Those that this refresh deletes. That is due once its services work. */
  discards: discardsField.extend({ isDue: z.boolean() }).optional(),
  /** What `--undo` needs to find the disks of the last predecessor; absent if that had none. */
  last: z
    .object({
      id: z.string(),
      node: z.string(),
      fields,
      /** Whether it was admin-only when it was replaced. Absent up to release 0.1.5. */
      isAdminOnly: z.boolean().optional()
    })
    .optional()
})
export type Replaced = z.output<typeof replacedField>

/**
 * A field that a later release has added. A team may already use that name for its own data, such as `backup: true`. So
 * a value of another shape is ignored, and does not make the resource invalid.
 */
export const addedField = <Field extends z.ZodType>(field: Field) => field.optional().catch(undefined)

/** Orders are counters instead of commands, so a node that sees an order twice carries it out once. */
export const diskFields = {
  install: z
    .int()
    .min(0)
    .default(0)
    .describe('Number of the requested installation, whose disks are recreated from the image.'),
  installed: z.boolean().default(false).describe('Whether the guest has disks. `false` wipes them.'),
  placed: z
    .int()
    .min(0)
    .default(0)
    .describe(
      'Number of the last installation assigned to a node. Its disks exist somewhere, even if that node has left.'
    ),
  moveTo: z.string().default('').describe('ID of the node that it is moving to; empty for none.'),
  move: z.int().min(0).default(0).describe('Number of the last move.'),
  moved: z
    .int()
    .min(0)
    .default(0)
    .describe('Number of the last completed move, after which the previous node deletes its copy.')
}

/** The fields that tie a resource to others. */
export const relationFields = {
  replaces: addedField(replacesField).describe(
    'During a restore: the resource whose name it takes once its data is complete.'
  ),
  replaced: addedField(replacedField).describe('After a restore: the resources that it replaced.'),
  follows: addedField(followsField).describe('Marks a volume as the standby of another. Only `placement` changes it.'),
  resumes: addedField(z.boolean()).describe('Whether it is stopped only until a restore has switched its volumes.'),
  followed: z.int().min(0).optional().describe('Number of the last move that it made to stay with a container.')
}

/** The fields of the kind `vm` by which a node decides whether the log describes its disks. */
export const keepingFields = {
  stamp: z
    .string()
    .max(64)
    .optional()
    .describe('Random name of the installation, since its number may be reused after a restore.'),
  made: z
    .int()
    .min(0)
    .optional()
    .describe('Number of the last completed installation. A node does not recreate its disks if they are missing.'),
  adopted: z.string().max(128).optional().describe('Identifies its last adoption. Other copies of its disks are kept.'),
  removed: z
    .int()
    .min(0)
    .optional()
    .describe('The version of this resource that `vm undefine` removes. Its disks expire only after that removal.')
} as const

const count = { type: 'integer', minimum: 0 } as const

/** The part of these fields that the log enforces, as JSON Schema. */
export const diskProperties = {
  install: count,
  placed: count,
  installed: { type: 'boolean' },
  moveTo: { type: 'string' },
  move: count,
  moved: count,
  followed: count
}

/** `replaced` is history, on which no state depends. */
const stateFields = z.object({ ...diskFields, ...relationFields, ...keepingFields }).omit({ replaced: true })
export type StateFields = z.output<typeof stateFields>

declare const hidden: unique symbol

/** A volume or guest. It has the `StateFields` at run time, so a copy with another `parent` has the right state. */
export interface LifeRecord {
  readonly [hidden]: true
  readonly id: string
  readonly name: string
  /** Id of the node that it is on; empty for none. */
  readonly parent: string
}

/** The package does not export this. */
export const fieldsIn = (record: LifeRecord): StateFields => record as LifeRecord & StateFields

interface Row extends Pick<LifeRecord, 'id' | 'name' | 'parent'> {
  readonly definition: Readonly<Record<string, unknown>>
}

/** Few resources are members of a set, so a search among thousands parses only those. */
export const membershipIn = ({ definition }: Row): Membership | undefined =>
  'replaces' in definition ? replacesField.safeParse(definition['replaces']).data : undefined

const cache = new WeakMap<Row, LifeRecord>()

/** The record of a resource whose other fields need not be valid. An invalid field counts as absent. */
export function lifeOf(row: Row): LifeRecord {
  const known = cache.get(row)
  if (known !== undefined) return known
  const { id, name, parent, definition } = row
  const { data, error } = stateFields.safeParse(definition)
  const invalid = Object.fromEntries(error?.issues.map(({ path: [field] }) => [field, undefined]) ?? [])
  const state = data ?? stateFields.parse({ ...definition, ...invalid })
  const record = { ...state, id, name, parent } as LifeRecord & StateFields
  cache.set(row, record)
  return record
}
