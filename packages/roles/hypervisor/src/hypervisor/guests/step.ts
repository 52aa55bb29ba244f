/**
 * Chooses the next step for a guest, from its resource in the log and its state on this node. Pure.
 *
 * The log says which node has a guest (`parent`), and to which node it moves. Only the parent lets it run.
 * Orders are counters: `install`, `run` and `move` rise with each installation, start and move, and the node acts when
 * its own number differs. A step can be interrupted at any moment. The next step follows from the state that is
 * observed then, so nothing else has to remember what was begun.
 */

import {
  hasArrivedBy,
  hasDisks,
  isCopyForMove,
  isObsoleteDisk,
  matchesInstallation,
  moveLabelOf,
  moveOf,
  movesTo,
  wasCompleted
} from '@hivemind/contracts'
import type { GuestFact, MoveFact } from '../../shared/facts.ts'
import { hasNode, isServiceReplica, isStandby, type Vm } from '../../shared/vm.ts'
import type { Process } from '../driver.ts'

/** The observed state of a guest on this node. */
export interface LocalGuest extends Omit<Process, 'problem' | 'program'> {
  /** Number of the installation whose disks are complete here; 0 for none. */
  readonly install: number
  /**
   * Whether the guest has files that this node made, complete or not. Another node may have some in the same directory.
   */
  readonly hasFiles: boolean
  /** Number of the move that brought the files here, as `moved` was when they were made. */
  readonly origin: number
  /** How that move copied them: `live` from a running guest, `files` from one that was stopped. */
  readonly copy: '' | 'live' | 'files'
}

/** What else the decision depends on. */
export interface StepContext {
  /** Id of this node. */
  readonly self: string
  /** Whether the driver moves running guests. Others are stopped first. */
  readonly isLive: boolean
  /** Whether both nodes use the same disks, so that none are copied or deleted. */
  readonly isShared: boolean
  /**
   * Whether this node knows that it still has the guest. After a power cut, another one may have it on the same disks.
   */
  readonly isCurrent: boolean
  /** What the other node of the move said last; null for nothing about this move. */
  readonly peer: MoveFact | null
  /** Number of the last move that this node has given up. */
  readonly refused: number
  /** Whether it has to shut down for a moment, so that one of its disks can grow or be converted. */
  readonly mustUnmount?: boolean
}

export type Action =
  /** Do nothing until something changes. */
  | 'rest'
  /** Make disks from the image, or delete them. */
  | 'provision'
  | 'deprovision'
  | 'start'
  | 'reboot'
  | 'shutdown'
  | 'stop'
  /** Resume a guest that is `held`. */
  | 'resume'
  /** Send a running guest; prepare for one; fetch the files of one that is stopped. */
  | 'send'
  | 'receive'
  | 'fetch'
  /** Remember that a guest was completely received. */
  | 'accept'
  /** Give up a move, because the target's copy is out of date or cannot be made. */
  | 'refuse'

export interface Step {
  readonly action: Action
  readonly state: GuestFact['state']
}

const step = (action: Action, state: GuestFact['state']): Step => ({ action, state })

const USES_DISKS: ReadonlySet<Action> = new Set<Action>(['provision', 'deprovision', 'start'])

export function nextStep(vm: Vm, local: LocalGuest, context: StepContext): Step {
  if (vm.parent === context.self) {
    const next = stepOnOwnNode(vm, local, context)
    // Until this node knows that it still has the guest, another node may be using the same disks.
    return context.isCurrent || !USES_DISKS.has(next.action) ? next : step('rest', 'stopped')
  }
  if (movesTo(vm, context.self)) return stepOnMoveTarget(vm, local, context)
  return stepOnOtherNode(vm, local, context)
}

function stepOnOwnNode(vm: Vm, local: LocalGuest, context: StepContext): Step {
  const { isLive, isShared, peer, refused, mustUnmount = false } = context
  const { process } = local
  const move = moveOf(vm)
  const isInstalled = matchesInstallation(vm, local)
  if (!hasDisks(vm)) {
    if (process !== 'none') return step('stop', 'stopping')
    return local.hasFiles ? step('deprovision', 'wiping') : step('rest', 'stopped')
  }
  if (move !== undefined && refused !== move.number) {
    // What was completely sent is never sent again: the log may already say that the other node has it.
    const targetListensAgain = process === 'held' && local.move === move.number && peer?.ports !== undefined
    if (targetListensAgain || (process !== 'held' && peer?.complete === true)) return step('refuse', 'migrating')
  }
  if (process === 'held' || process === 'sending' || process === 'incoming') {
    if (local.move === move?.number)
      return step(process === 'sending' && peer?.ports !== undefined ? 'send' : 'rest', 'migrating')
    // The guest has arrived here, or its move was given up. What was received for an abandoned move is incomplete or
    // out of date, and must not run.
    const isNewest = process !== 'incoming' && (local.copy !== 'live' || hasArrivedBy(vm, local.move))
    return vm.wanted === 'running' && isNewest ? step('resume', 'starting') : step('stop', 'stopping')
  }
  if (process === 'running') {
    if (vm.wanted === 'stopped') return step(vm.force ? 'stop' : 'shutdown', 'stopping')
    // A new installation comes before the move, so that no disks are sent that are about to be deleted.
    if (move !== undefined && !isInstalled) return step('reboot', 'restarting')
    if (move !== undefined && !isLive) return step('shutdown', 'migrating')
    if (move !== undefined)
      return step(peer?.ports === undefined || refused === move.number ? 'rest' : 'send', 'migrating')
    return vm.run === local.run && !mustUnmount ? step('rest', 'running') : step('reboot', 'restarting')
  }
  if (!isInstalled) {
    if (lacksDisks(vm, local)) return step(move !== undefined && refused !== move.number ? 'refuse' : 'rest', 'stopped')
    // The log may already say that the other node has the guest, and that node may be installing it afresh on the same
    // disks.
    if (move !== undefined && isShared) return step(refused === move.number ? 'rest' : 'refuse', 'migrating')
    return step('provision', 'installing')
  }
  if (move !== undefined) return step('rest', 'migrating') // The other node fetches the files.
  return vm.wanted === 'running' && local.ended !== vm.run ? step('start', 'starting') : step('rest', 'stopped')
}

