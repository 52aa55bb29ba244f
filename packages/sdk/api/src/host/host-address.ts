/**
 * The address at which other machines reach this one: that of the network interface with the default route.
 *
 * Reads the interfaces and, on Linux, the routing tables in /proc. It sends nothing.
 */
import { closeSync, openSync, readSync } from 'node:fs'
import { type NetworkInterfaceInfo, networkInterfaces } from 'node:os'

export { withPort } from '@hivemind/base'

/** The peer port. */
export const DEFAULT_PORT = 7400

export interface HostRoute {
  readonly device: string
  /** The first address of the network to which the route leads. */
  readonly destination: string
  readonly prefix: number
}

export interface HostNetwork {
  readonly interfaces: Readonly<Record<string, readonly NetworkInterfaceInfo[] | undefined>>
  /** Names of the interfaces with a default route, the preferred one first. */
  readonly defaultRoutes: readonly string[]
  readonly routes?: readonly HostRoute[]
}

/** The tables list the default route early; a router may have a million others. */
const ROUTES_BYTES_MAX = 256 * 1024
const ROUTE_UP = 0x1
const ROUTE_REJECT = 0x200

/** Whether hivemind has made a device, for a network of guests or for the local machines of a pool. */
export const isOwnDevice = (device: string): boolean => /^(hn[0-9a-z]{4}[a-z][0-9a-z]{7}|hm-[0-9a-f]{12})$/.test(device)

/** The bridges of Docker, Podman, CNI, libvirt, LXC, LXD and Incus, which stay up while the machine has no link. */
const LOCAL_BRIDGE = /^((docker|(cni-)?podman|cni|virbr|lxcbr|lxdbr|incusbr)\d+|docker_gwbridge|br-[0-9a-f]{12})$/

export function readHostNetwork(): HostNetwork {
  const routes = parseRoutes(readRoutes('/proc/net/route'), readRoutes('/proc/net/ipv6_route'))
  return { interfaces: networkInterfaces(), defaultRoutes: defaultDevices(routes), routes }
}

/** @returns the interfaces with a default route, IPv4 before IPv6, and by metric */
export const defaultRoutes = (ipv4: string, ipv6: string): readonly string[] => defaultDevices(parseRoutes(ipv4, ipv6))

const defaultDevices = (routes: readonly HostRoute[]): readonly string[] => [
  ...new Set(routes.filter(({ prefix }) => prefix === 0).map(({ device }) => device))
]

/** @returns the usable routes of both tables, IPv4 before IPv6, and by metric */
export function parseRoutes(ipv4: string, ipv6: string): readonly HostRoute[] {
  const tables = [ipv4.split('\n').flatMap(parseIpv4Row), ipv6.split('\n').flatMap(parseIpv6Row)]
  return tables.flatMap(rows =>
    rows
      .filter(({ flags }) => (flags & (ROUTE_UP | ROUTE_REJECT)) === ROUTE_UP)
      .sort((one, other) => one.metric - other.metric)
      .map(({ route }) => route)
  )
}

interface RouteRow {
  readonly route: HostRoute
  readonly flags: number
  readonly metric: number
}

const fromHex = (text: string): number => Number.parseInt(text, 16)

/** Addresses have the byte order of the CPU, which is little-endian on all supported ones. */
function parseIpv4Row(line: string): readonly RouteRow[] {
  const [device = '', network = '', , flags = '', , , metric, mask = ''] = line.split(/\s+/)
  if (![network, mask].every(field => /^[0-9A-F]{8}$/.test(field))) return []
  const destination = Buffer.from(network, 'hex').reverse().join('.')
  const prefix = fromHex(mask).toString(2).replaceAll('0', '').length
  return [{ route: { device, destination, prefix }, flags: fromHex(flags), metric: Number(metric) }]
}

function parseIpv6Row(line: string): readonly RouteRow[] {
  const [network = '', length = '', , , , metric = '', , , flags = '', device = ''] = line.trim().split(/\s+/)
  if (!/^[0-9a-f]{32}$/.test(network)) return []
  const destination = network.replace(/.{4}(?!$)/g, '$&:')
  return [{ route: { device, destination, prefix: fromHex(length) }, flags: fromHex(flags), metric: fromHex(metric) }]
}

/**
 * The preferred address for other machines: on the interface of the default route, IPv4 before IPv6. Link-local IPv4
 * addresses come last, and link-local IPv6 addresses are never used, since they are ambiguous without an interface.
 *
 * @returns null when the machine has addresses only on loopback, on hivemind's own devices and on local bridges
 */
export function hostAddress(
  { interfaces, defaultRoutes: routes }: HostNetwork = readHostNetwork(),
  families: readonly string[] = ['IPv4', 'IPv6']
): string | null {
  const ranked = Object.entries(interfaces).flatMap(([name, addresses = []]) => {
    if (isOwnDevice(name)) return []
    const route = routes.indexOf(name)
    if (route === -1 && LOCAL_BRIDGE.test(name)) return []
    return addresses
      .filter(({ internal, family, address }) => !internal && families.includes(family) && !/^fe[89ab]/i.test(address))
      .map(({ family, address }) => ({
        address,
        rank: [address.startsWith('169.254.') ? 1 : 0, route === -1 ? routes.length : route, family === 'IPv4' ? 0 : 1]
      }))
  })
  ranked.sort((one, other) => one.rank.map((rank, at) => rank - (other.rank[at] ?? 0)).find(order => order !== 0) ?? 0)
  return ranked[0]?.address ?? null
}

/** @returns an empty text where there is no such table */
function readRoutes(path: string): string {
  let file: number
  try {
    file = openSync(path, 'r')
  } catch {
    return ''
  }
  try {
    const bytes = Buffer.alloc(ROUTES_BYTES_MAX)
    let length = 0
    for (let read = -1; read !== 0 && length < bytes.length; length += read)
      read = readSync(file, bytes, length, bytes.length - length, null)
    return bytes.toString('latin1', 0, length)
  } catch {
    return ''
  } finally {
    closeSync(file)
  }
}
