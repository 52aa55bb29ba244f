/** Containers that share volumes or a network namespace form a group with those volumes, on one node. Pure. */
import { isGuest, isVolume, type Vm, type Volume } from '../../shared/vm.ts'
import { resourceNameOf } from '../../shared/volume.ts'
import type { PlacementView } from '../view.ts'
import { isOff } from './nodes.ts'

type View = Pick<PlacementView, 'vms' | 'hosts'>

/** Sorted by id. */
export type Group = readonly Vm[]

const cache = new WeakMap<View['vms'], ReadonlyMap<string, Group>>()

/** Empty for a guest that depends on no other one. */
export function groupOf ({ id }: Pick<Vm, 'id'>, { vms }: Pick<View, 'vms'>): Group {
  const groups = cache.get(vms) ?? findGroups([...vms.values()])
  cache.set(vms, groups)
  return groups.get(id) ?? []
}

/** The same for all replicas that share a network namespace; undefined for other guests. */
export const namespaceOf = ({ replica }: Vm): string | undefined =>
  replica?.runtime?.networkOf === undefined ? undefined : `${replica.application}/${replica.runtime.networkOf}`

function findGroups (vms: readonly Vm[]): ReadonlyMap<string, Group> {
  const volumes = new Map(vms.filter(isVolume).map(vm => [vm.name, vm]))
  const groups = new Map<string, Vm[]>()
  const connect = (vm: Vm, partner: Vm | undefined): void => {
    if (partner === undefined || partner === vm) return
    const [one, other] = [groups.get(vm.id) ?? [vm], groups.get(partner.id) ?? [partner]]
    if (one === other) return
    const [larger, smaller] = one.length > other.length ? [one, other] : [other, one]
    larger.push(...smaller)
    for (const { id } of [vm, partner, ...smaller]) groups.set(id, larger)
  }
  for (const vm of vms) for (const { name } of vm.volumes ?? []) connect(vm, volumes.get(resourceNameOf(name)))
  // A replica whose node has left never runs again, and must not keep its successors from getting a node.
  const sharing = vms.filter(vm => namespaceOf(vm) !== undefined && !isLost(vm))
  for (const members of Map.groupBy(sharing, namespaceOf).values()) for (const vm of members) connect(vm, members[0])
  for (const group of new Set(groups.values())) group.sort((one, other) => one.id < other.id ? -1 : 1)
  return groups
}

export const isPlaced = ({ parent, installed }: Vm): boolean => parent !== '' && installed
/** It has disks, and they are on no node of the cluster. */
export const isLost = ({ parent, installed, placed, install }: Vm): boolean =>
  parent === '' && installed && placed === install
/** Whether it moves because another member of its group does. */
export const isFollowing = ({ moveTo, move, followed }: Vm): boolean => moveTo !== '' && followed === move

/**
 * The container to whose node the others go: the one that was ordered to move, or has just arrived, or else one that is
 * with a volume. Undefined while no container has a node.
 */
export function leaderOf (group: Group, view: View): Vm | undefined {
  const placed = group.filter(vm => isGuest(vm) && isPlaced(vm))
  const working = placed.filter(({ parent }) => !isOff(parent, view))
  const containers = working.length > 0 ? working : placed
  return containers.find(vm => vm.moveTo !== '' && !isFollowing(vm)) ??
    containers.find(({ parent }) => group.some(vm => isFollowing(vm) && vm.moveTo === parent)) ??
    containers.find(({ parent }) => group.some(vm => isVolume(vm) && vm.parent === parent)) ??
    containers[0]
}

/** Names of the containers that these follow. The move of a group only ends with theirs. */
export const leadersOf = (vms: readonly Vm[], view: View): readonly string[] =>
  vms.filter(isFollowing).flatMap(vm => leaderOf(groupOf(vm, view), view)?.name ?? [])

export const containersOf = (volume: Volume, view: Pick<PlacementView, 'vms'>): readonly Vm[] =>
  groupOf(volume, view).filter(({ volumes = [] }) => volumes.some(({ name }) => name === volume.volumeName))
