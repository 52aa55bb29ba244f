/**
 * How the kind of a role goes from one version of the role to another, without losing a stored value.
 *
 * Pure. The agent decides this before it writes the entry, so the log checks schemas as it always has.
 */
import type { KindSpec } from '../entries/envelope.ts'
import type { Mismatch } from '../registry/schema.ts'
import { keepFields } from '../registry/schema-versions.ts'
import type { Schema } from '../state.ts'

/**
 * The kinds of a role's next version, in which the fields that it has dropped stay as optional ones. Resources still
 * have them, holders with the earlier version still write them, and a rollback needs them.
 *
 * @param presentOf - the schema that this role has given the kind so far
 */
export const withDroppedFields = (
  kinds: readonly KindSpec[],
  presentOf: (kind: string) => Schema | undefined
): readonly KindSpec[] =>
  kinds.map(({ kind, schema }) => ({
    kind,
    schema: keepFields(presentOf(kind), schema as unknown as Schema) as unknown as KindSpec['schema']
  }))

/** What the author must change, if no resource can be made to fit both versions first; otherwise null. */
export function adviceForAuthor(present: Schema, next: Schema, { field, found }: Mismatch): string | null {
  const path = field.slice('definition'.length)
  const before = schemaAt(present, path)
  const after = schemaAt(next, path)
  const name = path.slice(1)
  if (before === undefined && found === undefined)
    return `Give the new field ${name} a default, or make it optional until every resource has it.`
  if (before === undefined || after === undefined || shareValues(before, after)) return null
  return (
    `A type changes through a new field. 1. Add: leave ${name} as it is, add an optional field of the new type, ` +
    'and update the role. 2. Copy: write each value into the new field, in reconcile or with hivemind resource change. ' +
    `3. Retire: remove ${name} from the kind, and update again; its values are kept.`
  )
}

/** @param path - such as `.backends[0].port` */
function schemaAt(schema: Schema | undefined, path: string): Schema | undefined {
  if (schema === undefined || path === '') return schema
  if (path.startsWith('[')) return schemaAt(schema.items, path.slice(path.indexOf(']') + 1))
  // The name of a field may contain dots, so each field that the path begins with is tried.
  return Object.entries(schema.properties ?? {})
    .filter(([name]) => path.startsWith(`.${name}`))
    .map(([name, field]) => schemaAt(field, path.slice(name.length + 1)))
    .find(found => found !== undefined)
}

function shareValues(one: Schema, other: Schema): boolean {
  const [type, otherType] = [one, other].map(({ type }) => (type === 'integer' ? 'number' : type))
  if (type !== otherType) return false
  return one.enum === undefined || other.enum === undefined || one.enum.some(value => other.enum?.includes(value))
}
