/**
 * Schemas of kinds: validation, defaults, and the unique keys that a definition claims.
 *
 * Pure. The keywords are a subset of JSON Schema 2020-12 that needs no library and no regular expressions: all
 * replicas, in all releases, must come to the same result. One keyword is our own: a field with `key: "ip"` claims the
 * unique key `ip-` plus its value. So is the only `format`, which excludes NUL and lone surrogates from a string.
 *
 * The leader runs these checks between two heartbeats, for hundreds of values at once. So their work grows with the
 * size of a value, and never with its product with the size of the schema. Their messages quote only a part of either.
 */
import { LIMITS, NAMES } from '@hivemind/base'
import { isObject } from '../entries/shape.ts'
import type { Schema } from '../state.ts'
import { isPlain, KEY } from './shape.ts'

/** A valid definition with its defaults, and the unique keys that it claims. */
export interface Conformed {
  readonly definition: Readonly<Record<string, unknown>>
  readonly claims: readonly string[]
}

/** A field that does not match the schema. */
export interface Mismatch {
  readonly field: string
  readonly found: unknown
  readonly expected: string
  /** The schema does not name the field. Its value may be a password, so it is not in `found`. */
  readonly isUnknown?: true
}

export const TEXT_FORMAT = 'storable-text'

const LEVELS_MAX = 8
/** Characters after which a message ends a list of values or fields. */
const LISTED_MAX = 200
const FIELD = /^[A-Za-z_$][A-Za-z0-9_$.-]{0,62}$/
const FAMILY = NAMES.family.pattern
const isCount = (value: unknown): boolean => Number.isSafeInteger(value) && (value as number) >= 0
const isNumber = (value: unknown): boolean => typeof value === 'number' && Number.isFinite(value)
const isText = (value: unknown): boolean => typeof value === 'string' && value.isWellFormed()

type Keyword = readonly [holds: (value: unknown) => boolean, expected: string]
const COMMON_KEYWORDS: Readonly<Record<string, Keyword>> = {
  type: [isText, 'a type'],
  title: [isText, 'text'],
  description: [isText, 'text'],
  default: [value => isPlain(value, LEVELS_MAX), 'a value'],
  enum: [value => Array.isArray(value) && value.length > 0 && value.every(one => isPlain(one, 0)), 'a list of values']
}
const COUNT: Keyword = [isCount, 'a whole number from 0']
const NUMBER: Keyword = [isNumber, 'a number']
const KEY_FAMILY: Keyword = [value => typeof value === 'string' && FAMILY.test(value), 'the family of a key, as ip']
const KEYWORDS: Readonly<Record<Schema['type'], Readonly<Record<string, Keyword>>>> = {
  string: {
    minLength: COUNT,
    maxLength: COUNT,
    key: KEY_FAMILY,
    format: [value => value === TEXT_FORMAT, TEXT_FORMAT]
  },
  integer: { minimum: NUMBER, maximum: NUMBER, key: KEY_FAMILY },
  number: { minimum: NUMBER, maximum: NUMBER },
  boolean: {},
  array: { items: [isObject, 'a schema'], minItems: COUNT, maxItems: COUNT },
  object: {
    properties: [isObject, 'schemas by field'],
    required: [value => Array.isArray(value) && value.every(one => typeof one === 'string'), 'names of fields'],
    additionalProperties: [value => typeof value === 'boolean', 'true or false']
  }
}

/** @returns what is wrong with a schema; null when it is valid */
export function schemaProblem(value: unknown): string | null {
  const problem = problemAt(value, 'schema', LEVELS_MAX)
  if (problem !== null || (value as Schema).type === 'object') return problem
  return `schema.type is ${shown((value as Schema).type)}, expected object`
}

