/**
 * The scheduler: tracks what is allocated on each node, and ranks the nodes for a guest. It filters the nodes with
 * `feasibility.ts`, and orders the rest by their scores. Pure.
 */

import {
  addMemory,
  destinationOf,
  fixedMemory,
  hasDisks,
  holdsMemory,
  isMoving,
  largestFitMiB,
  type Memory,
  matchesInstallation,
  NO_MEMORY,
  needsSoleWriter,
  subtractMemory
} from '@hivemind/contracts'
import { factName } from '../../shared/facts.ts'
import type { Image } from '../../shared/image.ts'
import { type Declared, declared, hasNode, isJob, isReplica, type PublishedVm, type Vm } from '../../shared/vm.ts'
import { SHARED_DISK_REPLICAS_MAX } from '../../shared/volume.ts'
import { withRealSize } from '../cluster/nodes.ts'
import { hostDataOf, isInGroup, isService } from '../cluster/replicas.ts'
import type { Host, PlacementView } from '../view.ts'
import { Connectivity } from './connectivity.ts'
import { architectureRefusals, groupRefusals, networkRefusals, refusalsOf, withMissingSpace } from './feasibility.ts'
import { withFloor } from './floor.ts'
import { HostPaths } from './host-paths.ts'
import { withMaintenance } from './maintenance.ts'
import { memoryToPlace, neededMemory, withMeasuredUse } from './memory.ts'
import { cpusOf, diskMiB, type NodeCapacity, type Scorer, scoreNode } from './scoring.ts'
import { moveRefusals } from './transfers.ts'

/** A reason names only so many nodes, so that it fits into an error message. */
const NAMES_SHOWN = 4

const namesOf = (nodes: readonly RankedNode[]): string =>
  nodes
    .slice(0, NAMES_SHOWN)
    .map(({ name }) => name)
    .join(', ') + (nodes.length > NAMES_SHOWN ? ` and ${nodes.length - NAMES_SHOWN} more` : '')

export interface RankedNode {
  readonly id: string
  readonly name: string
  /** Larger is better; null if the guest cannot run there. */
  readonly score: number | null
  /** What speaks for it and against it, or why the guest cannot run there. */
  readonly reasons: readonly string[]
}

interface Allocation {
  memory: Memory
  cpus: number
  guests: number
  /** The number of guests that are moving away. */
  leaving: number
  readonly reservedMiB: Map<string, number>
  /** By `diskGroup`: the number of replicas that have yet to get their shared disk. */
  readonly joining: Map<string, number>
  /** By `diskGroup`: the number of replicas that the node's shared disks still take. */
  readonly openPlaces: Map<string, number>
  readonly tags: Map<string, number>
  /** By service: the memory that a running replica frees for its successor (see `stopsFirst`). */
  readonly handedOver: Map<string, Memory>
  /** The replicas that run, without jobs. */
  readonly running: Array<{ readonly vm: Vm; readonly memory: Memory }>
  /** By revision: the memory of the new replicas of a `stop-first` update. */
  readonly waiting: Map<string, Memory>
  /** By service: the revisions of those replicas. */
  readonly revisions: Map<string, Set<string>>
  readonly countedMiB: Map<string, number>
  /** Guests with published ports. */
  readonly publishing: Declared[]
}

interface SharedDisk {
  readonly node: string
  readonly group: string
  /** How many more replicas fit on it. */
  readonly places: number
  readonly isOpen: boolean
}

type View = Pick<PlacementView, 'hosts' | 'vms'> & Partial<Pick<PlacementView, 'images' | 'networks' | 'rows'>>

const serviceOf = ({ replica }: Vm): string => `${replica?.application}/${replica?.service}`

const revisionOf = (vm: Vm): string => `${serviceOf(vm)}/${vm.replica?.revision}`

