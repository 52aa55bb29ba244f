/** When certificates are ordered, renewed and tried again. Pure. */
import { createHash } from 'node:crypto'
import { backoffMs } from '@hivemind/system'
import type { Certificate } from './certificate.ts'

const MINUTE_MS = 60_000
/** A renewal begins when this part of the lifetime is left, or up to a quarter of that earlier, to spread them. */
const LEFT = 1 / 3
const SPREAD = 1 / 4

/** With this part left, a renewal is long overdue. */
export const OVERDUE = 1 / 6

/** How often the CA is asked when to renew, unless it says so (RFC 9773 4.3). */
export const POLL_MS = 6 * 60 * MINUTE_MS
const POLL_MS_MAX = 12 * 60 * MINUTE_MS
/** A CA that wants every certificate renewed at once gets no more than one order in this time for each. */
const SUGGESTED_MS_MIN = 60 * MINUTE_MS

/** Let's Encrypt blocks a name after five failed validations in an hour. */
export const VALIDATIONS_MAX = 4
const FAILED_MS = 2 * MINUTE_MS
const FAILED_FACTOR = 3
const FAILED_MS_MAX = 12 * 60 * MINUTE_MS
/** Attempts that do not reach the CA count against no rate limit, so they are repeated sooner. */
const UNREACHABLE_MS = 10_000
const UNREACHABLE_MS_MAX = 10 * MINUTE_MS

/** New orders in an hour; Let's Encrypt allows 300 in three hours. */
const ORDERS_MAX = 100

/** A jitter between 0 and 1, which is the same for a name on every node. */
const shareOf = (name: string): number => createHash('sha256').update(name).digest().readUInt32BE(0) / 2 ** 32

/** When a certificate must be renewed, in milliseconds since 1970. */
export function renewalTime({
  name,
  issuedAt,
  expiresAt
}: Pick<Certificate, 'name' | 'issuedAt' | 'expiresAt'>): number {
  const from = Date.parse(issuedAt)
  const to = Date.parse(expiresAt)
  return Math.round(to - (to - from) * LEFT * (1 + SPREAD * shareOf(name)))
}

/** When a renewal is long overdue; NaN for a certificate that was never issued. */
export const overdueTime = ({ issuedAt, expiresAt }: Pick<Certificate, 'issuedAt' | 'expiresAt'>): number =>
  Date.parse(expiresAt) - (Date.parse(expiresAt) - Date.parse(issuedAt)) * OVERDUE

/** In milliseconds since 1970. */
export interface RenewalWindow {
  readonly start: number
  readonly end: number
}

/** A time of renewal within the CA's window. A planned time that is in the window stays, so polls write nothing. */
export function suggestedTime(
  certificate: Pick<Certificate, 'name' | 'issuedAt' | 'expiresAt' | 'orderedAt' | 'nextAt'>,
  { start, end }: RenewalWindow
): number {
  const { name, issuedAt, orderedAt, nextAt } = certificate
  const planned = Date.parse(nextAt)
  if (planned >= start && planned <= end) return planned
  const earliest = Date.parse(orderedAt || issuedAt) + SUGGESTED_MS_MIN
  return Math.round(Math.min(overdueTime(certificate), Math.max(earliest, start + (end - start) * shareOf(name))))
}

/** @param waitMs - as the CA asks; 0 for nothing */
export const pollDelayMs = (waitMs: number): number =>
  waitMs === 0 ? POLL_MS : Math.min(POLL_MS_MAX, Math.max(MINUTE_MS, waitMs))

/** @param failures - in a row, from 1 */
export const failedPollDelayMs = (failures: number, isTemporary: boolean, waitMs: number): number =>
  pollDelayMs(Math.max(waitMs, isTemporary ? backoffMs(failures, MINUTE_MS, POLL_MS) : POLL_MS))

/**
 * The backoff after a failed order.
 *
 * @param failures - how many orders in a row have failed, from 1
 * @param isReached - whether the CA has answered
 */
export function retryDelayMs(failures: number, isReached: boolean): number {
  return isReached
    ? Math.min(FAILED_MS_MAX, FAILED_MS * FAILED_FACTOR ** (failures - 1))
    : backoffMs(failures, UNREACHABLE_MS, UNREACHABLE_MS_MAX)
}

/**
 * When the CA may check a name again.
 *
 * @param refusals - when validations have failed, the oldest first
 * @param isAway - whether the name leads elsewhere, so that the last validation of an hour is kept for its arrival
 */
export function nextValidationTime(refusals: readonly number[], now: number, isAway: boolean): number {
  const oldest = refusals.at(isAway ? 1 - VALIDATIONS_MAX : -VALIDATIONS_MAX)
  return oldest === undefined ? now : Math.max(now, Math.min(now, oldest) + 61 * MINUTE_MS)
}

/** Milliseconds until the role may order again, by the limits of CAs. */
export function orderPauseMs(certificates: ReadonlyArray<Pick<Certificate, 'orderedAt'>>, now: number): number {
  const recent = certificates.map(({ orderedAt }) => Date.parse(orderedAt)).filter(at => at > now - 60 * MINUTE_MS)
  const oldest = recent.sort((one, other) => one - other).at(-ORDERS_MAX)
  return oldest === undefined ? 0 : oldest + 60 * MINUTE_MS - now
}