function problemAt(value: unknown, path: string, levels: number): string | null {
  if (!isObject(value)) return `${path} is ${shown(value)}, expected a schema`
  if (levels === 0) return `${path} is deeper than ${LEVELS_MAX} levels`
  const { type } = value
  if (typeof type !== 'string' || !Object.hasOwn(KEYWORDS, type))
    return `${path}.type is ${shown(type)}, expected ${Object.keys(KEYWORDS).join(', ')}`
  const keywords = { ...COMMON_KEYWORDS, ...KEYWORDS[type as Schema['type']] }
  for (const [keyword, given] of Object.entries(value)) {
    const known = Object.hasOwn(keywords, keyword) ? keywords[keyword] : undefined
    if (known === undefined)
      return `${path}.${keyword.slice(0, 40)} is no keyword of ${type}, expected one of ${Object.keys(keywords).join(', ')}`
    const [holds, expected] = known
    if (!holds(given)) return `${path}.${keyword} is ${shown(given)}, expected ${expected}`
  }
  return insideProblem(value as unknown as Schema, path, levels)
}

function insideProblem(schema: Schema, path: string, levels: number): string | null {
  const { properties = {}, items, required = [], key } = schema
  for (const [name, field] of Object.entries(properties)) {
    if (!FIELD.test(name)) return `${path}.properties has ${shown(name)}, expected the name of a field`
    const problem = problemAt(field, `${path}.properties.${name}`, levels - 1)
    if (problem !== null) return problem
  }
  const inItems = items === undefined ? null : problemAt(items, `${path}.items`, levels - 1)
  if (inItems !== null) return inItems
  const stray = required.find(name => !Object.hasOwn(properties, name))
  if (stray !== undefined) return `${path}.required names ${shown(stray)}, which is not in properties`
  if (!Object.hasOwn(schema, 'default')) return null
  if (key !== undefined) return `${path}.default cannot be combined with key: only one resource could have the default`
  const unfit = mismatchInDefinition(schema, schema.default, `${path}.default`)
  return unfit === null ? null : `${unfit.field} is ${shown(unfit.found)}, expected ${unfit.expected}`
}

/** The fields that claim unique keys, with their families. Schemas with equal texts claim the same keys. */
export function keyFields(schema: Schema, path = ''): string {
  const { key, items, properties = {} } = schema
  const own = key === undefined ? '' : `${path}=${key};`
  const inside = Object.keys(properties)
    .sort()
    .map(name => keyFields(properties[name] as Schema, `${path}.${name}`))
  return own + (items === undefined ? '' : keyFields(items, `${path}[]`)) + inside.join('')
}

/** The paths of the fields with the format for text. The schema may not have been checked yet. */
export function textFields(schema: unknown, path = ''): string[] {
  if (!isObject(schema)) return []
  const { format, items, properties } = schema
  return [
    ...(format === TEXT_FORMAT ? [path] : []),
    ...textFields(items, `${path}[]`),
    ...Object.entries(Object(properties)).flatMap(([name, field]) => textFields(field, `${path}.${name}`))
  ]
}

/** What the checks need of a schema, in a form that they need not search. */
interface Lookup {
  readonly values: ReadonlySet<unknown>
  /** The values for a message. */
  readonly choice: string
  readonly required: ReadonlySet<string>
  /** The place of each field among the properties. */
  readonly places: ReadonlyMap<string, number>
  readonly defaulted: readonly string[]
  /** The required fields without a default. */
  readonly demanded: readonly string[]
}

/** Schemas are never modified. */
const lookups = new WeakMap<Schema, Lookup>()

function lookupOf(schema: Schema): Lookup {
  const before = lookups.get(schema)
  if (before !== undefined) return before
  const { enum: values = [], properties = {} } = schema
  const required = new Set(schema.required)
  const names = Object.keys(properties)
  const hasDefault = (name: string): boolean => properties[name]?.default !== undefined
  const lookup: Lookup = {
    values: new Set(values),
    choice: listed(values.map(shown), ' or '),
    required,
    places: new Map(names.map((name, at) => [name, at])),
    defaulted: names.filter(hasDefault),
    demanded: names.filter(name => required.has(name) && !hasDefault(name))
  }
  lookups.set(schema, lookup)
  return lookup
}

