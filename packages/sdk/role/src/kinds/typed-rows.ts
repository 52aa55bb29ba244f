/**
 * Reads resources by the kinds that a role has declared with `defineKind`.
 *
 * A resource that cannot be read is never left out: the role would take it for removed, and delete what belongs to it.
 * Instead the read fails, and the agent reports that.
 */
import { HivemindError } from '@hivemind/base'
import { errorFrom } from '../errors.ts'
import { describeIssue } from '../manifest/manifest.ts'
import type { ResourceRow } from '../state/state.ts'
import type { DefinitionOf, Kind } from './kind.ts'

/** A resource of a declared kind. */
export type ResourceOf<Of extends Kind> = Of extends Kind
  ? Omit<ResourceRow, 'kind' | 'definition'> & { readonly kind: Of['name']; readonly definition: DefinitionOf<Of> }
  : never

type RowOf<Watched> = Watched extends Kind
  ? ResourceOf<Watched>
  : Watched extends '*'
    ? ResourceRow
    : ResourceRow & { readonly kind: Watched }

/** A resource of a role that watches these kinds. If they are several, a test of `kind` narrows its definition. */
export type WatchedRow<Watched extends Kind | string> = [Watched] extends [string] ? ResourceRow : RowOf<Watched>

/** @returns the definition as the role sees it, or what is wrong with it */
export function readByKind({ schema }: Kind, definition: unknown): ResourceRow['definition'] | string {
  const read = schema.safeParse(definition)
  return read.success ? read.data : describeIssue(read.error)
}

/** @throws {HivemindError} HIVE_RESOURCE_DEFINITION */
export function typedRow<Of extends Kind>(kind: Of, row: ResourceRow): ResourceOf<Of> {
  const definition = row.kind === kind.name ? readByKind(kind, row.definition) : `expected the kind ${kind.name}`
  if (typeof definition !== 'string') return { ...row, definition } as ResourceOf<Of>
  const message = `${row.kind}/${row.name} cannot be read (${definition}); correct it with hivemind resource change`
  throw new HivemindError(errorFrom('HIVE_RESOURCE_DEFINITION', message))
}

/** Reads each row once, because `select` gets all rows after every change. It throws as `typedRow` does. */
export function rowReader(kinds: ReadonlyMap<string, Kind>): (row: ResourceRow) => ResourceRow {
  const known = new WeakMap<ResourceRow, ResourceRow>()
  return row => {
    const kind = kinds.get(row.kind)
    if (kind === undefined) return row
    const read = known.get(row) ?? typedRow(kind, row)
    known.set(row, read)
    return read
  }
}
