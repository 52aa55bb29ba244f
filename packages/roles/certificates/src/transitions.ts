/**
 * How a certificate changes when the setting `directory` names another CA, and when its order fails. Pure.
 *
 * The CA is kept in tags of the resource, because the stored schema of release 0.1.1 refuses new fields until
 * `upgrade finish`.
 */

import { AuthorityError, UNREACHABLE, ValidationError } from './acme/authority.ts'
import {
  type Certificate,
  isHere,
  isOptionalWildcard,
  REFUSALS_MAX,
  refusalsOf,
  refusalTimes,
  refusedTag,
  shortened,
  wasIssued,
  wildcardBases
} from './certificate.ts'
import { type Change, type Stored, timeText } from './store.ts'
import { nextValidationTime, renewalTime, retryDelayMs, VALIDATIONS_MAX } from './timing.ts'

/** A directory as the value of a tag. */
export const authorityTag = (directory: string): string => shortened(directory.replace(/[^\w.:/@+-]/g, '_'), 128)

export const isFrom = (certificate: Certificate, directory: string): boolean =>
  certificate.source === 'acme' && wasIssued(certificate) && certificate.tags['ca'] === authorityTag(directory)

/** As in `acme-staging-v02.api.letsencrypt.org`, and the issuer `(STAGING) Counterfeit Cashew R10`. */
export const isStaging = (text: string): boolean => /\bstaging\b/i.test(text)

const FRESH = { failures: 0, problem: '', ordering: false } as const

/**
 * What changes in a certificate when the setting `directory` names another CA. The tag `ca` is the CA that has issued
 * the certificate. The tag `next-ca` is the CA that is to replace it, or at which its first order has failed.
 *
 * @returns null if nothing needs to change
 */
export function followAuthority(certificate: Certificate, directory: string): Change | null {
  const {
    source,
    issuer,
    tags: { ca, 'next-ca': next }
  } = certificate
  if (source !== 'acme') return null
  const present = authorityTag(directory)
  if (!wasIssued(certificate))
    return next === undefined || next === present ? null : { ...FRESH, nextAt: '', tags: { 'next-ca': undefined } }
  // Release 0.1.1 did not record the CA. Most likely it is the present one.
  if (ca === undefined) return { tags: { ca: isStaging(issuer) === isStaging(directory) ? present : 'unknown' } }
  // A trial at a staging CA must not replace the certificates that clients trust.
  if (ca !== present && !isStaging(directory))
    return next === present ? null : { ...FRESH, nextAt: '', tags: { 'next-ca': present } }
  if (next === undefined) return null
  // The change of the setting was taken back.
  return { ...FRESH, nextAt: new Date(renewalTime(certificate)).toISOString(), tags: { 'next-ca': undefined } }
}

/** Errors of a CA that say nothing about the names of an order (RFC 8555 6.7). */
const TEMPORARY = new Set(['rateLimited', 'serverInternal'])

/** Whether an error is an answer of the CA. The order is then given up, and the next attempt begins a new one. */
export const isAnswer = (error: unknown): error is AuthorityError =>
  error instanceof AuthorityError && error.type !== UNREACHABLE

/** What a failed order changes in its certificate: why it has failed, and when it is tried again. */
export function afterFailure(present: Stored, error: Error, directory: string, now: number): Change {
  const isRefused = isAnswer(error) && !TEMPORARY.has(error.type)
  const failures = present.failures + 1
  const refusals = refusalsOf(present) + (isRefused ? 1 : 0)
  const askedMs = error instanceof AuthorityError ? error.waitMs : 0
  const waitMs = Math.max(askedMs, retryDelayMs(isRefused ? refusals : failures, isAnswer(error)))
  const isInvalid = error instanceof ValidationError
  const times = [...refusalTimes(present), ...(isInvalid ? [now] : [])].slice(-VALIDATIONS_MAX)
  const isAway = !wasIssued(present) && wildcardBases(present.names).length === 0 && !isHere(present.tags['dns'])
  const nextAt = timeText(Math.max(now + waitMs, isInvalid ? nextValidationTime(times, now, isAway) : now))
  return {
    problem: error.message.slice(0, 512),
    failures,
    ordering: present.ordering && !isAnswer(error),
    nextAt: isOptionalWildcard(present) && refusals >= REFUSALS_MAX ? '' : nextAt,
    challenges: undefined,
    tags: {
      refusals: `${refusals}`,
      ...(!wasIssued(present) && { 'next-ca': authorityTag(directory) }),
      ...(isInvalid && { refused: refusedTag(present.names, error.hosts), 'refused-at': times.join('.') })
    }
  }
}
