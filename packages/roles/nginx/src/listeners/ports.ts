/**
 * Chooses how nginx listens on a port, so that it can bind what its configuration says. `nginx -t` does not check that.
 */

import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { createServer } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import type { Endpoint } from '@hivemind/system'
import { canonicalAddress, type Protocol } from '@hivemind/system/sockets'
import type { Listener } from '../nginx/stream-lines.ts'
import { serverId } from '../routes/target.ts'
import { type ListeningSocket, listeningSockets } from './sockets.ts'

/** Why nginx cannot listen somewhere. */
export interface PortProblem {
  readonly reason: string
  /** Whether the node does not have the address. */
  readonly isAbsent: boolean
}

/** How long the old workers may take to close their listeners after a reload. */
const RELEASE_MS = 5_000
const POLL_MS = 10

const isIpv6 = (host: string): boolean => host.includes(':')
export const isWildcard = (host: string): boolean => host === '0.0.0.0' || host === '::'

/** @returns null if the setting `address` stands for all addresses of the node */
export function singleAddress(address: string | undefined): string | null {
  const host = canonicalAddress(address ?? '0.0.0.0')
  return isWildcard(host) ? null : host
}

/** @param address - undefined for all. nginx does not start with an IPv6 address on a system without IPv6. */
export function hostsOf(address: string | undefined): readonly string[] {
  if (address !== undefined) return [canonicalAddress(address)]
  return existsSync('/proc/net/if_inet6') ? ['0.0.0.0', '::'] : ['0.0.0.0']
}

/** Whether two endpoints conflict, so that only one of them can be bound at a time. */
const overlap = (one: Endpoint, other: Endpoint): boolean =>
  one.port === other.port &&
  isIpv6(one.host) === isIpv6(other.host) &&
  (one.host === other.host || isWildcard(one.host) || isWildcard(other.host))

/** Plans the ports of one protocol for one configuration. To open a port here means to check that nginx can bind it. */
export class Ports {
  readonly #address: string | undefined
  readonly #isFloating: boolean
  readonly #protocol: Protocol
  #known: readonly ListeningSocket[] | undefined
  readonly #bound: Endpoint[] = []

  /** @param address - undefined for all */
  constructor(
    address: string | undefined,
    isFloating: boolean,
    protocol: Protocol = 'tcp',
    sockets?: readonly ListeningSocket[]
  ) {
    this.#address = address
    this.#isFloating = isFloating
    this.#protocol = protocol
    this.#known = sockets
  }

  /** The sockets are read only when a port is opened, because most nodes have no UDP routes. */
  get #sockets(): readonly ListeningSocket[] {
    this.#known ??= listeningSockets(this.#protocol)
    return this.#known
  }

  /** The addresses at which clients are served. */
  get hosts(): readonly string[] {
    return hostsOf(this.#address)
  }

  /**
   * A floating address can only be bound while the node has it, so nginx binds the wildcard for it, if that is free.
   *
   * @param isChecked - whether to listen on loopback too, so that the `--check` of the floating address passes on this
   *   node while another one has the address
   */
  async open(port: number, isChecked = false): Promise<Listener | PortProblem> {
    const endpointsOn = (hosts: readonly string[]): readonly Endpoint[] => hosts.map(host => ({ host, port }))
    if (!this.#isFloating) return await this.openExactly(port)
    const [wildcard, loopback] = this.hosts.some(isIpv6) ? ['::', '::1'] : ['0.0.0.0', '127.0.0.1']
    const problem = await this.#claim(endpointsOn([wildcard]))
    if (problem !== null) {
      const opened = await this.openExactly(port)
      return 'reason' in opened ? problem : opened
    }
    const listen = new Set(endpointsOn([...this.hosts, ...(isChecked ? [loopback] : [])]).map(serverId))
    return { listen: [...listen], closed: endpointsOn([wildcard]).map(serverId) }
  }

  /** Open a port at exactly the configured addresses, even if one is floating. */
  async openExactly(port: number): Promise<Listener | PortProblem> {
    const served = this.hosts.map(host => ({ host, port }))
    return (await this.#claim(served)) ?? { listen: served.map(serverId), closed: [] }
  }

  /** Sockets that nginx must close before it can bind those that were opened here. */
  get inTheWay(): readonly ListeningSocket[] {
    return (this.#known ?? []).filter(socket =>
      this.#bound.some(one => one.host !== socket.host && overlap(one, socket))
    )
  }

  async #claim(endpoints: readonly Endpoint[]): Promise<PortProblem | null> {
    for (const endpoint of endpoints) {
      const problem = await this.#problemAt(endpoint)
      if (problem !== null) return problem
    }
    this.#bound.push(...endpoints)
    return null
  }

  async #problemAt(endpoint: Endpoint): Promise<PortProblem | null> {
    const others = this.#sockets.filter(socket => overlap(socket, endpoint))
    const foreign = others.find(({ isOurs }) => !isOurs)
    const problem = (why: string, isAbsent = false): PortProblem => ({
      reason: `cannot listen on port ${endpoint.port}: ${why}`,
      isAbsent
    })
    if (foreign !== undefined) return problem(`another program listens at ${serverId(foreign)}`)
    if (others.some(({ host }) => host === endpoint.host)) return null
    const error = await bindError(endpoint, this.#protocol)
    if (error === null || (error.code === 'EADDRINUSE' && others.length > 0)) return null
    // A socket of IPv6 can have the port for IPv4 too, which the kernel's tables do not tell.
    if (error.code === 'EADDRINUSE') return problem('another program listens there')
    return error.code === 'EADDRNOTAVAIL'
      ? problem(`this node does not have the address ${endpoint.host}`, true)
      : problem(error.message)
  }
}

async function bindError({ host, port }: Endpoint, protocol: Protocol): Promise<NodeJS.ErrnoException | null> {
  const ipv6Only = isIpv6(host)
  const server =
    protocol === 'udp'
      ? createSocket({ type: ipv6Only ? 'udp6' : 'udp4', ipv6Only }).bind(port, host)
      : createServer(socket => socket.destroy()).listen({ host, port, ipv6Only })
  try {
    await once(server, 'listening')
    return null
  } catch (error) {
    return error as NodeJS.ErrnoException
  } finally {
    server.close()
  }
}

/** Wait until no process has these sockets. If one keeps them, nginx reports it when it binds. */
export async function waitUntilClosed(sockets: readonly ListeningSocket[], signal: AbortSignal): Promise<void> {
  const inodes = new Set(sockets.map(({ inode }) => inode))
  const endMs = performance.now() + RELEASE_MS
  const isOpen = (protocol: Protocol): boolean => listeningSockets(protocol).some(({ inode }) => inodes.has(inode))
  while ((isOpen('tcp') || isOpen('udp')) && performance.now() < endMs) await delay(POLL_MS, undefined, { signal })
}
