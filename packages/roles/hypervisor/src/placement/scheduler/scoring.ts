/**
 * The default score of a node for a guest, and the types that a team's own scorer uses. Pure.
 *
 * The score is the average share of memory, CPUs and disk space that would stay free. Related guests on the node lower
 * it, and having the image raises it. The setting `scorer` names a module that exports another `Scorer` as `score`.
 * That module cannot override `feasibility.ts`.
 */
import type { Memory } from '@hivemind/contracts'
import { formatSize } from '@hivemind/system'
import { type Declared, isProtected, type PublishedVm, type Vm } from '../../shared/vm.ts'
import { protectedFileMiB } from '../../shared/volume.ts'
import type { Host } from '../view.ts'

/** What a node has left for guests. */
export interface NodeCapacity {
  readonly host: Host
  /** The largest limit of memory that still fits. */
  readonly freeMemoryMiB: number
  /** What is free in each count of the replicas without a limit. */
  readonly freeMemory: Memory
  /** The part of that which the guest's predecessors give up for it, and which no other successor has taken. */
  readonly handedOver: Memory
  /** What the guests there count as, by `APPLICATION/SERVICE` or by their own name. */
  readonly countedMiB: ReadonlyMap<string, number>
  /** Whether the node runs a replica of another revision of the guest's service. */
  readonly hasPredecessor: boolean
  /** CPUs that guests have been promised, for each CPU of the node. */
  readonly cpuLoad: number
  /** Guests on the node. */
  readonly guests: number
  /** Space that guests on their way there will use, by storage. */
  readonly reservedMiB: ReadonlyMap<string, number>
  /**
   * The tag, such as `service=web`, that speaks most against this node: how many guests with that tag are here, and
   * which share of all such guests that is. For a replica, both are the number of replicas of its revision here,
   * or, if it writes to a volume, of all such replicas with its application and image.
   */
  readonly related: { readonly share: number; readonly count: number; readonly tag: string }
  /** Whether it has the image already. */
  readonly hasImage: boolean
}

export interface Score {
  /** Larger is better. The default is from -100 to 100. */
  readonly score: number
  /** What speaks for the node, and against it. */
  readonly reasons: readonly string[]
}
export type Scorer = (vm: PublishedVm, capacity: NodeCapacity) => Score

/** Virtual CPUs for each real one, at most. */
export const CPU_LOAD_MAX = 8
/** The bonus for a node that need not fetch the image. */
const IMAGE_POINTS = 5

export const sizeText = (mib: number): string => formatSize(mib * 1_048_576)
const percent = (share: number): string => `${Math.round(100 * share)} %`

export const diskMiB = (vm: Vm): number =>
  vm.disks.reduce((sum, { sizeMiB }) => sum + (isProtected(vm) ? protectedFileMiB(sizeMiB) : sizeMiB), 0)

export const freeDisk = (vm: Vm, { host: { offer }, reservedMiB }: NodeCapacity): number =>
  (offer?.storages[vm.storage]?.freeMiB ?? 0) - (reservedMiB.get(vm.storage) ?? 0)

/** A replica without a CPU limit counts as an eighth, because it is promised nothing, and most replicas are idle. */
export const cpusOf = ({ cpus, replica }: Declared): number => (replica?.hasCpuLimit === false ? cpus / 8 : cpus)

export const cpuLoadWith = (vm: Declared, { cpuLoad, host: { offer } }: NodeCapacity): number =>
  cpuLoad + cpusOf(vm) / Math.max(1, offer?.cpus ?? 1)

const shareOf = (part: number, whole: number): number => Math.min(1, Math.max(0, part / Math.max(1, whole)))

export const scoreNode = (vm: Declared, capacity: NodeCapacity): Score => {
  const {
    host: { offer },
    freeMemoryMiB,
    guests,
    related,
    hasImage
  } = capacity
  const memory = shareOf(freeMemoryMiB - vm.memoryMiB, offer?.memoryMiB ?? 0)
  const cpus = 1 - cpuLoadWith(vm, capacity) / CPU_LOAD_MAX
  const free = freeDisk(vm, capacity)
  const disk = shareOf(free - diskMiB(vm), free)
  const average = (100 * (memory + cpus + disk)) / 3
  return {
    score: average - 100 * related.share + (hasImage ? IMAGE_POINTS : 0) - guests / 1_000,
    reasons: [
      ...(related.count === 0 ? [] : [`it has ${related.count} of the guests with ${related.tag}`]),
      `${percent(memory)} of its memory and ${percent(cpus)} of its CPUs would stay free`,
      ...(hasImage ? ['it has the image'] : [])
    ]
  }
}
