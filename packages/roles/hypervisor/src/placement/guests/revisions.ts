/**
 * The central decision of `placement`: from one guest's resource and the reports of the nodes to the next change of
 * that resource, which is called a revision. Pure.
 *
 * A revision gives a guest a node, records that its disks are complete or that it has ended, or begins, completes or
 * gives up a move. A guest that has disks gets another node only if that node has the same disks.
 *
 * `explainRevision` gives a revision its reason and the log entry that has caused it, for `hivemind why`.
 */

import type { WriteOptions } from '@hivemind/role'
import { factName, type GuestFact } from '../../shared/facts.ts'
import { mayRestartElsewhere } from '../../shared/fence.ts'
import { newStamp } from '../../shared/kept.ts'
import { hasNode, isMoving, type Vm, type VmFields } from '../../shared/vm.ts'
import { groupOf, leaderOf } from '../cluster/groups.ts'
import { keeperOf } from '../cluster/kept-disks.ts'
import { isOff } from '../cluster/nodes.ts'
import { isReplaceable } from '../cluster/replicas.ts'
import type { ClusterCapacity } from '../scheduler/rank.ts'
import type { Host, PlacementView } from '../view.ts'

export interface Revision {
  readonly change: Partial<VmFields>
  /** The node that has the guest from now on. */
  readonly parent?: string
  readonly reason: string
}

/** @returns null when nothing is to be changed */
export function reviseVm (vm: Vm, { hosts }: Pick<PlacementView, 'hosts'>, capacity: ClusterCapacity): Revision | null {
  const host = hosts.get(vm.parent)
  if (host === undefined) return hasNode(vm) ? null : findNode(vm, [...hosts.values()], capacity)
  const elsewhere = restartElsewhere(vm, host, capacity)
  if (elsewhere !== null) return elsewhere
  const fact = host.reachable ? host.guests.get(factName(vm.id)) : undefined
  if (vm.installed && !isMoving(vm) && fact?.install === vm.install && vm.made !== vm.install)
    return { change: { made: vm.install }, reason: 'its disks are complete' }
  const asReplica = reviseReplica(vm, fact, host)
  if (asReplica !== null) return asReplica
  if (isMoving(vm)) return reviseMove(vm, fact, hosts.get(vm.moveTo))
  if (fact === undefined) return null // A guest without a report may still be running.
  if (vm.wanted === 'running' && vm.run > 0 && fact.ended === vm.run && fact.state === 'stopped')
    return { change: { wanted: 'stopped' }, reason: 'it shut itself down' }
  return host.isDraining && !isReplaceable(vm) ? evacuate(vm, fact, capacity) : null
}

/** Give a node to a guest that has none: the node with its disks, or the best node for a new installation. */
function findNode (vm: Vm, hosts: readonly Host[], capacity: ClusterCapacity): Revision | null {
  if (!vm.installed || keeperOf(vm, hosts) !== undefined) return null
  if (wasGivenToNode(vm)) {
    // Any node could claim to have the disks of a replica, and would then get its secret.
    if (vm.type === 'replica') return null
    // All nodes see shared disks, and the node that has left may still write to them.
    if (isOnSharedStorage(vm, hosts)) return null
    const owner = hosts.find(({ guests }) => {
      const fact = guests.get(factName(vm.id))
      return fact?.install === vm.install && fact.origin === vm.moved
    })
    // If no node has the disks, wait: their node may come back, and a new installation would be empty.
    return owner === undefined
      ? null
      : { change: { problem: '', moveTo: '' }, parent: owner.id, reason: 'its disks are there' }
  }
  const [best] = capacity.rank(vm)
  return best === undefined || best.score === null
    ? noteRefusal(vm, () => capacity.explainRefusal(vm))
    : {
        change: { problem: '', moveTo: '', placed: vm.install },
        parent: best.id,
        reason: `${best.name}: ${best.reasons.join(', ')}`
      }
}

/** Whether a node was given the present installation, so that its disks may exist somewhere. */
const wasGivenToNode = ({ placed, install }: Vm): boolean => placed === install

