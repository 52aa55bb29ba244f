/** When certificates are ordered, renewed and tried again. Pure. */
import { createHash } from 'node:crypto'
import { backoffMs } from '@hivemind/system'
import type { Certificate } from './certificate.ts'

const MINUTE_MS = 60_000
/** A renewal begins when this part of the lifetime is left, or up to a quarter of that earlier: not all at once. */
const LEFT = 1 / 3
const SPREAD = 1 / 4

/** Let's Encrypt allows five failed validations of a name in an hour. */
const FAILED_MS = 2 * MINUTE_MS
const FAILED_FACTOR = 3
const FAILED_MS_MAX = 12 * 60 * MINUTE_MS
/** A CA that does not answer counts nothing. */
const UNREACHABLE_MS = 10_000
const UNREACHABLE_MS_MAX = 10 * MINUTE_MS

/** New orders in an hour; Let's Encrypt allows 300 in three hours. */
const ORDERS_MAX = 100

/** Between 0 and 1, the same for a name on every node. */
const shareOf = (name: string): number => createHash('sha256').update(name).digest().readUInt32BE(0) / 2 ** 32

/** When a certificate must be renewed, in milliseconds since 1970. */
export function renewalTime (
  { name, issuedAt, expiresAt }: Pick<Certificate, 'name' | 'issuedAt' | 'expiresAt'>
): number {
  const [from, to] = [Date.parse(issuedAt), Date.parse(expiresAt)]
  return Math.round(to - (to - from) * LEFT * (1 + SPREAD * shareOf(name)))
}

/** @param failures - in a row, from 1 @param isReached - whether the CA has answered */
export function retryDelayMs (failures: number, isReached: boolean): number {
  return isReached
    ? Math.min(FAILED_MS_MAX, FAILED_MS * FAILED_FACTOR ** (failures - 1))
    : backoffMs(failures, UNREACHABLE_MS, UNREACHABLE_MS_MAX)
}

/** Milliseconds until the role may order again, by the limits of CAs. */
export function orderPauseMs (certificates: ReadonlyArray<Pick<Certificate, 'orderedAt'>>, now: number): number {
  const recent = certificates.map(({ orderedAt }) => Date.parse(orderedAt)).filter(at => at > now - 60 * MINUTE_MS)
  const oldest = recent.sort((one, other) => one - other).at(-ORDERS_MAX)
  return oldest === undefined ? 0 : oldest + 60 * MINUTE_MS - now
}