/** The keys for anti-affinity: guests that have one of them in common are spread over the nodes. */
function spreadTags(vm: Vm): readonly string[] {
  if (vm.type !== 'replica') return Object.entries(vm.tags).map(([key, value]) => `${key}=${value}`)
  const { application, revision } = vm.replica
  // Such replicas may form a cluster of their own. Those that share a volume stay together whatever their score is.
  const hasData = vm.volumes?.some(({ readOnly }) => !readOnly) === true
  return [hasData ? `a volume and the image ${vm.image} in ${application}` : `revision ${serviceOf(vm)}/${revision}`]
}

/** Whether a replica stops before its successor starts, so that the node needs memory for only one of them. */
const stopsFirst = (vm: Vm): boolean =>
  isReplica(vm) && !isJob(vm) && ((isInGroup(vm) && !vm.replica.concurrent) || hostDataOf(vm).some(needsSoleWriter))

/** The memory that the predecessors of a new replica give up before it starts. */
function freedFor(vm: Vm, { handedOver, running }: Allocation): Memory {
  if (vm.run !== 0) return NO_MEMORY
  if (stopsFirst(vm)) return handedOver.get(serviceOf(vm)) ?? NO_MEMORY
  if (vm.replica?.stopsFirst !== true) return NO_MEMORY
  return running
    .filter(old => serviceOf(old.vm) === serviceOf(vm) && old.vm.replica?.revision !== vm.replica?.revision)
    .map(({ memory }) => memory)
    .reduce(addMemory, NO_MEMORY)
}

/** The memory of the other new replicas of a `stop-first` update. */
const takenBySiblings = (vm: Vm, { waiting }: Allocation): Memory => waiting.get(revisionOf(vm)) ?? NO_MEMORY

/** The part of a replica's disk that is already reserved: as an open disk, or for others that arrive with it. */
function sharedMiB(vm: Vm, { joining, openPlaces }: Allocation): number {
  const group = vm.replica?.diskGroup ?? ''
  const onNewDisks = (joining.get(group) ?? 0) - (openPlaces.get(group) ?? 0)
  return onNewDisks >= 0 && onNewDisks % SHARED_DISK_REPLICAS_MAX === 0 ? 0 : diskMiB(vm)
}

/** The shared disks that take more replicas, according to the facts of the replicas on them. */
function openDisks({ hosts, vms }: View): readonly SharedDisk[] {
  const disks = new Map<string, SharedDisk>()
  for (const vm of vms.values()) {
    const node = vm.parent
    const group = vm.replica?.diskGroup
    if (group === undefined) continue
    const fact = hosts.get(node)?.guests.get(factName(vm.id))
    if (fact?.sharedDisk === undefined || !matchesInstallation(vm, fact)) continue
    const key = `${node}/${fact.sharedDisk.id}`
    const { places = SHARED_DISK_REPLICAS_MAX, isOpen = false } = disks.get(key) ?? {}
    disks.set(key, { node, group, places: places - 1, isOpen: isOpen || fact.sharedDisk.isOpen })
  }
  return [...disks.values()].filter(({ places, isOpen }) => isOpen && places > 0)
}

/**
 * What the guests use of each node. It is built in one pass and then updated with `add`, so that placing thousands of
 * guests does not count all others again for each.
 */
export class ClusterCapacity {
  readonly #used = new Map<string, Allocation>()
  /** Guests with each tag, on all nodes. */
  readonly #tags = new Map<string, number>()
  /** The services of which a replica serves. */
  readonly #serving = new Set<string>()
  readonly #images: ReadonlyMap<string, Image>
  readonly #hosts: PlacementView['hosts']
  readonly #vms: PlacementView['vms']
  readonly #networks: PlacementView['networks']
  readonly #connectivity: Connectivity
  readonly #hostPaths: HostPaths
  readonly #score: Scorer

