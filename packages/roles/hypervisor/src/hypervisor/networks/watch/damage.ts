/** Compares the devices of this node with what the role has set up, and plans what `plan.ts` does not restore. Pure. */
import { contains, resolverAddress, subnetText } from '../../../shared/network.ts'
import type { Links } from '../links.ts'
import { cardDevices, type GuestPort } from '../names.ts'
import type { LocalNetwork } from '../plan.ts'

export interface HostNetwork {
  readonly links: Links
  /** The devices that have a route to a subnet of their own. */
  readonly routed: ReadonlySet<string>
  readonly isForwarding: boolean
  /** The ports of this node's guests. */
  readonly ports: readonly GuestPort[]
}

const isUp = (device: string, links: Links): boolean => links.get(device)?.flags.includes('UP') === true
const isPlugged = (port: string, links: Links): boolean => isUp(port, links) && links.get(port)?.master !== undefined

const loosePorts = ({ network }: LocalNetwork, { ports, links }: HostNetwork): readonly GuestPort[] =>
  ports.filter(({ port, address }) => contains(network, address) && !isPlugged(port, links))

/** What a network has lost, in words. Only the first loss is named, because it takes later ones with it. */
export function damageOf(local: LocalNetwork, host: HostNetwork): string | undefined {
  const {
    network,
    address,
    tunnel,
    devices: { bridge, vxlan, gateway, gatewayPort }
  } = local
  const { links, routed, isForwarding } = host
  const has = (device: string, ip: string): boolean =>
    isUp(device, links) && links.get(device)?.addr_info.some(row => row.local === ip) === true
  const of = `of the network ${network.name}`
  if (tunnel !== '' && !has(tunnel, local.local)) return `the WireGuard device ${tunnel}`
  if (!isUp(bridge, links)) return `the bridge ${bridge} ${of}`
  if (!has(bridge, address)) return `the address ${address} on the bridge ${of}`
  if (!routed.has(bridge)) return `the route ${of}`
  if (!isPlugged(vxlan, links)) return `the VXLAN device ${vxlan} ${of}`
  if (!isPlugged(gatewayPort, links) || !has(gateway, resolverAddress(network))) return `the gateway ${gateway} ${of}`
  if (network.gateway !== '' && !isForwarding) return 'the setting net.ipv4.ip_forward'
  return loosePorts(local, host).map(one => `the link ${one.port} of the guest at ${one.address}`)[0]
}

/** Commands of ip(8) that give a complete bridge its route and its guests back. */
export function planReconnection(local: LocalNetwork, host: HostNetwork): readonly string[] {
  const {
    network,
    address,
    devices: { bridge }
  } = local
  const route = `route append ${subnetText(network)} dev ${bridge} proto kernel scope link src ${address}`
  return [
    ...(host.routed.has(bridge) ? [] : [route]),
    ...loosePorts(local, host).flatMap(({ port }) => [
      `link set ${port} master ${host.links.get(port)?.master ?? bridge} up`,
      `link set ${port} type bridge_slave hairpin on`
    ])
  ]
}

/** What is wrong with a card of a running guest, and cannot be repaired from outside of that guest. */
export function cardFailure(
  card: Parameters<typeof cardDevices>,
  { network, mtu, hosts }: LocalNetwork,
  links: Links
): string | undefined {
  const { port, end } = cardDevices(...card)
  const link = links.get(port)
  const subject = `its link ${port} to the network ${network.name}`
  if (link === undefined) return `${subject} was deleted`
  if (links.has(end)) return undefined // It uses the network namespace of another container.
  if (link.linkinfo?.info_kind === 'veth' && link.flags.includes('NO-CARRIER'))
    return `${subject} is down at its own end`
  return link.mtu > mtu && hosts.size > 0
    ? `${subject} has the MTU ${link.mtu}, but the network now has ${mtu}, so large packets are lost`
    : undefined
}
