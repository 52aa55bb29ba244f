/**
 * The central decision of `placement`: from one guest's resource and the reports of the nodes to the next change of
 * that resource, which is called a revision. Pure.
 *
 * A revision gives a guest a node, records that its disks are complete or that it has ended, or begins, completes or
 * gives up a move. A guest that has disks gets another node only if that node has the same disks.
 *
 * `explainRevision` gives a revision its reason and the log entry that has caused it, for `hivemind why`.
 */

import {
  assignNode,
  beginMove,
  commandLineFor,
  completeDisks,
  completeMove,
  dropMove,
  hasDisks,
  isLost,
  isMoving,
  isValidDisk,
  type Moving,
  matchesInstallation,
  permits,
  volumeStateOf,
  wipeDisks
} from '@hivemind/contracts'
import type { WriteOptions } from '@hivemind/role'
import { factName, type GuestFact } from '../../shared/facts.ts'
import { mayRestartElsewhere } from '../../shared/fence.ts'
import { hasNode, type Vm, type VmChange } from '../../shared/vm.ts'
import { groupOf, leaderOf } from '../cluster/groups.ts'
import { keeperOf } from '../cluster/kept-disks.ts'
import { isOff } from '../cluster/nodes.ts'
import { isReplaceable } from '../cluster/replicas.ts'
import type { ClusterCapacity } from '../scheduler/rank.ts'
import type { Host, PlacementView } from '../view.ts'
import { DISKS_LOST, failedMoveText, NO_REASON, otherReason, type Reason, WAITS_TO_LEAVE } from './reasons.ts'

export type Revision = {
  readonly change: VmChange
  readonly reason: string
} /** It stays where it is. A `note` records a report or a problem. */ & (
  | { readonly type: 'note' | 'wipe' | 'drop-move'; readonly parent?: undefined }
  | { readonly type: 'begin-move'; readonly to: string; readonly parent?: undefined }
  /**
   * `parent` has it from now on: as the best node for new disks (`place`), as the node of its container (`install`), as
   * a node that has its disks already (`reassign`), or after a move.
   */
  | { readonly type: 'place' | 'install' | 'reassign' | 'complete-move'; readonly parent: string }
)

/** Whether a revision decides where the guest is or goes. */
export const affectsNode = ({ type }: Revision): boolean => type !== 'note' && type !== 'wipe'

/** The node that a revision gives or sends the guest to; empty for none. */
export const targetOf = (revision: Revision): string =>
  revision.type === 'begin-move' ? revision.to : (revision.parent ?? '')

export const giveUpMove = (reason: string): Revision => ({
  type: 'drop-move',
  change: { ...dropMove(), problem: failedMoveText(reason) },
  reason
})

/** @returns null when nothing is to be changed */
export function reviseVm(vm: Vm, { hosts }: Pick<PlacementView, 'hosts'>, capacity: ClusterCapacity): Revision | null {
  const host = hosts.get(vm.parent)
  if (host === undefined) return hasNode(vm) ? null : findNode(vm, [...hosts.values()], capacity)
  const elsewhere = restartElsewhere(vm, host, capacity)
  if (elsewhere !== null) return elsewhere
  const fact = host.reachable ? host.guests.get(factName(vm.id)) : undefined
  const state = volumeStateOf(vm)
  if (state.name === 'filling' && matchesInstallation(vm, fact))
    return { type: 'note', change: completeDisks(vm), reason: 'its disks are complete' }
  const asReplica = reviseReplica(vm, fact, host)
  if (asReplica !== null) return asReplica
  if (state.name === 'moving') return reviseMove(vm, state, fact, hosts.get(state.to))
  if (fact === undefined) return null // A guest without a report may still be running.
  if (vm.wanted === 'running' && vm.run > 0 && fact.ended === vm.run && fact.state === 'stopped')
    return { type: 'note', change: { wanted: 'stopped' }, reason: 'it shut itself down' }
  return host.isDraining && !isReplaceable(vm) ? evacuate(vm, fact, capacity) : null
}

