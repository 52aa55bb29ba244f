/**
 * Checks a network before it is written, and the network cards, aliases, services and published ports of a guest. Each
 * check returns the problem, or null. Pure.
 */
import { isDeepStrictEqual } from 'node:util'
import { nodesOf } from '@hivemind/contracts'
import { addressesOf, type ResourceRow } from '@hivemind/role'
import { collides, portText, reservedProblem } from '../../shared/exposure.ts'
import {
  addressProblem,
  isVxlan,
  LINK_LOCAL,
  type Network,
  NO_ROUTED_CARD,
  ownBridgeProblem,
  readNetwork,
  routedCard,
  subnetText
} from '../../shared/network.ts'
import { numberOf, overlaps, parseSubnet } from '../../shared/subnet.ts'
import { type Declared, declared, type Vm } from '../../shared/vm.ts'
import { supportsGuestNetworks } from '../../stored.ts'
import { reservationsOf } from '../addresses.ts'
import { exposureOf, networkNames, portRefusals } from '../scheduler/feasibility.ts'
import type { PlacementView } from '../view.ts'

type Checked = Pick<ResourceRow, 'id' | 'name' | 'definition'>
type NetworkView = Pick<PlacementView, 'vms' | 'hosts' | 'members' | 'networks' | 'nodeAddresses'>

/** Guests with a card in a network. */
export const guestsIn = ({ name }: Network, { vms }: NetworkView): readonly Vm[] =>
  [...vms.values()].filter(vm => declared(vm).networks.some(({ network }) => network === name))

/** A network must not collide with other networks or with the nodes, and keeps its identity while guests use it. */
export function checkNetwork(row: Checked, view: NetworkView): string | null {
  const network = readNetwork(row)
  if (typeof network === 'string') return network
  const own = ownBridgeProblem(network)
  if (own !== null) return own
  const others = view.networks.filter(({ id }) => id !== network.id)
  const near = others.find(({ subnet }) => overlaps(subnet, network.subnet))
  if (near !== undefined)
    return `subnet: ${subnetText(network)} overlaps with network ${near.name}, ${subnetText(near)}`
  const isSame = ({ bridge, vxlan }: Network): boolean =>
    network.bridge === bridge && (bridge !== '' || vxlan === network.vxlan)
  const same = isVxlan(network) ? others.find(isSame) : undefined
  if (same !== undefined) return `vxlan: network ${same.name} already uses the number ${network.vxlan}`
  const inside = isVxlan(network) ? memberIn(network, view) : null
  if (inside !== null) return `subnet: ${subnetText(network)} contains ${inside}; guests need a network of their own`
  const before = view.networks.find(({ id }) => id === network.id)
  if (takesLinkLocal(network) && (before === undefined || !takesLinkLocal(before) || !isSameSubnet(before, network)))
    return (
      `subnet: ${subnetText(network)} overlaps with ${LINK_LOCAL}, which nodes use to reach ` +
      'cloud provider services'
    )
  const isEncrypted = network.encrypted === true
  const pending = isEncrypted && before?.encrypted !== true ? upgradeProblem('encrypted', view) : null
  if (before === undefined || pending !== null) return pending
  const { length } = guestsIn(before, view)
  const isMoved =
    before.name !== network.name ||
    !isSameSubnet(before, network) ||
    !isSame(before) ||
    isEncrypted !== (before.encrypted === true)
  return length > 0 && isMoved
    ? `${length} guests use the network ${before.name}, so its name, subnet, vxlan, bridge and encryption cannot be changed`
    : null
}

const isSameSubnet = (one: Network, other: Network): boolean => subnetText(one) === subnetText(other)

/** With a VXLAN in the link-local range, nodes would send their requests for cloud metadata to a guest. */
function takesLinkLocal({ subnet, bridge }: Network): boolean {
  const linkLocal = parseSubnet(LINK_LOCAL)
  return bridge === '' && linkLocal !== null && overlaps(subnet, linkLocal)
}

