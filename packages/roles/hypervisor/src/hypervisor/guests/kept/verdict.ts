/**
 * Whether the log may give orders for the disks that a node has of a guest. Pure.
 *
 * `step.ts` deletes disks by numbers: those of an earlier installation, or of an earlier move. That is right only while
 * the log goes forward. After a restore or a recovery it may be older than the disks, and gives out the same numbers
 * again. So disks belong to the log in which they were last seen. Another log gets them only if it describes exactly
 * these disks on this node, which is what an adoption writes.
 */

import {
  hasDisks,
  identityOfDisks,
  isOfLaterInstallation,
  isOfLaterMove,
  isValidDisk,
  matchesInstallation
} from '@hivemind/contracts'
import { hasNode, type Vm } from '../../../shared/vm.ts'
import type { Log } from '../services.ts'

export interface Disks extends Pick<Vm, 'driver' | 'storage'> {
  /** Number of the installation that is complete; 0 for none. */
  readonly install: number
  /** Number of the move that brought the disks. */
  readonly origin: number
  readonly isShared: boolean
  /** Whether this node used them last. Only shared ones can have another holder. */
  readonly isHolder: boolean
  /** Whether this node may have used the disks last, under an id that it did not record: see `predatesDiskClaims`. */
  readonly mayBeHolder?: boolean
}

/** What is remembered of the log that disks belong to. */
export interface Binding {
  /** The result of `bindingName`; empty if the disks belong to no log. */
  readonly log: string
  /** The version of the guest's resource. */
  readonly version: number
  /** The stamp of the installation; empty if it has none. */
  readonly stamp: string
  /** Whether the resource said that the guest has disks, or gets them. */
  readonly isInstalled: boolean
  /** Names of the disks that the guest has used. */
  readonly disks: readonly string[]
}

export type Verdict =
  /** Follow the log, and record that the disks belong to it. */
  | { readonly action: 'bind' }
  /** Follow the log without recording it. It orders nothing that harms the disks. */
  | { readonly action: 'use' }
  /** Another node may still be making the disks, for another log. */
  | { readonly action: 'wait' }
  /** Keep the disks unchanged. With `unbind`, they stay kept even when the numbers of this log have caught up. */
  | { readonly action: 'keep' | 'unbind'; readonly why: string }

/** The name includes the node's id, which changes when it joins again. Shared disks belong to no node, and omit it. */
export const logName = ({ cluster, lineage, self }: Log, isShared: boolean): string =>
  `${cluster} ${lineage} ${isShared ? '' : self} `

/** An adoption starts a new binding too, so that it gives no orders for copies of the disks on other nodes. */
export const bindingName = (log: Log, isShared: boolean, vm: Vm): string =>
  `${logName(log, isShared)}${identityOfDisks(vm).adoption}`

/** @param binding - null for disks of release 0.1.1 */
export function judgeDisks(vm: Vm, version: number, disks: Disks, binding: Binding | null, log: Log): Verdict {
  const isParent = vm.parent === log.self
  const isOtherLog = binding?.log !== bindingName(log, disks.isShared, vm)
  if (disks.install === 0)
    return { action: isParent && !disks.isHolder && isOtherLog && binding?.isInstalled === true ? 'wait' : 'bind' }
  if (!disks.isHolder && !isParent && !(disks.mayBeHolder === true && !hasNode(vm))) return { action: 'use' }
  const why = differenceOf(vm, disks, binding, log)
  if (binding === null || isOtherLog)
    return why === null ? { action: isParent ? 'bind' : 'use' } : { action: 'keep', why }
  if (version >= binding.version && !contradicts(vm, disks, log.self)) return { action: 'bind' }
  // The log is behind the disks: it was rolled back without a recovery, or this node has not read all of it yet.
  if (!disks.isHolder) return { action: 'keep', why: USED_ELSEWHERE }
  if (log.hasCaughtUp) return { action: 'unbind', why: why ?? OLDER }
  return why === null ? { action: 'use' } : { action: 'keep', why }
}

const OLDER = 'the log is older than they are'
const USED_ELSEWHERE = 'another node has used them last'

/** Whether no sequence of orders could have led from these disks to that resource. */
function contradicts(vm: Vm, disks: Disks, self: string): boolean {
  if (isOfLaterInstallation(vm, disks)) return true
  if (disks.isShared) return false
  return isOfLaterMove(vm, disks) || (isValidDisk(vm, disks) && vm.parent !== self && hasNode(vm))
}

/** @returns null if the resource describes these disks, on this node or on none yet */
function differenceOf(vm: Vm, disks: Disks, binding: Binding | null, { self, lineage }: Log): string | null {
  const { stamp, adoption } = identityOfDisks(vm)
  if (isOfLaterInstallation(vm, disks)) return OLDER
  if (!hasDisks(vm)) return 'the log says that the guest has no disks'
  const isOtherStamp = stamp !== '' && binding !== null && binding.stamp !== '' && binding.stamp !== stamp
  if (!matchesInstallation(vm, disks) || isOtherStamp || disks.driver !== vm.driver || disks.storage !== vm.storage)
    return 'the log knows another installation'
  if (vm.parent !== self && hasNode(vm)) return 'the log has the guest on another node'
  if (binding?.disks.some(name => !vm.disks.some(disk => disk.name === name)) === true) return OLDER
  if (!disks.isShared) return isValidDisk(vm, disks) ? null : 'the log knows another copy of them'
  // `placement` never chooses the next node for shared disks by itself.
  if (!hasNode(vm)) return 'the log has the guest on no node'
  return disks.isHolder || binding === null || adoption.startsWith(`${lineage}/`) ? null : USED_ELSEWHERE
}

/** What to remember after the verdict `bind`. */
export function bind(vm: Vm, version: number, disks: Disks, before: Binding | null, log: Log): Binding {
  // While another installation is only ordered, the disks are still those of the last one.
  const isPresent = matchesInstallation(vm, disks) || disks.install === 0
  const stamp = isPresent ? identityOfDisks(vm).stamp : (before?.stamp ?? '')
  return {
    log: bindingName(log, disks.isShared, vm),
    version,
    stamp,
    isInstalled: hasDisks(vm),
    disks: vm.disks.map(({ name }) => name)
  }
}
