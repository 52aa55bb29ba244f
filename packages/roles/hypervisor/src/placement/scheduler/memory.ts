/** Applies the count of memory in `@hivemind/contracts` to guests and nodes, and explains its refusals. Pure. */
import {
  fitsMemory,
  hasMemoryLimit,
  limitBesideMiB,
  type Memory,
  memoryOf,
  memoryToEnter,
  unusedMiB
} from '@hivemind/contracts'
import { factName } from '../../shared/facts.ts'
import { type Declared, declared, isReplica, type Vm } from '../../shared/vm.ts'
import type { PlacementView } from '../view.ts'
import { type NodeCapacity, type Score, sizeText } from './scoring.ts'

/** More than free resources and the spreading of a few replicas can give, and less than a hint. */
const PENALTY = 400
const LARGEST_SHOWN = 3

/** A guest that moves takes the report of its present node along. */
export const neededMemory = (vm: Vm, hosts: PlacementView['hosts']): Memory =>
  memoryOf(declared(vm), hosts.get(vm.parent)?.guests.get(factName(vm.id)))

export const memoryToPlace = (vm: Vm, hosts: PlacementView['hosts']): Memory =>
  memoryToEnter(neededMemory(vm, hosts), vm.replica)

function largestText({ countedMiB }: NodeCapacity): string {
  const largest = [...countedMiB].sort(([, one], [, other]) => other - one).slice(0, LARGEST_SHOWN)
  return largest.length === 0 ? '' : `; largest: ${largest.map(([name, mib]) => `${name} ${sizeText(mib)}`).join(', ')}`
}

/**
 * The margins limit how many services a node takes. They must not hold up the work on those that it has: a job, a
 * successor and a copy may use them. A failover may not, because it adds a service to a node that is full.
 */
const mayUseMargins = ({ replica }: Vm, { hasPredecessor }: NodeCapacity): boolean =>
  replica !== undefined &&
  replica.isFailover !== true &&
  (replica.job || replica.isReturning === true || replica.isClone === true || hasPredecessor)

/** The most that a guest can have by the measured count. */
function availableMiB(vm: Vm, needed: Memory, capacity: NodeCapacity): number {
  const { freeMemory: free, handedOver } = capacity
  if (!mayUseMargins(vm, capacity)) return free.measuredMiB
  // The reservation of a predecessor that has already stopped is unknown, but the others cannot have filled its part.
  const hasLostReservation = vm.replica?.isReturning === true && handedOver.estimatedMiB === 0
  if (needed.limitsMiB === 0 || hasLostReservation) return unusedMiB(free)
  return Math.max(free.measuredMiB, limitBesideMiB(free.limitsMiB - unusedMiB(free), free.limitsMiB))
}

/** Whether a replica needs no more than its predecessors give up, so that the others lose nothing by it. */
const replacesInPlace = (needed: Memory, { handedOver, freeMemory }: NodeCapacity): boolean =>
  handedOver.estimatedMiB > 0 &&
  needed.measuredMiB <= handedOver.measuredMiB &&
  needed.limitsMiB <= Math.min(handedOver.limitsMiB, freeMemory.limitsMiB)

/** The numbers are those of the measured count, which is the estimated one on a node that measures nothing. */
export function memoryRefusals(vm: Vm, needed: Memory, capacity: NodeCapacity): readonly string[] {
  const {
    freeMemory: free,
    host: { offer }
  } = capacity
  const freeMiB = availableMiB(vm, needed, capacity)
  if (freeMiB >= needed.measuredMiB || fitsMemory(needed, free) || replacesInPlace(needed, capacity)) return []
  const lack = `${sizeText(Math.max(0, freeMiB))} of memory are free, ${sizeText(needed.measuredMiB)} needed`
  if (offer?.reservedMiB === undefined) return [lack]
  const starting = free.settledMiB > free.measuredMiB ? ' until all are measured' : ''
  return [
    `${lack} (guests count as ${sizeText(offer.memoryMiB - freeMiB)}${starting}, and the hypervisor's ` +
      `setting reservedMiB keeps ${sizeText(offer.reservedMiB)}${largestText(capacity)})`
  ]
}

/** The replica that will take the place of this one on its node. It is expected to use what this one does. */
export function successorOf(vm: Vm, node: string, hosts: PlacementView['hosts']): Vm {
  const host = hosts.get(node)
  const report = host?.guests.get(factName(vm.id))?.memory
  if (!isReplica(vm) || host?.reachable !== true || (vm.replica.sharesMemory && report === undefined)) return vm
  const { isFailover: _isFailover, ...replica } = vm.replica
  const expected = report && { expectedMiB: report.usedMiB ?? report.peakMiB }
  return { ...vm, replica: { ...replica, isReturning: true, ...expected } }
}

/** The last choice is a node that fits only by the estimates or the margins, or has less than the limit of a run. */
export function withMeasuredUse(given: Score, vm: Declared, needed: Memory, { freeMemory }: NodeCapacity): Score {
  const limitMiB = hasMemoryLimit(vm.replica) ? vm.memoryMiB : 0
  if (freeMemory.measuredMiB >= Math.max(needed.measuredMiB, limitMiB)) return given
  return { score: given.score - PENALTY, reasons: ['its replicas use most of its memory', ...given.reasons] }
}