/** Describes a node whose address is in the subnet. Other nodes would route its traffic to the guests, and lose it. */
function memberIn({ subnet: { first, last } }: Network, { members }: NetworkView): string | null {
  for (const member of members.values()) {
    const found = addressesOf(member).find(address => {
      const number = numberOf(address)
      return number !== null && number >= first && number <= last
    })
    if (found !== undefined) return `${found}, the address of ${member.name}`
  }
  return null
}

/** Check the network cards of a guest, and then its exposure. Cards that it has already are not checked again. */
export function cardsProblem(vm: Declared, view: PlacementView): string | null {
  const { vms, networks, nodeAddresses } = view
  const present = vms.get(vm.id)
  const before = present === undefined ? [] : declared(present).networks
  for (const { network: name, address } of vm.networks) {
    if (before.some(card => card.network === name && card.address === address)) continue
    const network = networks.find(one => one.name === name)
    const problem =
      network === undefined
        ? `there is no network "${name}"; hivemind network list shows all`
        : address === ''
          ? null
          : addressProblem(network, address)
    if (problem !== null) return `networks: ${problem}`
    if (address !== '' && nodeAddresses.some(one => one.address === address))
      return `networks: ${address} is the address of a node in the network ${name}`
    const holder = [...vms.values()].find(
      other => other.id !== vm.id && address !== '' && declared(other).networks.some(card => card.address === address)
    )
    if (holder !== undefined) return `networks: ${address} is already used by ${holder.name}`
    const kept = network && reservationsOf(network, view).find(one => one.address === address)
    if (kept) return `networks: ${address} is reserved for the service ${kept.service} of ${kept.application}`
  }
  return exposureProblem(vm, view)
}

/** Refuse an option that needs the feature `guest-networks`, which no node offers until an upgrade is finished. */
export const upgradeProblem = (what: string, { hosts }: Pick<PlacementView, 'hosts'>): string | null =>
  [...hosts.values()].some(host => supportsGuestNetworks(host.offer))
    ? null
    : `${what}: no hypervisor has reported support for this; after an upgrade, run: hivemind upgrade finish`

/** Check the aliases, services and published ports of a guest, unless they and its networks are unchanged. */
function exposureProblem(vm: Declared, view: NetworkView): string | null {
  const [field] = Object.entries(exposureOf(vm)).find(([, list]) => list.length > 0) ?? []
  if (field === undefined) return null
  const before = view.vms.get(vm.id)
  const summary = (one: Declared): unknown => [exposureOf(one), networkNames(one)]
  if (before !== undefined && isDeepStrictEqual(summary(declared(before)), summary(vm))) return null
  if (vm.networks.length === 0) return `${field}: it needs a network; add --network NAME`
  const names = exposureOf(vm).services.map(({ name }) => name)
  const twice = names.find((name, index) => names.indexOf(name) < index)
  if (twice !== undefined) return `services: ${twice} is given twice`
  const pending = upgradeProblem(field, view)
  const problem = pending === null ? portsProblem(vm, view) : null
  return problem === null ? pending : `ports: ${problem}`
}

function portsProblem(vm: Declared, { vms, hosts, networks }: NetworkView): string | null {
  const { ports = [] } = vm
  if (ports.length === 0) return null
  if (routedCard(vm, networks) === undefined) return NO_ROUTED_CARD
  const twice = ports.find((port, index) => ports.slice(0, index).some(other => collides(port, other)))
  if (twice !== undefined) return `${portText(twice)} is given twice`
  const permitted = [...hosts.values()].flatMap(({ offer }) => offer?.ports?.permitted ?? [])
  const [reserved] = ports.flatMap(port => reservedProblem(port, permitted) ?? [])
  if (reserved !== undefined) return reserved
  const [refusal] = nodesOf(vm)
    .flatMap(node => hosts.get(node) ?? [])
    .flatMap(host => {
      const neighbours = [...vms.values()].filter(one => nodesOf(one).includes(host.id)).map(declared)
      return portRefusals(vm, host, neighbours).map(why => `on its node ${host.name}, ${why}`)
    })
  return refusal ?? null
}
