/** The deployer's part in deleting the disks of earlier refreshes: see `disposal.ts` in `@hivemind/contracts`. Pure. */

import { type DisposableDisk, disposableDisk, GUEST_KINDS, isDiscardedBy, replacedIn } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import type { Snapshot } from '../state/snapshot.ts'
import type { Selection } from './volumes.ts'

/** The disks that refreshes of this volume have replaced, and that a reachable node could delete now. */
function disposableDisksOf (row: ResourceRow | undefined, snapshot: Snapshot): DisposableDisk[] {
  if (row === undefined) return []
  const nodes = snapshot.view.members.filter(({ reachable }) => reachable)
  return (replacedIn(row)?.disposable ?? []).flatMap(id => nodes
    .flatMap(node => disposableDisk(row, Object(snapshot.factOf({ id, parent: node.id })).kept) ?? [])
    .filter(disk => disk.id === id).slice(0, 1))
}

interface RefreshTerms {
  /** The disks in the plan that the user has seen; undefined if there was none. */
  readonly shown: readonly string[] | undefined
  readonly isAdmin: boolean
  /** The services that are meant to run. */
  readonly services: string[]
}

/** Make the volumes of a restore those of a refresh, which name the disks that go when it has succeeded. */
export function withDiscards (
  selection: Selection, { shown, isAdmin, services }: RefreshTerms, snapshot: Snapshot
): Selection {
  const volumes = selection.volumes.map(volume => {
    const row = snapshot.find(GUEST_KINDS.guest, volume.draft.name)
    const { adminOnly = [] } = (row && replacedIn(row)) ?? {}
    const discards = disposableDisksOf(row, snapshot)
      .filter(({ id }) => (shown?.includes(id) ?? true) && (isAdmin || !adminOnly.includes(id)))
    const ids = discards.map(({ id }) => id)
    return { ...volume, discards, draft: { ...volume.draft, discards: { ids, services } } }
  })
  return { ...selection, volumes }
}

/** The IDs of those that the refresh which has made this volume has yet to delete. */
export const pendingDiscardsOf = (row: ResourceRow, snapshot: Snapshot): string[] =>
  disposableDisksOf(row, snapshot).filter(disk => isDiscardedBy(row, disk)).map(({ id }) => id)
