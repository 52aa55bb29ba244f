/** How others find and reach a guest: its names, the services that it offers, and its published ports. Pure. */
import { NAMES } from '@hivemind/role'
import * as z from 'zod'

/** A hypervisor offers this feature once all nodes understand the fields below, and encrypted networks. */
export const NETWORKS_FEATURE = 'guest-networks'
export { WIREGUARD_FEATURE } from '@hivemind/contracts'

/** IANA's port for VXLAN (RFC 7348). */
export const VXLAN_PORT = 4_789
/** The first and last TCP port of live migrations. This is the range of libvirt, so existing firewall rules fit. */
export const MIGRATION_PORTS = [49_152, 49_215] as const

const label = z.string().regex(NAMES.label.pattern, `expected ${NAMES.label.expected}`)
const port = z.int().min(1).max(65_535)

const publishedPort = z.object({
  address: z
    .ipv4()
    .refine(text => !/^(127|0)\./.test(text), 'expected an address that other machines can reach')
    .optional()
    .describe('Node address to listen on; by default all.'),
  port: port.describe('Port of the node.'),
  target: port.describe('Port of the guest.'),
  protocol: z.enum(['tcp', 'udp']).describe('Its protocol.')
})
export type PublishedPort = z.output<typeof publishedPort>

export const exposureFields = {
  aliases: z
    .array(label)
    .max(16)
    .optional()
    .describe('Additional names in its networks. Several guests can share a name.'),
  services: z
    .array(
      z.object({
        name: label.describe('Name of the service.'),
        port: port.describe('Port of the guest.'),
        protocol: z.enum(['tcp', 'udp']).optional().describe('Its protocol; by default tcp.')
      })
    )
    .max(40)
    .optional()
    .describe('Services that the guest is registered under while it runs.'),
  ports: z.array(publishedPort).max(32).optional().describe('Node ports that are forwarded to the guest.')
}

/** The same fields as JSON Schema, which the log enforces. */
export const exposureProperties = {
  aliases: { type: 'array', maxItems: 16, items: { type: 'string' } },
  services: { type: 'array', maxItems: 40, items: { type: 'object' } },
  ports: { type: 'array', maxItems: 32, items: { type: 'object' } }
}

/** A port of a node. Without an address, it stands for that port on all addresses of the node. */
export type NodePort = Omit<PublishedPort, 'target'>

export const portText = ({ address, port, protocol }: NodePort): string =>
  `${address === undefined ? '' : `${address}:`}${port}/${protocol}`

export const collides = (one: NodePort, other: NodePort): boolean =>
  one.port === other.port &&
  one.protocol === other.protocol &&
  (one.address === undefined || other.address === undefined || one.address === other.address)

/** What a node reports so that `placement` knows which ports guests can publish there. */
export const nodePorts = z.object({
  /** The ports on which the node's own programs listen. */
  taken: z.array(publishedPort.omit({ target: true })),
  /** The ports below 1024 that an admin has permitted. */
  permitted: z.array(port),
  addresses: z.array(z.string())
})
export type NodePorts = z.output<typeof nodePorts>

/** The ports of VXLAN, the agent and its roles, and live migrations. They are reserved even while nothing listens. */
const RESERVED = [[VXLAN_PORT, VXLAN_PORT], [7_400, 7_499], MIGRATION_PORTS] as const
const FIRST_UNPRIVILEGED_PORT = 1_024

/** Why no guest can publish this port on any node; null if the port is allowed. */
export function reservedProblem(wanted: NodePort, permitted: readonly number[]): string | null {
  const { port } = wanted
  if (RESERVED.some(([first, last]) => port >= first && port <= last)) return `port ${port} is reserved for hivemind`
  return port >= FIRST_UNPRIVILEGED_PORT || permitted.includes(port)
    ? null
    : `port ${port} is below ${FIRST_UNPRIVILEGED_PORT}: an admin must add it to the hypervisor ` +
        'role\'s "lowPorts" setting'
}

/** Why no guest can publish this port on one node, or null. Conflicts between guests are not checked here. */
export const portProblem = (wanted: NodePort, { taken, permitted }: NodePorts): string | null =>
  reservedProblem(wanted, permitted) ??
  (taken.some(one => collides(one, wanted)) ? `a program of the node has the port ${portText(wanted)}` : null)
