/** `hivemind network`: commands that add, show and remove networks of guests. */
import { defaultGateway, freeVxlan } from '@hivemind/contracts'
import { defineAsk, notFound } from '@hivemind/role'
import * as z from 'zod'
import { NETWORK_KIND, type Network, readNetwork, subnetText } from '../../shared/network.ts'
import { numberOf } from '../../shared/subnet.ts'
import { declared } from '../../shared/vm.ts'
import { reservationsOf } from '../addresses.ts'
import { expectOpen } from '../checks/admin-only.ts'
import { checkNetwork, guestsIn } from '../checks/networks.ts'
import type { PlacementAskContext, PlacementView } from '../view.ts'
import { type Asks, type Commands, refuse, WRITE_ONE } from './asks.ts'

const name = z.string().min(1).max(63).describe('Name of the network.')

function find(name: string, { view: { networks } }: PlacementAskContext): Network {
  const found = networks.find(one => one.name === name)
  if (found === undefined) throw notFound(`there is no network "${name}"; hivemind network list shows all`)
  return found
}

/** The number of addresses that can still be assigned automatically. */
function countFree(network: Network, { vms, nodeAddresses, rows }: PlacementView): number {
  const {
    id,
    gateway,
    range: [first, last]
  } = network
  const isInRange = (address: string): boolean => {
    const number = numberOf(address) ?? 0
    return number >= first && number <= last
  }
  const used = new Set(
    [
      gateway,
      ...nodeAddresses.filter(one => one.network === id).map(({ address }) => address),
      ...reservationsOf(network, { rows }).map(({ address }) => address),
      ...[...vms.values()].flatMap(vm => declared(vm).networks.map(({ address }) => address))
    ].filter(isInRange)
  )
  return last - first + 1 - used.size
}

function describeNetwork(network: Network, view: PlacementView) {
  const { name, vxlan, bridge, gateway, nameServers, encrypted = false } = network
  return {
    name,
    subnet: subnetText(network),
    gateway,
    dns: nameServers,
    vxlan: bridge === '' ? vxlan : null,
    bridge,
    encrypted,
    guests: guestsIn(network, view).length,
    free: countFree(network, view)
  }
}

export const networkAsks: Asks = {
  'network-add': defineAsk(
    z.strictObject({
      name,
      subnet: z.string().max(18).describe('IPv4 network from which guests get addresses, such as 10.20.0.0/16.'),
      gateway: z
        .string()
        .max(15)
        .optional()
        .describe(
          'Egress gateway: by default the first address, on each node; "none" for no egress. With --bridge: your ' +
            'router, by default none.'
        ),
      dns: z
        .array(z.string().max(15))
        .max(4)
        .optional()
        .describe("Name servers for external names; by default each node's own."),
      encrypted: z.boolean().optional().describe('Encrypt traffic between nodes with WireGuard.'),
      range: z
        .string()
        .max(31)
        .optional()
        .describe('Range of automatically assigned addresses: FIRST-LAST. By default all.'),
      bridge: z.string().max(15).optional().describe('Existing bridge on each node, to use instead of a VXLAN.'),
      vxlan: z.int().min(1).max(16_777_215).optional().describe('VXLAN ID; by default an unused one.')
    }),
    async ({ name, subnet, gateway, dns, range, bridge, vxlan, encrypted }, context) => {
      await context.refresh()
      const router = gateway ?? defaultGateway(subnet, bridge !== undefined)
      const usedVxlans = context.view.networks.map(network => network.vxlan)
      const definition = {
        subnet,
        ...(router === 'none' ? {} : { gateway: router }),
        ...(dns === undefined ? {} : { nameServers: dns }),
        ...(range === undefined ? {} : { range }),
        ...(encrypted === true ? { encrypted } : {}),
        ...(bridge === undefined ? { vxlan: vxlan ?? freeVxlan(usedVxlans) } : { bridge })
      }
      const present = context.view.networks.find(one => one.name === name)
      if (present !== undefined)
        throw new Error(`there is a network ${name} already: ${subnetText(present)}. Nothing was changed`)
      refuse(checkNetwork({ id: '', name, definition }, context.view))
      const network = readNetwork(await context.resources.create(NETWORK_KIND, name, { definition }))
      if (typeof network === 'string') throw new Error(network)
      return describeNetwork(network, context.view)
    },
    { ...WRITE_ONE, announces: true }
  ),
  'network-list': defineAsk(
    z.strictObject({}),
    (_, context) => {
      const { view } = context
      return view.networks
        .map(network => describeNetwork(network, view))
        .sort((one, other) => (one.name < other.name ? -1 : 1))
    },
    { fromLog: true }
  ),
  'network-show': defineAsk(
    z.strictObject({ name }),
    ({ name }, context) => {
      const { view } = context
      const network = find(name, context)
      const nodes = view.nodeAddresses
        .filter(one => one.network === network.id)
        .map(({ node, address }) => ({ address, type: 'node', name: view.members.get(node)?.name ?? node, mac: '' }))
      const cards = guestsIn(network, view).flatMap(vm =>
        declared(vm)
          .networks.filter(card => card.network === name)
          .map(({ address, mac }) => ({ address, type: 'guest', name: vm.name, mac }))
      )
      const reserved = reservationsOf(network, view)
        .filter(one => !cards.some(card => card.address === one.address))
        .map(({ address, application, service, mac }) => ({
          address,
          type: 'reserved',
          name: `${application}.${service}`,
          mac
        }))
      return [...nodes.sort(byName), ...cards.sort(byName), ...reserved.sort(byName)]
    },
    { fromLog: true }
  ),
  'network-remove': defineAsk(
    z.strictObject({ name }),
    async ({ name }, context) => {
      await context.refresh()
      const network = find(name, context)
      const guests = guestsIn(network, context.view)
      if (guests.length > 0) {
        const some =
          guests
            .slice(0, 5)
            .map(vm => vm.name)
            .join(', ') + (guests.length > 5 ? ' and others' : '')
        throw new Error(`${guests.length} guests use the network ${name}: ${some}. Nothing was changed`)
      }
      expectOpen([network], context)
      const row = context.view.rows.get(network.id)
      if (row !== undefined) await context.resources.remove(row)
      return { name, state: 'removed' }
    },
    WRITE_ONE
  )
}

const byName = (one: { readonly name: string }, other: { readonly name: string }): number =>
  one.name < other.name ? -1 : 1

const NETWORK_COLUMNS = ['name', 'subnet', 'gateway', 'vxlan', 'bridge', 'encrypted', 'guests', 'free']

export const networkCommands: Commands = {
  'network add': {
    about: 'Add a network for virtual machines and containers that spans all nodes.',
    arguments: ['name', 'subnet'],
    columns: NETWORK_COLUMNS,
    examples: [
      'hivemind network add lan 10.20.0.0/16',
      'hivemind network add shop 10.21.0.0/24 --encrypted',
      'hivemind network add office 192.168.1.0/24 --bridge br0 --gateway 192.168.1.1 --range ' +
        '192.168.1.200-192.168.1.250'
    ]
  },
  'network list': {
    about: 'List guest networks.',
    columns: NETWORK_COLUMNS,
    examples: ['hivemind network list']
  },
  'network show': {
    about: 'Show the assigned addresses of a network.',
    arguments: ['name'],
    columns: ['address', 'type', 'name', 'mac'],
    examples: ['hivemind network show lan']
  },
  'network remove': {
    about: 'Remove a network that no guest uses.',
    arguments: ['name'],
    columns: ['name', 'state'],
    examples: ['hivemind network remove lan']
  }
}
