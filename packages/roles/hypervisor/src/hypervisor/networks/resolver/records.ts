/** The names of the cluster that guests may look up: other guests, and services. Pure. */
import { hash } from 'node:crypto'
import {
  defaultHostName,
  guestNames,
  isCredibleAddress,
  type NamedGuest,
  type ReplicaFields
} from '@hivemind/contracts'
import { instancesByService, ipFamily, type RoleState } from '@hivemind/role'
import { subnetText } from '../../../shared/network.ts'
import { type Declared, declared, hasNode, readVm } from '../../../shared/vm.ts'
import type { View } from '../../view.ts'
import { type Applications, type ChosenServers, composeName, type NameRecord } from './scopes.ts'

export const hostNameOf = (guest: string, { hostname, runtime }: Pick<ReplicaFields, 'hostname' | 'runtime'>): string =>
  hostname ?? defaultHostName(guest, runtime !== undefined, text => hash('sha256', text))

/**
 * The names of a replica at one of its addresses. Docker also answers a container's host name, the name that Compose
 * gives it, and each name followed by that of the network. In a shared network, the long form means the owner's service
 * if the owner has one of that name.
 */
function replicaNames(
  { name: guest, replica, networks }: Declared,
  address: string,
  claimants: Claimants
): readonly string[] {
  if (replica?.runtime === undefined || replica.names.length === 0) return replica?.names ?? []
  const { application, service, names } = replica
  const network = networks.find(card => card.address === address)?.network ?? ''
  const limited = new Map(Object.entries(replica.runtime.aliasNetworks ?? {}))
  const domain = composeName(network)
  const aliases = names.filter(name => limited.get(name)?.includes(network) ?? true)
  const [owner = ''] = network.split('.')
  const isOwners = (name: string): boolean => owner !== application && claimants.get(name)?.has(owner) === true
  return [...aliases, `${application}-${service}-1`, hostNameOf(guest, replica)]
    .flatMap(name => (isOwners(name) ? [name] : [name, `${name}.${domain}`]))
    .filter(name => /^[\w.-]+$/.test(name))
}

/** By a name, the applications that have a service or an alias of that name. */
type Claimants = ReadonlyMap<string, ReadonlySet<string>>

function claimantsIn(vms: readonly Declared[]): Claimants {
  const claimants = new Map<string, Set<string>>()
  for (const { application, names, reservedNames = [] } of vms.flatMap(({ replica }) => replica ?? []))
    for (const name of [...names, ...reservedNames])
      claimants.set(name, (claimants.get(name) ?? new Set<string>()).add(application))
  return claimants
}

/**
 * The log decides which guests should run, where, and with which names, so no node can claim other names. The nodes
 * report whether the guests do run. Guests outlive the agent, so those of a silent node are still answered, unless
 * another guest has the name.
 */
export function nameRecords(
  { vms, net, networks }: Pick<View, 'vms' | 'net' | 'networks'>,
  self: RoleState['self']
): readonly NameRecord[] {
  const reachable = new Set(net.members.filter(one => one.reachable || one.id === self.id).map(({ id }) => id))
  const reported = new Map(
    [...net.reports].map(([node, { guests }]) => [
      node,
      new Map<string, NamedGuest>(guests.map(guest => [guest.id, guest]))
    ])
  )
  const all = [...vms.values()]
    .map(readVm)
    .filter(vm => typeof vm !== 'string')
    .map(declared)
  const claimants = claimantsIn(all)
  const subnets = networks.map(network => ({ name: network.name, subnet: subnetText(network) }))
  const guests = all.flatMap(vm => {
    if (!hasNode(vm)) return []
    const report = reported.get(vm.parent)
    const guest = report?.get(vm.id)
    if (guest === undefined && (report !== undefined || vm.wanted !== 'running')) return []
    const addresses =
      guest?.addresses.filter(address => isCredibleAddress(address, vm, subnets)) ??
      vm.networks.map(({ address }) => address).filter(one => one !== '')
    const isConfirmed = guest?.isConfirmed === true && reachable.has(vm.parent)
    const namesAt = (address: string): string[] => [
      ...guestNames(vm.name, vm.aliases),
      ...replicaNames(vm, address, claimants)
    ]
    return addresses.flatMap(address =>
      namesAt(address).map(
        (name): NameRecord => ({
          type: 'guest',
          name,
          address,
          isConfirmed,
          ...(vm.replica && { application: vm.replica.application, claimants: claimants.get(name) })
        })
      )
    )
  })
  const services = [...instancesByService({ members: net.members, feeds: net.services, self })].flatMap(
    ([name, instances]) =>
      instances
        .flatMap(({ addresses }) => addresses)
        .filter(address => ipFamily(address) === 4 && !address.startsWith('127.'))
        .map((address): NameRecord => ({ type: 'service', name, address, isConfirmed: true }))
  )
  return [...guests, ...services]
}

const byAddress = <Value>({ here }: Pick<View, 'here'>, pick: (vm: Declared) => Value): Record<string, Value> =>
  Object.fromEntries(
    [...here.values()]
      .map(readVm)
      .flatMap(vm =>
        typeof vm === 'string' ? [] : declared(vm).networks.map(({ address }) => [address, pick(declared(vm))])
      )
  )

/** Where the replicas of this node want all other names to be looked up. */
export const chosenServers = (view: Pick<View, 'here'>): ChosenServers =>
  byAddress(view, vm => vm.replica?.runtime?.dns ?? [])

export const applicationsHere = (view: Pick<View, 'here'>): Applications =>
  byAddress(view, vm => vm.replica?.application)
