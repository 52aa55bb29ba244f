/**
 * The operations of which a plan consists: create, change or remove one resource in the log. Pure.
 *
 * Every operation is safe to repeat. A change or a removal names the version of the row that the planner has read, and
 * a new resource has a name that follows from the state. So the log refuses an operation that arrives twice or late.
 */
import type { ResourceFields, ResourceRow, WriteOptions } from '@hivemind/role'

export type Fields = Partial<Pick<ResourceFields, 'definition' | 'tags' | 'keys' | 'parent'>>

/**
 * The log entry that has led to an operation, which `hivemind why` follows. Undefined means the last change of the
 * application. Null means that no entry has led to it, but an observation such as a failed health check.
 */
export type Cause = WriteOptions['cause'] | null

type Action =
  | { readonly type: 'create'; readonly kind: string; readonly name: string; readonly fields: Fields }
  | { readonly type: 'change'; readonly row: ResourceRow; readonly fields: Fields }
  | { readonly type: 'remove'; readonly row: ResourceRow }

export type Operation = Action & {
  /** A sentence about the resource, for `hivemind why` and the agent's log. */
  readonly reason: string
  readonly cause: Cause
}

/** What every part of the planner returns, besides its own findings. */
export interface Planned {
  /** In the order in which they are written. */
  readonly operations: readonly Operation[]
}

export const create = (kind: string, name: string, fields: Fields, reason: string, cause?: Cause): Operation => ({
  type: 'create',
  kind,
  name,
  fields,
  reason,
  cause
})

/** Replace the given fields of a resource. */
export const change = (row: ResourceRow, fields: Fields, reason: string, cause?: Cause): Operation => ({
  type: 'change',
  row,
  fields,
  reason,
  cause
})

/** Set some values in the definition of a resource, and keep the others. */
export const patch = (row: ResourceRow, values: ResourceRow['definition'], reason: string, cause?: Cause): Operation =>
  change(row, { definition: { ...row.definition, ...values } }, reason, cause)

export const remove = (row: ResourceRow, reason: string, cause?: Cause): Operation => ({
  type: 'remove',
  row,
  reason,
  cause
})

export const operationsOf = (plans: ReadonlyArray<Planned | undefined>): readonly Operation[] =>
  plans.flatMap(plan => plan?.operations ?? [])