const isOnSharedStorage = ({ storage }: Vm, hosts: Iterable<Host>): boolean =>
  [...hosts].some(({ offer }) => offer?.storages[storage]?.shared === true)

/** Fail a guest over to another node, if its own node is certainly off and its disks are on a shared storage. */
function restartElsewhere (
  vm: Vm,
  { name, offer, fence, reachable }: Host,
  capacity: ClusterCapacity
): Revision | null {
  const isShared = offer?.storages[vm.storage]?.shared === true
  if (reachable || fence?.isOff !== true || vm.wanted === 'stopped' || !mayRestartElsewhere(vm, isShared)) return null
  const best = capacity.rank(vm).find(({ score, id }) => score !== null && capacity.sharesStorage(id, vm.storage))
  if (best === undefined) return null
  return {
    change: { problem: '', moveTo: '' }, parent: best.id,
    reason: `it starts on ${best.name}, because ${name} is off: ${fence.reason}`
  }
}

/** Guests leave a drained node a few at a time. */
export const WAITS_TO_LEAVE = 'it waits to leave its node'

/**
 * Why a guest gets no node, or does not leave a drained one; empty if it is not blocked. The reason changes with every
 * other guest, so it is computed on demand instead of being written to the log.
 */
export function whyBlocked (vm: Vm, { hosts }: Pick<PlacementView, 'hosts'>, capacity: ClusterCapacity): string {
  const host = hosts.get(vm.parent)
  if (!hasNode(vm) && vm.installed) {
    const keeper = keeperOf(vm, hosts.values())
    if (keeper !== undefined) return `${keeper.name} keeps disks of it; to use them: hivemind vm adopt ${vm.name}`
    if (!wasGivenToNode(vm)) {
      const isFound = capacity.rank(vm).some(({ score }) => score !== null)
      return isFound ? '' : `no node can run it: ${capacity.explainRefusal(vm)}`
    }
    if (!isOnSharedStorage(vm, hosts.values())) return DISKS_LOST
    return 'its node has left the cluster, and may still run it. If it is off, choose another one: ' +
      `hivemind resource change vm/${vm.name} --parent NODE`
  }
  if (host?.reachable !== true || !host.isDraining || isMoving(vm)) return ''
  if (capacity.rank(vm).some(({ id, score }) => score !== null && id !== vm.parent)) return WAITS_TO_LEAVE
  return `it cannot leave ${host.name}: ${capacity.explainRefusal(vm)}`
}

export const DISKS_LOST = 'its disks were on a node that has left the cluster'

/** The prefix of `problem` after a move was given up. */
export const NOT_MOVED = 'it did not move'

/** Complete a move once both nodes report the same finished transfer, or give it up if it cannot succeed. */
function reviseMove (vm: Vm, fact: GuestFact | undefined, target: Host | undefined): Revision | null {
  const { move, moveTo } = vm
  // The move was ordered before the guest had a node.
  if (moveTo === vm.parent) return { change: { moveTo: '' }, reason: 'it is there already' }
  const other = target?.guests.get(factName(vm.id))
  const giveUp = (why: string): Revision => ({
    change: { moveTo: '', problem: `${NOT_MOVED}: ${why}` },
    reason: why
  })
  if (target === undefined) return giveUp('the other node has left')
  // What an unreachable target has received is of no use, and the guest can continue where it is.
  if (!target.reachable) return giveUp(`${target.name} is unreachable`)
  // A follower continues its move, because a machine is not deleted once the first member of the group has arrived.
  if (target.isLeaving && vm.followed !== move) return giveUp(`the machine ${target.name} is being deleted`)
  // Each node computes `exchanged` with `completedTransfer` in `hypervisor/guests/step.ts`.
  if (fact?.exchanged.endsWith(`-${move}`) === true && fact.exchanged === other?.exchanged)
    return {
      change: { moveTo: '', moved: move, made: vm.install, problem: '' },
      parent: moveTo,
      reason: 'it has moved'
    }
  const refusal = [fact, other].find(one => one?.refused === move)
  return refusal === undefined ? null : giveUp(refusal.problem || 'it failed')
}

