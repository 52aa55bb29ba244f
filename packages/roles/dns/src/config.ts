/** Settings of the role. They are stored in the log, so they have no secrets: keys are files on each node. */
import { isNetwork } from '@hivemind/contracts'
import { type HostPort, ipFamily, parseHostPort, type RolePort } from '@hivemind/role'
import * as z from 'zod'
import { isAnyAddress, LOCAL } from './addresses.ts'
import { parseName } from './wire/name.ts'

const zoneName = z
  .string()
  .min(1)
  .max(253)
  .refine(text => parseName(text) !== null && text !== '.', 'expected a domain name such as hive.internal')

/** `10.0.0.5:53`, `[::1]:53`. Host names would need a name server. */
const address = z.string().superRefine((text, context) => {
  try {
    if (ipFamily(parseHostPort(text).host) !== 0) return
    context.addIssue(`expected ADDRESS:PORT, such as 0.0.0.0:53 or [::]:53; found "${text}"`)
  } catch (error) {
    context.addIssue(`expected ${(error as Error).message}`)
  }
})

/** An address or a range such as `10.0.0.0/8`. */
const range = z.string().refine(isNetwork, {
  error: ({ input }) => `"${input}" is not an address or range; expected for example 10.0.0.5, 10.0.0.0/8 or fd00::/8`
})

const ttl = (byDefault: number, of: string): z.ZodDefault<z.ZodInt> =>
  z.int().min(0).max(86_400).default(byDefault).describe(`TTL for ${of}.`)
const keyFile = z.string().max(1_024).describe('Path to a key file in tsig-keygen format on each node.')

export const config = z.strictObject({
  zone: zoneName.default('hive.internal').describe('Zone for node and service names.'),
  zones: z.array(zoneName).max(64).default([]).describe('Additional zones, for static records only.'),
  reverse: z
    .array(zoneName)
    .max(64)
    .default([])
    .describe('Zones under in-addr.arpa and ip6.arpa, with PTR records for the addresses of all nodes.'),
  listen: z
    .union([address, z.record(z.string(), address)])
    .default('0.0.0.0:7453')
    .describe(
      'UDP and TCP listen address, or a map of node names to addresses, with * as the fallback. On 0.0.0.0 and ' +
        '[::], replies are sent from the queried address.'
    ),
  clients: z
    .array(z.union([z.literal(LOCAL), range]))
    .min(1)
    .max(64)
    .optional()
    .describe(
      "Clients allowed to query: addresses, ranges, or local (private addresses, the node's networks and all " +
        'cluster nodes). Others get REFUSED. If unset, anyone may query. A newly enabled role uses local.'
    ),
  ttlSeconds: z
    .strictObject({
      service: ttl(5, 'services'),
      node: ttl(30, 'nodes'),
      negative: ttl(5, 'negative answers'),
      record: ttl(300, 'static records that set none')
    })
    .prefault({})
    .describe('How long clients may cache answers. Short TTLs let resolvers drop a failed node quickly.'),
  transfer: z
    .strictObject({
      allow: z.array(range).max(64).default([]).describe('Addresses and ranges of secondary servers.'),
      notify: z.array(address).max(16).default([]).describe('Servers to notify of each change, as ADDRESS:PORT.'),
      keyFile: keyFile.default('')
    })
    .prefault({})
    .describe('Allow zone transfers (AXFR, IXFR) by address or by key. If both are set, both must match.'),
  responsesPerSecond: z
    .int()
    .min(0)
    .max(1_000_000)
    .default(1_000)
    .describe('Maximum identical responses per second to one network (/24 or /56); 0 for no limit.'),
  driver: z
    .discriminatedUnion('kind', [
      z.strictObject({ kind: z.literal('built-in').describe('The settings below apply only to the update driver.') }),
      z.strictObject({
        kind: z.literal('update'),
        server: address.describe('The external name server, as ADDRESS:PORT.'),
        keyFile: keyFile.min(1).describe('Path to the key file for signing updates, on each node.'),
        zone: zoneName.optional().describe('The zone to copy. Defaults to the zone for nodes and services.')
      })
    ])
    .default({ kind: 'built-in' })
    .describe('Whether to copy a zone to another name server using signed dynamic updates (RFC 2136).'),
  workers: z
    .int()
    .min(0)
    .max(4)
    .default(1)
    .describe('Number of threads that receive datagrams in batches; 0 to receive them one at a time.')
})
export type Config = z.output<typeof config>

/** Any address may be reached from the internet, if only through NAT, so a new role admits only local clients. */
export const initialConfig = ({ clients }: Config): Partial<Config> =>
  clients === undefined ? { clients: [LOCAL] } : {}

/** A zone's name in lower case, and without a final dot. */
export const plainName = (zone: string): string => zone.toLowerCase().replace(/\.$/, '')

/** Address on which a node listens; null when the settings have none for it. */
export function listenAddressOf({ listen }: Config, node: string): HostPort | null {
  const text = typeof listen === 'string' ? listen : (listen[node] ?? listen['*'])
  return text === undefined ? null : parseHostPort(text)
}

/**
 * The ports to open on a new node, which the settings do not name. There are none if it listens at a single address.
 */
export function portsOf(config: Config): readonly RolePort[] {
  const listen = listenAddressOf(config, '*')
  if (listen === null || !isAnyAddress(listen.host)) return []
  return [
    { port: listen.port, from: 'nodes' },
    { port: listen.port, protocol: 'udp' }
  ]
}
