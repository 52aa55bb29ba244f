/** What a replacement remembers of the resources that had its name: the field `replaced`. Pure. */
import { hasDisks, isMarked, type Replaced, type Replacement, saveDisks } from '@hivemind/contracts'
import { declared, type Vm } from '../../shared/vm.ts'
import { allKept } from '../cluster/kept-disks.ts'
import { isReachable } from '../cluster/nodes.ts'
import type { PlacementView } from '../view.ts'

const PREDECESSORS_MAX = 16

/** Add the old resource to the history of its replacement. */
export function withPredecessor(
  replaced: Replaced,
  old: Vm,
  { row, membership: { discards } }: Replacement,
  view: PlacementView,
  now: number
): Replaced {
  // After an undo, the replacement itself is among the predecessors of the old resource.
  const dropped = [row.id, ...deletedBy(old, view)]
  const ids = [old.id, ...replaced.ids, ...(old.replaced?.ids ?? [])]
    .filter(id => !dropped.includes(id))
    .slice(0, PREDECESSORS_MAX)
  const { driver, image, disks, storage, imported, restored, hostNames } = declared(old)
  const fields = {
    driver,
    image,
    disks,
    storage,
    ...saveDisks(old),
    ...(imported && { imported }),
    ...(restored && { restored }),
    ...(hostNames && { hostNames })
  }
  const times = Object.entries({
    ...old.replaced?.abandonedAt,
    ...replaced.abandonedAt,
    ...(!isReachable(old.parent, view) && { [old.id]: now })
  }).filter(([id]) => ids.includes(id))
  const last = { id: old.id, node: old.parent, fields, isAdminOnly: isMarked(old) }
  const isRefresh = discards !== undefined
  const disposable = ids.filter(id => (id === old.id ? isRefresh : old.replaced?.disposable?.includes(id)))
  const adminOnly = disposable.filter(id => (id === old.id ? isMarked(old) : old.replaced?.adminOnly?.includes(id)))
  return {
    ...(hasDisks(old) && { last }),
    ...replaced,
    ids,
    ...(times.length > 0 && { abandonedAt: Object.fromEntries(times) }),
    ...(disposable.length > 0 && { disposable }),
    ...(adminOnly.length > 0 && { adminOnly }),
    ...(isRefresh && discards.ids.length > 0 && { discards: { ...discards, isDue: false } })
  }
}

/** Nightly refreshes would otherwise push the disks that stay out of the history, and hide their late writes. */
function deletedBy({ replaced }: Vm, view: PlacementView): readonly string[] {
  if (replaced?.discards?.isDue !== true) return []
  const kept = new Set(allKept(view).map(({ id }) => id))
  return replaced.discards.ids.filter(id => !kept.has(id))
}
