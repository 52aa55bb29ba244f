/**
 * Finds the restores and promotions in progress, and the guests that they affect. Pure.
 *
 * A replacement is a new `vm` resource that takes the name of an old one once its disks are complete. The replacements
 * of one restore or promotion form a set, and switch together.
 */
import { type ReplacementSet, replacementSets, rulesDuring } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import type { Vm } from '../../shared/vm.ts'
import { resourceNameOf } from '../../shared/volume.ts'
import type { PlacementView } from '../view.ts'

export type RowSet = ReplacementSet<ResourceRow>

const cache = new WeakMap<PlacementView['rows'], readonly RowSet[]>()

/** All sets in the log, the oldest first. */
export function setsIn({ rows }: Pick<PlacementView, 'rows'>): readonly RowSet[] {
  const sets = cache.get(rows) ?? replacementSets([...rows.values()])
  cache.set(rows, sets)
  return sets
}

/** The resource names of the volumes that a container mounts. */
export const mountedBy = ({ volumes = [] }: Vm): readonly string[] => volumes.map(({ name }) => resourceNameOf(name))

/** The containers that mount one of these volumes. */
export const usersOf = (names: ReadonlySet<string>, { vms }: Pick<PlacementView, 'vms'>): readonly Vm[] =>
  [...vms.values()].filter(vm => mountedBy(vm).some(name => names.has(name)))

/** Whether a container mounts a volume that is being switched to its replacement. */
export const awaitsSwitch = (vm: Vm, view: Pick<PlacementView, 'rows'>): boolean =>
  setsIn(view).some(set => rulesDuring(set).start === 'waits' && mountedBy(vm).some(name => set.names.has(name)))

/** The resource that has taken the place of one that is gone. */
export const successorOf = (id: string, { vms }: Pick<PlacementView, 'vms'>): Vm | undefined =>
  [...vms.values()].find(({ replaced }) => replaced?.ids.includes(id))
