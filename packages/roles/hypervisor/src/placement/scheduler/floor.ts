/**
 * Keeps a new service off the floor of a node's disk while another node has room. This is no hard constraint, because
 * restores, promotions, moves and replacements may use the floor. The deployer refuses what fits nowhere. Pure.
 */
import { hasNode, isReplica, isVolume, type Vm } from '../../shared/vm.ts'
import { groupOf } from '../cluster/groups.ts'
import type { PlacementView } from '../view.ts'
import { diskMiB, freeDisk, type NodeCapacity, type Score } from './scoring.ts'

/** More than free resources and the spreading of a few replicas can give, and less than a hint. */
const PENALTY = 500

/** @param vm - a guest whose service has no replica that serves */
export function withFloor(given: Score, vm: Vm, capacity: NodeCapacity, view: Pick<PlacementView, 'vms'>): Score {
  const floorMiB = capacity.host.offer?.storages[vm.storage]?.floorMiB
  if (floorMiB === undefined || !isReplica(vm) || hasNode(vm)) return given
  const volumes = groupOf(vm, view).filter(one => isVolume(one) && !hasNode(one))
  const leftMiB = [vm, ...volumes].reduce((left, one) => left - diskMiB(one), freeDisk(vm, capacity))
  if (leftMiB >= floorMiB) return given
  return { score: given.score - PENALTY, reasons: ['its disk would be nearly full', ...given.reasons] }
}
