/**
 * Finds the conflicts of a TCP or UDP route on this node. Its port may belong to the role or to a local service, even
 * while it is free. And an instance may lead back to this balancer, or have an address that is local to another node.
 */

import { existsSync } from 'node:fs'
import { isUdp, type Match, streamPortOf } from '@hivemind/contracts'
import { canonicalAddress } from '@hivemind/system/sockets'
import { type Config, httpsPortOf, portOf } from '../config.ts'
import { STREAM_MODULE } from '../nginx/stream-lines.ts'
import { endpointOf, type Instance } from '../routes/instance.ts'
import { isLocalAddress } from '../routes/permissions.ts'
import type { Route } from '../routes/route.ts'
import type { View } from '../view.ts'
import { isWildcard } from './ports.ts'
import { ownAddresses } from './sockets.ts'

export interface LocalNode {
  readonly name: string
  /** The addresses on which nginx listens. */
  readonly hosts: readonly string[]
  readonly floating: readonly string[]
  /** The addresses of its guests, whose ports are not those of the node. */
  readonly guests?: readonly string[]
  /** The services of this node, also failing ones, and the instances of all routes, with one protocol. */
  readonly targets: readonly Instance[]
}

const ownPorts = (config: Config): Readonly<Record<string, number | undefined>> => ({
  port: portOf(config),
  httpsPort: httpsPortOf(config),
  grpcPort: config.grpcPort
})

/**
 * The ports that the role uses and permits. They are published for roles that write routes and cannot read our
 * settings.
 */
export const portFacts = (config: Config): { own: number[]; permitted: string[] } => ({
  own: Object.values(ownPorts(config)).filter(port => port !== undefined),
  permitted: config.tcpPermitted.filter(entry => !entry.includes('/'))
})

export function ownPortProblem(match: Pick<Match, 'host'>, config: Config): string | null {
  const port = isUdp(match) ? null : streamPortOf(match)
  const [setting] = Object.entries(ownPorts(config)).find(([, one]) => one === port) ?? []
  return setting === undefined ? null : `port ${port} is used by the role itself, in its "${setting}" setting`
}

/**
 * Why this node must not listen on the port of a route; null if it may. nginx never takes the port of a local target.
 * It would connect to itself, or two balancers to each other, and a restarting database would find its port taken.
 */
export function localProblem(
  match: Pick<Match, 'host'>,
  config: Config,
  node: LocalNode,
  module = STREAM_MODULE
): string | null {
  if (!existsSync(module)) return 'nginx lacks its module for TCP and UDP: apt-get install libnginx-mod-stream'
  const target = node.targets.find(one => one.port === streamPortOf(match) && leadsHere(one, node))
  return (
    ownPortProblem(match, config) ??
    (target === undefined ? null : `${target.id} on this node belongs to a service, or to the target of a TCP route`)
  )
}

/** Whether a target uses the port at any address of this node. A wildcard would take it while the target restarts. */
export const isSharedPort = (port: number, node: LocalNode): boolean =>
  node.targets.some(one => one.port === port && leadsHere(one, { ...node, hosts: ['0.0.0.0'] }))

/**
 * The addresses of this node's guests. After the agent has restarted, routes keep instances that nothing offers yet.
 * Such an instance is a guest's unless it has an address of the node.
 */
export function guestAddresses(
  name: string,
  used: readonly Instance[],
  view: Pick<View, 'ownGuests' | 'ownServices' | 'agents'>
): readonly string[] {
  const kept = used
    .filter(({ node, id }) => node === name && !view.ownServices.some(one => one.id === id))
    .map(instance => endpointOf(instance).host)
  return [...view.ownGuests, ...kept.filter(host => view.agents[name]?.addresses.includes(host) === false)]
}

type Place = Omit<LocalNode, 'targets'>

/**
 * Whether a TCP route may use an instance. By registering an instance, another node must not be able to reach this
 * node's local addresses, nor make the route lead back to this balancer.
 */
export function isUsable(
  route: Route,
  instance: Instance,
  config: Config,
  node: Place,
  view: Pick<View, 'routes' | 'agents'>
): boolean {
  const { host, port } = endpointOf(instance)
  // nginx cannot read the zone of an IPv6 address.
  if (host.includes('%')) return false
  if (route.targets[0]?.type !== 'service' || instance.node === node.name) return true
  if (isLocalAddress(host) && view.agents[instance.node]?.addresses.includes(host) !== true) return false
  const match = { host: `${isUdp(route) ? 'udp' : 'tcp'}:${port}` }
  const isServed = ownPortProblem(match, config) !== null || view.routes.some(one => one.host === match.host)
  return !isServed || !leadsHere(instance, node)
}

function leadsHere(instance: Instance, { name, hosts, floating, guests = [] }: Place): boolean {
  const host = canonicalAddress(endpointOf(instance).host)
  if (hosts.includes(host) || isWildcard(host)) return true
  if (!hosts.some(isWildcard)) return false
  const own = [...ownAddresses(), ...floating.map(canonicalAddress)]
  // The name of the node counts too, because behind NAT no interface has the node's address.
  return (instance.node === name && !guests.includes(host)) || host.startsWith('127.') || own.includes(host)
}
