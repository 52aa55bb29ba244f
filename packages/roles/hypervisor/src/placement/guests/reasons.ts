/** Why a guest or volume is not as it was ordered: a code for decisions, and a text for users. Pure. */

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

/** The log stores only the text, and other releases recognise it too, so this must not be reworded. */
const MOVE_FAILED = 'it did not move'

/** The field `problem` after a move was given up. */
export const failedMoveText = (why: string): string => `${MOVE_FAILED}: ${why}`

export function storedReason ({ problem: text }: { readonly problem: string }): Reason {
  if (text === '') return NO_REASON
  return { code: text.startsWith(MOVE_FAILED) ? 'move-failed' : 'other', text }
}
