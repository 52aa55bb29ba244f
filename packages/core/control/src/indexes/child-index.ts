/**
 * The child index: finds the resources below a member or a resource without a scan.
 *
 * Pure. It is derived from the table of resources, in the same order, also after a restart from a snapshot.
 */
import type { Control, Resource } from '../state.ts'

export type ResourceTree = Pick<Control, 'resources' | 'children'>

/** The direct children of a member or a resource, in the order of their last change. */
export const childrenOf = ({ resources, children: childIndex }: ResourceTree, parent: string): readonly Resource[] =>
  [...(childIndex.get(parent) ?? [])].flatMap(id => resources.get(id) ?? [])

export function addChild(
  { children: childIndex }: Pick<Control, 'children'>,
  { id, parent }: Pick<Resource, 'id' | 'parent'>
): void {
  if (parent === '') return
  const there = childIndex.get(parent)
  if (there === undefined) childIndex.set(parent, new Set([id]))
  else there.add(id)
}

export function removeChild(
  { children: childIndex }: Pick<Control, 'children'>,
  { id, parent }: Pick<Resource, 'id' | 'parent'>
): void {
  const there = childIndex.get(parent)
  there?.delete(id)
  if (there?.size === 0) childIndex.delete(parent)
}
