/**
 * Finds the groups that must stay on one node: containers, the volumes that they mount, and all other containers that
 * share one of those volumes or a network namespace with them. Pure.
 */

import { isFollowing, isLost, isMoving, isPlaced, movesTo } from '@hivemind/contracts'
import { isGuest, isVolume, type Vm, type Volume } from '../../shared/vm.ts'
import { resourceNameOf } from '../../shared/volume.ts'
import type { PlacementView } from '../view.ts'
import { isOff } from './nodes.ts'

type View = Pick<PlacementView, 'vms' | 'hosts'>

/** The members, sorted by id. */
export type Group = readonly Vm[]

const cache = new WeakMap<View['vms'], ReadonlyMap<string, Group>>()

/** The group of a guest or volume, including itself. It is empty if nothing has to stay with it. */
export function groupOf({ id }: Pick<Vm, 'id'>, { vms }: Pick<View, 'vms'>): Group {
  const groups = cache.get(vms) ?? findGroups([...vms.values()])
  cache.set(vms, groups)
  return groups.get(id) ?? []
}

/** A key for the network namespace that a replica shares with others; undefined if it shares none. */
export const namespaceOf = ({ replica }: Vm): string | undefined =>
  replica?.runtime?.networkOf === undefined ? undefined : `${replica.application}/${replica.runtime.networkOf}`

/** The group of each id: the connected components of the graph of mounts and shared namespaces. */
function findGroups(vms: readonly Vm[]): ReadonlyMap<string, Group> {
  const volumes = new Map(vms.filter(isVolume).map(vm => [vm.name, vm]))
  const groups = new Map<string, Vm[]>()
  const connect = (vm: Vm, partner: Vm | undefined): void => {
    if (partner === undefined || partner === vm) return
    const one = groups.get(vm.id) ?? [vm]
    const other = groups.get(partner.id) ?? [partner]
    if (one === other) return
    const [larger, smaller] = one.length > other.length ? [one, other] : [other, one]
    larger.push(...smaller)
    for (const { id } of [vm, partner, ...smaller]) groups.set(id, larger)
  }
  for (const vm of vms) for (const { name } of vm.volumes ?? []) connect(vm, volumes.get(resourceNameOf(name)))
  // A replica whose node has left never runs again, and must not keep its successors from getting a node.
  const sharing = vms.filter(vm => namespaceOf(vm) !== undefined && !isLost(vm))
  for (const members of Map.groupBy(sharing, namespaceOf).values()) for (const vm of members) connect(vm, members[0])
  for (const group of new Set(groups.values())) group.sort((one, other) => (one.id < other.id ? -1 : 1))
  return groups
}

/**
 * The container whose node the rest of the group follows. In order of preference, it is the container that was ordered
 * to move, the one that has just arrived, or one on the node of a volume.
 *
 * @returns undefined while no container has a node
 */
export function leaderOf(group: Group, view: View): Vm | undefined {
  const placed = group.filter(vm => isGuest(vm) && isPlaced(vm))
  const working = placed.filter(({ parent }) => !isOff(parent, view))
  const containers = working.length > 0 ? working : placed
  return (
    containers.find(vm => isMoving(vm) && !isFollowing(vm)) ??
    containers.find(({ parent }) => group.some(vm => isFollowing(vm) && movesTo(vm, parent))) ??
    containers.find(({ parent }) => group.some(vm => isVolume(vm) && vm.parent === parent)) ??
    containers[0]
  )
}

/** Whether a guest or volume decides where its group goes, or has no group. */
export const leads = (vm: Vm, view: View): boolean => (leaderOf(groupOf(vm, view), view) ?? vm).id === vm.id

/** The names of the leaders that these guests are following. To cancel a group's move, cancel that of its leader. */
export const leadersOf = (vms: readonly Vm[], view: View): readonly string[] =>
  vms.filter(isFollowing).flatMap(vm => leaderOf(groupOf(vm, view), view)?.name ?? [])

export const containersOf = (volume: Volume, view: Pick<PlacementView, 'vms'>): readonly Vm[] =>
  groupOf(volume, view).filter(({ volumes = [] }) => volumes.some(({ name }) => name === volume.volumeName))
