/**
 * Gathers the evidence that the networks of this node work: the kernel's events, probes to other hypervisors, and the
 * counters around other firewalls. It orders a repair as soon as something is missing.
 *
 * Our own changes cause no loop: changes of rules are signed, and an event about devices only leads to a comparison.
 */
import { randomInt } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import { hasOnlyIpv6 } from '@hivemind/contracts'
import type { Problem } from '@hivemind/role'
import { contains } from '../../shared/network.ts'
import { contains as covers } from '../../shared/subnet.ts'
import type { LookupSources } from '../guests/lookup.ts'
import type { NodeNetworks } from '../networks/node-networks.ts'
import type { LocalNetwork } from '../networks/plan.ts'
import { NameServerWatch } from '../networks/resolver/name-servers.ts'
import { usesNodeServers } from '../networks/resolver/scopes.ts'
import { foreignRoutes, type Route, routesOf } from '../networks/routes.ts'
import { Drops } from '../networks/watch/drops.ts'
import { Echo } from '../networks/watch/echo.ts'
import { type NetworkEvent, networkMonitors } from '../networks/watch/events.ts'
import { type BrokenPath, PATHS_PER_ROUND, type Path, PathProbes } from '../networks/watch/paths.ts'
import {
  firewallProblem,
  foreignRouteProblem,
  ipv6Problem,
  nameServerProblems,
  repairProblem,
  tunnelProblems
} from '../networks/watch/problems.ts'

export const WATCH_MS = 5_000
/** Events come in bursts. The pause limits the work if another program keeps undoing our repairs. */
const REACTION_MS = { gather: 200, pause: 800 } as const
/** Reading the counters starts a program, so each round does that only for a while after a firewall has changed. */
const COUNTERS_MS = { usual: 29_000, alert: 60_000 } as const
/** The agent lists a problem only if it has lasted for ten seconds, and looks every five. */
const REPAIR_REPORTED_MS = 20_000
/** The list of the networks in which a node answers must fit into one fact. */
const ECHOES_MAX = 64

interface WatchSources extends Pick<LookupSources, 'context' | 'changed'> {
  /** @returns whether it has succeeded */
  readonly repair: () => Promise<boolean>
}

export class NetworkWatch {
  readonly #node: NodeNetworks
  readonly #sources: WatchSources
  readonly #monitors = networkMonitors(event => this.#notice(event))
  /** What is known to be missing, and waits for a repair. */
  #lost = new Set<string>()
  #hasEvents = false
  /** Whether probes ask for other endpoints of the tunnel, or have something to publish. */
  #hasTunnelNews = false
  /** By this node's address in the network. */
  readonly #echoes = new Map<string, Echo>()
  readonly #probes = new PathProbes(randomInt(2 ** 16))
  readonly #drops = new Drops()
  readonly #nameServers = new NameServerWatch()
  #routes: readonly Route[] = []
  #signal = AbortSignal.abort()
  #isReacting = false
  #countedMs = -Infinity
  #alertUntilMs = 0
  #repairs = { restored: [] as readonly string[], since: 0, untilMs: 0 }

  constructor(node: NodeNetworks, sources: WatchSources) {
    this.#node = node
    this.#sources = sources
  }

  /** The addresses at which this node answers probes. Peers probe no others. */
  get answering(): readonly string[] {
    return [...this.#echoes].flatMap(([address, { state }]) => (state === 'listening' ? address : []))
  }

  /** Watch until the signal is aborted. */
  begin(signal: AbortSignal): void {
    this.#signal = signal
    signal.addEventListener('abort', () => this.follow(), { once: true })
  }

  /** Watch the node's present networks and tunnel. Without any, or after the end of the role, nothing runs. */
  follow(): void {
    const { context, changed } = this.#sources
    const local = this.#signal.aborted ? [] : this.#node.local
    const hasTunnel = !this.#signal.aborted && this.#node.tunnel.device !== null
    for (const monitor of this.#monitors) {
      if (local.length > 0 || hasTunnel) monitor.keep()
      else monitor.stop()
    }
    const spanning = local
      .filter(({ network, hosts }) => hosts.size > 0 && network.sealed !== true)
      // Probes would fail in both directions, and the peers would blame the tunnel.
      .filter(
        one =>
          !this.#isDiverted(
            one,
            context().view.networkNodes.map(({ address }) => address)
          )
      )
    const wanted = [...Map.groupBy(spanning, ({ tunnel }) => tunnel).values()].flatMap(all => all.slice(0, ECHOES_MAX))
    for (const [address, echo] of this.#echoes) {
      if (echo.state !== 'closed' && wanted.some(one => one.address === address)) continue
      echo.close()
      this.#echoes.delete(address)
      changed()
    }
    for (const { address } of wanted.filter(one => !this.#echoes.has(one.address))) {
      this.#echoes.set(
        address,
        new Echo({
          address,
          onListening: changed,
          mtu: () => this.#node.local.find(one => one.address === address)?.mtu ?? 0,
          isPeer: from => context().view.networkNodes.some(one => one.address === from)
        })
      )
    }
  }

