/** Finds the largest `mem_limit` that `placement` will admit for a service that shares memory on this node. Pure. */
import { addMemory, MEMORY_MARGIN, type MemoryReport, memoryOf, NO_MEMORY } from '@hivemind/contracts'
import { declared, type Replica } from '../../shared/vm.ts'
import { type LimitAdvice, type ServiceName, serviceOf } from '../problem-types/node.ts'

const STEP_MIB = 16

export interface Tenant {
  readonly vm: Replica
  readonly memory: MemoryReport | undefined
}

/** Whether an update of this replica stops it first, whatever its Compose file says. */
const stopsAnyway = ({ volumes = [], replica }: Replica): boolean =>
  replica.runtime?.networkOf !== undefined || (volumes.some(({ readOnly }) => !readOnly) && !replica.concurrent)

const countedMiB = (tenants: readonly Tenant[]): number =>
  tenants.map(({ vm, memory }) => memoryOf(declared(vm), { run: vm.run, memory })).reduce(addMemory, NO_MEMORY)
    .measuredMiB

/**
 * The other services keep their margins, so that the limit still fits when the owner gets to it.
 *
 * @param tenants - all replicas that should run within the cap
 * @param lowestMiB - the least that the service is known to need, without its code and other cached files
 * @returns undefined if no useful limit fits
 */
export function adviseLimit(
  service: ServiceName,
  tenants: readonly Tenant[],
  capMiB: number,
  lowestMiB: number
): LimitAdvice | undefined {
  const isOwn = ({ vm: { replica } }: Tenant): boolean =>
    serviceOf(replica) === serviceOf(service) && !replica.isTransient
  const own = tenants.filter(isOwn)
  const freeMiB = capMiB - countedMiB(tenants.filter(one => !isOwn(one)))
  const limitMiB = Math.floor(freeMiB / own.length / STEP_MIB) * STEP_MIB
  if (own.length === 0 || limitMiB < lowestMiB * (1 + MEMORY_MARGIN.share) + MEMORY_MARGIN.leastMiB) return undefined
  return { limitMiB, needsStopFirst: !own.every(({ vm }) => stopsAnyway(vm)) }
}
