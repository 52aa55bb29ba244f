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
    .describe('Port for HTTP; by default 80 if the role runs as root, and 8080 otherwise.'),
  httpsPort: z
    .int()
    .min(1)
    .max(65_535)
    .optional()
    .describe(
      'Port for HTTPS, once there are certificates; by default 443 if the role runs as root, and 8443 ' + 'otherwise.'
    ),
  defaultCertificate: z
    .string()
    .max(253)
    .regex(/^(\*\.)?[a-z0-9_.-]+$/, 'expected a host such as shop.example.com')
    .optional()
    .describe('Host whose certificate clients get if they name no host, or one without a certificate.'),
  grpcPort: z
    .int()
    .min(1)
    .max(65_535)
    .optional()
    .describe('Port for gRPC without encryption; by default gRPC needs HTTPS.'),
  address: z
    .union([address, z.record(z.string(), address)])
    .optional()
    .describe(
      'Address to listen on, or one for each node by name, `*` for the others; by default all addresses ' + 'of a node.'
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
    .describe('Unix sockets, or directories of them, to which routes may send requests.'),
  tcpPermitted: z
    .array(permitted)
    .max(256)
    .default([])
    .describe(
      'Ports below 1024 (`tcp:25`, `udp:53`) that TCP and UDP routes may use, and closed addresses ' +
        '(`tcp://127.0.0.1:5432`) to which any route or shadow may lead.'
    ),
  trustedProxies: z
    .array(network)
    .max(256)
    .default([])
    .describe('Addresses or networks of proxies in front, whose word on the client and on HTTPS counts.'),
  proxyProtocol: z
    .boolean()
    .default(false)
    .describe('Whether every connection begins with the PROXY protocol, by which trusted proxies name the client.'),
  accessLogMiB: z.int().min(1).max(102_400).default(100).describe('A larger access log is renamed to `access.log.1`.'),
  cacheMiB: z.int().min(1).max(10_485_760).default(1_024).describe('Largest size of the cache on each node.'),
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
