/**
 * Decides when to suspend a user and when to lift a suspension, from the expiry date and the traffic on all nodes.
 *
 * Pure. A suspension is separate from the field `enabled`, so lifting it never admits a user whom a person has
 * disabled.
 */
import type { UserDefinition } from '@hivemind/contracts'
import { formatDecimalSize } from '@hivemind/system'
import { decideAdmission } from '../shared/admission.ts'
import { expiryTime } from '../shared/expiry.ts'
import { type DailyBytes, type Period, parseQuota } from '../shared/quota.ts'
import { hasQuotaSuspension, type User } from '../shared/user.ts'
import type { Reporter } from './usage/usage-table.ts'

/** Limits for the text of a suspension: the number of nodes that it names, and its length. */
const REPORTERS_MAX = 3
const REASON_MAX = 256

export type Suspension = Pick<UserDefinition, 'suspended' | 'suspendedUntil'>

interface Evidence {
  /** The nodes that have reported the usage. The text names them, because one may have lied. */
  readonly reportersIn?: (period: Period, time: number) => readonly Reporter[]
  /** The times that proxies have. Each books traffic and ends a suspension by its own clock. */
  readonly clocks?: readonly number[]
}

/**
 * @param isComplete - whether all nodes have reported. Partial usage can justify a suspension, but not its end
 * @returns the fields to write, or null if nothing changes
 */
export function suspensionChange(
  user: User,
  usage: DailyBytes,
  isComplete: boolean,
  now: number,
  { reportersIn = () => [], clocks = [] }: Evidence = {}
): Suspension | null {
  const { admission, time } = strictestAdmission(user, usage, now, clocks)
  const isSuspended = user.suspended !== ''
  const hasEnded = expiryTime(user.suspendedUntil) <= time || hasNewQuota(user)
  if (!admission.admitted) {
    // A disabled user needs no suspension, and a suspension that is in force is not written again.
    if (admission.cause === 'person' || (isSuspended && !hasEnded)) return null
    const { cause, reason, until } = admission
    if (until === Infinity) return { suspended: reason, suspendedUntil: '' }
    const period = cause === 'quota' ? parseQuota(user.quota)?.period : undefined
    const reporters = period === undefined ? '' : reportersText(reportersIn(period, time))
    const suspended = reporters === '' ? reason : `${reason}, reported by ${reporters}`.slice(0, REASON_MAX)
    return { suspended, suspendedUntil: new Date(until).toISOString() }
  }
  // A suspension for a quota lasts until the period ends, or a person changes the quota. Lower usage does not lift it,
  // because the usage of a deleted node may just be missing.
  const mayEnd = hasEnded || (!hasQuotaSuspension(user) && (isComplete || user.quota === ''))
  return isSuspended && mayEnd ? { suspended: '', suspendedUntil: '' } : null
}

/** The commands end a suspension when they replace its quota, but the API and a team's role change only the quota. */
function hasNewQuota({ suspended, quota }: User): boolean {
  const [, usedUp = quota] = /^quota of (.+) used up: /.exec(suspended) ?? []
  return usedUp !== quota
}

/** Of the periods that are running on some proxy, the last one that is used up decides. */
function strictestAdmission(user: User, usage: DailyBytes, now: number, clocks: readonly number[]) {
  const own = { admission: decideAdmission(user, usage, now), time: now }
  if (!own.admission.admitted && own.admission.cause !== 'quota') return own
  const others = clocks
    .filter(time => time !== now)
    .map(time => ({ admission: decideAdmission({ ...user, expires: '' }, usage, time), time }))
  const latestFirst = [own, ...others].sort((one, other) => other.time - one.time)
  return latestFirst.find(({ admission }) => !admission.admitted) ?? own
}

/** Such as `b (900MB), a (100MB)`. */
export function reportersText(reporters: readonly Reporter[]): string {
  const named = reporters.slice(0, REPORTERS_MAX).map(({ node, bytes }) => `${node} (${formatDecimalSize(bytes)})`)
  return [...named, ...(reporters.length > REPORTERS_MAX ? [`${reporters.length - REPORTERS_MAX} more`] : [])].join(
    ', '
  )
}
