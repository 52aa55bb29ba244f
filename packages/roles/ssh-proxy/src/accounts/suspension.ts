/**
 * Decides which users to suspend, and whom to let in again, from what they have moved on all nodes.
 *
 * Pure. A suspension is apart from what a person decided: it never lets in somebody whom a person disabled.
 */
import type { UserDefinition } from '@hivemind/contracts'
import { formatDecimalSize } from '@hivemind/system'
import { isAdmitted } from '../shared/admission.ts'
import { expiryTime } from '../shared/expiry.ts'
import { type DailyBytes, parseQuota, type Period } from '../shared/quota.ts'
import type { User } from '../shared/user.ts'
import type { Reporter } from './view.ts'

/** Nodes that a suspension names, and the length of its text. */
const REPORTERS_MAX = 3
const REASON_MAX = 256

/**
 * @param isComplete - whether the usage of all nodes is known: half of it is enough to suspend, but not to admit
 * @param reportersIn - the nodes that the usage is from: one of them may lie
 */
export function suspensionChange (
  user: User, usage: DailyBytes, isComplete: boolean, now: number,
  reportersIn: (period: Period) => readonly Reporter[] = () => []
): Pick<UserDefinition, 'suspended' | 'suspendedUntil'> | null {
  const admission = isAdmitted(user, usage, now)
  const isSuspended = user.suspended !== ''
  const hasEnded = expiryTime(user.suspendedUntil) <= now
  if (!admission.admitted) {
    // What a person decides needs no entry of ours, and a suspension goes on as it is.
    if (admission.cause === 'person' || (isSuspended && !hasEnded)) return null
    const { cause, reason, until } = admission
    if (until === Infinity) return { suspended: reason, suspendedUntil: '' }
    const period = cause === 'quota' ? parseQuota(user.quota)?.period : undefined
    const reporters = period === undefined ? '' : reportersText(reportersIn(period))
    const suspended = reporters === '' ? reason : `${reason}, reported by ${reporters}`.slice(0, REASON_MAX)
    return { suspended, suspendedUntil: new Date(until).toISOString() }
  }
  // One for a period lasts as long: the usage of a deleted node is gone. A person who changes the quota ends it.
  const mayEnd = hasEnded || (user.suspendedUntil === '' && isComplete)
  return isSuspended && mayEnd ? { suspended: '', suspendedUntil: '' } : null
}

/** Such as `b (900MB), a (100MB)`. */
export function reportersText (reporters: readonly Reporter[]): string {
  const named = reporters.slice(0, REPORTERS_MAX).map(({ node, bytes }) => `${node} (${formatDecimalSize(bytes)})`)
  return [...named, ...reporters.length > REPORTERS_MAX ? [`${reporters.length - REPORTERS_MAX} more`] : []].join(', ')
}
