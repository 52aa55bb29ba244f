/** What has to change on this node so that it is in the networks of the cluster. Pure. */
import { createHash } from 'node:crypto'
import { haveDifferentRouters } from '@hivemind/contracts'
import { ipFamily } from '@hivemind/role'
import { VXLAN_PORT } from '../../shared/exposure.ts'
import { isVxlan, type Network, resolverAddress } from '../../shared/network.ts'
import { areNeighbours, contains } from '../../shared/subnet.ts'
import type { GuestLink } from '../driver.ts'
import type { Driver } from '../own-driver.ts'
import type { NetworkNode } from '../view.ts'
import type { Links } from './links.ts'
import {
  type CardDevices,
  clusterPrefix,
  isGatewayDevice,
  isGuestPort,
  isManagedDevice,
  isTunnel,
  type NetworkDevices,
  networkDevices,
  networkPart
} from './names.ts'
import type { ConnectedPeer, Tunnel } from './tunnel/device.ts'

/** Ethernet, IPv4, UDP and VXLAN headers. */
export const VXLAN_HEADER = 50
/** The same with IPv6, inside of the tunnel. */
export const TUNNELED_VXLAN_HEADER = 70
const USUAL_MTU = 1_500
/** The gateway has the same MAC on every node, so that the ARP cache of a guest stays valid when it moves. */
export const GATEWAY_MAC = '02:68:6d:67:77:01'

/** A network as it should be on this node. */
export interface LocalNetwork {
  readonly network: Network
  readonly devices: NetworkDevices
  readonly mac: string
  readonly mtu: number
  /** From which address this node sends to others; empty if the kernel chooses. */
  readonly local: string
  /** The device that its VXLAN goes through; empty if it is not encrypted. */
  readonly tunnel: string
  /** Address of this node in the network. */
  readonly address: string
  /** Addresses of all nodes on this machine that share the network namespace, in the network. */
  readonly addresses: readonly string[]
  /** Where the other nodes are. */
  readonly hosts: ReadonlySet<string>
}

interface Node {
  readonly cluster: string
  readonly self: string
  readonly nameServers: readonly string[]
}

/** A tunnel with the other nodes in it, by their ids. */
export interface ConnectedTunnel extends Tunnel {
  readonly peers: ReadonlyMap<string, ConnectedPeer>
}

type Located = Pick<NetworkNode, 'hosts' | 'observedAddress'>

/** The MTU of a node whose address is on a router, as with 1:1 NAT. Jumbo frames would end at that router. */
const outwardMtu = (links: Links): number =>
  Math.min(USUAL_MTU, [...links.values()].find(({ hasDefaultRoute }) => hasDefaultRoute)?.mtu ?? USUAL_MTU)

/** How this node reaches the others. */
export function underlayOf(own: Located, links: Links) {
  const mtus = new Map([...links.values()].flatMap(({ mtu, addr_info: rows }) => rows.map(({ local }) => [local, mtu])))
  const isHere = (host: string): boolean => host.startsWith('127.') || mtus.has(host)
  const local = own.hosts.find(host => ipFamily(host) === 4 && mtus.has(host) && !host.startsWith('127.')) ?? ''
  return {
    local,
    mtu: Math.min(mtus.get(local) ?? (own.hosts.some(isHere) ? USUAL_MTU : outwardMtu(links)), 9_000),
    /** Nodes behind different routers may have the same private address. */
    sharesNamespace: (other: Located): boolean => other.hosts.some(isHere) && !haveDifferentRouters(own, other),
    /** The IPv4 address of another node; none if this node has that address. */
    hostsOf: ({ hosts }: Located): readonly string[] =>
      hosts
        .filter(host => ipFamily(host) === 4)
        .slice(0, 1)
        .filter(host => !isHere(host))
  }
}

/** The networks that this node has an address in. Without a tunnel, it is in none that is encrypted. */
export function localNetworks(
  { cluster, self, nameServers }: Node,
  networks: readonly Network[],
  nodes: readonly NetworkNode[],
  links: Links,
  tunnel: ConnectedTunnel | null
): readonly LocalNetwork[] {
  const foreign = new Map([...links].filter(([name]) => !isManagedDevice(name)))
  let underlay: ReturnType<typeof underlayOf> | undefined
  return networks.flatMap(network => {
    const members = nodes.filter(one => one.network === network.id)
    const own = members.find(({ node }) => node === self)
    if (own === undefined || !isVxlan(network) || overlapProblem(network, foreign, nameServers) !== null) return []
    underlay ??= underlayOf(own, links) // A node has the same hosts in all networks.
    const { local, mtu, sharesNamespace, hostsOf } = underlay
    const hosts = members.filter(one => one !== own).flatMap(hostsOf)
    const membership = {
      network,
      address: own.address,
      devices: networkDevices(cluster, network.id),
      mac: `02${createHash('sha256').update(own.id).digest('hex').slice(0, 10).replace(/../g, ':$&')}`,
      addresses: members.filter(one => one === own || sharesNamespace(one)).map(({ address }) => address)
    }
    if (network.encrypted !== true)
      return [{ ...membership, local, tunnel: '', mtu: mtu - VXLAN_HEADER, hosts: new Set(hosts) }]
    return tunnel === null
      ? []
      : [
          {
            ...membership,
            local: tunnel.address,
            tunnel: tunnel.device,
            mtu: tunnel.mtu - TUNNELED_VXLAN_HEADER,
            hosts: new Set(members.flatMap(({ node }) => tunnel.peers.get(node)?.address ?? []))
          }
        ]
  })
}

