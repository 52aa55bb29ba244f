/**
 * The IP address of a node that was given none, and where it may move. Pure.
 *
 * A device without a link is missing from the list of interfaces, so a rebooting switch looks like a lost address. A
 * node keeps its new address for as long as it has it, so one move to where no peer reaches it would last for good.
 */
import { isIP } from 'node:net'
import type { NetworkInterfaceInfo } from 'node:os'
import { type HostNetwork, type HostRoute, hostAddress, isOwnDevice } from '@hivemind/api/host-address'
import { containsRange, parseRange } from '@hivemind/base'

/** What a node knows of its place in the network. */
export interface Surroundings {
  /** The device on which it has last had its address. */
  readonly device?: string | undefined
  /** The hosts of other nodes. */
  readonly peers?: readonly string[]
  /** IP addresses that move between nodes. */
  readonly floating?: readonly string[]
}

interface Choice extends Surroundings {
  /** The IP addresses that the node has used. */
  readonly before: readonly string[]
  /** Whether they may be those of a router, as with `--advertise`. */
  readonly mayBeForeign: boolean
  readonly families: readonly string[]
}

export const deviceOf = ({ interfaces }: HostNetwork, ip: string): string | undefined =>
  Object.keys(interfaces).find(device => interfaces[device]?.some(({ address }) => address === ip))

/** @returns an address of the machine, or the one for whose return the node waits; null if there is neither */
export function automaticAddress(network: HostNetwork, choice: Choice): string | null {
  const { device, floating = [], families } = choice
  const before = choice.before.filter(ip => !isOwnDevice(deviceOf(network, ip) ?? ''))
  const kept = before.find(ip => deviceOf(network, ip) !== undefined)
  if (kept !== undefined) return kept

  // A peer at an address that this machine has too, such as that of Docker's bridge, shows no way to other machines.
  const peers = (choice.peers ?? []).filter(host => isIP(host) !== 0 && deviceOf(network, host) === undefined)
  const lost = choice.mayBeForeign && device === undefined ? [] : before
  const known = [...lost, ...peers]
  const isUsable = ({ address }: NetworkInterfaceInfo): boolean =>
    !floating.includes(address) && (lost.length === 0 || isOfKnownKind(address, known))
  const bestOn = (preferred: readonly string[], others: readonly string[]): string | null => {
    const devices = [...preferred, ...others]
    const interfaces = Object.fromEntries(devices.map(name => [name, network.interfaces[name]?.filter(isUsable)]))
    return hostAddress({ interfaces, defaultRoutes: preferred }, families)
  }

  const own = device === undefined ? [] : [device]
  const routed = (network.routes ?? []).filter(route => leadsToAny(route, known)).map(route => route.device)
  const isFirstChoice = lost.length === 0 && device === undefined
  const others = isFirstChoice ? Object.keys(network.interfaces) : []
  return bestOn([...own, ...network.defaultRoutes, ...routed], others) ?? before[0] ?? null
}

const familyOf = (ip: string): 'ipv4' | 'ipv6' => (isIP(ip) === 4 ? 'ipv4' : 'ipv6')
const isLinkLocal = (ip: string): boolean => ip.startsWith('169.254.')

/** When a link returns, an IPv6 or link-local address often comes before the answer of the DHCP server. */
const isOfKnownKind = (ip: string, known: readonly string[]): boolean =>
  known.some(other => familyOf(other) === familyOf(ip) && (isLinkLocal(other) || !isLinkLocal(ip)))

function leadsToAny({ destination, prefix }: HostRoute, ips: readonly string[]): boolean {
  const subnet = parseRange(`${destination}/${prefix}`)
  return ips.some(ip => familyOf(ip) === familyOf(destination) && containsRange(subnet, parseRange(ip)))
}