function listed(words: readonly string[], separator: string): string {
  let text = words[0] ?? ''
  for (let at = 1; at < words.length; at++) {
    if (text.length >= LISTED_MAX) return `${text}${separator}... (${words.length - at} more)`
    text += separator + words[at]
  }
  return text
}

/** One pass through a definition. */
interface Filling {
  readonly claims: string[]
  readonly addsDefaults: boolean
  /** At least so many bytes were added. Defaults in the items of lists could multiply a definition without end. */
  addedBytes: number
}

const isOverfilled = ({ addedBytes }: Filling): boolean => addedBytes > LIMITS.definitionBytesMax

/** Validate a definition and fill in defaults. @returns `too-large` if the defaults alone exceed its limit */
export function conform(
  schema: Schema,
  definition: Readonly<Record<string, unknown>>
): Conformed | Mismatch | 'too-large' {
  const filling: Filling = { claims: [], addsDefaults: true, addedBytes: 0 }
  const filled = fill(schema, definition, 'definition', filling)
  if (isOverfilled(filling)) return 'too-large'
  if ('expected' in filled) return filled
  return { definition: filled.value as Conformed['definition'], claims: [...new Set(filling.claims)] }
}

/** Validate a definition, however large its defaults would make it. They were validated with their schema. */
export function mismatchInDefinition(schema: Schema, definition: unknown, field = 'definition'): Mismatch | null {
  const filled = fill(schema, definition, field, { claims: [], addsDefaults: false, addedBytes: 0 })
  return 'expected' in filled ? filled : null
}

/**
 * The first field of a value that does not match; null if all do. An event can be far larger than a definition, so this
 * copies nothing, and visits the fields of the value instead of those of the schema.
 */
export function mismatchIn(schema: Schema, found: unknown, field: string): Mismatch | null {
  const expected = expectationOf(schema, found)
  if (expected !== null) return { field, found, expected }
  if (Array.isArray(found)) return mismatchInList(schema, found, field)
  return isObject(found) ? mismatchInObject(schema, found, field) : null
}

function mismatchInList({ items }: Schema, found: readonly unknown[], field: string): Mismatch | null {
  if (items === undefined) return null
  for (const [at, item] of found.entries()) {
    const inner = mismatchIn(items, item, '')
    if (inner !== null) return { ...inner, field: `${field}[${at}]${inner.field}` }
  }
  return null
}

function mismatchInObject(schema: Schema, found: Record<string, unknown>, field: string): Mismatch | null {
  const { properties = {} } = schema
  for (const name of lookupOf(schema).required)
    if (!Object.hasOwn(found, name)) return { field: `${field}.${name}`, found: undefined, expected: 'a value' }
  for (const name of Object.keys(found)) {
    const isNamed = Object.hasOwn(properties, name)
    if (!isNamed && schema.additionalProperties === false && found[name] !== undefined) {
      const unknown = FIELD.test(name) ? name : shown(name)
      return { field: `${field}.${unknown}`, found: undefined, expected: 'no such field', isUnknown: true }
    }
    const inner = isNamed ? mismatchIn(properties[name] as Schema, found[name], name) : null
    if (inner !== null) return { ...inner, field: `${field}.${inner.field}` }
  }
  return null
}

/** @returns what the schema expects in place of the value; null if it fits, apart from what it contains */
function expectationOf(schema: Schema, found: unknown): string | null {
  const { type } = schema
  if (!isOfType(type, found)) return type === 'integer' ? 'a whole number' : `a value of type ${type}`
  if (schema.enum !== undefined && !lookupOf(schema).values.has(found)) return lookupOf(schema).choice
  if (schema.format !== undefined && (!isText(found) || (found as string).includes('\0')))
    return 'text without NUL characters or lone surrogates'
  return outOfBounds(schema, found)
}

type Filled = { readonly value: unknown } | Mismatch