/** Give a node to a guest that has none: the node with its disks, or the best node for a new installation. */
function findNode(vm: Vm, hosts: readonly Host[], capacity: ClusterCapacity): Revision | null {
  if (!hasDisks(vm) || keeperOf(vm, hosts) !== undefined) return null
  if (isLost(vm)) {
    // Any node could claim to have the disks of a replica, and would then get its secret.
    if (vm.type === 'replica') return null
    // All nodes see shared disks, and the node that has left may still write to them.
    if (isOnSharedStorage(vm, hosts)) return null
    const owner = hosts.find(({ guests }) => isValidDisk(vm, guests.get(factName(vm.id))))
    // If no node has the disks, wait: their node may come back, and a new installation would be empty.
    return owner === undefined
      ? null
      : { type: 'reassign', change: { problem: '', ...dropMove() }, parent: owner.id, reason: 'its disks are there' }
  }
  const [best] = capacity.rank(vm)
  return best === undefined || best.score === null
    ? noteRefusal(vm, () => capacity.explainRefusal(vm))
    : {
        type: 'place',
        change: { problem: '', ...dropMove(), ...assignNode(vm) },
        parent: best.id,
        reason: `${best.name}: ${best.reasons.join(', ')}`
      }
}

const isOnSharedStorage = ({ storage }: Vm, hosts: Iterable<Host>): boolean =>
  [...hosts].some(({ offer }) => offer?.storages[storage]?.shared === true)

/** Fail a guest over to another node, if its own node is certainly off and its disks are on a shared storage. */
function restartElsewhere(vm: Vm, { name, offer, fence, reachable }: Host, capacity: ClusterCapacity): Revision | null {
  const isShared = offer?.storages[vm.storage]?.shared === true
  if (reachable || fence?.isOff !== true || vm.wanted === 'stopped' || !mayRestartElsewhere(vm, isShared)) return null
  const best = capacity.rank(vm).find(({ score, id }) => score !== null && capacity.sharesStorage(id, vm.storage))
  if (best === undefined) return null
  return {
    type: 'reassign',
    change: { problem: '', ...dropMove() },
    parent: best.id,
    reason: `it starts on ${best.name}, because ${name} is off: ${fence.reason}`
  }
}

/**
 * Why a guest gets no node, or does not leave a drained one, if it is blocked at all. The reason changes with every
 * other guest, so it is computed on demand instead of being written to the log.
 */
export function whyBlocked(vm: Vm, { hosts }: Pick<PlacementView, 'hosts'>, capacity: ClusterCapacity): Reason {
  const host = hosts.get(vm.parent)
  if (!hasNode(vm) && hasDisks(vm)) {
    const keeper = keeperOf(vm, hosts.values())
    if (keeper !== undefined)
      return otherReason(`${keeper.name} keeps disks of it; to use them: ${commandLineFor('adopt', vm.name)}`)
    if (!isLost(vm)) {
      const isFound = capacity.rank(vm).some(({ score }) => score !== null)
      return isFound ? NO_REASON : otherReason(`no node can run it: ${capacity.explainRefusal(vm)}`)
    }
    if (!isOnSharedStorage(vm, hosts.values())) return DISKS_LOST
    return otherReason(
      'its node has left the cluster, and may still run it. If it is off, choose another one: ' +
        `hivemind resource change vm/${vm.name} --parent NODE`
    )
  }
  if (host?.reachable !== true || !host.isDraining || isMoving(vm)) return NO_REASON
  if (capacity.rank(vm).some(({ id, score }) => score !== null && id !== vm.parent)) return WAITS_TO_LEAVE
  return otherReason(`it cannot leave ${host.name}: ${capacity.explainRefusal(vm)}`)
}

/** Complete a move once both nodes report the same finished transfer, or give it up if it cannot succeed. */
function reviseMove(vm: Vm, move: Moving, fact: GuestFact | undefined, target: Host | undefined): Revision | null {
  // The move was ordered before the guest had a node.
  if (move.to === vm.parent) return { type: 'drop-move', change: dropMove(), reason: 'it is there already' }
  const other = target?.guests.get(factName(vm.id))
  if (target === undefined) return giveUpMove('the other node has left')
  // What an unreachable target has received is of no use, and the guest can continue where it is.
  if (!target.reachable) return giveUpMove(`${target.name} is unreachable`)
  // A follower continues its move, because a machine is not deleted once the first member of the group has arrived.
  if (target.isLeaving && !move.isFollower) return giveUpMove(`the machine ${target.name} is being deleted`)
  // Each node computes `exchanged` with `completedTransfer` in `hypervisor/guests/step.ts`.
  if (fact?.exchanged.endsWith(`-${move.number}`) === true && fact.exchanged === other?.exchanged)
    return {
      type: 'complete-move',
      change: { ...completeMove(vm), problem: '' },
      parent: move.to,
      reason: 'it has moved'
    }
  const refusal = [fact, other].find(one => one?.refused === move.number)
  return refusal === undefined ? null : giveUpMove(refusal.problem || 'it failed')
}

