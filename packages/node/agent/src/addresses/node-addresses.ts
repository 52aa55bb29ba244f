/**
 * The addresses of a node: those that it listens on, and those that it advertises to other nodes.
 *
 * They differ where a node listens on all interfaces (`0.0.0.0`), behind NAT, and in a container. A wildcard address is
 * never advertised, and a loopback address only where the node listens on nothing else.
 */
import { lookup } from 'node:dns/promises'
import { isIP } from 'node:net'
import { networkInterfaces } from 'node:os'
import { DEFAULT_PORT, type HostNetwork, readHostNetwork, withPort } from '@hivemind/api/host-address'
import { splitAddress } from '@hivemind/net'
import type { Settings } from '../settings.ts'
import { automaticAddress, type Surroundings } from './automatic-address.ts'

export interface NodeAddresses {
  readonly listen: readonly string[]
  readonly advertise: readonly string[]
}

/** The IP addresses of a host name, or the name itself while it has none: then listening fails with the reason. */
export type Resolve = (host: string) => Promise<readonly string[]>

export const isWildcard = (host: string): boolean => host === '0.0.0.0' || host === '::'

export const isLoopback = (host: string): boolean => host === '::1' || host === 'localhost' || host.startsWith('127.')

/** The IP addresses of all interfaces of this machine. */
export const ownAddresses = (): readonly string[] =>
  Object.values(networkInterfaces()).flatMap((all = []) => all.map(({ address }) => address))

/**
 * Choose the addresses by the settings and the network of this machine. A known address is kept while the machine has
 * it, and also while the machine has no other that peers can reach: it may still wait for its network.
 *
 * @param known - the addresses that other nodes know
 */
export async function chooseAddresses(
  { listen, advertise }: Pick<Settings, 'listen' | 'advertise'>,
  known: readonly string[],
  network: HostNetwork = readHostNetwork(),
  resolve: Resolve = resolveHost,
  surroundings: Surroundings = {}
): Promise<NodeAddresses> {
  const reached = (families: readonly string[] = ['IPv4', 'IPv6']): string => {
    const choice = { ...surroundings, before: externalIps(known, families), mayBeForeign: advertise !== null, families }
    return automaticAddress(network, choice) ?? '127.0.0.1'
  }
  const bound: string[] = []
  const usable: string[] = []
  for (const address of listen ?? [withPort(reached(), DEFAULT_PORT)]) {
    const { host, port } = splitAddress(address)
    // The listener of libp2p on `::` takes no IPv4 connections.
    const hosts = host === '::' ? ['0.0.0.0', '::'] : isIP(host) === 0 ? await resolve(host) : [host]
    bound.push(...hosts.map(each => withPort(each, port)))
    if (isWildcard(host)) usable.push(withPort(reached(host === '::' ? undefined : ['IPv4']), port))
    else usable.push(...hosts.map(each => withPort(each, port)))
  }
  const external = usable.filter(address => !isLoopback(splitAddress(address).host))
  return {
    listen: [...new Set(bound)],
    advertise: advertise ?? [...new Set(external.length > 0 ? external : usable)]
  }
}

const externalIps = (addresses: readonly string[], families: readonly string[]): readonly string[] =>
  addresses
    .map(address => splitAddress(address).host)
    .filter(host => !isLoopback(host) && !isWildcard(host) && families.includes(`IPv${isIP(host)}`))

export async function resolveHost(host: string): Promise<readonly string[]> {
  const found = await lookup(host, { all: true }).catch(() => [])
  return found.length === 0 ? [host] : [...new Set(found.map(({ address }) => address))]
}