  /** Call this every `WATCH_MS`. It waits for no repair, which may hang on the very thing that is broken. */
  async round(): Promise<void> {
    this.#routes = this.#node.local.length === 0 ? [] : (routesOf(process.pid) ?? [])
    this.follow()
    this.#record(this.#node.resumePrograms(this.#probes.hasFailures || this.#node.tunnel.probes.hasFailures))
    if (this.#node.hasLostResolver) this.#notice('devices')
    const forwarders = this.#node.resolvers.filter(({ scope }) => usesNodeServers(scope)).map(({ pid }) => pid)
    await Promise.all([
      this.#probes.round(this.#paths()),
      this.#probeThroughNat(),
      this.#countDrops(),
      this.#nameServers.round(forwarders)
    ])
  }

  /** Repair what is missing, and report that. @param isThorough - apply everything again even if nothing is */
  async check(isThorough: boolean): Promise<void> {
    if (isThorough) for (const monitor of this.#monitors) monitor.renew()
    // If the node cannot be inspected, it cannot be repaired either, and the repair reports why.
    const found = this.#node.local.length === 0 ? null : await this.#node.inspect().catch(() => null)
    const lost = [...this.#lost, ...(found?.losses ?? [])]
    const isOutdated = this.#hasTunnelNews || found?.isOutdated === true
    if (this.#signal.aborted || !(isThorough || lost.length > 0 || isOutdated)) return
    this.#hasTunnelNews = false
    this.#lost = new Set()
    if (await this.#sources.repair()) this.#record(lost)
    else this.#lost = new Set([...lost, ...this.#lost])
  }

  problems(): readonly Problem[] {
    const { self } = this.#sources.context()
    const { restored, since, untilMs } = this.#repairs
    return [
      ...this.#node.local.flatMap(one => this.#routeProblem(one) ?? []),
      ...this.#brokenPaths().flatMap(path => this.#pathProblems(path)),
      ...this.#ipv6Problems(),
      ...this.#drops.blocked.flatMap(flow =>
        this.#usedOn(self.id).map(({ network }) => firewallProblem(network.name, self.name, flow))
      ),
      ...nameServerProblems(self.name, this.#nameServers.silent),
      ...(performance.now() < untilMs ? [repairProblem(self.name, restored, since)] : [])
    ]
  }

  /** The networks in which a node has guests. */
  #usedOn(node: string): readonly LocalNetwork[] {
    const addresses =
      this.#sources
        .context()
        .view.net.reports.get(node)
        ?.guests.flatMap(one => one.addresses) ?? []
    return this.#node.local.filter(({ network }) => addresses.some(address => contains(network, address)))
  }

  #brokenPaths(): readonly BrokenPath[] {
    const {
      degraded,
      view: { others }
    } = this.#sources.context()
    const failing = degraded ? [] : others.filter(({ id }) => this.#node.tunnel.probes.stateOf(id) === 'failing')
    return [
      ...this.#probes.broken,
      ...failing.slice(0, PATHS_PER_ROUND).map(peer => ({ peer, isEncrypted: true, passingBytes: 0 }))
    ]
  }

  #pathProblems(path: BrokenPath): readonly Problem[] {
    const {
      self,
      view: { net }
    } = this.#sources.context()
    const endOf = ({ id, name }: Path['peer']) => ({
      name,
      observedAddress: net.members.find(member => member.id === id)?.observedAddress,
      networks: this.#usedOn(id)
        .filter(({ tunnel }) => (tunnel !== '') === path.isEncrypted)
        .map(({ network }) => network.name)
    })
    return tunnelProblems(endOf(self), endOf(path.peer), path)
  }

  get #withoutIpv4(): ReadonlySet<string> {
    return new Set(
      this.#sources
        .context()
        .view.net.members.filter(hasOnlyIpv6)
        .map(({ id }) => id)
    )
  }

  #ipv6Problems(): readonly Problem[] {
    const {
      self,
      view: { others }
    } = this.#sources.context()
    if (others.length === 0 || !this.#withoutIpv4.has(self.id)) return []
    return this.#node.local.map(({ network }) => ipv6Problem(network.name, self.name))
  }

  async #probeThroughNat(): Promise<void> {
    if (!(await this.#node.tunnel.probe())) return
    this.#hasTunnelNews = true
    this.#notice('devices')
  }

  /** Whether a foreign route covers one of these addresses of a network. */
  #isDiverted({ network }: LocalNetwork, addresses: readonly string[]): boolean {
    return foreignRoutes(network.subnet, this.#routes).some(route => addresses.some(one => covers(route, one)))
  }

  #routeProblem(local: LocalNetwork): Problem | undefined {
    const routes = foreignRoutes(local.network.subnet, this.#routes)
    if (routes.length === 0) return undefined
    const {
      self,
      view: { net, networkNodes }
    } = this.#sources.context()
    const guests = [...net.reports.values()].flatMap(report => report.guests ?? [])
    const used = [...networkNodes.map(({ address }) => address), ...guests.flatMap(({ addresses }) => addresses)]
    return foreignRouteProblem(local.network.name, self.name, routes, this.#isDiverted(local, used))
  }

  /** Without a quorum the log cannot record that a peer has died, so its silence says nothing about the path. */
  #paths(): readonly Path[] {
    const {
      self,
      degraded,
      view: { others, networkNodes }
    } = this.#sources.context()
    const withoutIpv4 = this.#withoutIpv4
    if (degraded || this.#echoes.size === 0 || withoutIpv4.has(self.id)) return []
    const peers = new Map(others.filter(one => one.reachable && !withoutIpv4.has(one.id)).map(one => [one.id, one]))
    const networks = new Map(this.#node.local.map(one => [one.network.id, one]))
    const paths = new Map<string, Path>()
    for (const { node, network, address } of networkNodes) {
      const peer = peers.get(node)
      const local = networks.get(network)
      const echo = this.#echoes.get(local?.address ?? '')
      if (local === undefined || echo?.state !== 'listening' || peer?.answering?.includes(address) !== true) continue
      // Through NAT, only a tunnel that has come about is probed for the size of its packets.
      if (local.tunnel !== '' && (this.#node.tunnel.probes.stateOf(node) ?? 'working') !== 'working') continue
      paths.set(node + local.tunnel, { peer, echo, address, mtu: local.mtu, isEncrypted: local.tunnel !== '' })
    }
    return [...paths.values()]
  }

  async #countDrops(): Promise<void> {
    const nowMs = performance.now()
    const isAlert = nowMs < this.#alertUntilMs || this.#drops.blocked.length > 0
    if (this.#node.local.length === 0 || (!isAlert && nowMs - this.#countedMs < COUNTERS_MS.usual)) return
    this.#countedMs = nowMs
    // If the table or nft is missing, the repair reports that.
    this.#drops.update(await this.#node.counters().catch(() => new Map<string, number>()), nowMs)
  }

  #notice(event: NetworkEvent): void {
    if (event !== 'devices') this.#alertUntilMs = performance.now() + COUNTERS_MS.alert
    if (event === 'firewall') return
    if (event === 'rules') this.#lost.add('the nftables rules of guests')
    this.#hasEvents = true
    if (!this.#isReacting) void this.#react()
  }

  async #react(): Promise<void> {
    const signal = this.#signal
    const { log } = this.#sources.context()
    this.#isReacting = true
    try {
      while (this.#hasEvents) {
        await delay(REACTION_MS.gather, undefined, { signal })
        this.#hasEvents = false
        await this.check(false)
        await delay(REACTION_MS.pause, undefined, { signal })
      }
    } catch (error) {
      if (!signal.aborted) log('warn', `cannot check the networks: ${(error as Error).message}`)
    } finally {
      this.#isReacting = false
    }
  }

  #record(restored: readonly string[]): void {
    // Nodes that share a network namespace, as in a lab, change each other's devices in their ordinary work.
    if (restored.length === 0 || this.#node.local.some(({ addresses }) => addresses.length > 1)) return
    this.#sources.context().log('warn', `restored ${[...new Set(restored)].join('; ')}`)
    const nowMs = performance.now()
    const before = nowMs < this.#repairs.untilMs ? this.#repairs : { restored: [], since: Date.now() }
    this.#repairs = {
      restored: [...new Set([...before.restored, ...restored])],
      since: before.since,
      untilMs: nowMs + REPAIR_REPORTED_MS
    }
  }
}
