/** The deployer's part in deleting the disks of earlier refreshes: see `disposal.ts` in `@hivemind/contracts`. Pure. */

import { type DisposableDisk, disposableDisk, isDiscardedBy, replacedIn } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import type { Snapshot } from '../state/snapshot.ts'

/** The disks that refreshes of this volume have replaced, and that a reachable node could delete now. */
export function disposableDisksOf (row: ResourceRow | undefined, snapshot: Snapshot): DisposableDisk[] {
  if (row === undefined) return []
  const nodes = snapshot.view.members.filter(({ reachable }) => reachable)
  return (replacedIn(row)?.disposable ?? []).flatMap(id => nodes
    .flatMap(node => disposableDisk(row, Object(snapshot.factOf({ id, parent: node.id })).kept) ?? [])
    .filter(disk => disk.id === id).slice(0, 1))
}

/** The IDs of those that the refresh which has made this volume has yet to delete. */
export const pendingDiscardsOf = (row: ResourceRow, snapshot: Snapshot): string[] =>
  disposableDisksOf(row, snapshot).filter(disk => isDiscardedBy(row, disk)).map(({ id }) => id)
