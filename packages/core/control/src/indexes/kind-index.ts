/**
 * The kind index: finds the resources of one kind without a scan.
 *
 * Pure. It is derived from the table of resources, in the same order, also after a restart from a snapshot.
 */
import type { Control, Resource } from '../state.ts'

type KindIndex = Pick<Control, 'idsByKind'>

/** The resources of a kind, in the order of their last change. */
export const resourcesOfKind = (
  { resources, idsByKind }: Pick<Control, 'resources' | 'idsByKind'>,
  kind: string
): readonly Resource[] => [...(idsByKind.get(kind) ?? [])].map(id => resources.get(id)).filter(one => one !== undefined)

export function addToKind({ idsByKind }: KindIndex, { id, kind }: Pick<Resource, 'id' | 'kind'>): void {
  const ids = idsByKind.get(kind)
  if (ids === undefined) idsByKind.set(kind, new Set([id]))
  else ids.add(id)
}

export function removeFromKind({ idsByKind }: KindIndex, { id, kind }: Pick<Resource, 'id' | 'kind'>): void {
  const ids = idsByKind.get(kind)
  ids?.delete(id)
  if (ids?.size === 0) idsByKind.delete(kind)
}
