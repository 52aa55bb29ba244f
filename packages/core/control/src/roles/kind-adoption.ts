/**
 * A role can take over a kind that an operator has defined before, if nothing that exists contradicts its schema.
 *
 * Pure. The log refuses a role whose kind has another schema, so the agent removes that schema first, with an entry of
 * its own. This decides whether it may, before anything is written; otherwise it says what to change.
 */
import type { ErrorDetails } from '@hivemind/base'
import type { KindSpec } from '../entries/envelope.ts'
import { errorOf } from '../errors.ts'
import { keyFields, mismatchInDefinition, shown } from '../registry/schema.ts'
import type { Control, Kind, Resource, Schema } from '../state.ts'
import { adviceForAuthor } from './kind-versions.ts'
import { isSameSchema } from './kinds.ts'

type Tables = Pick<Control, 'kinds' | 'resources' | 'roles'>

/** Longer definitions are not repeated in commands. */
const QUOTED_MAX = 1_500

/** @returns the kind whose schema has to be removed first, null if there is none, or why the role cannot have it */
export function adoptedKind(control: Tables, role: string, { kind, schema }: KindSpec): Kind | ErrorDetails | null {
  const before = control.kinds.get(kind)
  const isOthers = before !== undefined && before.role !== role && !isSameSchema(before, schema)
  // A kind of another enabled role stays with it: the log refuses this one, and names the other.
  if (isOthers && before.role !== undefined && control.roles.has(before.role)) return null
  const wanted = schema as unknown as Schema
  const all = [...control.resources.values()].filter(one => one.kind === kind)
  if (isOthers) {
    const claiming = all.filter(({ claims }) => claims !== undefined)
    if (claiming[0] !== undefined) return keysError(role, before, claiming[0], claiming.length)
    const difference = differenceOf(before.schema, wanted, 'definition')
    if (difference !== null)
      return errorOf('HIVE_ROLE_KIND', `role ${role} defines kind ${kind}, and so does an operator: ${difference}`, {
        hint: `If nothing needs that schema, remove it, and enable the role again: hivemind kind remove ${kind}`
      })
    if (keyFields(wanted) !== '' && all.length > 0)
      return errorOf(
        'HIVE_KIND_IN_USE',
        `${kind}/${all[0]?.name} exists, and role ${role} claims unique keys for this kind`
      )
  }
  for (const { name, definition } of all) {
    const found = mismatchInDefinition(wanted, definition)
    if (found === null) continue
    const problem = `${found.field} is ${shown(found.found)}, expected ${found.expected}`
    const advice = before?.role === role ? adviceForAuthor(before.schema, wanted, found) : null
    return errorOf('HIVE_KIND_IN_USE', `role ${role} cannot use ${kind}/${name}: ${problem}`, {
      hint:
        advice ??
        `Correct that field, and repeat the command: hivemind resource change ${kind}/${name} -d ${quoted(definition)}`
    })
  }
  return isOthers ? before : null
}

/** The first field that cannot be what both schemas want. */
function differenceOf(present: Schema, wanted: Schema, path: string): string | null {
  const [one, other] = [present, wanted].map(({ type }) => (type === 'integer' ? 'number' : type))
  if (one !== other) return `${path} is of type ${present.type} there, and of type ${wanted.type} for the role`
  if (present.key !== undefined && present.key !== wanted.key)
    return `${path} is a unique key there, and not for the role`
  const { properties = {}, additionalProperties = true } = wanted
  for (const [name, field] of Object.entries(present.properties ?? {})) {
    const next = properties[name]
    const inside =
      next !== undefined
        ? differenceOf(field, next, `${path}.${name}`)
        : additionalProperties
          ? null
          : `the role does not know ${path}.${name}`
    if (inside !== null) return inside
  }
  return present.items === undefined || wanted.items === undefined
    ? null
    : differenceOf(present.items, wanted.items, `${path}[]`)
}

/** Keys that a schema claims are lost with it, so the resources have to hold them themselves. */
function keysError(
  role: string,
  { id: kind, schema }: Kind,
  { name, definition, keys, claims = [] }: Resource,
  count: number
): ErrorDetails {
  const fields = Object.entries(schema.properties ?? {})
    .filter(([, field]) => keyFields(field) !== '')
    .map(([name]) => name)
  const { required = [], ...rest } = schema
  const left = required.filter(field => !fields.includes(field))
  const loose = `hivemind kind define ${kind} ${quoted({ ...rest, ...(left.length === 0 ? {} : { required: left }) })}`
  const without = Object.fromEntries(Object.entries(definition).filter(([field]) => !fields.includes(field)))
  const steps = [
    ...(left.length < required.length ? [loose] : []),
    `hivemind resource change ${kind}/${name} -d ${quoted(without)} --keys ${[...new Set([...keys, ...claims])].join(',')}`
  ]
  return errorOf(
    'HIVE_KIND_IN_USE',
    `role ${role} defines kind ${kind}, and ${count} resources hold unique keys by the schema that an operator defined, ` +
      `such as ${kind}/${name} with ${claims.join(', ')}`,
    { hint: `Let each resource hold its keys itself, and enable the role again: ${steps.join(' && ')}` }
  )
}

function quoted(value: unknown): string {
  const text = JSON.stringify(value)
  return text.length > QUOTED_MAX ? 'JSON' : `'${text.replaceAll("'", "'\\''")}'`
}
