/** When certificates expire, and how often their orders have failed. Pure. */
import { gauge, type Metric } from '@hivemind/role'
import type { Certificate } from './certificate.ts'

export const certificateMetrics = (certificates: readonly Certificate[]): readonly Metric[] => [
  gauge('expiry_timestamp_seconds', 'When a certificate expires.', certificates
    .map(({ name, expiresAt }) => [{ certificate: name }, Date.parse(expiresAt) / 1_000] as const)
    .filter(([, seconds]) => Number.isFinite(seconds)).sort(([, one], [, other]) => one - other)),
  gauge('failures', 'Orders of a certificate that have failed in a row.',
    certificates.map(({ name, failures }) => [{ certificate: name }, failures]))
]
