/**
 * The registry of resources: their definitions, tags, parents and unique keys.
 *
 * Pure. Changes are compare-and-set: each names the version that it is based on, so of two concurrent changes one is
 * refused. The unique keys are claimed in the same entry, or the entry is refused as a whole.
 */
import { type ErrorDetails, type Index, LIMITS, type NodeId } from '@hivemind/base'
import type { Change } from '../effect.ts'
import type { EntryBodies, EnvelopeOf } from '../entries/envelope.ts'
import { errorOf } from '../errors.ts'
import { childrenOf, type ResourceTree } from '../indexes/child-index.ts'
import type { Control, Resource } from '../state.ts'
import { drop, put } from '../state-hash.ts'
import { conformToKind } from './kinds.ts'
import type { Conformed } from './schema.ts'
import { checkKeys, keysOf, updateKeys } from './unique-keys.ts'

const unknownResource = (id: string): ErrorDetails => errorOf('HIVE_RESOURCE_UNKNOWN', `there is no resource ${id}`)

const displayName = ({ kind, name, id }: Resource): string => `${kind}/${name} (${id})`

export function checkResourceCreated(control: Control, body: EntryBodies['resource-created']): ErrorDetails | null {
  const { id, parent } = body
  const before = control.resources.get(id)
  if (before !== undefined) return errorOf('HIVE_RESOURCE_TAKEN', `${id} is ${displayName(before)}`)
  const { size } = control.resources
  if (size >= LIMITS.resourcesMax) {
    return errorOf('HIVE_RESOURCE_LIMIT', `the cluster has ${size} resources, the maximum`)
  }
  const fitting = conformToKind(control, body)
  if ('code' in fitting) return fitting
  return (
    checkDefinitionBytes(control, bytesOf(fitting)) ??
    checkParent(control, parent, id) ??
    checkKeys(control, keysOf({ ...body, claims: fitting.claims }), id)
  )
}

/** The definition with its defaults and claimed keys. An error cannot occur here, since it was checked before. */
function conformed(fitting: Conformed | ErrorDetails): Pick<Resource, 'definition' | 'claims'> {
  if ('code' in fitting) return { definition: {} }
  const { definition, claims } = fitting
  return claims.length === 0 ? { definition } : { definition, claims }
}

export function applyResourceCreated(
  control: Control,
  { body, at }: EnvelopeOf<'resource-created'>,
  index: Index
): readonly Change[] {
  const { id, kind, name, tags, parent, keys } = body
  const made: Resource = {
    id,
    kind,
    name,
    ...conformed(conformToKind(control, body)),
    tags,
    parent,
    keys: [...keys],
    version: 1,
    createdIndex: index,
    createdAt: at,
    changedIndex: index,
    changedAt: at
  }
  put(control, 'resources', id, made)
  control.definitionBytes += bytesOf(made)
  updateKeys(control, id, [], keysOf(made), index, at)
  return []
}

export function checkResourceChanged(control: Control, body: EntryBodies['resource-changed']): ErrorDetails | null {
  const { id, from, parent } = body
  const before = control.resources.get(id)
  if (before === undefined) return unknownResource(id)
  const wanted = { ...body, kind: before.kind }
  const stale = checkVersion(before, from)
  if (stale !== null) return stale
  const fitting = conformToKind(control, wanted)
  if ('code' in fitting) return fitting
  return (
    checkDefinitionBytes(control, bytesOf(fitting) - bytesOf(before)) ??
    checkParent(control, parent, id) ??
    checkKeys(control, keysOf({ ...wanted, claims: fitting.claims }), id)
  )
}

export function applyResourceChanged(
  control: Control,
  { body, at }: EnvelopeOf<'resource-changed'>,
  index: Index
): readonly Change[] {
  const before = control.resources.get(body.id)
  if (before === undefined) return []
  const { name, tags, parent, keys } = body
  const { claims: _before, ...rest } = before
  const after: Resource = {
    ...rest,
    ...conformed(conformToKind(control, { ...body, kind: before.kind })),
    name,
    tags,
    parent,
    keys: [...keys],
    version: before.version + 1,
    changedIndex: index,
    changedAt: at
  }
  put(control, 'resources', before.id, after)
  control.definitionBytes += bytesOf(after) - bytesOf(before)
  updateKeys(control, before.id, keysOf(before), keysOf(after), index, at)
  return []
}

export function checkResourceRemoved(
  control: ResourceTree,
  { id, from }: EntryBodies['resource-removed']
): ErrorDetails | null {
  const before = control.resources.get(id)
  if (before === undefined) return unknownResource(id)
  const [child] = childrenOf(control, id)
  if (child === undefined) return checkVersion(before, from)
  return errorOf('HIVE_RESOURCE_PARENT', `${displayName(before)} has ${displayName(child)} below it`)
}

export function applyResourceRemoved(control: Control, { body }: EnvelopeOf<'resource-removed'>): readonly Change[] {
  const before = control.resources.get(body.id)
  if (before === undefined) return []
  drop(control, 'resources', before.id)
  control.definitionBytes -= bytesOf(before)
  for (const key of keysOf(before)) drop(control, 'keys', key)
  return []
}

/**
 * A member was removed: its resources lose their parent. They keep their unique keys until an operator decides, since
 * an address that may still be in use must not be given away automatically.
 */
export function detachChildren(control: Control, member: NodeId): void {
  for (const resource of childrenOf(control, member))
    put(control, 'resources', resource.id, { ...resource, parent: '', version: resource.version + 1 })
}

export const definitionBytes = (resources: Iterable<Resource>): number =>
  [...resources].reduce((sum, resource) => sum + bytesOf(resource), 0)

/** In UTF-16 units, which are fast to count and the same on every replica. */
const bytesOf = ({ definition }: Pick<Resource, 'definition'>): number => JSON.stringify(definition).length

/** @param extra - what a change would add */
const checkDefinitionBytes = (control: Control, extra: number): ErrorDetails | null =>
  extra <= 0 || control.definitionBytes + extra <= LIMITS.definitionBytesSumMax
    ? null
    : errorOf(
        'HIVE_RESOURCE_LIMIT',
        `the definitions of all resources have ${control.definitionBytes} bytes, at most ${LIMITS.definitionBytesSumMax} expected`
      )

const checkVersion = (before: Resource, from: number): ErrorDetails | null =>
  before.version === from
    ? null
    : errorOf(
        'HIVE_RESOURCE_CHANGED',
        `${displayName(before)} is at version ${before.version}, and the command is based on ${from}`
      )

/** A parent is a member or a resource, without cycles. */
function checkParent({ resources, members }: Control, parent: string, id: string): ErrorDetails | null {
  let above = parent
  for (let levels = 1; above !== '' && !members.has(above as NodeId); levels++) {
    const found = resources.get(above)
    if (above === id) return errorOf('HIVE_RESOURCE_PARENT', `${id} would be its own ancestor`)
    if (found === undefined)
      return errorOf('HIVE_RESOURCE_PARENT', `the parent ${above} is neither a resource nor a member`)
    if (levels >= LIMITS.resourceLevelsMax) {
      return errorOf('HIVE_RESOURCE_PARENT', `${id} would have more than ${LIMITS.resourceLevelsMax} levels above it`)
    }
    above = found.parent
  }
  return null
}