/**
 * Why this node cannot join a network: its own network has the same addresses, and it would not find its neighbours any
 * more. Null if it can.
 */
export function overlapProblem({ name, subnet }: Network, links: Links, nameServers: readonly string[]): string | null {
  const isInside = (address: string): boolean => contains(subnet, address)
  for (const { ifname, addr_info: rows } of links.values()) {
    if (isManagedDevice(ifname)) continue
    const own = rows.map(({ local }) => local).find(isInside)
    // A guest may be the node's name server, so only a neighbour counts.
    const server = nameServers
      .filter(isInside)
      .find(one => rows.some(({ local, prefixlen }) => areNeighbours(local, one, prefixlen)))
    const found = own ?? (server === undefined ? undefined : `its name server ${server}`)
    if (found !== undefined)
      return `network ${name}: this node has ${found} on ${ifname}, in the same subnet; use another one for guests`
  }
  return null
}

/** Commands of ip(8) that make what is missing of a network. */
export function planNetwork(wanted: LocalNetwork, links: Links): readonly string[] {
  const {
    network,
    devices: { bridge, vxlan, gateway, gatewayPort },
    mac,
    mtu,
    local,
    tunnel
  } = wanted
  const present = links.get(vxlan)?.linkinfo?.info_data
  const isOutdated =
    present !== undefined && (present.id !== network.vxlan || (present.local ?? present.local6 ?? '') !== local)
  const from = `${local === '' ? '' : ` local ${local}`}${tunnel === '' ? '' : ` dev ${tunnel}`}`
  const ports = [vxlan, gatewayPort]
  const isNew = (name: string): boolean => !links.has(name) || (isOutdated && name === vxlan)
  const isReady = (name: string): boolean =>
    !isNew(name) && links.get(name)?.flags.includes('UP') === true && links.get(name)?.mtu === mtu
  return [
    ...(isNew(bridge) ? [`link add ${bridge} address ${mac} type bridge`] : []),
    ...(isOutdated ? [`link delete ${vxlan}`] : []),
    ...(isNew(vxlan) ? [`link add ${vxlan} type vxlan id ${network.vxlan} dstport ${VXLAN_PORT}${from}`] : []),
    ...(!isNew(gateway)
      ? []
      : [
          `link add ${gateway} address ${GATEWAY_MAC} type veth peer name ${gatewayPort}`,
          `link set ${gateway} addrgenmode none` // Its IPv6 address would be the same on all nodes.
        ]),
    ...ports
      .filter(port => isNew(port) || links.get(port)?.master !== bridge)
      .map(port => `link set ${port} master ${bridge}`),
    ...[bridge, ...ports, gateway].filter(name => !isReady(name)).map(name => `link set ${name} mtu ${mtu} up`),
    ...planAddresses(wanted, links)
  ]
}

function planAddresses({ network, devices, address, addresses }: LocalNetwork, links: Links): readonly string[] {
  const { bridge, gateway } = devices
  const { prefix } = network.subnet
  const resolver = resolverAddress(network)
  const has = (device: string, ip: string): boolean =>
    links.get(device)?.addr_info.some(({ local }) => local === ip) === true
  const former = (links.get(bridge)?.addr_info ?? []).filter(
    ({ local }) => ipFamily(local) === 4 && !addresses.includes(local)
  )
  return [
    ...former.map(({ local, prefixlen }) => `address delete ${local}/${prefixlen} dev ${bridge}`),
    ...(has(bridge, address) ? [] : [`address replace ${address}/${prefix} dev ${bridge}`]),
    ...(has(gateway, resolver) ? [] : [`address replace ${resolver}/32 dev ${gateway}`])
  ]
}

/** Commands that remove the networks of a cluster that are gone, unless a guest is still connected. */
export function planRemoval(
  cluster: string,
  wanted: readonly LocalNetwork[],
  links: Links,
  needsTunnel: boolean
): readonly string[] {
  const all = [...links.values()]
  const kept = new Set([
    ...wanted.map(({ devices: { bridge } }) => networkPart(bridge)),
    ...all.filter(({ ifname }) => isGuestPort(ifname)).map(({ master = '' }) => networkPart(master))
  ])
  const isUsed = (name: string): boolean =>
    isTunnel(name)
      ? needsTunnel || all.some(({ linkinfo }) => linkinfo?.info_data?.link === name)
      : kept.has(networkPart(name))
  return (
    all
      .map(({ ifname }) => ifname)
      // The kernel deletes the gateway's device together with its port, so a second deletion would fail.
      .filter(name => name.startsWith(clusterPrefix(cluster)) && !isUsed(name) && !isGatewayDevice(name))
      .map(name => `link delete ${name}`)
  )
}

/** Commands of ip(8) that connect a card to its bridge. */
export function planCard(
  device: Driver['device'],
  { port, end }: CardDevices,
  bridge: string,
  { mac, mtu }: GuestLink,
  links: Links
): readonly string[] {
  const isThere =
    device === 'tap'
      ? links.get(port)?.linkinfo?.info_kind === 'tun'
      : links.get(port)?.linkinfo?.info_kind === 'veth' && links.has(end)
  return [
    ...(links.has(port) && !isThere ? [`link delete ${port}`] : []),
    ...(isThere
      ? []
      : [device === 'tap' ? `tuntap add dev ${port} mode tap` : `link add ${port} type veth peer name ${end}`]),
    ...(device === 'tap' ? [] : [`link set ${end} address ${mac} mtu ${mtu}`]),
    `link set ${port} master ${bridge} mtu ${mtu} up`
  ]
}
