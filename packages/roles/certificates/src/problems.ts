/** The problems and metrics of certificates: those that are missing, have expired, or soon will. Pure. */
import { gauge, type Metric, type Problem } from '@hivemind/role'
import { type Certificate, covers, isOptionalWildcard, refusalsOf, wasIssued, wildcardBases } from './certificate.ts'
import { OVERDUE } from './timing.ts'
import type { View } from './view.ts'

export const AGREE = 'agree to the terms of the CA first: hivemind role update certificates --set agreed=true'

const SOON_MS = 14 * 86_400_000

type Known = Pick<View, 'certificates' | 'hosts'>

export const certificateProblems = (view: Known & Pick<View, 'invalid'>, agreed: boolean, now: number): Problem[] => [
  ...view.certificates.flatMap(one => problemOf(one, view, agreed, now) ?? []),
  ...view.invalid.map(({ name, problem }): Problem => ({
    type: 'invalid-certificate', object: `certificate/${name}`, severity: 'warning',
    cause: `certificate ${name} cannot be used: ${problem}`,
    remedy: `Remove it: hivemind resource remove certificate/${name}`
  }))
]

/** The worst that can be said about a certificate; null if all is well. */
export function problemOf (one: Certificate, view: Known, agreed: boolean, now: number): Problem | null {
  const found = findingOf(one, agreed, now)
  if (found === null || isReplaced(one, view, agreed, now)) return null
  const { name, names } = one
  // Until a wildcard is issued, the hosts below it get certificates of their own.
  const needed = !wasIssued(one) ? names.filter(name => !name.startsWith('*.')) : names
  const isUsed = view.hosts.some(host => needed.some(name => covers(name, host)))
  const isUsable = Date.parse(one.expiresAt) > now
  return {
    ...found, object: `certificate/${name}`, severity: isUsed && !isUsable ? 'critical' : 'warning',
    remedy: remedyOf(one, agreed)
  }
}

function findingOf (one: Certificate, agreed: boolean, now: number): Pick<Problem, 'type' | 'cause'> | null {
  const { name, source, issuedAt, expiresAt, failures, problem, automatic } = one
  const isOrdered = source === 'acme' && agreed
  const hasFailed = isOrdered && (failures > 0 || problem !== '')
  if (isOptionalWildcard(one) && failures === 0) return null
  if (!wasIssued(one)) {
    if (hasFailed) return { type: 'order-failed', cause: `the order for ${name} has failed: ${problem}` }
    return isOrdered || automatic ? null : { type: 'order-failed', cause: `${name} is not ordered: ${AGREE}` }
  }
  const leftMs = Date.parse(expiresAt) - now
  const lifetimeMs = Date.parse(expiresAt) - Date.parse(issuedAt)
  const renewal = hasFailed ? `, and its renewal fails: ${problem}` : ''
  if (!(leftMs > 0)) return { type: 'expired', cause: `the certificate for ${name} expired at ${expiresAt}${renewal}` }
  const cause = `the certificate for ${name} expires at ${expiresAt}${renewal}`
  if (leftMs < Math.min(SOON_MS, isOrdered ? lifetimeMs * OVERDUE : Infinity)) return { type: 'expires-soon', cause }
  return hasFailed ? { type: 'renewal-failed', cause } : null
}

/** Whether healthy certificates cover all names of this one, as when one was ordered to follow an imported one. */
function isReplaced ({ names }: Certificate, { certificates }: Known, agreed: boolean, now: number): boolean {
  return names.every(host => certificates.some(other => other.names.some(name => covers(name, host)) &&
    wasIssued(other) && findingOf(other, agreed, now) === null))
}

function remedyOf (one: Certificate, agreed: boolean): string {
  if (one.source === 'imported') return 'Import a new one: hivemind certificate import FILE'
  if (!agreed) return `Import one (hivemind certificate import FILE), or ${AGREE}`
  return `${adviceFor(one)}. Then: hivemind certificate renew ${one.name}`
}

/** Only a refusal says something about the names. After both kinds of failure, we do not know which was the last. */
function adviceFor (one: Certificate): string {
  const needed = wildcardBases(one.names).length > 0
    ? 'the CA must reach the role dns (see its setting "clients"), by the CNAME that certificate show names, if any'
    : 'its names must lead to port 80 of the nodes with the role nginx'
  const refusals = refusalsOf(one)
  if (refusals === one.failures) return `Unless the cause names another step: ${needed}`
  const waiting = 'The order is tried again by itself. If the failure lasts, check what the cause names, such as the ' +
    'CA (the setting "directory") or the way to it'
  return refusals === 0 ? waiting : `${waiting}. The CA has also refused an attempt: ${needed}`
}

/** When certificates expire, and how often their orders have failed. */
export const certificateMetrics = (certificates: readonly Certificate[]): readonly Metric[] => [
  gauge('expiry_timestamp_seconds', 'When a certificate expires.', certificates
    .map(({ name, expiresAt }) => [{ certificate: name }, Date.parse(expiresAt) / 1_000] as const)
    .filter(([, seconds]) => Number.isFinite(seconds)).sort(([, one], [, other]) => one - other)),
  gauge('failures', 'Orders of a certificate that have failed in a row.',
    certificates.map(({ name, failures }) => [{ certificate: name }, failures]))
]
