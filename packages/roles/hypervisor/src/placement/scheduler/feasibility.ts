/**
 * Feasibility checks: the hard constraints that keep a guest from a node. Pure.
 *
 * Each function returns its reasons as phrases for operators, in which "it" is the node. An empty list means that the
 * node is feasible. Only feasible nodes get a score (`scoring.ts`).
 */

import {
  destinationOf,
  fitsArchitecture,
  gibToAdd,
  isLost,
  isPlaced,
  type Memory,
  membershipOf,
  NO_MEMORY,
  NODE_SPARE_MIB,
  nodesOf,
  subtractMemory,
  wasEverPlaced
} from '@hivemind/contracts'
import { parseSelector, type Selector, selects } from '@hivemind/role'
import { collides, type PublishedPort, portProblem, portText, WIREGUARD_FEATURE } from '../../shared/exposure.ts'
import { hasFeature, storageProblemKey } from '../../shared/facts.ts'
import type { Image } from '../../shared/image.ts'
import type { Network } from '../../shared/network.ts'
import { processorFeature, processorOf, UEFI_FEATURE } from '../../shared/processors.ts'
import {
  type Declared,
  declared,
  hasNode,
  isContainer,
  isJob,
  isProtected,
  isQemuMachine,
  isReplica,
  isVolume,
  QEMU_DRIVER,
  type Vm
} from '../../shared/vm.ts'
import { PROTECTION_FEATURE, sizeOf, VOLUME_DRIVER } from '../../shared/volume.ts'
import { predatesReplicas, supportsGuestNetworks } from '../../stored.ts'
import { groupOf, leaderOf, namespaceOf } from '../cluster/groups.ts'
import { withRealSize } from '../cluster/nodes.ts'
import { isGlobal } from '../cluster/replicas.ts'
import type { Host, PlacementView } from '../view.ts'
import { memoryRefusals, memoryToPlace } from './memory.ts'
import { CPU_LOAD_MAX, cpuLoadWith, diskMiB, freeDisk, type NodeCapacity, sizeText } from './scoring.ts'

const LACKS_DISK = 'are free in the storage'

/** Check the state, tags, driver, features, memory, CPUs and storage of a node. */
export function refusalsOf(vm: Declared, memory: Memory, capacity: NodeCapacity): readonly string[] {
  const {
    host: { reachable, isDraining, offer }
  } = capacity
  if (isPinned(vm) && vm.hint !== capacity.host.id) return ['this replica of a global service is for another node']
  const fillsFrom = hasNode(vm) ? undefined : vm.replica?.fillsFrom
  if (fillsFrom !== undefined && fillsFrom.node !== capacity.host.id)
    return ['the files for its new volume are on another node']
  if (!reachable) return ['it is unreachable']
  if (offer === null) return ['it has not reported yet']
  const refusals: string[] = []
  if (isDraining) refusals.push('it is drained')
  if (capacity.host.isLeaving) refusals.push('its machine is being deleted')
  if (!matchesTags(vm, capacity.host)) refusals.push(`it does not match ${vm.nodeTags}`)
  if (!offer.drivers.includes(vm.driver))
    refusals.push(`it cannot run ${vm.driver}: ${offer.problems[vm.driver] ?? 'it has no such driver'}`)
  refusals.push(...[machineRefusals, runRefusals, backupRefusals].flatMap(check => check(vm, capacity.host)))
  refusals.push(...memoryRefusals(vm, memory, capacity))
  if (cpuLoadWith(vm, capacity) > CPU_LOAD_MAX) refusals.push(`its ${offer.cpus} CPUs have too many guests`)
  if (offer.storages[vm.storage] === undefined) {
    const problem = offer.problems[storageProblemKey(vm.storage)]
    return [
      ...refusals,
      problem === undefined ? `it has no storage ${vm.storage}` : `storage ${vm.storage}: ${problem}`
    ]
  }
  const free = freeDisk(vm, capacity)
  const needed = diskMiB(vm)
  if (free < needed)
    refusals.push(`${sizeText(Math.max(0, free))} ${LACKS_DISK} ${vm.storage}, ${sizeText(needed)} needed`)
  return refusals
}

/** For a replica of a global service, the hint is not a preference but the only possible node. */
const isPinned = (vm: Vm): boolean => isGlobal(vm) && !isJob(vm) && vm.hint !== ''

