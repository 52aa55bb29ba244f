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
    .describe('Whether you agree to the terms of service of the CA. Without it, only imported certificates are used.'),
  contact: z.email().max(254).optional().describe('E-mail address for the CA.'),
  directory: z
    .url({ protocol: /^https$/, error: 'expected https://' })
    .max(512)
    .default(LETS_ENCRYPT)
    .describe('Directory of an ACME server (RFC 8555). Certificates of a former one are replaced.'),
  caFile: z
    .string()
    .max(512)
    .refine(isAbsolute, 'expected an absolute path')
    .optional()
    .describe('File on each node with the root certificate of a private CA.'),
  externalAccount: z
    .string()
    .min(1)
    .max(256)
    .optional()
    .describe(
      'Key id of an external account, as some CAs give it; its HMAC key is the secret ' +
        '`certificates.external-account`.'
    ),
  resolvers: z
    .array(z.string().refine(isAddress, 'expected an address such as 10.0.0.53 or 10.0.0.53:53'))
    .min(1)
    .max(8)
    .optional()
    .describe('DNS resolvers that see your names as the CA does; by default those of the node.'),
  readers: z
    .array(z.string().regex(NAMES.role.pattern, `expected ${NAMES.role.expected}`))
    .max(16)
    .default(['nginx'])
    .describe('Roles that may read the keys.'),
  automatic: z.boolean().default(true).describe('Whether hosts of routes get certificates by themselves.')
})
export type Config = z.output<typeof config>
