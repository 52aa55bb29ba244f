/**
 * Which requests to the CA are sent again within seconds. Longer failures follow the schedules of `timing.ts`. Pure.
 *
 * A request is sent again unchanged. That is also safe for a write, because a CA accepts its nonce only once
 * (RFC 8555 6.5).
 */
import { backoffMs } from '@hivemind/system'

const ATTEMPTS_MAX = 5
const FIRST_MS = 250
const WAIT_MS_MAX = 10_000

/** Errors of a connection that was cut, or of a resolver that is busy. */
const BRIEF_CODES: ReadonlySet<string> = new Set(['ECONNRESET', 'EPIPE', 'ERR_BAD_RESPONSE', 'EAI_AGAIN'])
const BRIEF_STATUSES: ReadonlySet<number> = new Set([429, 502, 503, 504])

export interface FailedRequest {
  /** As in `AuthorityError`. */
  readonly type: string
  readonly status: number
  readonly waitMs: number
}

/**
 * @param code - of the connection's error, if there was no answer
 * @param attempts - how often the request was sent
 * @returns null if it is not sent again
 */
export function resendDelayMs({ type, status, waitMs }: FailedRequest, code: string, attempts: number): number | null {
  const isBrief = status === 0 ? BRIEF_CODES.has(code) : BRIEF_STATUSES.has(status)
  const isOverQuota = type === 'rateLimited' && status === 429 && waitMs === 0
  if (!isBrief || isOverQuota || waitMs > WAIT_MS_MAX || attempts >= ATTEMPTS_MAX) return null
  return Math.max(waitMs, backoffMs(attempts, FIRST_MS, WAIT_MS_MAX))
}

/** Whether the CA may have performed a request although it has failed. */
export const isInDoubt = ({ status }: FailedRequest): boolean => status !== 429 && status !== 503