export const matchesTags = ({ nodeTags }: Declared, { tags }: Host): boolean =>
  nodeTags === '' || selects(selectorOf(nodeTags), tags)

const selectors = new Map<string, Selector>()

function selectorOf(text: string): Selector {
  const known = selectors.get(text) ?? parseSelector(text)
  if (selectors.size > 1_000) selectors.clear()
  selectors.set(text, known)
  return known
}

/** Check that a node has the processor and the firmware of a machine. */
export function machineRefusals(vm: Declared, host: Pick<Host, 'offer'>): readonly string[] {
  if (!isQemuMachine(vm) || host.offer?.drivers.includes(QEMU_DRIVER) !== true) return []
  // A stopped machine chooses its common processor again when it starts, so the last choice does not matter.
  const processor = processorOf(vm.wanted === 'running' ? vm : { ...vm, commonProcessor: '' })
  const hasProcessor = processor === '' || hasFeature(host.offer, processorFeature(processor))
  return [
    ...(hasProcessor ? [] : [`it lacks the processor ${processor}`]),
    ...(vm.firmware !== 'uefi' || hasFeature(host.offer, UEFI_FEATURE) ? [] : ['it lacks UEFI (apt-get install ovmf)'])
  ]
}

/** Why a node cannot run a replica yet. */
export const runRefusals = (vm: Vm, { offer }: Pick<Host, 'offer'>): readonly string[] =>
  isReplica(vm) && predatesReplicas(offer) ? ['a replica needs a newer release, and: hivemind upgrade finish'] : []

/** Check that a node can make and restore backups, if the guest or volume needs that. */
export function backupRefusals(vm: Vm, { offer }: Pick<Host, 'offer'>): readonly string[] {
  const isNeeded = isProtected(vm) || vm.backup !== undefined || (membershipOf(vm) && vm.restored) !== undefined
  if (!isNeeded || offer === null || hasFeature(offer, PROTECTION_FEATURE)) return []
  const task = vm.standbySeconds === undefined ? 'make or restore backups' : 'have volumes with standbys'
  return [`it cannot ${task}: ${offer.problems[PROTECTION_FEATURE] ?? 'it runs an older release'}`]
}

/** Check that a node has the processor that the image of a guest needs, or the future replicas of a volume. */
export function architectureRefusals(vm: Declared, image: Image | undefined, { offer }: Host): readonly string[] {
  const needed = vm.driver === VOLUME_DRIVER ? vm.architecture : image?.architecture
  return fitsArchitecture(needed, offer?.architecture)
    ? []
    : [`its processor is ${offer?.architecture}, and the image is for ${needed}`]
}

export const exposureOf = ({ aliases = [], services = [], ports = [] }: Declared) => ({ aliases, services, ports })

export const networkNames = ({ networks }: Declared): readonly string[] => networks.map(({ network }) => network)

/** Check that a node supports the networks of a guest, and that its published ports are free there. */
export function networkRefusals(
  vm: Declared,
  host: Host,
  neighbours: readonly Declared[],
  networks: readonly Network[]
): readonly string[] {
  const encrypted = networks.find(({ name, encrypted }) => encrypted === true && networkNames(vm).includes(name))
  const needsFeature = encrypted !== undefined || Object.values(exposureOf(vm)).some(list => list.length > 0)
  if (!needsFeature || host.offer === null) return []
  if (!supportsGuestNetworks(host.offer)) return ['its release has no aliases, services, ports or encrypted networks']
  const lacksWireGuard = encrypted !== undefined && !hasFeature(host.offer, WIREGUARD_FEATURE)
  return [
    ...(lacksWireGuard ? [`network ${encrypted.name} is encrypted, and it lacks the package wireguard-tools`] : []),
    ...portRefusals(vm, host, neighbours)
  ]
}

/** @param neighbours - all guests of the node. Stopped guests keep their ports, so that they can always start */
export function portRefusals(
  { id, ports = [] }: Declared,
  { offer }: Host,
  neighbours: readonly Declared[]
): readonly string[] {
  const node = offer?.ports
  const refusalOf = (port: PublishedPort): string | null => {
    const holder = neighbours.find(other => other.id !== id && other.ports?.some(one => collides(one, port)) === true)
    if (holder !== undefined) return `${holder.name} has the port ${portText(port)}`
    if (node === undefined) return null
    const isElsewhere = port.address !== undefined && !node.addresses.includes(port.address)
    return isElsewhere ? `it does not have the address ${port.address}` : portProblem(port, node)
  }
  return ports.flatMap(port => refusalOf(port) ?? [])
}

