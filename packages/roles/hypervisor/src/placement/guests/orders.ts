/**
 * The orders that users give to a guest: start, stop, reboot, provision and migrate. Pure.
 *
 * An order only changes the desired state in the guest's resource, and the guest's node then acts on that. Repeating an
 * order changes nothing, except for `reboot` and `provision`.
 */

import {
  beginMove,
  beginsMove,
  destinationOf,
  dropMove,
  expectPermitted,
  hasDisks,
  isMoving,
  isSuspended,
  nextInstallation,
  onlyMoves,
  reasonsAgainst,
  refusalText,
  revokeSuspension,
  unassignNode,
  wasGivenToNode,
  wipeDisks
} from '@hivemind/contracts'
import { notFound, parseSelector, selects } from '@hivemind/role'
import { hasFeature } from '../../shared/facts.ts'
import { newStamp } from '../../shared/kept.ts'
import { BEST, PROCESSOR_NAMES, processorFeature } from '../../shared/processors.ts'
import {
  declared,
  isJob,
  isQemuMachine,
  isVolume,
  mayBeginElsewhere,
  QEMU_DRIVER,
  type Vm,
  type VmChange,
  withChange
} from '../../shared/vm.ts'
import { isOff } from '../cluster/nodes.ts'
import { expectNoReplica, isReplaceable, tiedPathsOf } from '../cluster/replicas.ts'
import { machineRefusals } from '../scheduler/feasibility.ts'
import type { ClusterCapacity } from '../scheduler/rank.ts'
import type { PlacementView } from '../view.ts'
import { failedMoveText, storedReason } from './reasons.ts'

/** Returns the fields to change, or throws if the state of the guest does not allow the order. */
export type Order = (vm: Vm) => VmChange

/**
 * A stopped guest keeps its node but reserves no memory there, so a start checks that it still fits.
 *
 * @param capacity - each guest that starts is added to it
 */
export const start = (capacity: ClusterCapacity): Order => {
  const counted = new Set<string>()
  return (vm): VmChange => {
    if (isVolume(vm)) throw new Error(`${vm.name} is a volume, which only containers use. Nothing was changed`)
    const { id, name, parent, wanted, run, memoryMiB } = vm
    if (wanted === 'running') return {}
    const free = capacity.freeMemoryMiB(parent)
    if (free !== null && !counted.has(id)) {
      if (free < memoryMiB)
        throw new Error(
          `the node of ${name} has ${Math.max(0, free)} MiB of memory left, but the guest needs ${memoryMiB}. Move ` +
            `it first: hivemind vm migrate ${name}. Nothing was changed`
        )
      capacity.add(parent, { ...vm, wanted: 'running' })
      counted.add(id)
    }
    const installation = hasDisks(vm) ? {} : nextInstallation(vm, newStamp())
    return { wanted: 'running', run: run + 1, force: false, problem: '', ...installation }
  }
}

/** Stop a guest at once, without asking it to shut down. */
export const stop: Order = (vm): VmChange => ({
  ...(vm.wanted === 'stopped' && vm.force ? {} : { wanted: 'stopped', force: true, problem: '' }),
  ...(isSuspended(vm) && revokeSuspension())
})

export const shutdown: Order = (vm): VmChange => ({
  ...(vm.wanted === 'stopped' ? {} : { wanted: 'stopped', force: false, problem: '' }),
  ...(isSuspended(vm) && revokeSuspension())
})

export const reboot: Order = ({ name, wanted, run }): VmChange => {
  if (wanted === 'stopped') throw new Error(`${name} is stopped; start it with: hivemind vm start ${name}`)
  return { run: run + 1, problem: '' }
}

/** Reinstall a guest. A running guest is restarted, and a move is cancelled, since the old data is not needed. */
export const provision: Order = (vm): VmChange => ({
  ...nextInstallation(vm, newStamp()),
  problem: '',
  ...(vm.wanted === 'running' ? { run: vm.run + 1 } : {}),
  ...(isMoving(vm) && dropMove())
})

/** The same, on another node if its own is certainly off. */
export const provisionAnywhere =
  (view: Pick<PlacementView, 'hosts'>): Order =>
  (vm): VmChange => ({ ...provision(vm), ...(mayBeginElsewhere(vm) && isOff(vm.parent, view) && unassignNode()) })

/** The node of a guest after an order: none if the order has taken its installation away from that node. */
export const parentAfter = (vm: Vm, change: VmChange): string =>
  wasGivenToNode(withChange(vm, change)) || !('placed' in change) ? vm.parent : ''

/** Wipe the disks of a stopped guest. */
export const deprovision: Order = ({ name, wanted }): VmChange => {
  if (wanted === 'running') throw new Error(`${name} is running; shut it down first: hivemind vm shutdown ${name}`)
  return { ...wipeDisks(), problem: '' }
}

