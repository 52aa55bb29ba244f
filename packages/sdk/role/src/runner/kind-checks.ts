/** The checks of a write that follow from a role's kinds. They need no view, so they hold while the role fails too. */
import { canonical } from '@hivemind/base'
import type { Role } from '../definition/definition.ts'
import type { ResourceWrite } from '../definition/hooks.ts'
import { retiredFieldsSet } from '../kinds/retired-fields.ts'
import { readByKind } from '../kinds/typed-rows.ts'
import type { ResourceRow } from '../state/state.ts'

/** The kinds of a role as the log has them, with their retired fields. */
export type EnabledKinds = ReadonlyArray<{ readonly kind: string; readonly schema: unknown }>

const schemaIn = (kinds: EnabledKinds, name: string): unknown => kinds.find(({ kind }) => kind === name)?.schema

export const hasRetiredFields = ({ manifest: { kinds = [] } }: Role, enabled: EnabledKinds): boolean =>
  enabled.some(({ kind, schema }) => canonical(schema) !== canonical(schemaIn(kinds, kind) ?? null))

/** @returns why the write is refused, or null */
export function refusalByKinds(
  role: Role,
  enabled: EnabledKinds,
  { kind, definition }: ResourceRow,
  { isAdmin, before }: ResourceWrite = {}
): string | null {
  const typed = role.typedKinds?.get(kind)
  const read = typed === undefined ? definition : readByKind(typed, definition)
  if (typeof read === 'string') return read
  if (isAdmin === true) return null
  const declared = schemaIn(role.manifest.kinds ?? [], kind)
  const [field] = retiredFieldsSet({ enabled: schemaIn(enabled, kind), declared, before, written: definition })
  return field === undefined
    ? null
    : `${field}: this version of the role has no such field, so only an admin may set it`
}