/**
 * Check that a node can take the whole group of a guest: its volumes, and the containers that share them. A guest
 * without a node can go only where its group is.
 *
 * @param more - further checks for each other member
 */
export function groupRefusals(
  vm: Vm,
  capacity: NodeCapacity,
  view: Pick<PlacementView, 'vms' | 'hosts'>,
  more: (other: Declared) => readonly string[]
): readonly string[] {
  const { id: node, offer } = capacity.host
  const needsFileSystem = isContainer(vm) && (sizeOf(vm) > 0 || (vm.volumes ?? []).length > 0)
  if (needsFileSystem && offer?.drivers.includes(VOLUME_DRIVER) !== true)
    return [`it has no volumes or limits for disks: ${offer?.problems[VOLUME_DRIVER] ?? 'it runs an older release'}`]
  const others = groupOf(vm, view)
    .filter(({ id }) => id !== vm.id)
    .map(other => withRealSize(other, view.hosts))
  if (!hasNode(vm)) {
    const lost = others.find(one => isVolume(one) && isLost(one))
    if (lost !== undefined) return [`${lost.name} was on a node that has left the cluster`]
    const anchor = leaderOf(others, view) ?? others.find(isPlaced)
    const home = anchor && destinationOf(anchor)
    if (home !== undefined && home !== node) return [`${anchor?.name} is on ${view.hosts.get(home)?.name ?? home}`]
  }
  const isFirst = ![vm, ...others].some(isPlaced)
  const memoryOf = (one: Vm): Memory => (isVolume(one) ? NO_MEMORY : memoryToPlace(one, view.hosts))
  let left = capacityAfter(capacity, vm, memoryOf(vm))
  for (const other of others.map(declared)) {
    const needsRoom = isPlaced(other) || isVolume(other) || (isFirst && isWaitingPartner(other, vm))
    if (nodesOf(other).includes(node) || !needsRoom) continue
    const refusals = [
      ...refusalsOf(isVolume(other) ? { ...other, cpus: 0 } : other, memoryOf(other), left),
      ...more(other)
    ]
    if (refusals.length > 0) return refusals.map(refusal => `for ${other.name}, ${refusal}`)
    left = capacityAfter(left, other, memoryOf(other))
  }
  return []
}

/** A refusal names only the first disk that does not fit, so add how much the guest and its volumes lack together. */
export function withMissingSpace(
  refusals: readonly string[],
  vm: Vm,
  capacity: NodeCapacity,
  view: Pick<PlacementView, 'vms' | 'hosts'>
): readonly string[] {
  if (!refusals.some(refusal => refusal.includes(`${LACKS_DISK} ${vm.storage},`))) return refusals
  const arriving = groupOf(vm, view).filter(
    one => one.id !== vm.id && (isVolume(one) || isPlaced(one)) && !nodesOf(one).includes(capacity.host.id)
  )
  const neededMiB = arriving
    .filter(({ storage }) => storage === vm.storage)
    .reduce((sum, one) => sum + diskMiB(withRealSize(one, view.hosts)), diskMiB(vm) + NODE_SPARE_MIB)
  return [...refusals, `so free or add ${gibToAdd(neededMiB - freeDisk(vm, capacity))} GiB there`]
}

/** The first replica of a network namespace chooses the node for those of the other services. */
const isWaitingPartner = (other: Vm, vm: Vm): boolean =>
  namespaceOf(vm) !== undefined && namespaceOf(other) === namespaceOf(vm) && !wasEverPlaced(other)

const capacityAfter = (capacity: NodeCapacity, vm: Vm, memory: Memory): NodeCapacity => ({
  ...capacity,
  freeMemory: subtractMemory(capacity.freeMemory, memory),
  reservedMiB: new Map(capacity.reservedMiB).set(vm.storage, (capacity.reservedMiB.get(vm.storage) ?? 0) + diskMiB(vm))
})
