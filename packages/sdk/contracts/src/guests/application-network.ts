/** Chooses the subnet and the VXLAN of an application's network, and tells what a new network takes away. Pure. */

import { ipv4BoundsOf } from '../address-range.ts'
import { readFacts } from '../topic.ts'
import { HYPERVISOR_OFFERS } from './replica-status.ts'

type Definition = Readonly<Record<string, unknown>>

/** The feature that a hypervisor announces if it has the program wg(8). */
export const WIREGUARD_FEATURE = 'wireguard'

/** Subnets of 1,022 addresses in 10.208.0.0/12, which clouds, Docker, Podman and Kubernetes do not use by default. */
const SUBNETS = { first: (10 * 256 + 208) * 65_536, count: 1_024, prefix: 22, size: 1_024 } as const
/** A node's own network is assumed to have this prefix length, and no subnet may overlap it. */
const NODE_PREFIX = 16

export interface NetworkInventory {
  /** Definitions of all networks, also of those that are about to be written. */
  readonly networks: readonly Definition[]
  readonly members: ReadonlyArray<{ readonly addresses: readonly string[] }>
  readonly feeds: ReadonlyArray<{ readonly topic: string; readonly origin: string; readonly facts: Definition }>
}

/** @returns the first address and the one after the last, as numbers; no range if the text is no IPv4 address */
function rangesOf(text: string, prefix: number): Array<readonly [number, number]> {
  const bytes = /^(\d+)\.(\d+)\.(\d+)\.(\d+)/.exec(text)?.slice(1).map(Number)
  const size = 2 ** (32 - prefix)
  const first = Math.floor((bytes?.reduce((sum, byte) => sum * 256 + byte, 0) ?? 0) / size) * size
  return bytes === undefined ? [] : [[first, first + size]]
}

function subnetRanges(text: string): Array<readonly [number, number]> {
  const bounds = ipv4BoundsOf(text)
  return bounds === null ? [] : [[bounds[0], bounds[1] + 1]]
}

const addressOf = (number: number): string => [24, 16, 8, 0].map(bits => Math.floor(number / 2 ** bits) % 256).join('.')

/**
 * The gateway of a network whose owner has chosen none. A VXLAN gets the first address of its subnet, which the caller
 * validates. A network on an existing bridge gets `none`, because only its owner knows the router there.
 */
export function defaultGateway(subnet: string, isBridged: boolean): string {
  const [first] = ipv4BoundsOf(subnet) ?? [0]
  return isBridged ? 'none' : addressOf(first + 1)
}

/** The smallest VXLAN number that is not in use. */
export function freeVxlan(used: Iterable<unknown>): number {
  const taken = new Set(used)
  let vxlan = 1
  while (taken.has(vxlan)) vxlan++
  return vxlan
}

/** The first address of each subnet that an application can still get, as a number. */
export function* freeSubnets({ networks, members }: Omit<NetworkInventory, 'feeds'>): Generator<number, void, void> {
  const taken = [
    ...networks.flatMap(({ subnet }) => subnetRanges(String(subnet))),
    ...members.flatMap(({ addresses }) => addresses).flatMap(address => rangesOf(address, NODE_PREFIX))
  ]
  for (let at = 0; at < SUBNETS.count; at++) {
    const begin = SUBNETS.first + at * SUBNETS.size
    if (taken.every(([from, to]) => to <= begin || from >= begin + SUBNETS.size)) yield begin
  }
}

/**
 * The first free subnet that no hypervisor has a route into. Clouds and VPNs often route all of 10.0.0.0/8, which must
 * not keep applications from starting. Then only the narrower routes are avoided, or at last none.
 */
function chooseSubnet({ networks, members }: NetworkInventory, routes: readonly string[]): number | undefined {
  const narrow = routes.filter(one => subnetRanges(one).every(([from, to]) => to - from < SUBNETS.count * SUBNETS.size))
  const [best] = freeSubnets({ networks: [...networks, ...narrow.map(subnet => ({ subnet }))], members })
  const [first] = best === undefined ? freeSubnets({ networks, members }) : [best]
  return first
}

/** What a new network has to know about a hypervisor. */
export interface NetworkHost {
  readonly name: string
  readonly features?: readonly string[] | undefined
  readonly routes?: readonly string[] | undefined
  readonly observedAddress?: string | undefined
}

const NAMES_SHOWN = 4
const namesOf = (hosts: readonly NetworkHost[]): string =>
  hosts
    .slice(0, NAMES_SHOWN)
    .map(({ name }) => name)
    .join(', ') + (hosts.length > NAMES_SHOWN ? ' and others' : '')

/** What a new VXLAN takes away from the hypervisors. Each line completes "this ...". */
export function newNetworkLosses(name: string, definition: Definition, hosts: readonly NetworkHost[]): string[] {
  const { subnet, encrypted, isolated } = definition
  const [[begin, end] = [0, 0]] = subnetRanges(String(subnet))
  const routeOf = ({ routes = [] }: NetworkHost): string | undefined =>
    routes.find(route => subnetRanges(route).some(([from, to]) => from < end && begin < to))
  const routed = [...Map.groupBy(hosts, routeOf)].filter(([route]) => route !== undefined).slice(0, NAMES_SHOWN)
  const losses = routed.map(
    ([route, nodes]) =>
      `assigns ${subnet} to the guest network ${name}, which hides those addresses in the route ` +
      `to ${route} on ${namesOf(nodes)}`
  )
  const lacking = hosts.filter(({ features = [] }) => !features.includes(WIREGUARD_FEATURE))
  if (lacking.length > 0 && encrypted === true)
    losses.push(
      `keeps ${namesOf(lacking)} out of the encrypted network ${name} until wireguard-tools is installed there`
    )
  else if (lacking.length > 0 && isolated === true)
    losses.push(
      `creates the network ${name} permanently unencrypted; first install wireguard-tools on ${namesOf(lacking)}`
    )
  const hidden = hosts.filter(({ observedAddress }) => observedAddress !== undefined)
  if (encrypted !== true && new Set(hosts.map(({ observedAddress }) => observedAddress)).size > 1)
    losses.push(`cuts ${namesOf(hidden)} off in the network ${name}, because only encrypted networks can cross NAT`)
  return losses
}

/**
 * A network that no other one reaches. It is encrypted if any hypervisor can do that: the others can get WireGuard
 * later, but a network in use cannot get its encryption.
 *
 * @param internal - whether it has no way out
 * @returns null while no hypervisor has reported, and when no subnet is free
 */
export function networkDefinition(inventory: NetworkInventory, internal: boolean): Definition | null {
  const { networks, feeds } = inventory
  const offers = [...readFacts(HYPERVISOR_OFFERS, feeds).values()]
  const first = chooseSubnet(inventory, [...new Set(offers.flatMap(({ facts }) => facts.routes ?? []))])
  if (first === undefined || offers.length === 0) return null
  const vxlan = freeVxlan(networks.map(({ vxlan = 1 }) => vxlan))
  return {
    subnet: `${addressOf(first)}/${SUBNETS.prefix}`,
    vxlan,
    isolated: true,
    ...(!internal && { gateway: addressOf(first + 1) }),
    ...(offers.some(({ facts }) => facts.node.features.includes(WIREGUARD_FEATURE)) && { encrypted: true })
  }
}
