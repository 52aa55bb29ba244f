/** A drain prefers the nodes that have had their own, so that a patch day moves a database only once. Pure. */
import type { Vm } from '../../shared/vm.ts'
import { isReplaceable } from '../cluster/replicas.ts'
import type { PlacementView } from '../view.ts'
import type { NodeCapacity, Score } from './scoring.ts'

/** As much as all free capacity can give. */
const POINTS = 100

/** Related guests on the node still count more, because the members of a database cluster must stay apart. */
export function withMaintenance(
  scored: Score,
  vm: Vm,
  { host, related }: NodeCapacity,
  hosts: PlacementView['hosts']
): Score {
  const isEvacuated = hosts.get(vm.parent)?.isDraining === true && !isReplaceable(vm)
  if (!isEvacuated || host.offer?.wasDrained !== true || related.count > 0) return scored
  return { score: scored.score + POINTS, reasons: ['it has been drained within the last day', ...scored.reasons] }
}
