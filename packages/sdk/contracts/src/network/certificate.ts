/**
 * Certificates: the role `certificates` writes them, the role `nginx` serves them, and the role `dns` answers the CA
 * for wildcards. Pure.
 */

import * as z from 'zod'
import { type DefinitionOf, defineKind, textField } from '../kind.ts'

/** The most names in one certificate, which is the limit of Let's Encrypt. */
export const CERTIFICATE_NAMES_MAX = 100
/** The prefix of the secrets that hold a key and its certificate chain. */
export const CERTIFICATE_KEY_PREFIX = 'certificates.key.'

/** The label at which a CA looks for the answer to a DNS-01 challenge (RFC 8555 8.4). */
export const CHALLENGE_LABEL = '_acme-challenge'

/** The strict patterns keep a writer of certificates from putting any other record into DNS. */
const challengeRecord = z.strictObject({
  name: z
    .string()
    .max(253)
    .regex(/^([a-z0-9_-]{1,63}\.)*_acme-challenge(\.[a-z0-9_-]{1,63})+$/, `expected a name with ${CHALLENGE_LABEL}`),
  value: z
    .string()
    .max(43)
    .regex(/^[\w-]{43}$/, 'expected a SHA-256 digest in base64url')
})
export type ChallengeRecord = z.output<typeof challengeRecord>

export const CERTIFICATE = defineKind('certificate', {
  names: z.array(z.string().min(1).max(253)).min(1).max(CERTIFICATE_NAMES_MAX).describe('Host names.'),
  source: z.enum(['acme', 'imported']).describe('Whether it is ordered from a CA, or was imported.').default('acme'),
  automatic: z.boolean().describe('Whether it exists because of a route, and is removed with it.').default(false),
  issuer: textField(256, 'Name of the CA; empty until the certificate is issued.'),
  issuedAt: textField(32, 'Start of its validity.'),
  expiresAt: textField(32, 'End of its validity.'),
  fingerprint: textField(64, 'SHA-256 of the certificate; empty until it is issued.'),
  secret: textField(63, 'Secret with the key and the certificate chain in PEM.'),
  account: textField(64, 'Thumbprint of the ACME account (RFC 8555 8.1), which balancers use to answer challenges.'),
  ordering: z.boolean().describe('Whether there may be an open order.').default(false),
  orderedAt: textField(32, 'When the last order began.'),
  nextAt: textField(32, 'When the next order may begin; empty for now.'),
  failures: z.int().min(0).max(1_000_000).describe('Failed orders in a row.').default(0),
  problem: textField(512, 'Why the last order failed.'),
  // The fields below have no default. The log would add it to every certificate, also to those stored by 0.1.1.
  challenges: z
    .strictObject({ until: z.string().max(32), records: z.array(challengeRecord).max(CERTIFICATE_NAMES_MAX) })
    .optional()
    .describe('TXT records served while the CA validates a wildcard, and when they expire.')
})
export type CertificateDefinition = DefinitionOf<typeof CERTIFICATE>
