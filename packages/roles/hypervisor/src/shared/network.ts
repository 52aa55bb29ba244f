/**
 * The resource kind `network`: a network for guests that spans all hypervisors; and `network-address`, the address that
 * a hypervisor has in one. Pure.
 */
import { GUEST_KINDS, reservations } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import * as z from 'zod'
import { NETWORK_DEFAULTS } from '../network-defaults.ts'
import { addressOf, numberOf, parseSubnet, type Subnet } from './subnet.ts'
import { declared, type NetworkCard, type Vm } from './vm.ts'

export const NETWORK_KIND = GUEST_KINDS.network

/** RFC 3927. Clouds have their metadata services there. */
export const LINK_LOCAL = '169.254.0.0/16'

const address = z.string().refine(text => numberOf(text) !== null, 'expected an IPv4 address')

const fields = z.object({
  subnet: z
    .string()
    .transform((text, context): Subnet => {
      const subnet = parseSubnet(text)
      if (subnet !== null) return subnet
      context.addIssue('expected an IPv4 network address with a prefix length of 8 to 30, such as 10.20.0.0/16')
      return z.NEVER
    })
    .describe('IPv4 network from which guests get addresses, such as 10.20.0.0/16.'),
  vxlan: z
    .int()
    .min(1)
    .max(16_777_215)
    .default(NETWORK_DEFAULTS.vxlan)
    .describe('ID of the VXLAN between the hypervisors.'),
  bridge: z
    .string()
    .regex(/^[A-Za-z0-9_][\w.-]{0,14}$|^$/, 'expected a bridge name')
    .default(NETWORK_DEFAULTS.bridge)
    .describe('Existing bridge on each node, used instead of a VXLAN; empty for none.'),
  gateway: address
    .or(z.literal(''))
    .default('')
    .describe('Gateway address; empty for none. In a VXLAN, each hypervisor serves this address to its own guests.'),
  nameServers: z
    .array(address)
    .max(4)
    .default(NETWORK_DEFAULTS.nameServers)
    .describe("Name servers for external names; by default each node's own."),
  encrypted: z.boolean().optional().describe('Whether its VXLAN goes through WireGuard.'),
  isolated: z.boolean().optional().describe('For an application network: isolate it even without encryption.'),
  sealed: z
    .boolean()
    .optional()
    .describe("For a clone's network: guests can reach nothing on a node except their resolver."),
  range: z
    .string()
    .default(NETWORK_DEFAULTS.range)
    .describe('Range of automatically assigned addresses, such as `10.20.1.0-10.20.1.255`; empty for all.')
})

export interface Network extends Omit<z.output<typeof fields>, 'range'> {
  readonly id: string
  readonly name: string
  /** The first and last address that is assigned automatically, as numbers. */
  readonly range: readonly [first: number, last: number]
}

/** Whether the hypervisors build the network as a VXLAN, instead of using a bridge that each node already has. */
export const isVxlan = ({ bridge }: Pick<Network, 'bridge'>): boolean => bridge === ''

/** A `Network` lacks the reservations, so that no hypervisor applies its rules again when they change. */
export const NETWORK = {
  name: NETWORK_KIND,
  schema: fields.extend({
    reservations: reservations.optional().describe('For an application network: the addresses of stopped services.')
  })
}

/** The JSON Schema that the log enforces. The gateway is a unique key, so no other resource can have its address. */
export const networkSchema = {
  type: 'object',
  required: ['subnet'],
  properties: {
    subnet: { type: 'string', maxLength: 18 },
    vxlan: { type: 'integer', minimum: 1, maximum: 16_777_215 },
    bridge: { type: 'string', maxLength: 15 },
    gateway: { type: 'string', key: 'ip' },
    nameServers: { type: 'array', maxItems: 4, items: { type: 'string' } },
    range: { type: 'string', maxLength: 31 },
    encrypted: { type: 'boolean' }
  }
}

