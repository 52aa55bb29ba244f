/** Compares an operator's write in a kind of a shipped role with the catalogue's list of what is allowed. Pure. */
import { canonical, closedTagIn, HivemindError } from '@hivemind/base'
import { type Operation, operatorRightsOf } from '@hivemind/catalogue'
import { type Control, type Draft, type EntryBodies, errorFromCode, kindIn, type Resource } from '@hivemind/control'
import { shippedOwnerOf } from '../../roles/inspection/shipped-kinds.ts'

type Registry = Pick<Control, 'roles' | 'kinds' | 'resources'>
type Content = Pick<Resource, 'definition' | 'tags' | 'parent'>

const WORDS: Readonly<Record<Operation, string>> = {
  create: 'creating',
  change: 'changing',
  remove: 'removing',
  'choose-id': 'choosing the ID of',
  reparent: 'changing the parent of'
}

/**
 * What in an entry is not on the list.
 *
 * @returns words for the error; null for nothing
 * @throws {HivemindError} HIVE_RESOURCE_CHANGED if it is based on a future version, with which nothing can be compared
 */
export function closedPartOf(control: Registry, entry: Pick<Draft, 'type' | 'body'>): string | null {
  const kind = kindIn(control, entry)
  if (shippedOwnerOf(control, kind) === undefined) return null
  const after = entry.body as EntryBodies['resource-changed']
  const before = entry.type === 'resource-created' ? undefined : control.resources.get(after.id)
  if (before === undefined) return closedOperation(control, kind, 'create') ?? closedContent(control, kind, after)
  if (after.from < before.version) return null // The leader refuses it as a conflict, which the caller may repeat.
  if (after.from > before.version) {
    const message = `${kind}/${before.name} is at version ${before.version}, but the command expected ${after.from}`
    throw new HivemindError(errorFromCode('HIVE_RESOURCE_CHANGED', message))
  }
  if (entry.type === 'resource-removed') return closedOperation(control, kind, 'remove')
  return (
    closedOperation(control, kind, 'change') ??
    closedContent(control, kind, after, before) ??
    (after.parent === before.parent ? null : closedOperation(control, kind, 'reparent'))
  )
}

/** @returns words for the error; null if operators may do that */
export const closedOperation = (control: Registry, kind: string, operation: Operation): string | null =>
  shippedOwnerOf(control, kind) === undefined || operatorRightsOf(kind).operations.includes(operation)
    ? null
    : `${WORDS[operation]} a resource of the kind ${kind}`

function closedContent({ kinds }: Registry, kind: string, after: Content, before?: Content): string | null {
  const { fields } = operatorRightsOf(kind)
  const properties = kinds.get(kind)?.schema.properties ?? {}
  /** A field that is left out is the same as its default, or else as an empty one. */
  const textOf = (field: string, definition: Content['definition'] = {}): string =>
    canonical(Object.hasOwn(definition, field) ? definition[field] : (properties[field]?.default ?? '')).replace(
      /^(\[\]|\{\})$/,
      '""'
    )
  const field = Object.keys({ ...after.definition, ...before?.definition }).find(
    one => !fields.includes(one) && textOf(one, after.definition) !== textOf(one, before?.definition)
  )
  if (field !== undefined)
    return `${Object.hasOwn(after.definition, field) ? '' : 'leaving out '}the field ${kind}.${field.slice(0, 64)}`
  const tag = closedTagIn(after.tags, before?.tags)
  return tag === undefined ? null : `the tag ${tag}`
}
