/** What has to change on this node so that it is in the networks of the cluster. Pure. */
import { createHash } from 'node:crypto'
import { ipFamily } from '@hivemind/role'
import type { Network } from '../../shared/network.ts'
import { numberOf } from '../../shared/subnet.ts'
import type { NetworkNode } from '../view.ts'
import type { Links } from './links.ts'
import { clusterPrefix, isGuestPort, type NetworkDevices, networkDevices, networkPart } from './names.ts'

/** IANA's port for VXLAN (RFC 7348). */
export const VXLAN_PORT = 4789
/** Ethernet, IPv4, UDP and VXLAN headers. */
const VXLAN_HEADER = 50
const USUAL_MTU = 1_500
/** Every node has it, so that a guest that moves goes on with the gateway that it knows. */
export const GATEWAY_MAC = '02:68:6d:67:77:01'

/** A network as it should be on this node. */
export interface LocalNetwork {
  readonly network: Network
  readonly devices: NetworkDevices
  readonly mac: string
  readonly mtu: number
  /** From which address this node sends to others; empty if the kernel chooses. */
  readonly local: string
  /** Address of this node in the network. */
  readonly address: string
  /** Addresses of all nodes on this machine that share the network namespace, in the network. */
  readonly addresses: readonly string[]
  /** Where the other nodes are. */
  readonly hosts: ReadonlySet<string>
}

interface Node { readonly cluster: string, readonly self: string }

/** The networks that this node has an address in. */
export function localNetworks (
  { cluster, self }: Node, networks: readonly Network[], nodes: readonly NetworkNode[], links: Links
): readonly LocalNetwork[] {
  const mtus = new Map([...links.values()].flatMap(({ mtu, addr_info: rows }) => rows.map(({ local }) => [local, mtu])))
  return networks.flatMap(network => {
    const members = nodes.filter(one => one.network === network.id)
    const own = members.find(({ node }) => node === self)
    if (own === undefined || network.bridge !== '' || overlapProblem(network, links) !== null) return []
    const isHere = (host: string): boolean => host.startsWith('127.') || mtus.has(host)
    const local = own.hosts.find(host => ipFamily(host) === 4 && mtus.has(host) && !host.startsWith('127.')) ?? ''
    return [{
      network, local, address: own.address, devices: networkDevices(cluster, network.id),
      mac: `02${createHash('sha256').update(own.id).digest('hex').slice(0, 10).replace(/../g, ':$&')}`,
      mtu: Math.min(mtus.get(local) ?? USUAL_MTU, 9_000) - VXLAN_HEADER,
      addresses: members.filter(one => one === own || one.hosts.some(isHere)).map(({ address }) => address),
      hosts: new Set(members.flatMap(({ hosts }) => hosts.filter(host => ipFamily(host) === 4).slice(0, 1))
        .filter(host => !isHere(host)))
    }]
  })
}

/**
 * Why this node cannot join a network: its own network has the same addresses, and it would not find its neighbours any
 * more. Null if it can.
 */
export function overlapProblem ({ name, subnet: { first, last } }: Network, links: Links): string | null {
  for (const { ifname, addr_info: rows } of links.values()) {
    if (/^h[gn].{4}[a-z]/.test(ifname)) continue // Devices of guests and their networks.
    const found = rows.map(({ local }) => local).find(local => {
      const number = numberOf(local)
      return number !== null && number >= first && number <= last
    })
    if (found !== undefined)
      return `network ${name}: this node has ${found} on ${ifname}, in the same subnet; use another one for guests`
  }
  return null
}

/** Commands of ip(8) that make what is missing of a network. */
export function planNetwork (wanted: LocalNetwork, links: Links): readonly string[] {
  const { network, devices: { bridge, vxlan, gateway, gatewayPort }, mac, mtu, local } = wanted
  const present = links.get(vxlan)?.linkinfo?.info_data
  const isOutdated = present !== undefined && (present.id !== network.vxlan || (present.local ?? '') !== local)
  const from = local === '' ? '' : ` local ${local}`
  const ports = network.gateway === '' ? [vxlan] : [vxlan, gatewayPort]
  const isNew = (name: string): boolean => !links.has(name) || (isOutdated && name === vxlan)
  const isReady = (name: string): boolean =>
    !isNew(name) && links.get(name)?.flags.includes('UP') === true && links.get(name)?.mtu === mtu
  return [
    ...isNew(bridge) ? [`link add ${bridge} address ${mac} type bridge`] : [],
    ...isOutdated ? [`link delete ${vxlan}`] : [],
    ...isNew(vxlan) ? [`link add ${vxlan} type vxlan id ${network.vxlan} dstport ${VXLAN_PORT}${from}`] : [],
    ...network.gateway === '' || !isNew(gateway) ? [] : [
      `link add ${gateway} address ${GATEWAY_MAC} type veth peer name ${gatewayPort}`,
      `link set ${gateway} addrgenmode none` // Its IPv6 address would be the same on all nodes.
    ],
    ...ports.filter(port => isNew(port) || links.get(port)?.master !== bridge)
      .map(port => `link set ${port} master ${bridge}`),
    ...[bridge, ...ports, ...network.gateway === '' ? [] : [gateway]].filter(name => !isReady(name))
      .map(name => `link set ${name} mtu ${mtu} up`),
    ...planAddresses(wanted, links)
  ]
}

function planAddresses ({ network, devices, address, addresses }: LocalNetwork, links: Links): readonly string[] {
  const { bridge, gateway } = devices
  const { prefix } = network.subnet
  const has = (device: string, ip: string): boolean =>
    links.get(device)?.addr_info.some(({ local }) => local === ip) === true
  const former = (links.get(bridge)?.addr_info ?? [])
    .filter(({ local }) => ipFamily(local) === 4 && !addresses.includes(local))
  return [
    ...former.map(({ local, prefixlen }) => `address delete ${local}/${prefixlen} dev ${bridge}`),
    ...has(bridge, address) ? [] : [`address replace ${address}/${prefix} dev ${bridge}`],
    ...network.gateway === '' || has(gateway, network.gateway)
      ? []
      : [`address replace ${network.gateway}/32 dev ${gateway}`]
  ]
}

/** Commands that remove the networks of a cluster that are gone, unless a guest is still connected. */
export function planRemoval (cluster: string, wanted: readonly LocalNetwork[], links: Links): readonly string[] {
  const all = [...links.values()]
  const kept = new Set([
    ...wanted.map(({ devices: { bridge } }) => networkPart(bridge)),
    ...all.filter(({ ifname }) => isGuestPort(ifname)).map(({ master = '' }) => networkPart(master))
  ])
  return all.map(({ ifname }) => ifname)
    // The other end of a veth pair goes with its port.
    .filter(name => name.startsWith(clusterPrefix(cluster)) && !kept.has(networkPart(name)) && !/^.{6}g/.test(name))
    .map(name => `link delete ${name}`)
}
