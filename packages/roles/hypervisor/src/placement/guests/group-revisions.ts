/**
 * Keeps containers and their volumes on one node. Pure.
 *
 * The leader of a group is revised like any guest, and the others follow it. They move at the same time, and the leader
 * arrives only when all are copied: until then, a failure leaves the whole group where it was.
 */
import { mayRestartElsewhere } from '../../shared/fence.ts'
import { hasNode, isGuest, isMoving, isVolume, type Vm } from '../../shared/vm.ts'
import { type Group, groupOf, isFollowing, isLost, isPlaced, leaderOf } from '../cluster/groups.ts'
import { keeperOf } from '../cluster/kept-disks.ts'
import { isOff } from '../cluster/nodes.ts'
import { isPendingJob } from '../cluster/replicas.ts'
import type { ClusterCapacity } from '../scheduler/rank.ts'
import type { PlacementView } from '../view.ts'
import { NOT_MOVED, nextInstallation, type Revision, reviseVm } from './revisions.ts'

type View = Pick<PlacementView, 'vms' | 'hosts'>

interface GroupContext {
  readonly group: Group
  readonly view: View
  /** What would happen to a member on its own. */
  readonly reviseAlone: (vm: Vm) => Revision | null
}

/** `reviseVm` for guests with and without a group. */
export function reviseWithGroup (vm: Vm, view: View, capacity: ClusterCapacity): Revision | null {
  const reviseAlone = (one: Vm): Revision | null => reviseVm(one, view, capacity)
  const group = groupOf(vm, view)
  if (group.length === 0 || isLost(vm)) return reviseAlone(vm)
  const leader = leaderOf(group, view)
  if (leader === undefined) {
    // Only one container is placed at first, because two could get different nodes.
    const first = group.find(one => isGuest(one) && one.installed)
    return hasNode(vm) || vm.id === first?.id ? reviseAlone(vm) : null
  }
  const context = { group, view, reviseAlone }
  if (vm.id === leader.id) return reviseLeader(vm, context)
  if (isPlaced(vm)) return reviseFollower(vm, leader, context)
  return isVolume(vm) ? installVolume(vm, leader, context) : reviseAlone(vm)
}

const hasArrived = (revision: Revision | null): boolean => revision?.change.moved !== undefined
const cancelMove = (reason: string): Revision => ({ change: { moveTo: '' }, reason })

/** Revise the leader. Its move is completed only when all other members are copied, and fails if one of them fails. */
function reviseLeader (vm: Vm, { group, view, reviseAlone }: GroupContext): Revision | null {
  if (isFollowing(vm)) return cancelMove('its group stays')
  const revision = reviseAlone(vm)
  if (revision?.change.moveTo && group.some(isPendingJob)) return null
  const others = group.filter(one => one.id !== vm.id && isPlaced(one))
  if (revision?.parent !== undefined && !hasArrived(revision))
    return others.every(one => canLeaveLostNode(one, view)) ? revision : null
  if (!isMoving(vm) || (revision !== null && !hasArrived(revision))) return revision
  const moves = others.filter(({ parent }) => parent !== vm.moveTo)
    .map(one => ({ name: one.name, next: one.moveTo === vm.moveTo ? reviseAlone(one) : null }))
  const failed = moves.find(({ next }) => next?.change.moveTo === '' && !hasArrived(next))
  if (failed === undefined) return moves.every(({ next }) => hasArrived(next)) ? revision : null
  const reason = `${failed.name}: ${failed.next?.reason}`
  return { change: { moveTo: '', problem: `${NOT_MOVED}: ${reason}` }, reason }
}

/** Revise any other member: it moves to where the leader is or is going, and arrives only after the leader. */
function reviseFollower (vm: Vm, leader: Vm, { view, reviseAlone }: GroupContext): Revision | null {
  const target = isFollowing(leader) ? leader.parent : leader.moveTo || leader.parent
  const reason = `it follows ${leader.name}`
  if (vm.parent !== target && !isMoving(leader) && isOff(vm.parent, view) && canLeaveLostNode(vm, view))
    return { change: { moveTo: '', problem: '' }, parent: target, reason }
  if (isMoving(vm) && (vm.moveTo !== target || vm.parent === target))
    return cancelMove(`it stays with ${leader.name}`)
  if (isMoving(vm)) {
    if (!isFollowing(vm)) return { change: { followed: vm.move }, reason }
    return leader.parent === target ? reviseAlone(vm) : null
  }
  if (vm.parent !== target) {
    const move = vm.move + 1
    return view.hosts.get(target)?.reachable === true
      ? { change: { moveTo: target, move, followed: move }, reason }
      : null
  }
  // Only the leader decides that the group leaves its node.
  const revision = reviseAlone(vm)
  return revision?.change.moveTo === undefined ? revision : null
}

function canLeaveLostNode (vm: Vm, { hosts }: View): boolean {
  const isShared = hosts.get(vm.parent)?.offer?.storages[vm.storage]?.shared === true
  return isVolume(vm) || vm.wanted === 'stopped' ? isShared : mayRestartElsewhere(vm, isShared)
}

/** A volume gets its disk when a container needs it. */
function installVolume (volume: Vm, leader: Vm, { group, view }: GroupContext): Revision | null {
  if (isMoving(leader) || !group.some(({ wanted }) => wanted === 'running')) return null
  // A node keeps data of this volume that the log does not know. A new, empty disk would hide that data.
  if (!hasNode(volume) && keeperOf(volume, view.hosts.values()) !== undefined) return null
  const { parent } = leader
  return {
    change: { ...nextInstallation({ ...volume, parent }), moveTo: '', problem: '' }, parent,
    reason: `${leader.name} needs it`
  }
}
