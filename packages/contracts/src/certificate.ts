/** Certificates: the role `certificates` writes them, and the role `nginx` serves them. Pure. */

import * as z from 'zod'
import { type DefinitionOf, defineKind, textField } from './kind.ts'

/** Names in one certificate; Let's Encrypt accepts as many. */
export const CERTIFICATE_NAMES_MAX = 100
/** Secrets with a key and its certificate chain have names that begin so. */
export const CERTIFICATE_KEY_PREFIX = 'certificates.key.'

export const CERTIFICATE = defineKind('certificate', {
  names: z.array(z.string().min(1).max(253)).min(1).max(CERTIFICATE_NAMES_MAX).describe('Host names.'),
  source: z.enum(['acme', 'imported']).describe('Whether it is ordered from a CA, or was imported.').default('acme'),
  automatic: z.boolean().describe('Whether it exists because of a route, and is removed with it.').default(false),
  issuer: textField(256, 'Name of the CA; empty until the certificate is issued.'),
  issuedAt: textField(32, 'Start of its validity.'),
  expiresAt: textField(32, 'End of its validity.'),
  fingerprint: textField(64, 'SHA-256 of the certificate; empty until it is issued.'),
  secret: textField(63, 'Secret with the key and the certificate chain in PEM.'),
  account: textField(64, 'Thumbprint of the ACME account (RFC 8555 8.1), with which balancers answer the CA.'),
  ordering: z.boolean().describe('Whether there may be an open order.').default(false),
  orderedAt: textField(32, 'When the last order began.'),
  nextAt: textField(32, 'When the next order may begin; empty for now.'),
  failures: z.int().min(0).max(1_000_000).describe('Failed orders in a row.').default(0),
  problem: textField(512, 'Why the last order failed.')
})
export type CertificateDefinition = DefinitionOf<typeof CERTIFICATE>
