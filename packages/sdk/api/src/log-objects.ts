/** Finds the resource and the actor that a log entry is about, for searches in the log. Pure. */
/** A resource that an entry writes. A change lacks its kind, and a removal its name as well. */
export interface WrittenResource {
  readonly id: string
  readonly kind: string
  readonly name: string
  readonly isRemoved: boolean
}

/**
 * The resource that an entry of a client or a role writes; null for all other entries.
 *
 * @returns null for other entries than those of resources, which a client or a role has written
 */
export function resourceIn(type: string, body: unknown): WrittenResource | null {
  if (type === 'role-wrote') {
    const fact = Object(Object(body).fact) as { readonly type?: unknown; readonly body?: unknown }
    return resourceIn(String(fact.type), fact.body)
  }
  if (type !== 'resource-created' && type !== 'resource-changed' && type !== 'resource-removed') return null
  const { id = '', kind = '', name = '' } = Object(body) as Partial<WrittenResource>
  return { id: String(id), kind: String(kind), name: String(name), isRemoved: type === 'resource-removed' }
}

/** Whether a resource is the object of a search: NAME or KIND/NAME. */
export const isObject = ({ kind, name }: Pick<WrittenResource, 'kind' | 'name'>, object: string): boolean =>
  name === object || `${kind}/${name}` === object

/** KIND:NAME, or KIND:NAME@NODE. */
const WHOLE_NAME = /^(?:person|token|account|role|node):[^\s@]+(?:@[^\s@]+)?$/

/** Whether an actor matches a search. Any substring matches, but the full name `person:ann` is not `person:anna`. */
export const isActor = (actor: string, wanted: string): boolean =>
  actor.includes(wanted) &&
  (!WHOLE_NAME.test(wanted) || actor.split(' ').some(one => one === wanted || one.startsWith(`${wanted}@`)))

/** All texts in a JSON value. */
export function textsIn(value: unknown, found: string[] = []): string[] {
  if (typeof value === 'string') found.push(value)
  else if (typeof value === 'object' && value !== null) for (const one of Object.values(value)) textsIn(one, found)
  return found
}
