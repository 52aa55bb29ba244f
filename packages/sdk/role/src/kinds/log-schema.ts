/**
 * Turns a kind into the subset of JSON Schema that the log checks. Whatever else zod can check is refused, because the
 * log would accept resources that the role cannot read.
 *
 * `_zod.def` is zod's interface for libraries (https://zod.dev/packages/core). The schemas may come from another copy
 * of zod, so nothing here uses `instanceof`.
 */
import { HivemindError } from '@hivemind/base'
import * as z from 'zod'
import { manifestError } from '../manifest/manifest.ts'
import type { Kind } from './kind.ts'

type JsonSchema = z.core.JSONSchema.JSONSchema
export type LogSchema = Record<string, z.core.util.JSONType>

interface Check { readonly check?: string, readonly format?: string | null, readonly inclusive?: boolean }

/** The limit of the log. It also ends a schema that contains itself. */
const LEVELS_MAX = 8
const LOGGED_CHECKS: ReadonlySet<string> =
  new Set(['min_length', 'max_length', 'length_equals', 'number_format', 'describe', 'meta'])
/** What authors write, where zod has another name for it inside. */
const WRITTEN_NAMES: Readonly<Record<string, string>> = {
  custom: 'refine', overwrite: 'trim or another overwrite', pipe: 'transform or pipe', multiple_of: 'multipleOf',
  starts_with: 'startsWith', ends_with: 'endsWith', greater_than: 'gt or positive', less_than: 'lt or negative'
}

/** @throws {HivemindError} HIVE_ROLE_MANIFEST with the field and the check that the log cannot make */
export function logSchemaOf ({ name, schema }: Kind): LogSchema {
  refuseOtherChecks(schema, name, LEVELS_MAX)
  return inSubset(z.toJSONSchema(schema, { io: 'input' })) as LogSchema
}

function refuse (path: string, what: string): never {
  throw new HivemindError(manifestError(
    `kinds: ${path} uses ${WRITTEN_NAMES[what] ?? what}, which the cluster cannot check. A kind may use string, int, ` +
    'number, boolean, enum, literal, array and object, with min, max, optional and default; check the rest in checkResource'
  ))
}

function refuseStrict (path: string): never {
  throw new HivemindError(manifestError(
    `kinds: ${path} uses strictObject, which cannot read a resource with a field of another version of the role. ` +
    'Use object: the cluster refuses unknown fields anyway'
  ))
}

const takesAnything = ({ _zod: { def } }: z.core.$ZodType): boolean => def.type === 'unknown' || def.type === 'any'

function checksOf ({ _zod: { def } }: z.core.$ZodType): readonly Check[] {
  // A format such as z.url() or z.int() is its own first check.
  return [...'check' in def ? [def as Check] : [], ...(def.checks ?? []).map(({ _zod }) => _zod.def)]
}

function refuseOtherChecks (schema: z.core.$ZodType, path: string, levels: number): void {
  if (levels === 0) refuse(path, `more than ${LEVELS_MAX} levels`)
  const { def } = (schema as z.core.$ZodTypes)._zod
  if ('coerce' in def && def.coerce === true) refuse(path, 'coerce')
  const checks = checksOf(schema)
  const isWhole = checks.some(({ check, format }) => check === 'number_format' && format?.includes('int') === true)
  for (const { check = '', format, inclusive } of checks) {
    const isBound = (check === 'greater_than' || check === 'less_than') && (inclusive === true || isWhole)
    if (!isBound && !LOGGED_CHECKS.has(check)) refuse(path, format ?? check)
  }
  switch (def.type) {
    case 'string': case 'number': case 'boolean': case 'enum': case 'literal': return
    case 'optional': case 'nonoptional': case 'default': case 'prefault': case 'readonly':
      return refuseOtherChecks(def.innerType, path, levels)
    case 'array':
      return takesAnything(def.element) ? undefined : refuseOtherChecks(def.element, `${path}[]`, levels - 1)
    case 'record': {
      const takesAnyKey = def.keyType._zod.def.type === 'string' && checksOf(def.keyType).length === 0
      if (takesAnyKey && takesAnything(def.valueType)) return
      return refuse(path, 'a record other than z.record(z.string(), z.unknown())')
    }
    case 'object': {
      const { catchall, shape } = def
      if (catchall?._zod.def.type === 'never') refuseStrict(path)
      if (catchall !== undefined && !takesAnything(catchall)) refuse(path, 'catchall')
      for (const [name, field] of Object.entries(shape)) refuseOtherChecks(field, `${path}.${name}`, levels - 1)
      return
    }
    default: return refuse(path, def.type)
  }
}

/** Say the same with the keywords of the log. An object refuses unknown fields unless it is loose or a record. */
function inSubset (schema: JsonSchema): JsonSchema {
  const {
    $schema: _dialect, readOnly: _readOnly, propertyNames: _anyText, const: only, exclusiveMinimum, exclusiveMaximum,
    additionalProperties: others, items, properties, ...result
  } = schema
  if (only !== undefined) result['enum'] = [only]
  if (typeof exclusiveMinimum === 'number') result.minimum = Math.floor(exclusiveMinimum) + 1
  if (typeof exclusiveMaximum === 'number') result.maximum = Math.ceil(exclusiveMaximum) - 1
  if (result.minimum === Number.MIN_SAFE_INTEGER) delete result.minimum
  if (result.maximum === Number.MAX_SAFE_INTEGER) delete result.maximum
  if (typeof items === 'object' && 'type' in items) result['items'] = inSubset(items)
  if (properties !== undefined) {
    result['properties'] =
      Object.fromEntries(Object.entries(properties).map(([name, field]) => [name, inSubset(field as JsonSchema)]))
  }
  if (result.type === 'object' && typeof others !== 'object') result['additionalProperties'] = false
  return result
}