/** How many guests leave a drained node at the same time. */
const LEAVING_MAX = 2

export const isReadyToLeave = (vm: Vm, fact: GuestFact): boolean =>
  permits(vm, 'drain') && matchesInstallation(vm, fact) && fact.state === vm.wanted

/** Begin to move a guest off a drained node, once it is in its desired state and few others are leaving. */
function evacuate(vm: Vm, fact: GuestFact, capacity: ClusterCapacity): Revision | null {
  if (!isReadyToLeave(vm, fact) || capacity.leaving(vm.parent) >= LEAVING_MAX) return null
  const best = capacity.rank(vm).find(({ id, score }) => score !== null && id !== vm.parent)
  if (best === undefined) return null
  return { type: 'begin-move', to: best.id, change: beginMove(vm, best.id), reason: 'its node is drained' }
}

/**
 * The revisions that only replicas have.
 *
 * @returns null if the rules for all guests apply
 */
function reviseReplica(vm: Vm, fact: GuestFact | undefined, { isDraining }: Host): Revision | null {
  if (vm.type !== 'replica' || fact?.state !== 'stopped' || vm.run === 0) return null
  // The exit is recorded in the log, so that the result of a job outlives its node.
  if (vm.wanted === 'running' && fact.ended === vm.run) {
    const change: VmChange = { wanted: 'stopped', ready: false, ...(fact.exit && { exit: fact.exit }) }
    return { type: 'note', change, reason: 'it has ended' }
  }
  return isDraining && isReplaceable(vm) && vm.wanted === 'stopped' && hasDisks(vm)
    ? { type: 'wipe', change: wipeDisks(), reason: 'it is stopped, and its node is drained' }
    : null
}

const REFUSAL_LENGTH_MAX = 500

/** Record why a replica gets no node, because the deployer can only read that from the log. */
function noteRefusal(vm: Vm, explain: () => string): Revision | null {
  if (vm.type !== 'replica') return null
  const problem = `no node can run it: ${explain()}`.slice(0, REFUSAL_LENGTH_MAX)
  return isSameRefusal(problem, vm.problem) ? null : { type: 'note', change: { problem }, reason: problem }
}

const withoutNumbers = (text: string): string => text.replace(/; largest: [^)]*|;[ a-z:]*$|[\d.]+/g, '').slice(0, 300)

/** Compare two reasons without their numbers. Free space changes all the time, and must not cause a write each time. */
export function isSameRefusal(one: string, other: string): boolean {
  const first = withoutNumbers(one)
  const second = withoutNumbers(other)
  // Where a long reason was cut off depends on its numbers too.
  const areCut = Math.min(one.length, other.length) >= REFUSAL_LENGTH_MAX
  return areCut ? first.startsWith(second) || second.startsWith(first) : first === second
}

type View = Pick<PlacementView, 'vms' | 'hosts' | 'rows' | 'members'>

export function explainRevision(vm: Vm, revision: Revision, view: View): WriteOptions {
  const target = view.hosts.get(targetOf(revision))?.name
  return { cause: causeOf(vm, revision, view), reason: describeRevision(revision, target) }
}

function describeRevision({ type, reason }: Revision, target: string | undefined): string {
  switch (type) {
    case 'begin-move':
      return `${reason}, so it moves to ${target}`
    case 'complete-move':
      return `${reason} to ${target}`
    case 'place':
      return `it fits best on ${reason}`
    default:
      return reason
  }
}

/** @returns the log index of the cause, or undefined if the cause is a node's report, which is not in the log */
function causeOf(vm: Vm, { type, change, parent }: Revision, view: View): number | undefined {
  const lastOf = (id = ''): number | undefined => view.rows.get(id)?.changedIndex
  if (change.wanted === 'stopped') return undefined
  const leaves = type === 'begin-move' || (parent !== undefined && type !== 'complete-move' && hasNode(vm))
  if (leaves && isOff(vm.parent, view)) return lastOf(view.hosts.get(vm.parent)?.fence?.id)
  const leader = leaderOf(groupOf(vm, view), view)
  if ((leaves || type === 'install') && leader !== undefined && leader.id !== vm.id) return lastOf(leader.id)
  const isDrained = leaves || type === 'wipe'
  return (isDrained ? view.members.get(vm.parent)?.drainedIndex : undefined) ?? lastOf(vm.id)
}