/** @returns the network, or the reason why the resource is invalid */
export function readNetwork({
  id,
  name,
  definition
}: Pick<ResourceRow, 'id' | 'name' | 'definition'>): Network | string {
  const { data, error } = fields.safeParse(definition)
  if (data === undefined) {
    const [issue] = error.issues
    return `${issue?.path.join('.') ?? 'definition'}: ${issue?.message ?? 'invalid'}`
  }
  const { subnet, gateway } = data
  if (data.encrypted === true && data.bridge !== '')
    return 'encrypted: only a VXLAN can be encrypted, not a node bridge'
  if (gateway !== '' && !isUsable(subnet, numberOf(gateway))) return `gateway: ${gateway} ${outside(subnet)}`
  const [first = '', last = ''] = data.range.split('-')
  const range =
    data.range === '' ? ([subnet.first + 1, subnet.last - 1] as const) : ([numberOf(first), numberOf(last)] as const)
  if (!isUsable(subnet, range[0]) || !isUsable(subnet, range[1]) || range[0] > range[1])
    return `range: expected two addresses in the subnet, such as ${addressOf(subnet.first + 1)}-${addressOf(subnet.last - 1)}`
  return { ...data, id, name, range: [range[0], range[1]] }
}

/** A device that a hypervisor makes for a network, of whichever cluster. */
export const isNetworkDevice = (name: string): boolean => /^hn[0-9a-z]{4}[bxgp][0-9a-z]{7}$/.test(name)

/** Refuse a bridge that hivemind has made: its network may be isolated, and the new guests would be inside it. */
export const ownBridgeProblem = ({ bridge }: Pick<Network, 'bridge'>): string | null =>
  isNetworkDevice(bridge)
    ? `bridge: ${bridge} belongs to another hivemind network; expected a bridge that you created on the nodes`
    : null

export const subnetText = ({ subnet: { first, prefix } }: Network): string => `${addressOf(first)}/${prefix}`

export function contains({ subnet: { first, last } }: Pick<Network, 'subnet'>, address: string): boolean {
  const number = numberOf(address)
  return number !== null && number >= first && number <= last
}

/**
 * The address of the DNS resolver in a VXLAN. Every node has this address, so it stays valid when a guest moves. A
 * network without a gateway uses its own network address, which no guest can have.
 */
export const resolverAddress = ({ gateway, subnet }: Network): string => gateway || addressOf(subnet.first)

/**
 * The card with a guest's default route, which is its first card in a network with a gateway.
 *
 * @returns undefined unless that route leads through the guest's node
 */
export function routedCard(vm: Vm, networks: readonly Network[]): NetworkCard | undefined {
  const { networks: cards } = declared(vm)
  const networkOf = (card: NetworkCard): Network | undefined => networks.find(({ name }) => name === card.network)
  const card = cards.find(one => (networkOf(one)?.gateway ?? '') !== '')
  return card !== undefined && networkOf(card)?.bridge === '' ? card : undefined
}

export const NO_ROUTED_CARD = 'it needs a network whose gateway is on its node: one without --bridge or --gateway none'

/** Whether an address is inside the subnet, and is neither its network address nor its broadcast address. */
const isUsable = ({ first, last }: Subnet, number: number | null): number is number =>
  number !== null && number > first && number < last

const outside = ({ first, last }: Subnet): string =>
  `cannot be used in the network; expected ${addressOf(first + 1)} to ${addressOf(last - 1)}`

/** Why no guest can have an address in a network; null if one can. */
export function addressProblem({ name, subnet, gateway }: Network, address: string): string | null {
  const number = numberOf(address)
  if (number === null) return `"${address.slice(0, 40)}" is no IPv4 address`
  if (!isUsable(subnet, number)) return `${address} ${outside(subnet)} (network ${name})`
  return address === gateway ? `${address} is the gateway of the network ${name}` : null
}

export const NODE_ADDRESS_KIND = 'network-address'

const nodeAddress = z.object({
  network: z.string().describe('Id of the network.'),
  node: z.string().describe('Id of the node.'),
  address: address.describe('Address of the node in the network.')
})
export interface NodeAddress extends z.output<typeof nodeAddress> {
  readonly id: string
}

export const NODE_ADDRESS = { name: NODE_ADDRESS_KIND, schema: nodeAddress }

export const nodeAddressSchema = {
  type: 'object',
  required: ['network', 'node', 'address'],
  properties: { network: { type: 'string' }, node: { type: 'string' }, address: { type: 'string', key: 'ip' } }
}

export function readNodeAddress({ id, definition }: Pick<ResourceRow, 'id' | 'definition'>): NodeAddress | string {
  const { data } = nodeAddress.safeParse(definition)
  return data === undefined ? 'expected the ids of a network and a node, and an address' : { ...data, id }
}
