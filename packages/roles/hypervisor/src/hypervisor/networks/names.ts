/**
 * Names of network devices: at most 15 characters, derived from ids, so that they are found again after a crash. Pure.
 *
 * A name has a prefix of six characters, a letter for the kind of device, and a hash. The firewall rules,
 * `isNetworkDevice` in `shared/network.ts` and `isOwnDevice` in `@hivemind/api/host-address` match this form.
 *
 * Nodes that share a network namespace, as in a lab, also share the bridges of their cluster.
 */
import { hash as digest } from 'node:crypto'
import type { GuestLink } from '../driver.ts'

const hash = (text: string, length: number): string =>
  BigInt(`0x${digest('sha256', text)}`)
    .toString(36)
    .slice(-length)

/** All devices of a cluster's networks begin with this prefix. */
export const clusterPrefix = (cluster: string): string => `hn${hash(cluster, 4)}`

/** All devices of a node's guests begin with this prefix. */
export const nodePrefix = (node: string): string => `hg${hash(node, 4)}`

export interface NetworkDevices {
  readonly bridge: string
  readonly vxlan: string
  /** The gateway and resolver: the node's end of a veth pair, and the port of the bridge. */
  readonly gateway: string
  readonly gatewayPort: string
}

export function networkDevices(cluster: string, network: string): NetworkDevices {
  const name = (kind: string): string => `${clusterPrefix(cluster)}${kind}${hash(network, 7)}`
  return { bridge: name('b'), vxlan: name('x'), gateway: name('g'), gatewayPort: name('p') }
}

export const tunnelPrefix = (cluster: string): string => `${clusterPrefix(cluster)}w`

/** The WireGuard device. wireguard-go needs a name that no other network namespace of the machine has. */
export const tunnelDevice = (cluster: string, namespace: string): string =>
  `${tunnelPrefix(cluster)}${hash(namespace, 7)}`

/** The node's end of a gateway's veth pair, among the devices that have a `clusterPrefix`. */
export const isGatewayDevice = (device: string): boolean => /^.{6}g/.test(device)

/** Whether hivemind has made a device, for a guest or a network of any cluster. */
export const isManagedDevice = (device: string): boolean => /^h[gn].{4}[a-z]/.test(device)

export const isTunnel = (device: string): boolean => /^hn.{4}w/.test(device)

/** The part that all devices of a network have in common. */
export const networkPart = (device: string): string => device.slice(7)

const guestHash = (vm: string): string => hash(vm, 7)

/** The part that all ports of a guest have in common. */
export const guestPart = (port: string): string => port.slice(7, 14)

export interface CardDevices {
  /** In the bridge: a tap device, or the node's end of a veth pair. */
  readonly port: string
  /** The guest's end of a veth pair. */
  readonly end: string
}

export function cardDevices(node: string, vm: string, card: number): CardDevices {
  const prefix = nodePrefix(node)
  const suffix = `${guestHash(vm)}${card}`
  return { port: `${prefix}p${suffix}`, end: `${prefix}e${suffix}` }
}

export const isGuestPort = (device: string): boolean => /^hg.{4}p/.test(device)

/** The ports of a guest of this node. */
export function portsOf(devices: Iterable<string>, node: string, vm: string): readonly string[] {
  const prefix = `${nodePrefix(node)}p${guestHash(vm)}`
  return [...devices].filter(name => name.startsWith(prefix))
}

/** The ports of all guests of this node but these. */
export function otherPorts(devices: Iterable<string>, node: string, vms: Iterable<string>): readonly string[] {
  const prefix = `${nodePrefix(node)}p`
  const known = new Set([...vms].map(guestHash))
  return [...devices].filter(name => name.startsWith(prefix) && !known.has(guestPart(name)))
}

/** The port of a guest, and the MAC and address that the guest may send from. */
export interface GuestPort extends Pick<GuestLink, 'mac' | 'address'> {
  readonly port: string
}
