/** Settings of the role. */

import { isNetwork } from '@hivemind/contracts'
import { ipFamily, NAMES } from '@hivemind/role'
import * as z from 'zod'

const address = z.string().refine(text => ipFamily(text) !== 0, 'expected an IPv4 or IPv6 address')
const network = z.string().refine(isNetwork, 'expected an address, or a network such as 10.0.0.0/8')
const directory = z.string().regex(/^(\/[A-Za-z0-9._~@+ -]+)+$/, 'expected a path such as /srv')
const permitted = z
  .string()
  .regex(
    /^(udp:|tcp:(\/\/([\d.]+|\[[\da-f:]+\]):)?)[1-9]\d{0,4}$/,
    'expected a port such as tcp:25 or udp:53, or a target such as tcp://127.0.0.1:5432'
  )

export const config = z.strictObject({
  port: z
    .int()
    .min(1)
    .max(65_535)
    .optional()
    .describe('HTTP port. Defaults to 80 if the role runs as root, and 8080 otherwise.'),
  httpsPort: z
    .int()
    .min(1)
    .max(65_535)
    .optional()
    .describe(
      'HTTPS port, opened once a certificate exists. Defaults to 443 if the role runs as root, and 8443 otherwise.'
    ),
  defaultCertificate: z
    .string()
    .max(253)
    .regex(/^(\*\.)?[a-z0-9_.-]+$/, 'expected a host such as shop.example.com')
    .optional()
    .describe('Host whose certificate is served when a client sends no host name, or a name without a certificate.'),
  grpcPort: z.int().min(1).max(65_535).optional().describe('Port for unencrypted gRPC. If unset, gRPC requires HTTPS.'),
  address: z
    .union([address, z.record(z.string(), address)])
    .optional()
    .describe(
      'Listen address, or a map of node names to addresses, with `*` as the fallback. Defaults to all addresses.'
    ),
  directories: z
    .array(directory)
    .max(32)
    .default(['/srv', '/var/www'])
    .describe('Directories from which routes may serve files.'),
  sockets: z
    .array(directory)
    .max(32)
    .default([])
    .describe('Unix sockets or socket directories that routes may use as targets.'),
  tcpPermitted: z
    .array(permitted)
    .max(256)
    .default([])
    .describe(
      'Ports below 1024 (`tcp:25`, `udp:53`) that TCP and UDP routes may use, and closed addresses ' +
        '(`tcp://127.0.0.1:5432`) that any route or shadow may use as a target.'
    ),
  trustedProxies: z
    .array(network)
    .max(256)
    .default([])
    .describe("Addresses or networks of proxies trusted to report the client's address and whether it used HTTPS."),
  proxyProtocol: z
    .boolean()
    .default(false)
    .describe(
      "Require the PROXY protocol on every connection, so that trusted proxies can pass on the client's address."
    ),
  accessLogMiB: z
    .int()
    .min(1)
    .max(102_400)
    .default(100)
    .describe('Size at which the access log is rotated to `access.log.1`.'),
  cacheMiB: z.int().min(1).max(10_485_760).default(1_024).describe('Maximum cache size on each node.'),
  service: z
    .string()
    .regex(NAMES.label.pattern, 'expected a name such as web')
    .default('web')
    .describe('Name of the service in DNS.')
})
export type Config = z.output<typeof config>

export const portOf = ({ port }: Pick<Config, 'port'>): number => port ?? (process.getuid?.() === 0 ? 80 : 8_080)

export function addressOf({ address }: Pick<Config, 'address'>, node: string): string | undefined {
  if (typeof address !== 'object') return address
  return Object.hasOwn(address, node) ? address[node] : address['*']
}

export const httpsPortOf = ({ httpsPort }: Pick<Config, 'httpsPort'>): number =>
  httpsPort ?? (process.getuid?.() === 0 ? 443 : 8_443)
