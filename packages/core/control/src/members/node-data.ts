/**
 * Data on nodes: resources such as guests, whose content only their parent node has. Roles name these kinds in their
 * manifest. The log itself removes any member, as every release must; those who ask for a removal look here first.
 *
 * Pure.
 */
import type { NodeId } from '@hivemind/base'
import { declared, valuesIn } from '../access/protected-kinds.ts'
import { type Control, isUnreachable, type Resource } from '../state.ts'
import { isDraining } from './drain.ts'

type Registry = Pick<Control, 'roles' | 'resources' | 'children' | 'members' | 'failures'>

/**
 * Those of a node, one at a time, since it may have thousands. What a role manages, it can make again: only a drain
 * waits for that, while the node is reachable.
 */
export function* dataOn(control: Registry, node: string): Generator<Resource, void, void> {
  const children = control.children.get(node)
  if (children === undefined) return
  const kinds = declared(control, 'data').map(one => one.split('.'))
  const managed = declared(control, 'managed')
  const awaitsManaged = (): boolean => isDraining(control, node as NodeId) && !isUnreachable(control, node as NodeId)
  for (const id of children) {
    const resource = control.resources.get(id)
    const isData = kinds.some(
      ([kind, field]) =>
        resource !== undefined && kind === resource.kind && (field === undefined || resource.definition[field] === true)
    )
    if (resource !== undefined && isData && (valuesIn(resource, managed).length === 0 || awaitsManaged()))
      yield resource
  }
}

export const hasData = (control: Registry, node: string): boolean => dataOn(control, node).next().done !== true

/** The roles that observe a kind of data. They may report more of it on their nodes than the log has. */
export function dataObservers(control: Registry): readonly string[] {
  const kinds = new Set(declared(control, 'data').map(one => one.split('.')[0]))
  return [...control.roles.values()].flatMap(({ id, observes = [] }) =>
    observes.some(one => kinds.has(one)) ? id : []
  )
}
