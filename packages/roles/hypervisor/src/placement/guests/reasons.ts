/** Why a guest or volume is not as it was ordered: a code for decisions, and a text for users. Pure. */
import { membershipOf } from '@hivemind/contracts'
import { hasNode, isReplica, isStandby, type Vm } from '../../shared/vm.ts'

export interface Reason {
  readonly code: 'none' | 'disks-lost' | 'waits-to-leave' | 'move-failed' | 'other'
  readonly text: string
}

export const NO_REASON: Reason = { code: 'none', text: '' }
export const DISKS_LOST: Reason = { code: 'disks-lost', text: 'its disks were on a node that has left the cluster' }
/** Guests leave a drained node a few at a time. */
export const WAITS_TO_LEAVE: Reason = { code: 'waits-to-leave', text: 'it waits to leave its node' }

/** A reason on which no decision depends. */
export const otherReason = (text: string): Reason => ({ code: 'other', text })

/** The field `problem` after a move was given up. */
export const failedMoveText = (why: string): string => `it did not move: ${why}`

/**
 * The state of a resource tells what its field `problem` is about. A replica without a node has the scheduler's
 * refusal there, the head of a restore its obstacle, and a standby its failed promotion. All others have a failed move.
 */
export function storedReason(vm: Vm): Reason {
  const { problem: text } = vm
  if (text === '') return NO_REASON
  const isOther = (isReplica(vm) && !hasNode(vm)) || membershipOf(vm)?.head !== undefined || isStandby(vm)
  return { code: isOther ? 'other' : 'move-failed', text }
}
