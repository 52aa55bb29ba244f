/** Why a node must not listen on the port of a TCP route, although it may be free. */
import { existsSync } from 'node:fs'
import { networkInterfaces } from 'node:os'
import { type Config, portOf } from '../config.ts'
import { isWildcard } from '../listeners/ports.ts'
import { canonicalAddress } from '../listeners/sockets.ts'
import { httpsPortOf } from '../tls/listener.ts'
import { endpointOf, type Instance } from '../view.ts'
import { STREAM_MODULE } from './config-lines.ts'

export interface LocalNode {
  readonly name: string
  /** The addresses on which nginx listens. */
  readonly hosts: readonly string[]
  readonly floating: readonly string[]
  /** The services of this node, also failing ones, and the instances of all TCP routes. */
  readonly targets: readonly Instance[]
}

export function ownPortProblem (port: number, config: Config): string | null {
  const own = { port: portOf(config), httpsPort: httpsPortOf(config), grpcPort: config.grpcPort }
  const [setting] = Object.entries(own).find(([, one]) => one === port) ?? []
  return setting === undefined ? null : `port ${port} is the role's own, by its setting "${setting}"`
}

/**
 * nginx never takes the place of a target. It would connect to itself, or two balancers to each other; and a database
 * that restarts would find its port taken.
 */
export function localProblem (port: number, config: Config, node: LocalNode, module = STREAM_MODULE): string | null {
  if (!existsSync(module)) return 'nginx lacks its module for TCP: apt-get install libnginx-mod-stream'
  const target = node.targets.find(one => one.port === port && leadsHere(one, node))
  return ownPortProblem(port, config) ??
    (target === undefined ? null : `${target.id} on this node belongs to a service, or to the target of a TCP route`)
}

function leadsHere (instance: Instance, { name, hosts, floating }: LocalNode): boolean {
  const host = canonicalAddress(endpointOf(instance).host)
  if (hosts.includes(host) || isWildcard(host)) return true
  if (!hosts.some(isWildcard)) return false
  const own = Object.values(networkInterfaces()).flatMap(all => all ?? []).map(({ address }) => address)
  // By its name too: behind NAT, no interface has the address of the node.
  return instance.node === name || host.startsWith('127.') || [...own, ...floating].map(canonicalAddress).includes(host)
}
