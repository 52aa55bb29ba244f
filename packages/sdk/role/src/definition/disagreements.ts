/**
 * Finds the fields of events for which the cluster would accept a value that the role's zod refuses. One such event
 * stops a consumer. Pure.
 *
 * `defineRole` neither refuses these fields nor corrects their schema in the manifest: an enabled role must keep
 * running, and a corrected schema would be narrower than the one in the log. The agent refuses new declarations.
 */
import { LIMITS } from '@hivemind/base'
import * as z from 'zod'
import { type Check, checksOf, type Field, fieldsOf, INSTALL_ZOD, ZOD_MIN } from '../kinds/fields.ts'
import { TEXT_FORMAT } from '../kinds/text.ts'
import type { Role } from './definition.ts'

type Logged = z.core.JSONSchema.JSONSchema

export interface Disagreement {
  readonly type: string
  /** It begins with the path of the field, and ends with what to do. */
  readonly problem: string
}

/** The first disagreement in each type that the role declares or consumes. */
export function disagreementsIn({ manifest, typedEvents }: Role): Disagreement[] {
  return [...(typedEvents?.values() ?? [])].flatMap(({ type, schema }) => {
    const declared = manifest.events?.declares.find(one => one.type === type)?.schema
    if (declared === undefined && !manifest.consumes?.some(({ events }) => events.includes(type))) return []
    const logged = new Map(declared === undefined ? [] : loggedFields(declared, type))
    for (const field of fieldsOf(schema, type)) {
      const problem = oldZodProblem(field) ?? (declared && conversionProblem(field, logged.get(field.path)))
      if (problem) return { type, problem: `${field.path} ${problem}` }
    }
    return []
  })
}

/** The parts of a schema in the log, under the paths that `fieldsOf` gives them. */
function loggedFields(schema: Logged, path: string): Array<readonly [string, Logged]> {
  const { items, properties = {} } = schema
  return [
    [path, schema],
    ...(items === undefined ? [] : loggedFields(items as Logged, `${path}[]`)),
    ...Object.entries(properties).flatMap(([name, field]) => loggedFields(field as Logged, `${path}.${name}`))
  ]
}

/** @returns the name of a field's zod, if that is too old to agree with the cluster in everything */
function oldZodOf({ schema }: Field): string | null {
  const { major, minor, patch }: Readonly<Record<string, number>> = schema._zod.version
  return major === ZOD_MIN.major && Number(minor) < ZOD_MIN.minor ? `zod ${major}.${minor}.${patch}` : null
}

/** These problems lie in the consumer's zod, so they also concern a type that another role declares. */
function oldZodProblem(field: Field): string | null {
  const zod = oldZodOf(field) ?? 'an old zod'
  const { schema } = field
  const { type, checks = [] } = schema._zod.def
  if (type === 'string' && checks.some(countsEmojiTwice))
    return `has a maximum length, and ${zod} counts an emoji as two characters where the cluster counts one. ${INSTALL_ZOD}`
  if (type === 'record' && z.safeParse(schema, { constructor: '' }).error?.issues[0]?.path.length === 0)
    return `is a record, in which ${zod} refuses the key "constructor" although the cluster accepts it. ${INSTALL_ZOD}`
  return null
}

/** A check does not know its version of zod, which may differ from that of its field. So it is tried. */
function countsEmojiTwice(check: z.core.$ZodCheck<never>): boolean {
  const { maximum, length }: Check = check._zod.def
  const emojis = '😀'.repeat(Math.max(0, Math.min(maximum ?? length ?? 0, LIMITS.eventBytesMax)))
  return (
    emojis !== '' &&
    !z
      .string()
      .check(check as z.core.$ZodCheck<string>)
      .safeParse(emojis).success
  )
}

/** @param logged - undefined where the log accepts any value */
function conversionProblem(field: Field, logged: Logged | undefined): string | null {
  const { schema } = field
  const lost = checksOf(schema).find(check => !isEnforced(check, logged ?? {}))
  if (lost === undefined) return typeProblem(schema, logged) ?? absenceProblem(schema, logged)
  const zod = oldZodOf(field)
  if (zod !== null && schema._zod.def.type === 'number')
    return (
      `has a bound that ${zod} does not pass on to the cluster. ${INSTALL_ZOD}. ` +
      'If the type is already declared, also remove that bound, because earlier events may exceed it'
    )
  return 'has a check that the cluster cannot enforce. Remove it, and check this in the producer'
}

function isEnforced(check: Check, logged: Logged): boolean {
  const { format, inclusive, value = Number.NaN, length } = check
  const limit = logged.type === 'integer' ? Number.MAX_SAFE_INTEGER : Number.MAX_VALUE
  const least = Math.max(logged.minimum ?? -limit, -limit)
  const most = Math.min(logged.maximum ?? limit, limit)
  const shortest = logged.minLength ?? logged.minItems ?? 0
  const longest = logged.maxLength ?? logged.maxItems ?? Number.POSITIVE_INFINITY
  switch (check.check) {
    case 'describe':
    case 'meta':
      return true
    case 'string_format':
      return format === TEXT_FORMAT && logged.format === format
    case 'min_length':
    case 'max_length':
    case 'length_equals':
      return shortest >= (check.minimum ?? length ?? 0) && longest <= (check.maximum ?? length ?? longest)
    case 'greater_than':
      return inclusive ? least >= value : least > value
    case 'less_than':
      return inclusive ? most <= value : most < value
    case 'number_format': {
      const [from, to] = z.core.util.NUMBER_FORMAT_RANGES[format as z.core.$ZodNumberFormats]
      return least >= from && most <= to && (logged.type === 'integer' || !format?.includes('int'))
    }
    default:
      return false
  }
}

function typeProblem(schema: z.core.$ZodTypes, logged: Logged | undefined): string | null {
  const { def, values } = schema._zod
  if ('innerType' in def || def.type === 'unknown' || def.type === 'any') return null
  const found = logged?.type === 'integer' ? 'number' : logged?.type
  const isChoice = def.type === 'enum' || def.type === 'literal'
  if (isChoice && (found === undefined || found === 'null'))
    return (
      'allows a set of values that the cluster cannot check. Use only strings, only numbers or only booleans; ' +
      'if the type is already declared, use z.unknown()'
    )
  const isSame = isChoice
    ? logged?.enum?.every(value => values?.has(value))
    : found === (def.type === 'record' ? 'object' : def.type)
  return isSame ? null : 'has a meta() that replaces its type or its values. Remove the meta()'
}

/** Whether zod accepts an object without the fields that the log does not require. */
function absenceProblem(schema: z.core.$ZodTypes, logged: Logged | undefined): string | null {
  if (schema._zod.def.type !== 'object') return null
  const names = (z.safeParse(schema, {}).error?.issues ?? []).map(({ path }) => String(path[0]))
  const name = names.find(one => !logged?.required?.includes(one))
  if (name === undefined) return null
  const advice =
    name in Object.prototype
      ? ', because every JavaScript object inherits that name. Rename the field'
      : '. Correct the default of that field'
  return `may lack the field ${name}, but zod refuses an event without it${advice}`
}
