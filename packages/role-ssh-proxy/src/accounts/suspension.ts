/**
 * Decides which users to suspend, and whom to let in again, from what they have moved on all nodes.
 *
 * Pure. A suspension is apart from what a person decided: it never lets in somebody whom a person disabled.
 */
import type { UserDefinition } from '@hivemind/contracts'
import { isAdmitted } from '../shared/admission.ts'
import { expiryTime } from '../shared/expiry.ts'
import type { DailyBytes } from '../shared/quota.ts'
import type { User } from '../shared/user.ts'

/** @param isComplete - whether the usage of all nodes is known: half of it is enough to suspend, but not to admit */
export function suspensionChange (
  user: User, usage: DailyBytes, isComplete: boolean, now: number
): Pick<UserDefinition, 'suspended' | 'suspendedUntil'> | null {
  const admission = isAdmitted(user, usage, now)
  const isSuspended = user.suspended !== ''
  const hasEnded = expiryTime(user.suspendedUntil) <= now
  if (!admission.admitted) {
    // What a person decides needs no entry of ours, and a suspension goes on as it is.
    if (admission.cause === 'person' || (isSuspended && !hasEnded)) return null
    const { reason, until } = admission
    return { suspended: reason, suspendedUntil: until === Infinity ? '' : new Date(until).toISOString() }
  }
  // One for a period lasts as long: the usage of a deleted node is gone. A person who changes the quota ends it.
  const mayEnd = hasEnded || (user.suspendedUntil === '' && isComplete)
  return isSuspended && mayEnd ? { suspended: '', suspendedUntil: '' } : null
}
