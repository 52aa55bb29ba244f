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

export interface HostNetwork {
  readonly interfaces: Readonly<Record<string, readonly NetworkInterfaceInfo[] | undefined>>
  /** Names of the interfaces with a default route, the preferred one first. */
  readonly defaultRoutes: readonly string[]
}

/** The tables list the default route early; a router may have a million others. */
const ROUTES_BYTES_MAX = 256 * 1024
const ROUTE_UP = 0x1
const ROUTE_REJECT = 0x200

export const readHostNetwork = (): HostNetwork => ({
  interfaces: networkInterfaces(),
  defaultRoutes: defaultRoutes(readRoutes('/proc/net/route'), readRoutes('/proc/net/ipv6_route'))
})

/** @returns the interfaces with a default route, IPv4 before IPv6, and by metric */
export function defaultRoutes (ipv4: string, ipv6: string): readonly string[] {
  const four = ipv4.split('\n').map(line => line.split(/\s+/)).flatMap(fields => {
    const [name = '', destination, , flags = '', , , metric, mask] = fields
    return destination === '00000000' && mask === '00000000' ? [{ name, flags, metric: Number(metric) }] : []
  })
  const six = ipv6.split('\n').map(line => line.trim().split(/\s+/)).flatMap(fields => {
    const [destination = '', length, , , , metric = '', , , flags = '', name = ''] = fields
    return /^0{32}$/.test(destination) && length === '00' ? [{ name, flags, metric: Number.parseInt(metric, 16) }] : []
  })
  const usable = [four, six].flatMap(routes => routes
    .filter(({ flags }) => (Number.parseInt(flags, 16) & (ROUTE_UP | ROUTE_REJECT)) === ROUTE_UP)
    .sort((one, other) => one.metric - other.metric))
  return [...new Set(usable.map(({ name }) => name))]
}

/**
 * The preferred address for other machines: on the interface of the default route, IPv4 before IPv6. Link-local IPv4
 * addresses come last, and link-local IPv6 addresses are never used, since they are ambiguous without an interface.
 *
 * @returns null when the machine has only loopback addresses
 */
export function hostAddress (
  { interfaces, defaultRoutes: routes }: HostNetwork = readHostNetwork(),
  families: readonly string[] = ['IPv4', 'IPv6']
): string | null {
  const ranked = Object.entries(interfaces).flatMap(([name, addresses = []]) => {
    const route = routes.indexOf(name)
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
function readRoutes (path: string): string {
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
