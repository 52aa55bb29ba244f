/** What a drain would do to the guests of a node. Pure. */

import { isMoving, isPlaced } from '@hivemind/contracts'
import { isJob, isStandby, type Vm } from '../../shared/vm.ts'
import { groupOf, leaderOf } from '../cluster/groups.ts'
import { isGlobal, isReplaceable, isService } from '../cluster/replicas.ts'
import type { PlacementView } from '../view.ts'
import { ClusterCapacity } from './rank.ts'
import type { Scorer } from './scoring.ts'

export interface StrandedGuest { readonly name: string, readonly reason: string }

/** Jobs, stopped replicas and those of global services end where they are, and a standby is made again. */
const needsNode = (vm: Vm): boolean =>
  !isStandby(vm) && !(isReplaceable(vm) && (vm.wanted === 'stopped' || isJob(vm) || isGlobal(vm)))

/** The names of the containers that would stop while their volumes move. */
export const interruptedGuests = (node: string, { vms }: PlacementView): readonly string[] => [...vms.values()]
  .filter(vm => vm.parent === node && isService(vm) && (vm.volumes ?? []).length > 0)
  .map(({ name }) => name).sort()

/** The guests that fit nowhere else, found by placing them one after the other. */
export function strandedGuests (node: string, view: PlacementView, score: Scorer): readonly StrandedGuest[] {
  const capacity = new ClusterCapacity(view, score)
  const leaving = [...view.vms.values()]
    .filter(vm => vm.parent === node && !isMoving(vm) && isPlaced(vm) && needsNode(vm))
    .filter(vm => (leaderOf(groupOf(vm, view), view) ?? vm).id === vm.id)
    .sort((one, other) => Number(other.wanted === 'running') - Number(one.wanted === 'running'))
  return leaving.flatMap(vm => {
    const best = capacity.rank(vm).find(one => one.score !== null && one.id !== node)
    if (best === undefined) return [{ name: vm.name, reason: capacity.explainRefusal(vm) }]
    for (const member of new Set([vm, ...groupOf(vm, view)])) capacity.add(best.id, member)
    return []
  })
}
