/** Reads the main IPv4 routing table of a network namespace, and finds routes that lead past a network of guests. */
import { readFileSync } from 'node:fs'
import { endianness } from 'node:os'
import { NODE_ROUTES_MAX } from '@hivemind/contracts'
import { addressOf, overlaps, type Subnet } from './../../shared/subnet.ts'
import { isManagedDevice } from './names.ts'

/** `text` is the route as ip(8) takes it. */
export interface Route extends Subnet {
  readonly device: string
  readonly text: string
}

const numberIn = (hex: string): number => Buffer.from(hex, 'hex')[`readUInt32${endianness()}`]()

/** @returns null if the process has ended */
export function routesOf(pid: number): readonly Route[] | null {
  try {
    return readFileSync(`/proc/${pid}/net/route`, 'utf8').trim().split('\n').slice(1).map(parseRoute)
  } catch {
    return null
  }
}

function parseRoute(line: string): Route {
  const [device = '', destination = '', gateway = '', , , , , mask = ''] = line.split('\t')
  const first = numberIn(destination)
  const via = numberIn(gateway)
  const prefix = Math.clz32(~numberIn(mask))
  const way = `${via === 0 ? '' : ` via ${addressOf(via)}`}${device === '*' ? '' : ` dev ${device}`}`
  return { device, first, prefix, last: first + 2 ** (32 - prefix) - 1, text: `${addressOf(first)}/${prefix}${way}` }
}

/** The routes of others that win over the route of a network, because they are more specific. */
export const foreignRoutes = (subnet: Subnet, routes: readonly Route[]): readonly Route[] =>
  routes.filter(route => route.prefix > subnet.prefix && overlaps(route, subnet) && !isManagedDevice(route.device))

/** VPNs replace the default route by a few very wide ones, such as 0.0.0.0/1, which lead to no particular network. */
const PREFIX_MIN = 8

/** The networks that the node reaches by routes of others, the widest first. A new network should hide none of them. */
export function routedSubnets(routes: readonly Route[]): readonly string[] {
  const foreign = routes
    .filter(({ prefix, device }) => prefix >= PREFIX_MIN && !isManagedDevice(device))
    .sort((one, other) => one.prefix - other.prefix)
  return [...new Set(foreign.map(({ first, prefix }) => `${addressOf(first)}/${prefix}`))].slice(0, NODE_ROUTES_MAX)
}
