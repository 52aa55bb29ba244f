/** Handles what release 0.1.1, which could not order wildcards, has left in certificates. Pure. */
import type { CertificateDefinition } from '@hivemind/contracts'

/** Whether the problem is from release 0.1.1, which counted a failure each time that it declined a wildcard. */
export const hasLegacyFailure = ({ problem }: CertificateDefinition): boolean =>
  problem.includes('for a wildcard by DNS-01; order it elsewhere')

/** The change that lets such a wildcard be ordered at once; null for any other certificate. */
export const clearLegacyFailure = (certificate: CertificateDefinition): Partial<CertificateDefinition> | null =>
  hasLegacyFailure(certificate) ? { problem: '', failures: 0, nextAt: '' } : null
