/**
 * Fills in the defaults of a role's kinds when it reads a resource. The log fills them in only at a write, so a
 * resource lacks those that a later version of the role has added.
 *
 * It works from the manifest, which roles with any copy of the SDK have.
 */
import type { Manifest } from '../manifest/manifest.ts'
import type { ResourceRow } from '../state/state.ts'
import { isRecord } from './unknown-fields.ts'

/** The keywords that matter here. A harness has no log that checks the schema first, so any may be invalid. */
interface Schema {
  readonly default?: unknown
  readonly items?: unknown
  readonly properties?: unknown
}

/** Returns the same value if nothing is missing. */
type Fill = (value: unknown) => unknown
export type WithDefaults = <Row extends Pick<ResourceRow, 'kind' | 'definition'>>(row: Row) => Row

export function defaultsOf(kinds: Manifest['kinds'] = []): WithDefaults {
  const fills = new Map(kinds.map(({ kind, schema }) => [kind, fillOf(schema)]))
  return row => {
    const definition = fills.get(row.kind)?.(row.definition) ?? row.definition
    return definition === row.definition ? row : { ...row, definition }
  }
}

/** @returns null if the schema has no default, so that reading such a kind costs nothing */
function fillOf(schema: unknown): Fill | null {
  const { default: fallback, items, properties }: Schema = isRecord(schema) ? schema : {}
  const inside = isRecord(properties) ? fillOfFields(properties) : items === undefined ? null : fillOfItems(items)
  if (fallback === undefined && inside === null) return null
  return found => {
    const value = found === undefined ? structuredClone(fallback) : found
    return inside === null ? value : inside(value)
  }
}

function fillOfFields(properties: Readonly<Record<string, unknown>>): Fill | null {
  const fields = Object.entries(properties).flatMap(([name, field]) => {
    const fill = fillOf(field)
    return fill === null ? [] : [{ name, fill }]
  })
  if (fields.length === 0) return null
  return value => {
    if (!isRecord(value)) return value
    let result = value
    for (const { name, fill } of fields) {
      const found = Object.hasOwn(value, name) ? value[name] : undefined
      const filled = fill(found)
      if (filled !== found) result = { ...result, [name]: filled }
    }
    return result
  }
}

function fillOfItems(items: unknown): Fill | null {
  const fill = fillOf(items)
  if (fill === null) return null
  return value => {
    if (!Array.isArray(value)) return value
    const filled = value.map(fill)
    return filled.every((item, at) => item === value[at]) ? value : filled
  }
}