/** @param to - name or id of a node; by default the best one */
export const migrate =
  (to: string | undefined, { hosts }: PlacementView, capacity: ClusterCapacity): Order =>
  (vm): VmChange => {
    const reasons = reasonsAgainst(vm, 'move') // `checkOrder` refuses for the remaining ones.
    if (reasons.includes('no-node')) throw new Error(refusalText(vm, 'no-node'))
    if (reasons.includes('moving')) {
      const next = destinationOf(vm)
      if (to === undefined || isNode(hosts, next, to)) return {}
      throw new Error(`${vm.name} moves already, to ${hosts.get(next)?.name ?? next}`)
    }
    if (to !== undefined && isNode(hosts, vm.parent, to)) return {}
    const nodes = capacity.rank(vm).filter(({ id }) => id !== vm.parent)
    const target =
      to === undefined
        ? nodes.find(({ score }) => score !== null)
        : nodes.find(({ id, name }) => id === to || name === to)
    if (target === undefined)
      throw to === undefined
        ? new Error(`no other node can run ${vm.name}: ${capacity.explainRefusal(vm)}`)
        : notFound(
            `there is no node "${to}" with the role hypervisor; these have it: ${nodes.map(({ name }) => name).join(', ')}`
          )
    if (target.score === null) throw new Error(`${target.name} cannot run ${vm.name}: ${target.reasons.join(', ')}`)
    return { ...beginMove(vm, target.id), problem: '' }
  }

/**
 * Cancel a move, or clear the problem of a failed one. A drained node would begin the next move at once. So there the
 * cancellation is recorded as a failure, which delays the next move until a minute after this one began.
 */
export const cancelMove =
  ({ hosts }: Pick<PlacementView, 'hosts'>): Order =>
  (vm): VmChange => {
    if (!isMoving(vm)) return storedReason(vm).code === 'move-failed' ? { problem: '' } : {}
    const isDrained = hosts.get(vm.parent)?.isDraining === true
    return { ...dropMove(), problem: isDrained ? failedMoveText('somebody cancelled it') : '' }
  }

const isNode = (hosts: PlacementView['hosts'], id: string, text: string): boolean =>
  id === text || hosts.get(id)?.name === text

/** The best processor that is offered by all nodes to which the guest might move; empty if there is none. */
function commonProcessorOf({ nodeTags, parent }: Vm, hosts: PlacementView['hosts']): string {
  const selector = nodeTags === '' ? null : parseSelector(nodeTags)
  if (hosts.get(parent)?.offer === null) return '' // Nothing is known of its own node.
  const possible = [...hosts.values()].filter(
    ({ id, offer, tags }) =>
      offer?.drivers.includes(QEMU_DRIVER) === true && (id === parent || selector === null || selects(selector, tags))
  )
  if (possible.length === 0) return ''
  return PROCESSOR_NAMES.find(name => possible.every(host => hasFeature(host.offer, processorFeature(name)))) ?? ''
}

/** Extend an order so that a start also chooses the machine's processor, which it keeps until its next start. */
export const withProcessor =
  (order: Order, { hosts }: Pick<PlacementView, 'hosts'>): Order =>
  (vm): VmChange => {
    const change = order(vm)
    if (change.run === undefined || vm.type !== 'machine' || !isQemuMachine(vm)) return change
    const commonProcessor = (vm.processor ?? BEST) === BEST ? commonProcessorOf(vm, hosts) : ''
    const host = hosts.get(vm.parent)
    const refusals = host === undefined ? [] : machineRefusals(declared({ ...vm, commonProcessor }), host)
    if (refusals.length > 0)
      throw new Error(
        `${host?.name} cannot start ${vm.name}: ${refusals.join(', ')}. Change the guest, or move it ` +
          `first: hivemind vm migrate ${vm.name}. Nothing was changed`
      )
    return commonProcessor === (vm.commonProcessor ?? '') ? change : { ...change, commonProcessor }
  }

/** @throws unless users may give this order. Of the replicas, they may only move those in a group, and stop jobs */
export function checkOrder(vm: Vm, change: VmChange): void {
  expectPermitted(vm, beginsMove(change) ? 'move' : 'order')
  if (isJob(vm) && change.wanted === 'stopped') return // Nothing else ends a job that hangs.
  const { problem: _problem, task: _task, ...effect } = change
  if (isReplaceable(vm) || tiedPathsOf(vm).length > 0 || !onlyMoves(effect)) expectNoReplica(vm)
}

/** The reason that the log records for an order; undefined if the changed fields say enough. */
export function orderText(change: VmChange): string | undefined {
  if (beginsMove(change)) return 'it is to move'
  return change.wanted && `it is to be ${change.wanted}`
}
