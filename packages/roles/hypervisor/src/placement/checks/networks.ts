/** Why a network, or a guest's card in one, cannot be as a user wants it. Pure. */
import { addressesOf, type ResourceRow } from '@hivemind/role'
import {
  addressProblem, LINK_LOCAL, NETWORK_KIND, type Network, ownBridgeProblem, readNetwork, subnetText
} from '../../shared/network.ts'
import { numberOf, overlaps, parseSubnet } from '../../shared/subnet.ts'
import { readVm, VM_KIND, type Vm } from '../../shared/vm.ts'
import type { PlacementView } from '../view.ts'
import { exposureProblem, upgradeProblem } from './exposure.ts'

type Checked = Pick<ResourceRow, 'id' | 'kind' | 'name' | 'definition'>
type NetworkView = Pick<PlacementView, 'vms' | 'hosts' | 'members' | 'networks' | 'nodeAddresses'>

/** Guests with a card in a network. */
export const guestsIn = ({ name }: Network, { vms }: NetworkView): readonly Vm[] =>
  [...vms.values()].filter(({ networks }) => networks.some(({ network }) => network === name))

/** @returns null for other resources, and those that can be written */
export function networkProblem (row: ResourceRow, view: NetworkView): string | null {
  if (row.kind === NETWORK_KIND) return checkNetwork(row, view)
  return row.kind === VM_KIND ? checkCards(row, view) : null
}

export function checkNetwork (row: Omit<Checked, 'kind'>, view: NetworkView): string | null {
  const network = readNetwork(row)
  if (typeof network === 'string') return network
  const own = ownBridgeProblem(network)
  if (own !== null) return own
  const others = view.networks.filter(({ id }) => id !== network.id)
  const near = others.find(({ subnet }) => overlaps(subnet, network.subnet))
  if (near !== undefined) return `subnet: ${subnetText(network)} overlaps with network ${near.name}, ${subnetText(near)}`
  const isSame = ({ bridge, vxlan }: Network): boolean =>
    network.bridge === bridge && (bridge !== '' || vxlan === network.vxlan)
  const same = network.bridge === '' ? others.find(isSame) : undefined
  if (same !== undefined) return `vxlan: network ${same.name} has the number ${network.vxlan} already`
  const inside = network.bridge === '' ? memberIn(network, view) : null
  if (inside !== null) return `subnet: ${subnetText(network)} contains ${inside}; guests need a network of their own`
  const before = view.networks.find(({ id }) => id === network.id)
  if (takesLinkLocal(network) && (before === undefined || !takesLinkLocal(before) || !isSameSubnet(before, network)))
    return `subnet: ${subnetText(network)} overlaps with ${LINK_LOCAL}, where nodes reach the services of a cloud`
  const isEncrypted = network.encrypted === true
  const pending = isEncrypted && before?.encrypted !== true ? upgradeProblem('encrypted', view) : null
  if (before === undefined || pending !== null) return pending
  const { length } = guestsIn(before, view)
  const isMoved = before.name !== network.name || !isSameSubnet(before, network) || !isSame(before) ||
    isEncrypted !== (before.encrypted === true)
  return length > 0 && isMoved
    ? `${length} guests use the network ${before.name}, so its name, subnet, vxlan, bridge and encryption cannot be changed`
    : null
}

const isSameSubnet = (one: Network, other: Network): boolean => subnetText(one) === subnetText(other)

/** Its nodes would ask a guest for their metadata. */
function takesLinkLocal ({ subnet, bridge }: Network): boolean {
  const linkLocal = parseSubnet(LINK_LOCAL)
  return bridge === '' && linkLocal !== null && overlaps(subnet, linkLocal)
}

/** A node that would not find the others any more, because their addresses seem to be in the network of guests. */
function memberIn ({ subnet: { first, last } }: Network, { members }: NetworkView): string | null {
  for (const member of members.values()) {
    const found = addressesOf(member).find(address => {
      const number = numberOf(address)
      return number !== null && number >= first && number <= last
    })
    if (found !== undefined) return `${found}, the address of ${member.name}`
  }
  return null
}

/** Cards that the guest has already are not checked again. */
function checkCards (row: ResourceRow, view: NetworkView): string | null {
  const { vms, networks, nodeAddresses } = view
  const vm = readVm(row)
  if (typeof vm === 'string') return vm
  const before = vms.get(vm.id)?.networks ?? []
  for (const { network: name, address } of vm.networks) {
    if (before.some(card => card.network === name && card.address === address)) continue
    const network = networks.find(one => one.name === name)
    const problem = network === undefined
      ? `there is no network "${name}"; hivemind network list shows all`
      : address === '' ? null : addressProblem(network, address)
    if (problem !== null) return `networks: ${problem}`
    if (address !== '' && nodeAddresses.some(one => one.address === address))
      return `networks: ${address} is the address of a node in the network ${name}`
    const holder = [...vms.values()].find(other =>
      other.id !== vm.id && address !== '' && other.networks.some(card => card.address === address))
    if (holder !== undefined) return `networks: ${address} is the address of ${holder.name}`
  }
  return exposureProblem(vm, view)
}
