/** What a failed order changes in its certificate: why it has failed, and when it is tried again. Pure. */
import { AuthorityError, UNREACHABLE } from './acme/authority.ts'
import { authorityTag } from './authority-change.ts'
import { isOptional, REFUSALS_MAX, refusalsOf } from './certificate.ts'
import { type Change, type Stored, timeText } from './store.ts'
import { retryDelayMs } from './timing.ts'

/** Errors of a CA that say nothing about the names of an order (RFC 8555 6.7). */
const TEMPORARY = new Set(['rateLimited', 'serverInternal'])

/** Whether the CA has answered. Then the order is not continued. */
export const isAnswer = (error: unknown): error is AuthorityError =>
  error instanceof AuthorityError && error.type !== UNREACHABLE

export function afterFailure (present: Stored, error: Error, directory: string, now: number): Change {
  const isRefused = isAnswer(error) && !TEMPORARY.has(error.type)
  const failures = present.failures + 1
  const refusals = refusalsOf(present) + (isRefused ? 1 : 0)
  const askedMs = error instanceof AuthorityError ? error.waitMs : 0
  const waitMs = Math.max(askedMs, retryDelayMs(isRefused ? refusals : failures, isAnswer(error)))
  return {
    problem: error.message.slice(0, 512), failures, ordering: present.ordering && !isAnswer(error),
    nextAt: isOptional(present) && refusals >= REFUSALS_MAX ? '' : timeText(now + waitMs), challenges: undefined,
    tags: { refusals: `${refusals}`, ...present.fingerprint === '' ? { 'next-ca': authorityTag(directory) } : {} }
  }
}
