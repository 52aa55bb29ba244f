/**
 * Whether a guest can run on a node, and how well it fits there, in sentences for operators. Pure.
 *
 * A team can replace `score` by a module of its own; what a node cannot run stays refused.
 */

import { parseSelector, type Selector, selects } from '@hivemind/role'
import { formatSize } from '@hivemind/system'
import { storageProblem } from '../../shared/facts.ts'
import type { Vm } from '../../shared/vm.ts'
import { protectedFileMiB } from '../../shared/volume.ts'
import { backupRefusals, isProtected } from '../checks/backups.ts'
import { runRefusals } from '../checks/run-options.ts'
import { machineRefusals } from '../orders/machines.ts'
import type { Host } from '../view.ts'

/** What a node has left for guests. */
export interface NodeCapacity {
  readonly host: Host
  readonly freeMemoryMiB: number
  /** CPUs that guests have been promised, for each CPU of the node. */
  readonly cpuLoad: number
  /** Guests on the node. */
  readonly guests: number
  /** Space that guests on their way there will use, by storage. */
  readonly reservedMiB: ReadonlyMap<string, number>
  /**
   * Share of the guests with a tag in common that are on this node, and that tag: `service=web`. For a replica,
   * the share is the number of those of its revision.
   */
  readonly related: { readonly share: number, readonly count: number, readonly tag: string }
  /** Whether it has the image already. */
  readonly hasImage: boolean
}

export interface Score {
  /** Larger is better. The default is from -100 to 100. */
  readonly score: number
  /** What speaks for the node, and against it. */
  readonly reasons: readonly string[]
}
export type Scorer = (vm: Vm, capacity: NodeCapacity) => Score

/** Virtual CPUs for each real one, at most. */
const CPU_LOAD_MAX = 8
/** What an image is worth that need not be fetched. */
const IMAGE_POINTS = 5

export const sizeText = (mib: number): string => formatSize(mib * 1_048_576)
const percent = (share: number): string => `${Math.round(100 * share)} %`

export const diskMiB = (vm: Vm): number =>
  vm.disks.reduce((sum, { sizeMiB }) => sum + (isProtected(vm) ? protectedFileMiB(sizeMiB) : sizeMiB), 0)

const freeDisk = (vm: Vm, { host: { offer }, reservedMiB }: NodeCapacity): number =>
  (offer?.storages[vm.storage]?.freeMiB ?? 0) - (reservedMiB.get(vm.storage) ?? 0)

/** A replica without a limit is promised nothing, and most are idle. */
export const cpusOf = ({ cpus, replica }: Vm): number => replica?.hasCpuLimit === false ? cpus / 8 : cpus

const cpuLoadWith = (vm: Vm, { cpuLoad, host: { offer } }: NodeCapacity): number =>
  cpuLoad + cpusOf(vm) / Math.max(1, offer?.cpus ?? 1)

const shareOf = (part: number, whole: number): number => Math.min(1, Math.max(0, part / Math.max(1, whole)))

export const scoreNode: Scorer = (vm, capacity) => {
  const { host: { offer }, freeMemoryMiB, guests, related, hasImage } = capacity
  const memory = shareOf(freeMemoryMiB - vm.memoryMiB, offer?.memoryMiB ?? 0)
  const cpus = 1 - cpuLoadWith(vm, capacity) / CPU_LOAD_MAX
  const free = freeDisk(vm, capacity)
  const disk = shareOf(free - diskMiB(vm), free)
  const average = 100 * (memory + cpus + disk) / 3
  return {
    score: average - 100 * related.share + (hasImage ? IMAGE_POINTS : 0) - guests / 1_000,
    reasons: [
      ...related.count === 0 ? [] : [`it has ${related.count} of the guests with ${related.tag}`],
      `${percent(memory)} of its memory and ${percent(cpus)} of its CPUs would stay free`,
      ...hasImage ? ['it has the image'] : []
    ]
  }
}

const selectors = new Map<string, Selector>()

function selectorOf (text: string): Selector {
  const known = selectors.get(text) ?? parseSelector(text)
  if (selectors.size > 1_000) selectors.clear()
  selectors.set(text, known)
  return known
}

const isBound = ({ replica, hint }: Vm): boolean => replica?.runtime?.global === true && !replica.job && hint !== ''

/** Why a node cannot run a guest; nothing if it can. */
export function refusalsOf (vm: Vm, capacity: NodeCapacity): readonly string[] {
  const { host: { reachable, isDraining, offer, tags }, freeMemoryMiB } = capacity
  if (isBound(vm) && vm.hint !== capacity.host.id) return ['this replica of a global service is for another node']
  if (!reachable) return ['it is unreachable']
  if (offer === null) return ['it has not reported yet']
  const refusals: string[] = []
  if (isDraining) refusals.push('it is drained')
  if (capacity.host.isLeaving) refusals.push('its machine is being deleted')
  if (vm.nodeTags !== '' && !selects(selectorOf(vm.nodeTags), tags)) refusals.push(`it does not match ${vm.nodeTags}`)
  if (!offer.drivers.includes(vm.driver))
    refusals.push(`it cannot run ${vm.driver}: ${offer.problems[vm.driver] ?? 'it has no such driver'}`)
  refusals.push(...[machineRefusals, runRefusals, backupRefusals].flatMap(check => check(vm, capacity.host)))
  if (freeMemoryMiB < vm.memoryMiB)
    refusals.push(`${sizeText(Math.max(0, freeMemoryMiB))} of memory are free, ${sizeText(vm.memoryMiB)} needed`)
  if (cpuLoadWith(vm, capacity) > CPU_LOAD_MAX) refusals.push(`its ${offer.cpus} CPUs have too many guests`)
  if (offer.storages[vm.storage] === undefined) {
    const problem = offer.problems[storageProblem(vm.storage)]
    return [
      ...refusals,
      problem === undefined ? `it has no storage ${vm.storage}` : `storage ${vm.storage}: ${problem}`
    ]
  }
  const [free, needed] = [freeDisk(vm, capacity), diskMiB(vm)]
  if (free < needed)
    refusals.push(`${sizeText(Math.max(0, free))} are free in the storage ${vm.storage}, ${sizeText(needed)} needed`)
  return refusals
}
