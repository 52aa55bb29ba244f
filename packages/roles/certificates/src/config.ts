/** Settings of the role. */
import { isAbsolute } from 'node:path'
import { ipFamily, NAMES, parseHostPort } from '@hivemind/role'
import * as z from 'zod'

export const LETS_ENCRYPT = 'https://acme-v02.api.letsencrypt.org/directory'

function isAddress(text: string): boolean {
  try {
    const { host, port } = ipFamily(text) === 0 ? parseHostPort(text) : { host: text, port: 53 }
    return ipFamily(host) !== 0 && port > 0
  } catch {
    return false
  }
}

export const config = z.strictObject({
  agreed: z
    .boolean()
    .default(false)
    .describe("Accept the CA's terms of service. If false, only imported certificates are used."),
  contact: z.email().max(254).optional().describe('E-mail address for the CA.'),
  directory: z
    .url({ protocol: /^https$/, error: 'expected https://' })
    .max(512)
    .default(LETS_ENCRYPT)
    .describe('ACME directory URL (RFC 8555). Changing it replaces certificates from the previous CA.'),
  caFile: z
    .string()
    .max(512)
    .refine(isAbsolute, 'expected an absolute path')
    .optional()
    .describe("Path to a private CA's root certificate on each node."),
  externalAccount: z
    .string()
    .min(1)
    .max(256)
    .optional()
    .describe(
      'Key ID for external account binding, if the CA uses it. Store the HMAC key in the secret ' +
        '`certificates.external-account`.'
    ),
  resolvers: z
    .array(z.string().refine(isAddress, 'expected an address such as 10.0.0.53 or 10.0.0.53:53'))
    .min(1)
    .max(8)
    .optional()
    .describe("DNS resolvers that return the same answers as the CA's. Defaults to the node's resolvers."),
  readers: z
    .array(z.string().regex(NAMES.role.pattern, `expected ${NAMES.role.expected}`))
    .max(16)
    .default(['nginx'])
    .describe('Roles that may read the private keys.'),
  automatic: z.boolean().default(true).describe('Automatically order certificates for route hosts.')
})
export type Config = z.output<typeof config>
