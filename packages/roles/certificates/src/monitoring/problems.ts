/** The problems and metrics of certificates: those that are missing, have expired, or soon will. Pure. */
import { gauge, type Metric, type Problem } from '@hivemind/role'
import {
  type Certificate,
  covers,
  isOptionalWildcard,
  leadsElsewhere,
  refusedNames,
  wasIssued
} from '../certificate.ts'
import { OVERDUE } from '../timing.ts'
import { isFor, type View } from '../view.ts'
import { problem } from './problem-types.ts'

const SOON_MS = 14 * 86_400_000

type Known = Pick<View, 'certificates' | 'hosts'>

export const certificateProblems = (view: Known & Pick<View, 'invalid'>, agreed: boolean, now: number): Problem[] => [
  ...view.certificates.flatMap(one => problemOf(one, view, agreed, now) ?? []),
  ...view.invalid.map(({ name, problem: why }) => problem('invalid-certificate', `certificate/${name}`, { name, why })),
  ...(agreed ? waitingNote(view, now) : [])
]

/** One note for all names that get their first certificate as soon as somebody changes their DNS records. */
function waitingNote(view: Known, now: number): Problem[] {
  const waiting = view.certificates.filter(one => isWaiting(one, view) && !isReplaced(one, view, true, now))
  return waiting.length === 0
    ? []
    : [
        problem(
          'needs-dns',
          'role/certificates',
          waiting.flatMap(({ names }) => names)
        )
      ]
}

function isWaiting(one: Certificate, { certificates }: Known): boolean {
  if (isOptionalWildcard(one)) return one.failures === 0 && one.problem !== ''
  return (
    leadsElsewhere(one) &&
    !refusedNames(one).some(host => certificates.some(other => wasIssued(other) && isFor(host, other)))
  )
}

/** The worst that can be said about a certificate; null if all is well. */
export function problemOf(one: Certificate, view: Known, agreed: boolean, now: number): Problem | null {
  const found = findingOf(one, agreed, now)
  if (found === null || (agreed && isWaiting(one, view)) || isReplaced(one, view, agreed, now)) return null
  const { name, names } = one
  // Until a wildcard is issued, the hosts below it get certificates of their own.
  const needed = !wasIssued(one) ? names.filter(name => !name.startsWith('*.')) : names
  const isMissed = view.hosts.some(
    host =>
      needed.some(name => covers(name, host)) &&
      !view.certificates.some(other => isFor(host, other) && Date.parse(other.expiresAt) > now)
  )
  const { type, hasFailed } = found
  return problem(type, `certificate/${name}`, { certificate: one, agreed, hasFailed, isMissed })
}

interface Finding {
  readonly type: 'order-failed' | 'expired' | 'expires-soon' | 'renewal-failed'
  readonly hasFailed: boolean
}

function findingOf(one: Certificate, agreed: boolean, now: number): Finding | null {
  const { source, issuedAt, expiresAt, failures, automatic } = one
  const isOrdered = source === 'acme' && agreed
  const hasFailed = isOrdered && (failures > 0 || one.problem !== '')
  if (isOptionalWildcard(one) && failures === 0) return null
  if (!wasIssued(one)) return hasFailed || (!isOrdered && !automatic) ? { type: 'order-failed', hasFailed } : null
  const leftMs = Date.parse(expiresAt) - now
  const lifetimeMs = Date.parse(expiresAt) - Date.parse(issuedAt)
  if (!(leftMs > 0)) return { type: 'expired', hasFailed }
  const soonMs = Math.min(SOON_MS, isOrdered ? lifetimeMs * OVERDUE : Infinity)
  if (leftMs < soonMs) return { type: 'expires-soon', hasFailed }
  return hasFailed ? { type: 'renewal-failed', hasFailed } : null
}

/** Whether healthy certificates cover all names of this one, as when one was ordered to follow an imported one. */
function isReplaced({ names }: Certificate, { certificates }: Known, agreed: boolean, now: number): boolean {
  return names.every(host =>
    certificates.some(
      other =>
        other.names.some(name => covers(name, host)) && wasIssued(other) && findingOf(other, agreed, now) === null
    )
  )
}

/** When certificates expire, and how often their orders have failed. */
export const certificateMetrics = (certificates: readonly Certificate[]): readonly Metric[] => [
  gauge(
    'expiry_timestamp_seconds',
    'When a certificate expires.',
    certificates
      .map(({ name, expiresAt }) => [{ certificate: name }, Date.parse(expiresAt) / 1_000] as const)
      .filter(([, seconds]) => Number.isFinite(seconds))
      .sort(([, one], [, other]) => one - other)
  ),
  gauge(
    'failures',
    'Consecutive failed orders for a certificate.',
    certificates.map(({ name, failures }) => [{ certificate: name }, failures])
  )
]