/** How many guests leave a drained node at the same time. */
const LEAVING_MAX = 2

/** Begin to move a guest off a drained node, once it is in its desired state and few others are leaving. */
function evacuate (vm: Vm, { state, install }: GuestFact, capacity: ClusterCapacity): Revision | null {
  const isReady = vm.installed && install === vm.install && state === vm.wanted
  if (!isReady || capacity.leaving(vm.parent) >= LEAVING_MAX) return null
  const best = capacity.rank(vm).find(({ id, score }) => score !== null && id !== vm.parent)
  if (best === undefined) return null
  return { change: { moveTo: best.id, move: vm.move + 1 }, reason: 'its node is drained' }
}

/**
 * The revisions that only replicas have.
 *
 * @returns null if the rules for all guests apply
 */
function reviseReplica (vm: Vm, fact: GuestFact | undefined, { isDraining }: Host): Revision | null {
  if (vm.type !== 'replica' || fact?.state !== 'stopped' || vm.run === 0) return null
  // The exit is recorded in the log, so that the result of a job outlives its node.
  if (vm.wanted === 'running' && fact.ended === vm.run)
    return { change: { wanted: 'stopped', ready: false, ...fact.exit && { exit: fact.exit } }, reason: 'it has ended' }
  return isDraining && isReplaceable(vm) && vm.wanted === 'stopped' && vm.installed
    ? { change: { installed: false }, reason: 'it is stopped, and its node is drained' }
    : null
}

/** Record why a replica gets no node, because the deployer can only read that from the log. */
function noteRefusal (vm: Vm, explain: () => string): Revision | null {
  if (vm.type !== 'replica') return null
  const problem = `no node can run it: ${explain()}`.slice(0, 500)
  return isSameRefusal(problem, vm.problem) ? null : { change: { problem }, reason: problem }
}

const withoutNumbers = (text: string): string => text.replace(/[\d.]+/g, '').slice(0, 300)

/** Compare two reasons without their numbers. Free space changes all the time, and must not cause a write each time. */
export const isSameRefusal = (one: string, other: string): boolean => withoutNumbers(one) === withoutNumbers(other)

/** The fields that order a fresh installation, on the guest's present node or on the node that it will get. */
export function nextInstallation (vm: Pick<Vm, 'install' | 'parent' | 'placed'>): Partial<VmFields> {
  const install = vm.install + 1
  return { installed: true, install, placed: hasNode(vm) ? install : vm.placed, stamp: newStamp() }
}

type View = Pick<PlacementView, 'vms' | 'hosts' | 'rows' | 'members'>

export function explainRevision (vm: Vm, revision: Revision, view: View): WriteOptions {
  const { change: { placed, moved, moveTo }, parent, reason } = revision
  const target = view.hosts.get(parent ?? moveTo ?? '')?.name
  const text = moveTo ? `${reason}, so it moves to ${target}`
    : moved !== undefined ? `${reason} to ${target}`
    : placed !== undefined && reason.startsWith(`${target}:`) ? `it fits best on ${reason}` : reason
  return { cause: causeOf(vm, revision, view), reason: text }
}

/** @returns the log index of the cause, or undefined if the cause is a node's report, which is not in the log */
function causeOf (vm: Vm, { change, parent }: Revision, view: View): number | undefined {
  const lastOf = (id = ''): number | undefined => view.rows.get(id)?.changedIndex
  if (change.wanted === 'stopped') return undefined
  const leaves = Boolean(change.moveTo) || (parent !== undefined && change.moved === undefined && hasNode(vm))
  if (leaves && isOff(vm.parent, view)) return lastOf(view.hosts.get(vm.parent)?.fence?.id)
  const leader = leaderOf(groupOf(vm, view), view)
  const isInstalled = change.install !== undefined
  if ((leaves || isInstalled) && leader !== undefined && leader.id !== vm.id) return lastOf(leader.id)
  const isDrained = leaves || change.installed === false
  return (isDrained ? view.members.get(vm.parent)?.drainedIndex : undefined) ?? lastOf(vm.id)
}
