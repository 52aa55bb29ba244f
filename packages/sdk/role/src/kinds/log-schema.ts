/**
 * Turns a kind or a type of events into the subset of JSON Schema that the log checks. Whatever else zod can check is
 * refused, because the log would accept values that the role cannot read.
 *
 * The result for a given schema must never change, or an enabled role would differ from its entry in the log after an
 * upgrade. Where it is wider than the zod schema, definition/disagreements.ts reports that.
 */
import { HivemindError } from '@hivemind/base'
import * as z from 'zod'
import { manifestError } from '../manifest/manifest.ts'
import type { EventType } from './event-type.ts'
import { checksOf, fieldsOf } from './fields.ts'
import type { Kind } from './kind.ts'
import { TEXT_FORMAT } from './text.ts'

type JsonSchema = z.core.JSONSchema.JSONSchema
export type LogSchema = Record<string, z.core.util.JSONType>

/** The limit of the log. It also ends a schema that contains itself. */
const LEVELS_MAX = 8
const LOGGED_CHECKS: ReadonlySet<string> = new Set([
  'min_length',
  'max_length',
  'length_equals',
  'number_format',
  'describe',
  'meta'
])
/** What authors write, where zod has another name for it inside. */
const WRITTEN_NAMES: Readonly<Record<string, string>> = {
  custom: 'refine',
  overwrite: 'trim or another overwrite',
  pipe: 'transform or pipe',
  multiple_of: 'multipleOf',
  starts_with: 'startsWith',
  ends_with: 'endsWith',
  greater_than: 'gt or positive',
  less_than: 'lt or negative'
}

/** What differs between kinds and types of events. */
interface Dialect {
  readonly part: string
  readonly subject: string
  /** Where an author makes the checks that the log cannot. */
  readonly otherChecks: string
  readonly strictProblem: string
  readonly allowsUnknownFields: boolean
}

const KINDS: Dialect = {
  part: 'kinds',
  subject: 'A kind',
  otherChecks: 'checkResource',
  allowsUnknownFields: false,
  strictProblem:
    'cannot read a resource with a field from another version of the role. ' +
    'Use object: the cluster refuses unknown fields anyway'
}

const EVENTS: Dialect = {
  part: 'events',
  subject: 'An event',
  otherChecks: 'the producer',
  allowsUnknownFields: true,
  strictProblem: 'cannot read an event with a field from a later version. Use object'
}

/** @throws {HivemindError} HIVE_ROLE_MANIFEST with the field and the check that the log cannot make */
export const logSchemaOf = ({ name, schema }: Kind): LogSchema => convert(KINDS, name, schema)

/** @throws {HivemindError} as `logSchemaOf` */
export const eventSchemaOf = ({ type, schema }: EventType): LogSchema => convert(EVENTS, type, schema)

function convert(dialect: Dialect, name: string, schema: z.ZodType): LogSchema {
  fieldsOf(schema, `${dialect.part}: ${name}`) // It refuses zod 3, whose schemas the next steps cannot read.
  refuseOtherChecks(dialect, schema, name, LEVELS_MAX)
  return inSubset(dialect, z.toJSONSchema(schema, { io: 'input' })) as LogSchema
}

function refuse({ part, subject, otherChecks }: Dialect, path: string, what: string): never {
  throw new HivemindError(
    manifestError(
      `${part}: ${path} uses ${WRITTEN_NAMES[what] ?? what}, which the cluster cannot check. ${subject} may use string, text, ` +
        `int, number, boolean, enum, literal, array and object, with min, max, optional and default; check the rest in ${otherChecks}`
    )
  )
}

function refuseStrict({ part, strictProblem }: Dialect, path: string): never {
  throw new HivemindError(manifestError(`${part}: ${path} uses strictObject, which ${strictProblem}`))
}

const takesAnything = ({ _zod: { def } }: z.core.$ZodType): boolean => def.type === 'unknown' || def.type === 'any'

function refuseOtherChecks(dialect: Dialect, schema: z.core.$ZodType, path: string, levels: number): void {
  if (levels === 0) refuse(dialect, path, `more than ${LEVELS_MAX} levels`)
  const { def } = (schema as z.core.$ZodTypes)._zod
  if ('coerce' in def && def.coerce === true) refuse(dialect, path, 'coerce')
  const checks = checksOf(schema)
  const isWhole = checks.some(({ check, format }) => check === 'number_format' && format?.includes('int') === true)
  for (const { check = '', format, inclusive } of checks) {
    const isBound = (check === 'greater_than' || check === 'less_than') && (inclusive === true || isWhole)
    if (!isBound && format !== TEXT_FORMAT && !LOGGED_CHECKS.has(check)) refuse(dialect, path, format ?? check)
  }
  switch (def.type) {
    case 'string':
    case 'number':
    case 'boolean':
    case 'enum':
    case 'literal':
      return
    case 'optional':
    case 'nonoptional':
    case 'default':
    case 'prefault':
    case 'readonly':
      return refuseOtherChecks(dialect, def.innerType, path, levels)
    case 'array':
      return takesAnything(def.element) ? undefined : refuseOtherChecks(dialect, def.element, `${path}[]`, levels - 1)
    case 'record': {
      const takesAnyKey = def.keyType._zod.def.type === 'string' && checksOf(def.keyType).length === 0
      if (takesAnyKey && takesAnything(def.valueType)) return
      return refuse(dialect, path, 'a record other than z.record(z.string(), z.unknown())')
    }
    case 'object': {
      const { catchall, shape } = def
      if (catchall?._zod.def.type === 'never') refuseStrict(dialect, path)
      if (catchall !== undefined && !takesAnything(catchall)) refuse(dialect, path, 'catchall')
      for (const [name, field] of Object.entries(shape))
        refuseOtherChecks(dialect, field, `${path}.${name}`, levels - 1)
      return
    }
    default:
      return refuse(dialect, path, def.type)
  }
}

/** Say the same with the keywords of the log. A kind refuses unknown fields, except in a loose object or a record. */
function inSubset(dialect: Dialect, schema: JsonSchema): JsonSchema {
  const {
    $schema: _dialect,
    readOnly: _readOnly,
    propertyNames: _anyText,
    const: only,
    exclusiveMinimum,
    exclusiveMaximum,
    additionalProperties: others,
    items,
    properties,
    ...result
  } = schema
  if (only !== undefined) result['enum'] = [only]
  if (typeof exclusiveMinimum === 'number') result.minimum = Math.floor(exclusiveMinimum) + 1
  if (typeof exclusiveMaximum === 'number') result.maximum = Math.ceil(exclusiveMaximum) - 1
  if (result.minimum === Number.MIN_SAFE_INTEGER) delete result.minimum
  if (result.maximum === Number.MAX_SAFE_INTEGER) delete result.maximum
  if (typeof items === 'object' && 'type' in items) result['items'] = inSubset(dialect, items)
  if (properties !== undefined) {
    result['properties'] = Object.fromEntries(
      Object.entries(properties).map(([name, field]) => [name, inSubset(dialect, field as JsonSchema)])
    )
  }
  if (result.type === 'object' && typeof others !== 'object' && !dialect.allowsUnknownFields)
    result['additionalProperties'] = false
  // The agent closes the other objects of a new type of events, and removes this mark.
  if (properties !== undefined && typeof others === 'object' && dialect.allowsUnknownFields)
    result['additionalProperties'] = true
  return result
}