  constructor(view: View, score: Scorer = scoreNode) {
    const { hosts, vms, images = [], networks = [] } = view
    this.#connectivity = new Connectivity(view)
    this.#hostPaths = new HostPaths(hosts)
    this.#hosts = hosts
    this.#vms = vms
    this.#networks = networks
    this.#score = score
    this.#images = new Map(images.map(image => [image.name, image]))
    for (const { node, group, places } of openDisks({ hosts, vms })) {
      const { openPlaces } = this.#of(node)
      openPlaces.set(group, (openPlaces.get(group) ?? 0) + places)
    }
    for (const vm of vms.values()) {
      this.add(vm.parent, vm)
      if (!isMoving(vm)) continue
      this.add(destinationOf(vm), vm)
      this.#of(vm.parent).leaving++
    }
  }

  #of(node: string): Allocation {
    const known = this.#used.get(node)
    if (known !== undefined) return known
    const used = {
      memory: NO_MEMORY,
      cpus: 0,
      guests: 0,
      leaving: 0,
      reservedMiB: new Map(),
      tags: new Map(),
      publishing: [],
      handedOver: new Map(),
      joining: new Map(),
      openPlaces: new Map(),
      running: [],
      waiting: new Map(),
      revisions: new Map(),
      countedMiB: new Map()
    }
    this.#used.set(node, used)
    return used
  }

  /** Count a guest on a node. */
  add(node: string, guest: Vm): void {
    if (node === '') return
    const vm = declared(guest)
    const used = this.#of(node)
    used.guests++
    if (vm.ready === true) this.#serving.add(serviceOf(vm))
    this.#connectivity.add(node, vm)
    this.#hostPaths.add(node, vm)
    if (vm.ports !== undefined) used.publishing.push(vm)
    for (const tag of spreadTags(vm)) {
      used.tags.set(tag, (used.tags.get(tag) ?? 0) + 1)
      this.#tags.set(tag, (this.#tags.get(tag) ?? 0) + 1)
    }
    // The free space that a node reports does not count disks that have yet to arrive, so reserve their space.
    const isThere = matchesInstallation(vm, this.#hosts.get(node)?.guests.get(factName(vm.id)))
    if (hasDisks(vm) && !isThere) {
      const neededMiB = diskMiB(withRealSize(vm, this.#hosts)) - sharedMiB(vm, used)
      used.reservedMiB.set(vm.storage, (used.reservedMiB.get(vm.storage) ?? 0) + neededMiB)
      const group = vm.replica?.diskGroup
      if (group !== undefined) used.joining.set(group, (used.joining.get(group) ?? 0) + 1)
    }
    if (!holdsMemory(vm)) return
    const memory = neededMemory(vm, this.#hosts)
    used.memory = addMemory(used.memory, memory)
    used.cpus += cpusOf(vm)
    const name = isReplica(guest) ? serviceOf(guest) : guest.name
    used.countedMiB.set(name, (used.countedMiB.get(name) ?? 0) + memory.measuredMiB)
    if (isReplica(vm) && isService(vm)) {
      used.running.push({ vm, memory })
      used.revisions.set(serviceOf(vm), (used.revisions.get(serviceOf(vm)) ?? new Set()).add(vm.replica.revision))
    }
    if (vm.replica?.stopsFirst === true) used.waiting.set(revisionOf(vm), addMemory(takenBySiblings(vm, used), memory))
    if (stopsFirst(vm)) used.handedOver.set(serviceOf(vm), memory)
  }

  /** Whether a node has a storage that others use, too. */
  sharesStorage(node: string, storage: string): boolean {
    return this.#hosts.get(node)?.offer?.storages[storage]?.shared === true
  }

  /** Memory that a node has for more guests; null if it has not reported yet. */
  freeMemoryMiB(node: string): number | null {
    const offer = this.#hosts.get(node)?.offer ?? null
    return offer === null ? null : largestFitMiB(subtractMemory(fixedMemory(offer.memoryMiB), this.#of(node).memory))
  }

  /** Guests that are moving away from a node. */
  leaving(node: string): number {
    return this.#of(node).leaving
  }

  /** Count a move that begins. */
  move({ parent }: Vm): void {
    this.#of(parent).leaving++
  }

  #capacityOf(host: Host, vm: Declared): NodeCapacity {
    const used = this.#of(host.id)
    const { memory, cpus, guests, tags, countedMiB } = used
    const ownMiB = sharedMiB(vm, used)
    const reservedMiB =
      ownMiB === 0
        ? used.reservedMiB
        : new Map(used.reservedMiB).set(vm.storage, (used.reservedMiB.get(vm.storage) ?? 0) - ownMiB)
    const freed = freedFor(vm, used)
    const { offer } = host
    const freeMemory = subtractMemory(addMemory(fixedMemory(offer?.memoryMiB ?? 0), freed), memory)
    let related = { share: 0, count: 0, tag: '' }
    for (const tag of spreadTags(vm)) {
      const count = tags.get(tag) ?? 0
      const share = vm.type !== 'replica' ? count / Math.max(1, this.#tags.get(tag) ?? 0) : count
      if (share > related.share) related = { share, count, tag }
    }
    return {
      host,
      guests,
      related,
      reservedMiB,
      countedMiB,
      hasPredecessor: [...(used.revisions.get(serviceOf(vm)) ?? [])].some(one => one !== vm.replica?.revision),
      freeMemory,
      handedOver: subtractMemory(freed, takenBySiblings(vm, used)),
      freeMemoryMiB: largestFitMiB(freeMemory),
      cpuLoad: cpus / Math.max(1, offer?.cpus ?? 1),
      hasImage: offer?.images.includes(this.#images.get(vm.image)?.sha256 ?? '') === true
    }
  }

  /** All nodes for a guest, the best one first. */
  rank(vm: Vm): readonly RankedNode[] {
    const grown = declared(withRealSize(vm, this.#hosts))
    const memory = memoryToPlace(vm, this.#hosts)
    return [...this.#hosts.values()]
      .map(host => this.#rankHost(grown, memory, host))
      .sort((one, other) => (other.score ?? -Infinity) - (one.score ?? -Infinity) || (one.name < other.name ? -1 : 1))
  }

  #rankHost(vm: Declared, memory: Memory, host: Host): RankedNode {
    const { id, name } = host
    const capacity = this.#capacityOf(host, vm)
    const byResources = (one: Declared): readonly string[] => [
      ...this.#hostPaths.refusals(one, host),
      ...architectureRefusals(one, this.#images.get(one.image), host),
      ...moveRefusals(one, host, { hosts: this.#hosts }),
      ...networkRefusals(one, host, this.#of(id).publishing, this.#networks),
      ...this.#connectivity.refusals(one, host)
    ]
    const own = [...refusalsOf(vm, memory, capacity), ...byResources(vm)]
    const view = { vms: this.#vms, hosts: this.#hosts }
    const refusals = own.length > 0 ? own : groupRefusals(vm, capacity, view, byResources)
    if (refusals.length > 0) return { id, name, score: null, reasons: withMissingSpace(refusals, vm, capacity, view) }
    const measured = withMeasuredUse(this.#score(vm as PublishedVm, capacity), vm, memory, capacity)
    const scored = withMaintenance(measured, vm, capacity, this.#hosts)
    const isNew = !this.#serving.has(serviceOf(vm))
    const { score, reasons } = isNew ? withFloor(scored, vm, capacity, { vms: this.#vms }) : scored
    const isHinted = vm.hint === id || vm.hint === name
    return {
      id,
      name,
      score: Math.round(10 * score) / 10 + (isHinted ? 1_000 : 0),
      reasons: isHinted ? ['it was asked for', ...reasons] : reasons
    }
  }

  /** Why no node can run a guest, besides the one that it leaves. */
  explainRefusal(vm: Vm): string {
    const nodes = this.rank(vm).filter(({ id }) => id !== vm.parent)
    const byReason = [...Map.groupBy(nodes, ({ reasons }) => reasons.join(', '))]
    return (
      byReason.map(([reason, same]) => `${namesOf(same)}: ${reason}`).join('; ') ||
      (!hasNode(vm) ? 'no node has the role hypervisor' : 'there is no other node')
    )
  }
}
