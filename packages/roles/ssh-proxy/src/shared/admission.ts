/**
 * Decides whether a user has access now, or is disabled, expired or over the quota.
 *
 * Pure, so a proxy and the role `accounts` decide alike.
 */
import { formatDecimalSize } from '@hivemind/system'
import { expiryTime } from './expiry.ts'
import { bytesIn, type DailyBytes, namesFirstDay, type OwnPeriods, parseQuota, periodAt } from './quota.ts'
import type { User } from './user.ts'

/** `until` is when the refusal ends by itself, in milliseconds since 1970; Infinity for never. */
export type Admission =
  | { readonly admitted: true }
  | {
      readonly admitted: false
      readonly cause: 'person' | 'expiry' | 'quota'
      readonly reason: string
      readonly until: number
    }

type Limits = Pick<User, 'enabled' | 'reason' | 'expires' | 'quota'>

/** @param usage - the user's traffic on all nodes; null to skip the check of the quota */
export function decideAdmission(
  { enabled, reason, expires, quota }: Limits,
  usage: DailyBytes | null,
  now: number
): Admission {
  const refuse = (cause: 'person' | 'expiry' | 'quota', reason: string, until = Infinity): Admission => ({
    admitted: false,
    cause,
    reason,
    until
  })
  if (!enabled) return refuse('person', reason === '' ? 'disabled' : `disabled: ${reason}`)
  const expiry = expiryTime(expires)
  if (Number.isNaN(expiry)) return refuse('expiry', `expires is "${expires}", expected a date such as 2030-01-31`)
  if (expiry <= now) return refuse('expiry', `expired on ${expires}`)
  if (usage === null || quota === '') return { admitted: true }
  const limit = quotaOf(quota)
  if (limit === 'invalid') return refuse('quota', `quota is "${quota}", expected a value such as 50GB/month`)
  const used = limit === null ? 0 : bytesIn(limit.period, usage, now)
  if (limit === null || used < limit.bytes) return { admitted: true }
  return refuse('quota', `quota of ${quota} used up: ${formatDecimalSize(used)}`, periodAt(limit.period, now).end)
}

/** Parse a stored quota, which may be invalid if somebody has written the resource directly. */
export function quotaOf(text: string): ReturnType<typeof parseQuota> | 'invalid' {
  try {
    return parseQuota(text)
  } catch {
    return 'invalid'
  }
}

export const ownPeriodsOf = (users: readonly User[]): OwnPeriods =>
  new Map(
    users.flatMap(({ name, quota }) => {
      const limit = namesFirstDay(quota) ? quotaOf(quota) : null
      return limit === null || limit === 'invalid' ? [] : [[name, limit.period]]
    })
  )
