/**
 * Kinds that roles define, with the entry that enables a role or starts its update.
 *
 * Pure. A kind with the same schema stays as it is, no matter who defined it. A role can only change the schema of a
 * kind that it defined itself, and existing resources must match. While the role is enabled nobody else can change the
 * kind. The kind stays when the role is disabled, since its resources do.
 */
import { canonical, type ErrorDetails, type Index, LIMITS, type WallMs } from '@hivemind/base'
import type { KindSpec } from '../entries/envelope.ts'
import { errorOf } from '../errors.ts'
import { checkExistingResources } from '../registry/kinds.ts'
import { schemaProblem } from '../registry/schema.ts'
import type { Control, Kind, Schema } from '../state.ts'
import { put } from '../state-hash.ts'

export type KindTables = Pick<Control, 'kinds' | 'resources'>

export const isSameSchema = (before: Kind | undefined, schema: KindSpec['schema']): boolean =>
  before !== undefined && canonical(before.schema) === canonical(schema)

export function checkRoleKinds(
  control: KindTables,
  role: string,
  kinds: readonly KindSpec[] = []
): ErrorDetails | null {
  const names = new Set(kinds.map(({ kind }) => kind))
  if (names.size < kinds.length)
    return errorOf('HIVE_ROLE_KIND', `role ${role} defines a kind twice, expected each once`)
  const fresh = [...names].filter(kind => !control.kinds.has(kind)).length
  if (fresh > 0 && control.kinds.size + fresh > LIMITS.kindsMax)
    return errorOf(
      'HIVE_KIND_LIMIT',
      `the cluster has ${control.kinds.size} kinds with a schema, at most ${LIMITS.kindsMax}`
    )
  for (const one of kinds) {
    const error = checkRoleKind(control, role, one)
    if (error !== null) return error
  }
  return null
}

function checkRoleKind(control: KindTables, role: string, { kind, schema }: KindSpec): ErrorDetails | null {
  const problem = schemaProblem(schema)
  if (problem !== null) return errorOf('HIVE_KIND_SCHEMA', `kind ${kind} of role ${role}: ${problem}`)
  const before = control.kinds.get(kind)
  if (isSameSchema(before, schema)) return null
  if (before !== undefined && before.role !== role) {
    const by = before.role === undefined ? 'an operator' : `role ${before.role}`
    return errorOf(
      'HIVE_ROLE_KIND',
      `role ${role} defines kind ${kind}, which ${by} defined differently at index ${before.changedIndex}`
    )
  }
  return checkExistingResources(control, kind, before, schema as unknown as Schema)
}

/** Define the kinds that differ, except those that would be refused. */
export function defineRoleKinds(
  control: Control,
  role: string,
  kinds: readonly KindSpec[] = [],
  index: Index,
  at: WallMs
): void {
  for (const { kind, schema } of kinds) {
    const before = control.kinds.get(kind)
    if (isSameSchema(before, schema) || checkRoleKind(control, role, { kind, schema }) !== null) continue
    put(control, 'kinds', kind, {
      id: kind,
      schema: schema as unknown as Schema,
      role,
      revision: (before?.revision ?? 0) + 1,
      changedIndex: index,
      changedAt: at
    })
  }
}