/**
 * Whether the guest's disks were made once, and are missing. They are not made again, because empty disks would hide
 * the loss. A replica is exempt because it needs none of its files, and a standby because it fetches them again.
 */
export const lacksDisks = (vm: Vm, { install }: Pick<LocalGuest, 'install'>): boolean =>
  !isServiceReplica(vm) && !isStandby(vm) && hasDisks(vm) && wasCompleted(vm) && !matchesInstallation(vm, { install })

function stepOnMoveTarget(vm: Vm, local: LocalGuest, { isShared, peer }: StepContext): Step {
  // The log may already say that the guest is here, so what was completely received stays.
  if (hasAccepted(vm, local) || peer?.source === undefined) return step('rest', 'migrating')
  const isForThisMove = local.move === moveLabelOf(vm)
  if (peer.source === 'running') {
    if (isForThisMove && local.process === 'held') return step('accept', 'migrating')
    return step(isForThisMove && local.process === 'incoming' ? 'rest' : 'receive', 'migrating')
  }
  if (local.process !== 'none') return step('stop', 'migrating')
  return step(hasFetched(vm, local, isShared) ? 'rest' : 'fetch', 'migrating')
}

function stepOnOtherNode(vm: Vm, local: LocalGuest, { isShared }: StepContext): Step {
  // The guest has no node: that was removed from the cluster, or `placement` has yet to find it. Delete nothing,
  // because even an old copy may be all that is left.
  if (!hasNode(vm)) return step('rest', local.process === 'running' ? 'running' : 'stopped')
  if (local.process !== 'none') return step('stop', 'stopping')
  const isUseless = isObsoleteDisk(vm, local)
  return local.hasFiles && isUseless && !isShared ? step('deprovision', 'wiping') : step('rest', 'stopped')
}

/** Whether this node has the disks of a guest that was sent while it ran. Its memory is lost if the node restarts. */
const hasAccepted = (vm: Vm, local: LocalGuest): boolean => local.copy === 'live' && isCopyForMove(vm, local)

/** A shared storage must show the installation too, because two nodes may have different files under its name. */
const hasFetched = (vm: Vm, local: LocalGuest, isShared: boolean): boolean =>
  isShared ? matchesInstallation(vm, local) : local.copy === 'files' && isCopyForMove(vm, local)

/**
 * What this node has sent or received completely, and how; empty for nothing. The guest moves when both nodes say the
 * same. The connection may break when the next node has everything and the present one does not know it: then the guest
 * goes on here, and what was received is out of date. So a guest that was received while it ran does not count when the
 * present node offers the files of a stopped one.
 */
export function completedTransfer(vm: Vm, local: LocalGuest, { self, isShared, peer }: StepContext): string {
  const move = moveOf(vm)
  if (move === undefined || move.to === vm.parent) return ''
  if (vm.parent === self) {
    if (!matchesInstallation(vm, local)) return ''
    if (local.process === 'held' && local.move === move.number) return `live-${move.number}`
    return local.process === 'none' ? `files-${move.number}` : ''
  }
  if (move.to !== self) return ''
  if (hasAccepted(vm, local)) return `live-${move.number}`
  const isComplete = local.process === 'none' && hasFetched(vm, local, isShared)
  return isComplete && peer?.source === 'files' ? `files-${move.number}` : ''
}

/** What this node tells the other one of a move. @param ports - where the guest can be sent, if it listens */
export function moveFactOf(
  vm: Vm,
  local: LocalGuest,
  { self, isLive }: StepContext,
  ports: Readonly<Record<string, number>>
): MoveFact | null {
  const move = moveOf(vm)?.number
  if (move === undefined) return null
  if (vm.parent === self) {
    if (local.process === 'none') return matchesInstallation(vm, local) ? { move, source: 'files' } : { move }
    return isLive ? { move, source: 'running' } : { move }
  }
  if (hasAccepted(vm, local)) return { move, complete: true }
  const isListening = local.process === 'incoming' && local.move === move && Object.keys(ports).length > 0
  return isListening ? { move, ports } : { move }
}
