/**
 * Keeps containers and their volumes on one node. Pure.
 *
 * The leader of a group is revised like any guest, and the others follow it. They move at the same time, and the leader
 * arrives only when all are copied: until then, a failure leaves the whole group where it was.
 */

import {
  beginFollowing,
  destinationOf,
  dropMove,
  hasDisks,
  isFollowing,
  isLost,
  isMoving,
  isPlaced,
  joinMove,
  moveOf,
  movesTo,
  nextInstallation
} from '@hivemind/contracts'
import { mayRestartElsewhere } from '../../shared/fence.ts'
import { newStamp } from '../../shared/kept.ts'
import { hasNode, isGuest, isVolume, type Vm } from '../../shared/vm.ts'
import { type Group, groupOf, leaderOf } from '../cluster/groups.ts'
import { keeperOf } from '../cluster/kept-disks.ts'
import { isOff } from '../cluster/nodes.ts'
import { isPendingJob } from '../cluster/replicas.ts'
import type { ClusterCapacity } from '../scheduler/rank.ts'
import type { PlacementView } from '../view.ts'
import { affectsNode, giveUpMove, type Revision, reviseVm } from './revisions.ts'

type View = Pick<PlacementView, 'vms' | 'hosts'>

interface GroupContext {
  readonly group: Group
  readonly view: View
  /** What would happen to a member on its own. */
  readonly reviseAlone: (vm: Vm) => Revision | null
}

/** `reviseVm` for guests with and without a group. */
export function reviseWithGroup(vm: Vm, view: View, capacity: ClusterCapacity): Revision | null {
  const reviseAlone = (one: Vm): Revision | null => reviseVm(one, view, capacity)
  const group = groupOf(vm, view)
  if (group.length === 0 || isLost(vm)) return reviseAlone(vm)
  const leader = leaderOf(group, view)
  if (leader === undefined) {
    // Only one container is placed at first, because two could get different nodes.
    const first = group.find(one => isGuest(one) && hasDisks(one))
    return hasNode(vm) || vm.id === first?.id ? reviseAlone(vm) : null
  }
  const context = { group, view, reviseAlone }
  if (vm.id === leader.id) return reviseLeader(vm, context)
  if (isPlaced(vm)) return reviseFollower(vm, leader, context)
  return isVolume(vm) ? installVolume(vm, leader, context) : reviseAlone(vm)
}

const hasArrived = (revision: Revision | null): boolean => revision?.type === 'complete-move'
const cancelMove = (reason: string): Revision => ({ type: 'drop-move', change: dropMove(), reason })

/** Revise the leader. Its move is completed only when all other members are copied, and fails if one of them fails. */
function reviseLeader(vm: Vm, { group, view, reviseAlone }: GroupContext): Revision | null {
  if (isFollowing(vm)) return cancelMove('its group stays')
  const revision = reviseAlone(vm)
  if (revision?.type === 'begin-move' && group.some(isPendingJob)) return null
  const others = group.filter(one => one.id !== vm.id && isPlaced(one))
  if (revision?.type === 'reassign') return others.every(one => canLeaveLostNode(one, view)) ? revision : null
  const move = moveOf(vm)
  if (move === undefined || (revision !== null && !hasArrived(revision))) return revision
  const moves = others
    .filter(({ parent }) => parent !== move.to)
    .map(one => ({ name: one.name, next: movesTo(one, move.to) ? reviseAlone(one) : null }))
  const failed = moves.find(({ next }) => next?.type === 'drop-move' || next?.type === 'reassign')
  if (failed === undefined) return moves.every(({ next }) => hasArrived(next)) ? revision : null
  return giveUpMove(`${failed.name}: ${failed.next?.reason}`)
}

/** Revise any other member: it moves to where the leader is or is going, and arrives only after the leader. */
function reviseFollower(vm: Vm, leader: Vm, { view, reviseAlone }: GroupContext): Revision | null {
  const target = isFollowing(leader) ? leader.parent : destinationOf(leader)
  const reason = `it follows ${leader.name}`
  if (vm.parent !== target && !isMoving(leader) && isOff(vm.parent, view) && canLeaveLostNode(vm, view))
    return { type: 'reassign', change: { ...dropMove(), problem: '' }, parent: target, reason }
  const move = moveOf(vm)
  if (move !== undefined) {
    if (move.to !== target || vm.parent === target) return cancelMove(`it stays with ${leader.name}`)
    if (!move.isFollower) return { type: 'note', change: joinMove(move), reason }
    return leader.parent === target ? reviseAlone(vm) : null
  }
  if (vm.parent !== target) {
    return view.hosts.get(target)?.reachable === true
      ? { type: 'begin-move', to: target, change: beginFollowing(vm, target), reason }
      : null
  }
  // Only the leader decides that the group leaves its node.
  const revision = reviseAlone(vm)
  return revision !== null && affectsNode(revision) ? null : revision
}

function canLeaveLostNode(vm: Vm, { hosts }: View): boolean {
  const isShared = hosts.get(vm.parent)?.offer?.storages[vm.storage]?.shared === true
  return isVolume(vm) || vm.wanted === 'stopped' ? isShared : mayRestartElsewhere(vm, isShared)
}

/** A volume gets its disk when a container needs it. */
function installVolume(volume: Vm, leader: Vm, { group, view }: GroupContext): Revision | null {
  if (isMoving(leader) || !group.some(({ wanted }) => wanted === 'running')) return null
  // A node keeps data of this volume that the log does not know. A new, empty disk would hide that data.
  if (!hasNode(volume) && keeperOf(volume, view.hosts.values()) !== undefined) return null
  const { parent } = leader
  return {
    type: 'install',
    change: { ...nextInstallation({ ...volume, parent }, newStamp()), ...dropMove(), problem: '' },
    parent,
    reason: `${leader.name} needs it`
  }
}
