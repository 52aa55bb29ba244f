/** Keeps this node's tunnel connected to the other hypervisors, and knows which of those behind NAT answer. */
import { haveDifferentRouters, REPORTED_TUNNELS_MAX } from '@hivemind/contracts'
import { addressesOf, ipFamily } from '@hivemind/role'
import { hasNetworkTopics } from '../../stored.ts'
import type { NetworkNode, NetworkView } from '../view.ts'
import type { Links } from './links.ts'
import { type ConnectedTunnel, underlayOf } from './plan.ts'
import { connectPeers, isSetUp, openTunnel } from './tunnel/device.ts'
import { type TunnelPeer, WIREGUARD_PORT } from './tunnel/peers.ts'
import type { TunnelFilter } from './tunnel-filter.ts'
import { reachesKernel } from './watch/echo.ts'
import { NatProbes } from './watch/nat-probes.ts'

/** For so long, an advertised address wins over a learned one. That covers two of the periodic repairs. */
const NEW_HOST_MS = 65_000

export interface TunnelNode extends Pick<NetworkNode, 'node' | 'hosts' | 'observedAddress'> {
  readonly publicKey?: string | undefined
  /** The port that its router gives to WireGuard, if that is another one. */
  readonly observedPort?: number | undefined
  readonly reachable?: boolean
}

/**
 * All hypervisors if one is behind NAT, and otherwise none. They need the tunnel even without a network: transfers go
 * through it, and `placement` has to know beforehand which pairs it connects.
 */
export function nodesBesideNat({ members, reports }: NetworkView): readonly TunnelNode[] {
  const hypervisors = members.filter(member => hasNetworkTopics(member) && member.isShutOut !== true)
  if (hypervisors.length < 2 || !hypervisors.some(({ isBehindNat }) => isBehindNat)) return []
  const ports = new Map(
    hypervisors
      .filter(({ reachable }) => reachable)
      .flatMap(({ id }) => Object.entries(reports.get(id)?.observedPorts ?? {}))
  )
  return hypervisors.map(({ id, addresses, observedAddress, reachable }) => ({
    node: id,
    hosts: addressesOf({ addresses }),
    observedAddress,
    reachable,
    publicKey: reports.get(id)?.publicKey,
    observedPort: ports.get(id)
  }))
}

export class NodeTunnel {
  readonly probes = new NatProbes(reachesKernel)
  readonly #filter: TunnelFilter
  #device: ConnectedTunnel | null = null
  #failure: string | null = null
  #own: TunnelNode | undefined
  #others: readonly TunnelNode[] = []
  /** By node and advertised address: since when it is known. */
  #hostsSinceMs: ReadonlyMap<string, number> = new Map()

  constructor(filter: TunnelFilter) {
    this.#filter = filter
  }

  get device(): ConnectedTunnel | null {
    return this.#device
  }

  /** Why there is no tunnel although one is needed. */
  get failure(): string | null {
    return this.#failure
  }

  /** A public node sees which ports routers have chosen, and tells the nodes behind other routers. */
  get observedPorts(): Readonly<Record<string, number>> | undefined {
    if (this.#own?.observedAddress !== undefined) return undefined
    const ports = this.#others.flatMap(({ node, observedAddress }) => {
      const [host = '', port] = this.#device?.peers.get(node)?.endpoint?.split(':') ?? []
      return host === observedAddress && Number(port) !== WIREGUARD_PORT ? [[node, Number(port)] as const] : []
    })
    return ports.length === 0 ? undefined : Object.fromEntries(ports.slice(0, REPORTED_TUNNELS_MAX))
  }

  /** The address of this or another node inside of the tunnel, with its zone, as sockets take it. */
  addressOf(node: string): string | undefined {
    const address = (node === this.#own?.node ? this.#device : this.#device?.peers.get(node))?.address
    return address && `${address}%${this.#device?.device}`
  }

  /**
   * A failure is not thrown, because it affects only what uses the tunnel.
   *
   * @param members - the nodes that need the tunnel; of several entries for a node, the last counts
   * @returns whether this node is among them
   */
  async connect(cluster: string, self: string, members: readonly TunnelNode[], links: Links): Promise<boolean> {
    const nodes = new Map(members.map(one => [one.node, one]))
    const own = nodes.get(self)
    this.#own = own
    this.#others = [...nodes.values()].filter(one => one !== own)
    try {
      // A tunnel that exists needs its filter even if it is no longer wanted, or if wg fails.
      if (this.#filter.isNeededFor(links)) await this.#filter.apply()
      if (own === undefined) this.#device = null
      else {
        const tunnel = await openTunnel(cluster, underlayOf(own, links).mtu, links)
        await this.#filter.apply() // A new tunnel gets no peers without it.
        const peers = await connectPeers(tunnel, this.#peersOf(own, links), own.observedAddress !== undefined)
        this.#device = { ...tunnel, peers }
      }
      this.#failure = null
    } catch (error) {
      // A tunnel that is up stays in use. Without it, its guests would lose their resolver and their gateway.
      if (links.get(this.#device?.device ?? '')?.flags.includes('UP') !== true) this.#device = null
      this.#failure = `it cannot be encrypted: ${(error as Error).message}`
    }
    return own !== undefined
  }

  /** Whether `connect` has had no reason to change these devices. */
  isReadyIn(links: Links): boolean {
    return this.#failure === null && this.#device !== null && isSetUp(this.#device, links)
  }

  /** @returns whether there is news, for `connect` and for other nodes */
  async probe(): Promise<boolean> {
    const own = this.#own ?? { observedAddress: undefined }
    return await this.probes.round(
      this.#others.flatMap(peer => {
        const { node, reachable, observedAddress = own.observedAddress } = peer
        const address = reachable && observedAddress !== undefined ? this.addressOf(node) : undefined
        return address === undefined ? [] : { node, address, needsHole: haveDifferentRouters(own, peer) }
      })
    )
  }

  #peersOf(own: TunnelNode, links: Links): readonly TunnelPeer[] {
    const { hostsOf } = underlayOf(own, links)
    const nowMs = performance.now()
    const before = this.#hostsSinceMs
    const known = new Map<string, number>()
    this.#hostsSinceMs = known
    return this.#others.flatMap(peer => {
      const { node, publicKey, observedAddress: router = '', observedPort = WIREGUARD_PORT } = peer
      const [host] = hostsOf(peer)
      const observed =
        ipFamily(router) === 4 && router !== own.observedAddress ? `${router}:${observedPort}` : undefined
      // A peer whose host name is not resolved yet keeps its endpoint.
      if (host === undefined && observed === undefined && peer.hosts.length > 0) return []
      const sinceMs = before.get(`${node} ${host}`) ?? nowMs
      known.set(`${node} ${host}`, sinceMs)
      const isHostNew = nowMs - sinceMs < NEW_HOST_MS
      return { node, publicKey, host, observed, isHostNew, attempt: this.probes.attemptFor(node) }
    })
  }
}
