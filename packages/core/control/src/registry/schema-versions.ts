/** Compares and merges two versions of a schema. Pure. */
import type { Schema } from '../state.ts'
import { shown } from './schema.ts'

/**
 * The next schema, in which the fields that it has dropped stay as optional ones. It may not have been checked yet, so
 * any part of it may be null.
 */
export function keepFields(present: Schema | undefined, next: Schema): Schema {
  if (present === undefined || present.type !== next?.type) return next
  if (next.items !== undefined) return { ...next, items: keepFields(present.items, next.items) }
  const fields = Object.entries(present.properties ?? {})
  if (fields.length === 0) return next
  const declared = new Map(Object.entries(next.properties ?? {}))
  const kept = fields.map(([name, field]) => {
    const { default: _unused, ...optional } = field
    const successor = declared.get(name)
    return [name, successor === undefined ? optional : keepFields(field, successor)]
  })
  return { ...next, properties: { ...next.properties, ...Object.fromEntries(kept) } }
}

/** The present schema, in which the fields that the declared one also has get their `format` from there. */
export function withFormatsOf(present: Schema, declared: Schema | undefined): Schema {
  if (declared?.type !== present.type) return present
  const { format: _replaced, ...rest } = present
  const { items, properties } = present
  const fields = new Map(Object.entries(declared.properties ?? {}))
  return {
    ...rest,
    ...(declared.format && { format: declared.format }),
    ...(items && { items: withFormatsOf(items, declared.items) }),
    ...(properties && {
      properties: Object.fromEntries(
        Object.entries(properties).map(([name, field]) => [name, withFormatsOf(field, fields.get(name))])
      )
    })
  }
}

const LOWER_BOUNDS = ['minimum', 'minLength', 'minItems'] as const
const UPPER_BOUNDS = ['maximum', 'maxLength', 'maxItems'] as const

/**
 * How the next schema refuses a value that the present one accepts; null if it refuses none. A new optional field does
 * not count, although a producer may have sent an unknown field of that name. Neither does a new `format`, because
 * the SDK repairs the strings of earlier events for its consumers.
 */
export function narrowingOf(present: Schema, next: Schema, path: string): string | null {
  if (next.type !== present.type && !(present.type === 'integer' && next.type === 'number'))
    return `${path} changes from ${present.type} to ${next.type}`
  const own = lostValues(present, next) ?? tighterBound(present, next)
  if (own !== null) return `${path} ${own}`
  if (next.items === undefined) return narrowedField(present, next, path)
  return present.items === undefined
    ? `${path} restricts its items`
    : narrowingOf(present.items, next.items, `${path}[]`)
}

function lostValues(present: Schema, next: Schema): string | null {
  if (next.enum === undefined) return null
  if (present.enum === undefined) return 'accepts only certain values'
  const lost = present.enum.find(value => !next.enum?.includes(value))
  return lost === undefined ? null : `no longer accepts ${shown(lost)}`
}

function tighterBound(present: Schema, next: Schema): string | null {
  const bound =
    LOWER_BOUNDS.find(name => (next[name] ?? -Infinity) > (present[name] ?? -Infinity)) ??
    UPPER_BOUNDS.find(name => (next[name] ?? Infinity) < (present[name] ?? Infinity))
  return bound === undefined ? null : `gets a ${bound} of ${next[bound]}`
}

function narrowedField(present: Schema, next: Schema, path: string): string | null {
  const required = next.required?.find(name => !present.required?.includes(name))
  if (required !== undefined) return `${path}.${required} becomes required`
  const fields = new Map(Object.entries(present.properties ?? {}))
  for (const [name, field] of Object.entries(next.properties ?? {})) {
    const before = fields.get(name)
    const found = before === undefined ? null : narrowingOf(before, field, `${path}.${name}`)
    if (found !== null) return found
  }
  return null
}

/** The paths of the fields that only the next schema has. */
export function addedFields(present: Schema, next: Schema, path: string): string[] {
  if (present.items !== undefined && next.items !== undefined)
    return addedFields(present.items, next.items, `${path}[]`)
  const fields = new Map(Object.entries(present.properties ?? {}))
  return Object.entries(next.properties ?? {}).flatMap(([name, field]) => {
    const before = fields.get(name)
    return before === undefined ? `${path}.${name}` : addedFields(before, field, `${path}.${name}`)
  })
}
