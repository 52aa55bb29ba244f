/** Makes and sets up the devices of a network, and those that connect a guest to one. */
import type { Driver, GuestLink } from '../drivers/driver.ts'
import { changeLinks, disableIpv6, type Links, listLinks, setFlooding, setIpv4, setPorts } from './links.ts'
import type { CardDevices } from './names.ts'
import { GATEWAY_MAC, type LocalNetwork } from './plan.ts'

/**
 * Another node in the same network namespace may change the same devices at the same time, and those of a container
 * vanish some moments after its end.
 */
export const ATTEMPTS_MAX = 3

export async function changeDevices (plan: (links: Links) => readonly string[]): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    const commands = plan(await listLinks())
    try { return await changeLinks(commands) } catch (error) { if (attempt === ATTEMPTS_MAX) throw error }
  }
}

/** What ip(8) does not set. */
export async function configure ({ network, devices, hosts, tunnel }: LocalNetwork): Promise<void> {
  const { bridge, vxlan, gateway, gatewayPort } = devices
  await setFlooding(vxlan, hosts, tunnel)
  await disableIpv6(bridge) // This node would believe a guest that says it is a router.
  // Each address answers with the MAC of its own device: the gateway's is the same on all nodes, and the node's is not.
  await setIpv4(`conf/${bridge}/arp_ignore`, 1)
  await setIpv4(`conf/${bridge}/arp_announce`, 2)
  await setPorts([{ mac: GATEWAY_MAC, port: gatewayPort }], 'static')
  await setIpv4(`conf/${gateway}/arp_ignore`, 1)
  // What guests send arrives at the gateway's device, and what they get leaves from the bridge.
  await setIpv4(`conf/${gateway}/rp_filter`, 2)
  if (network.gateway !== '') await setIpv4('ip_forward', 1)
}

/** Commands of ip(8) that connect a card to its bridge. */
export function planCard (
  device: Driver['device'], { port, end }: CardDevices, bridge: string, { mac, mtu }: GuestLink, links: Links
): readonly string[] {
  const isThere = device === 'tap'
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