function fill(schema: Schema, found: unknown, field: string, filling: Filling): Filled {
  const unfit = (expected: string): Mismatch => ({ field, found, expected })
  const expected = expectationOf(schema, found)
  if (expected !== null) return unfit(expected)
  if (schema.key !== undefined) {
    const key = `${schema.key}-${found as string | number}`
    if (!KEY.test(key)) return unfit(`a valid value of a unique key, as in ${schema.key}-1`)
    filling.claims.push(key)
  }
  if (Array.isArray(found)) return fillList(schema, found, field, filling)
  return isObject(found) ? fillObject(schema, found, field, filling) : { value: found }
}

function isOfType(type: Schema['type'], value: unknown): boolean {
  switch (type) {
    case 'integer':
      return Number.isSafeInteger(value)
    case 'number':
      return Number.isFinite(value)
    case 'array':
      return Array.isArray(value)
    case 'object':
      return isObject(value)
    default:
      return typeof value === type
  }
}

/** @returns the expected size; null when the value is within bounds */
function outOfBounds(schema: Schema, value: unknown): string | null {
  const between = (least = 0, most: number | undefined, size: number, what: string): string | null =>
    size >= least && size <= (most ?? Number.POSITIVE_INFINITY) ? null : `${rangeOf(least, most)} ${what}`.trim()
  const { minLength, maxLength, minItems, maxItems, minimum = Number.NEGATIVE_INFINITY, maximum } = schema
  const hasLength = typeof value === 'string' && (minLength ?? maxLength) !== undefined
  if (hasLength) return between(minLength, maxLength, [...value].length, 'characters')
  if (Array.isArray(value)) return between(minItems, maxItems, value.length, 'items')
  return typeof value === 'number' ? between(minimum, maximum, value, '') : null
}

function rangeOf(least: number, most: number | undefined): string {
  if (most === undefined) return `at least ${least}`
  return least === Number.NEGATIVE_INFINITY ? `at most ${most}` : `${least} to ${most}`
}

function fillList({ items }: Schema, found: readonly unknown[], field: string, filling: Filling): Filled {
  if (items === undefined) return { value: found }
  const value: unknown[] = []
  for (const [at, one] of found.entries()) {
    const filled = fill(items, one, `${field}[${at}]`, filling)
    if ('expected' in filled) return filled
    value.push(filled.value)
  }
  return { value }
}

function fillObject(schema: Schema, found: Record<string, unknown>, field: string, filling: Filling): Filled {
  const { properties = {}, additionalProperties = true } = schema
  const value: Record<string, unknown> = { ...found }
  const stray = Object.keys(found).find(name => !Object.hasOwn(properties, name))
  if (stray !== undefined && !additionalProperties) {
    const known = listed(Object.keys(properties), ', ') || 'none'
    const name = stray.slice(0, 100).toWellFormed()
    return { field: `${field}.${name}`, found: found[stray], expected: `one of the fields ${known}` }
  }
  for (const name of fieldsToFill(schema, found, filling)) {
    const inner = properties[name] as Schema
    const path = `${field}.${name}`
    const isGiven = Object.hasOwn(found, name)
    const given = isGiven ? found[name] : inner.default
    if (given === undefined && lookupOf(schema).required.has(name))
      return { field: path, found: given, expected: 'a value' }
    if (given === undefined) continue
    if (!isGiven) filling.addedBytes += name.length + JSON.stringify(given).length
    if (isOverfilled(filling)) return { field: path, found: given, expected: 'a smaller definition' }
    const filled = fill(inner, given, path, filling)
    if ('expected' in filled) return filled
    value[name] = filled.value
  }
  return { value }
}

/** The fields that an object has, needs or gets. The state keeps their claims in this order, that of the schema. */
function fieldsToFill(schema: Schema, found: Record<string, unknown>, { addsDefaults }: Filling): readonly string[] {
  const { places, demanded, defaulted } = lookupOf(schema)
  const given = Object.keys(found).filter(name => places.has(name))
  const names = new Set([...given, ...demanded, ...(addsDefaults ? defaulted : [])])
  return [...names].sort((one, other) => (places.get(one) as number) - (places.get(other) as number))
}

/** A value as part of a message, shortened. */
export const shown = (value: unknown): string => (JSON.stringify(value) ?? 'missing').slice(0, 100).toWellFormed()
