/**
 * Kinds of resources with a schema. The entry that creates or changes a resource checks its definition, fills in
 * defaults and claims the unique keys that its fields name; or it is refused.
 *
 * Pure. Without a schema any definition is valid. A schema only changes to one that all existing resources match, and
 * which fields claim keys only changes while there are none. So every stored definition matches its schema.
 */
import { type ErrorDetails, type Index, LIMITS } from '@hivemind/base'
import type { Change } from '../effect.ts'
import type { EntryBodies, EnvelopeOf } from '../entries/envelope.ts'
import { errorOf } from '../errors.ts'
import type { Control, Kind, Resource, Schema } from '../state.ts'
import { drop, put } from '../state-hash.ts'
import { type Conformed, conform, keyFields, mismatchInDefinition, schemaProblem, shown } from './schema.ts'
import { definition as definitionShape } from './shape.ts'

type Kinds = Pick<Control, 'kinds'>

/** Check a definition against the schema of its kind, and fill in defaults. */
export function conformToKind(
  { kinds }: Kinds,
  { kind, name, definition }: Pick<Resource, 'kind' | 'name' | 'definition'>
): Conformed | ErrorDetails {
  const known = kinds.get(kind)
  if (known === undefined) return { definition, claims: [] }
  const found = conform(known.schema, definition)
  if (found === 'too-large') return tooLargeError(`${kind}/${name}`)
  if (!('expected' in found)) return checkSize(found, `${kind}/${name}`) ?? found
  return errorOf(
    'HIVE_RESOURCE_DEFINITION',
    `${found.field} of ${kind}/${name} is ${shown(found.found)}, expected ${found.expected}`
  )
}

/** With its defaults and claimed keys a definition may exceed the limits. */
function checkSize({ definition, claims }: Conformed, called: string): ErrorDetails | null {
  if (claims.length > LIMITS.resourceKeysMax)
    return errorOf(
      'HIVE_RESOURCE_DEFINITION',
      `definition of ${called} claims ${claims.length} keys, expected at most ${LIMITS.resourceKeysMax}`
    )
  return definitionShape.holds(definition) ? null : tooLargeError(called)
}

const tooLargeError = (called: string): ErrorDetails =>
  errorOf(
    'HIVE_RESOURCE_DEFINITION',
    `definition of ${called} is too large with its defaults, expected ${definitionShape.expected}`
  )

export function checkKindDefined(
  control: Control,
  { kind, schema, from }: EntryBodies['kind-defined']
): ErrorDetails | null {
  const before = control.kinds.get(kind)
  const stale = checkRevision(kind, before, from)
  if (stale !== null) return stale
  const held = checkKindOwner(control, before)
  if (held !== null) return held
  const problem = schemaProblem(schema)
  if (problem !== null) return errorOf('HIVE_KIND_SCHEMA', problem)
  if (before === undefined && control.kinds.size >= LIMITS.kindsMax)
    return errorOf('HIVE_KIND_LIMIT', `the cluster has ${control.kinds.size} kinds with a schema, the maximum`)
  return checkExistingResources(control, kind, before, schema as unknown as Schema)
}

/** A kind that an enabled role defines is only changed by the role. */
function checkKindOwner({ roles }: Pick<Control, 'roles'>, kind: Kind | undefined): ErrorDetails | null {
  const role = kind?.role === undefined ? undefined : roles.get(kind.role)
  const brought = [...(role?.kinds ?? []), ...(role?.update?.to.kinds ?? [])].some(one => one.kind === kind?.id)
  if (kind === undefined || !brought) return null
  return errorOf('HIVE_KIND_OF_ROLE', `kind ${kind.id} was defined by role ${kind.role} at index ${kind.changedIndex}`)
}

/** Whether the existing resources match a new schema. */
export function checkExistingResources(
  { resources }: Pick<Control, 'resources'>,
  kind: string,
  before: Kind | undefined,
  schema: Schema
): ErrorDetails | null {
  const claims = keyFields(schema) !== (before === undefined ? '' : keyFields(before.schema))
  for (const one of resources.values()) {
    if (one.kind !== kind) continue
    if (claims)
      return errorOf('HIVE_KIND_IN_USE', `${kind}/${one.name} exists, and the schema claims other unique keys`)
    const found = mismatchInDefinition(schema, one.definition)
    if (found === null) continue
    return errorOf(
      'HIVE_KIND_IN_USE',
      `${kind}/${one.name} would not match: ${found.field} is ${shown(found.found)}, expected ${found.expected}`
    )
  }
  return null
}

const checkRevision = (kind: string, before: Kind | undefined, from: number): ErrorDetails | null =>
  (before?.revision ?? 0) === from
    ? null
    : errorOf(
        'HIVE_KIND_CHANGED',
        `kind ${kind} is at revision ${before?.revision ?? 0}, and the command is based on ${from}`
      )

export function applyKindDefined(
  control: Control,
  { body, at }: EnvelopeOf<'kind-defined'>,
  index: Index
): readonly Change[] {
  const { kind: id, schema, from } = body
  const kind: Kind = {
    id,
    schema: schema as unknown as Schema,
    revision: from + 1,
    changedIndex: index,
    changedAt: at
  }
  put(control, 'kinds', id, kind)
  return []
}

export function checkKindRemoved(control: Control, { kind, from }: EntryBodies['kind-removed']): ErrorDetails | null {
  const before = control.kinds.get(kind)
  if (before === undefined) return errorOf('HIVE_KIND_UNKNOWN', `kind ${kind} has no schema`)
  const resident = [...control.resources.values()].find(one => one.kind === kind && one.claims !== undefined)
  if (resident === undefined) return checkKindOwner(control, before) ?? checkRevision(kind, before, from)
  return errorOf('HIVE_KIND_IN_USE', `${kind}/${resident.name} holds unique keys by the schema`)
}

export function applyKindRemoved(control: Control, { body }: EnvelopeOf<'kind-removed'>): readonly Change[] {
  drop(control, 'kinds', body.kind)
  return []
}
