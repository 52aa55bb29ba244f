/** The limits of the control group in which the replicas without a reservation share a node's memory. Pure. */
import { MEMORY_MARGIN, type Memory, NEARLY_FULL_SHARE } from '@hivemind/contracts'
import { isGuest, type Vm } from '../../shared/vm.ts'

/** Swap in zram takes memory itself, outside of the cap. */
const ZRAM_SHARE = 1 / 4

export const sharesMemory = ({ replica }: Vm): boolean => replica?.sharesMemory === true
export const shouldRun = ({ wanted }: Vm): boolean => wanted === 'running'
const sum = (numbers: Iterable<number>): number => [...numbers].reduce((total, one) => total + one, 0)

/**
 * The memory of the guests with a limit.
 *
 * @param runningMiB - by id, the limits that guests still run with, whatever the log says by now
 */
export function limitedMiB(vms: readonly Vm[], runningMiB: ReadonlyMap<string, number>): number {
  const limits = new Map(runningMiB)
  for (const vm of vms.filter(isGuest).filter(shouldRun))
    if (!sharesMemory(vm)) limits.set(vm.id, Math.max(vm.memoryMiB, limits.get(vm.id) ?? 0))
  return sum(limits.values())
}

export interface CapInputs {
  /** What the node has beyond its reserve and the guests with a limit. */
  readonly leftMiB: number
  /** What the replicas without a limit count as. */
  readonly needed: Memory
  /** The present cap, less what guests with a limit have taken since it was set; 0 without a cap. */
  readonly keptMiB: number
  /** Whether the reserve or the guests have changed since the cap was set. */
  readonly hasChanged: boolean
}

/**
 * The cap never grows into the reserve. It may already reach into it, if an admin has raised the reserve or an earlier
 * release has set the cap. It then falls only as far as the replicas allow, so that none is killed for it. It does
 * not follow their use in between, or it would end at the size of their quietest moment.
 */
export const sharedCapMiB = ({ leftMiB, needed, keptMiB, hasChanged }: CapInputs): number =>
  Math.max(
    leftMiB,
    Math.min(keptMiB, needed.estimatedMiB, hasChanged ? needed.measuredMiB : Infinity),
    MEMORY_MARGIN.leastMiB
  )

export interface Amounts {
  readonly memoryMiB: number
  readonly swapMiB: number
}

export interface GroupState {
  /** Infinity for a limit that it lacks. */
  readonly limits: Amounts
  /** Without the page cache. */
  readonly used: Amounts
  readonly hasZram: boolean
}

/**
 * A limit falls only as far as the replicas have made room, because the kernel would kill one of them for the rest.
 * They may have grown since `placement` admitted the guest that lowers their cap.
 */
export function groupLimits(capMiB: number, { limits, used, hasZram }: GroupState): Amounts {
  const swapMiB = hasZram ? capMiB * ZRAM_SHARE : capMiB
  return {
    memoryMiB: Math.ceil(Math.max(capMiB, Math.min(limits.memoryMiB, used.memoryMiB / NEARLY_FULL_SHARE))),
    swapMiB: Math.ceil(Math.max(swapMiB, Math.min(limits.swapMiB, used.swapMiB)))
  }
}
