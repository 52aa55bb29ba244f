/**
 * Connects this node and its guests to the networks of the cluster. Each network has a bridge on every node, and a
 * VXLAN (RFC 7348) between these bridges, which sends a copy of each broadcast to every node.
 */

import { getServers } from 'node:dns'
import { isStopped, sendSignal, statOf } from '@hivemind/system'
import PQueue from 'p-queue'
import { isVxlan, type Network, ownBridgeProblem, resolverAddress } from '../../shared/network.ts'
import type { Declared, NetworkCard } from '../../shared/vm.ts'
import type { GuestLink } from '../driver.ts'
import type { Driver } from '../own-driver.ts'
import type { NetworkNode } from '../view.ts'
import { Batches } from './batches.ts'
import {
  aliasOf,
  deleteGuestRules,
  deleteNetworkRules,
  guestPorts,
  guestRules,
  networkRules,
  replaceGuestRules,
  tableOf
} from './firewall.ts'
import { Forwarding } from './forwarding.ts'
import {
  announcement,
  changeLinks,
  disableIpv6,
  type Links,
  listCounters,
  listDeviceNames,
  listLinks,
  listRoutedDevices,
  readIpv4Sysctl,
  sendFrames,
  setFdbEntries,
  setFlooding,
  setNeighbours,
  writeDeviceSysctls,
  writeIpv4Sysctl
} from './links.ts'
import { cardDevices, isGuestPort, nodePrefix, otherPorts, portsOf } from './names.ts'
import { deleteNodeRules, nodeRules, ownerName } from './node-rules.ts'
import { NodeTunnel, type TunnelNode } from './node-tunnel.ts'
import {
  GATEWAY_MAC,
  type LocalNetwork,
  localNetworks,
  overlapProblem,
  planCard,
  planNetwork,
  planRemoval,
  underlayOf
} from './plan.ts'
import type { Forward } from './published-ports.ts'
import { type Resolver, Resolvers } from './resolver/resolvers.ts'
import {
  type Applications,
  type ChosenServers,
  GUEST_ZONE,
  hostsFile,
  type NameRecord,
  type Scope,
  scopesOf
} from './resolver/scopes.ts'
import { Ruleset } from './ruleset.ts'
import { tunnelProcesses } from './tunnel/device.ts'
import { type FilterState, TunnelFilter } from './tunnel-filter.ts'
import { cardFailure, damageOf, type HostNetwork, planReconnection } from './watch/damage.ts'

/** What `NodeNetworks` has to know of the cluster. */
export interface NetworkState extends FilterState {
  readonly self: string
  readonly networks: readonly Network[]
  /** The nodes in the networks, with their keys for WireGuard, as far as these are known. */
  readonly networkNodes: ReadonlyArray<NetworkNode & { readonly publicKey?: string | undefined }>
  /** The nodes that need the tunnel because of NAT, whatever their networks are. */
  readonly besideNat?: readonly TunnelNode[]
  /** False while a guest may move to a node of a release without resolvers. */
  readonly hasResolvers: boolean
  readonly names: () => readonly NameRecord[]
  readonly dns: () => ChosenServers
  readonly applications?: () => Applications
  readonly forwards: readonly Forward[]
}

interface Attachment {
  readonly vm: Declared
  readonly device: Driver['device']
}

const resolverTitle = ({ scope }: Resolver): string => `the resolver (dnsmasq) of the network ${scope.networks[0].name}`
const hasEnded = ({ pid }: Resolver): boolean => statOf(pid) === null

export class NodeNetworks {
  readonly #state: () => NetworkState
  /** Changes run one at a time, because each is planned from the devices that exist. */
  readonly #queue = new PQueue({ concurrency: 1 })
  readonly #attachments = new Batches<Attachment, readonly GuestLink[]>(
    this.#queue,
    async guests => await this.#attach(guests)
  )
  readonly #detachments = new Batches<string, string>(this.#queue, async ids => {
    await this.#removePorts(devices => ids.flatMap(id => portsOf(devices, this.#state().self, id)))
    return ids
  })
  /** Announcements have their own queue, because a guest that has moved is unreachable until it is announced. */
  readonly #announcements = new Batches<Declared, Declared>(new PQueue({ concurrency: 1 }), async vms => {
    await this.#announce(vms)
    return vms
  })
  /** The `#stateKey` that was applied last. It is cleared to make the next update apply everything again. */
  #applied = ''
  #appliedRules = ''
  readonly #resolvers = new Resolvers()
  readonly #rules = new Ruleset()
  readonly forwarding = new Forwarding(this.#rules)
  readonly #tunnelFilter = new TunnelFilter(this.#rules, () => this.#state())
  readonly tunnel = new NodeTunnel(this.#tunnelFilter)
  #local: readonly LocalNetwork[] = []
  /** The devices as they were seen last. */
  #links: Links = new Map()
  #underlayMtu = 0
  /** A guest may be detached after `leave`, which must not bring the networks back. */
  #hasLeft = false

  /** @param state - returns the current state */
  constructor(state: () => NetworkState) {
    this.#state = state
  }

  /** The key of this node's tunnel, if it has one. */
  get publicKey(): string | undefined {
    return this.tunnel.device?.publicKey
  }

  tunnelAddressOf(node: string): string | undefined {
    return this.tunnel.addressOf(node)
  }

  /** The networks that were set up last. */
  get local(): readonly LocalNetwork[] {
    return this.#local
  }

  get resolvers(): readonly Resolver[] {
    return this.#resolvers.running
  }

  get hasLostResolver(): boolean {
    return this.#resolvers.running.some(hasEnded)
  }

  /** What does not work, by the name of the network. */
  get failures(): ReadonlyMap<string, string> {
    const why = this.tunnel.failure
    return new Map([
      ...[...this.#resolvers.failures].map(([{ networks }, failure]) => [networks[0].name, failure] as const),
      ...(why === null
        ? []
        : this.#state()
            .networks.filter(one => one.encrypted)
            .map(({ name }) => [name, why] as const))
    ])
  }

  /** Why a running guest is cut off from one of its networks until it restarts. */
  failureOf({ id, parent, networks }: Declared): string | undefined {
    return networks.flatMap((card, index) => {
      const local = this.#local.find(({ network }) => network.name === card.network)
      return (local && cardFailure([parent, id, index], local, this.#links)) ?? []
    })[0]
  }

  async counters(): Promise<ReadonlyMap<string, number>> {
    return await listCounters(tableOf(this.#state().cluster))
  }

  /**
   * Compare the node with what was set up last, and change nothing.
   *
   * @returns what is missing, in words, and whether something else calls for a repair, such as a new MTU
   */
  async inspect(): Promise<{ readonly losses: readonly string[]; readonly isOutdated: boolean }> {
    return await this.#queue.add(async () => {
      const links = await listLinks()
      const host = await this.#readHost(links)
      this.#links = links
      return {
        losses: [
          ...this.#local.flatMap(one => damageOf(one, host) ?? []),
          ...this.#resolvers.running.filter(hasEnded).map(resolverTitle)
        ],
        isOutdated:
          this.#underlayMtu !== this.#underlayMtuIn(links) ||
          this.#local.some(one => planNetwork(one, links).length > 0)
      }
    })
  }

  /**
   * Continue the programs that a signal has stopped.
   *
   * @param isTunnelSuspect - whether to look for wireguard-go too, which takes a search of all processes
   * @returns their names
   */
  resumePrograms(isTunnelSuspect: boolean): readonly string[] {
    const tunnel = isTunnelSuspect || this.tunnel.failure !== null ? this.tunnel.device : null
    const stopped = [
      ...this.#resolvers.running.map(one => ({ pid: one.pid, title: resolverTitle(one) })),
      ...(tunnel === null ? [] : tunnelProcesses(tunnel).map(pid => ({ pid, title: 'the program wireguard-go' })))
    ].filter(({ pid }) => isStopped(pid))
    for (const { pid } of stopped) sendSignal(pid, 'SIGCONT')
    return stopped.map(({ title }) => title)
  }

  async #readHost(links: Links): Promise<HostNetwork> {
    const { cluster, self } = this.#state()
    return {
      links,
      routed: await listRoutedDevices(),
      isForwarding: (await readIpv4Sysctl('ip_forward')) !== 0,
      ports: guestPorts(cluster, links).filter(({ port }) => port.startsWith(nodePrefix(self)))
    }
  }

  #underlayMtuIn(links: Links): number {
    const { self, networkNodes } = this.#state()
    const own = networkNodes.find(({ node }) => node === self)
    return own === undefined ? 0 : underlayOf(own, links).mtu
  }

  /**
   * Join the networks that this node has an address in, and leave those that are gone.
   *
   * @param isRepair - check everything although the cluster has not changed: an admin may have removed a device or rule
   */
  async update(isRepair = false): Promise<void> {
    this.#hasLeft = false
    await this.#queue.add(async () => {
      if (isRepair) await this.#rules.repair(async () => await this.#apply(true))
      else if (this.#applied !== this.#stateKey) await this.#apply(false)
      else this.#resolvers.updateHosts(this.#hostsFiles())
    })
  }

  async #apply(isRepair: boolean): Promise<void> {
    if (isRepair) {
      this.#applied = ''
      this.#tunnelFilter.invalidate()
    }
    const { links, local } = await this.#reconcileDevices()
    const { cluster, networks } = this.#state()
    const ports = guestPorts(cluster, links)
    // A restart of the node's firewall often removes all rules, including those of running guests.
    if (isRepair && local.length + ports.length > 0) await this.#rules.apply(replaceGuestRules(cluster, ports))
    // Guests of an encrypted network stay connected to their bridge when the tunnel fails.
    if (isRepair && local.length === 0 && this.tunnel.failure !== null && networks.some(one => one.encrypted))
      await this.#rules.apply(networkRules(cluster, local))
    await this.#applyResolversAndPorts(local, links, isRepair)
    if (local.length === 0) return
    const host = await this.#readHost(links)
    await changeLinks(local.flatMap(one => planReconnection(one, host)))
  }

  /** Open the present `transferPort` in the tunnel. After a failure, the next repair tries again and reports it. */
  async admitTransfers(): Promise<void> {
    await this.#queue.add(async () => await this.#tunnelFilter.refresh()).catch(() => {})
  }

  /** Leave all networks to which no guest of this node is connected. */
  async leave(): Promise<void> {
    this.#hasLeft = true
    await this.#queue.add(async () => {
      const { cluster, self } = this.#state()
      const { links } = await this.#reconcileDevices()
      // A container's port vanishes when it ends, but its resolver would stay until the next repair.
      if (guestPorts(cluster, links).length === 0)
        await this.#resolvers.keep(ownerName(cluster, self), [], this.#hostsFiles())
    })
    this.#applied = ''
  }

  async attach(vm: Declared, device: Driver['device']): Promise<readonly GuestLink[]> {
    return vm.networks.length === 0 ? [] : await this.#attachments.add({ vm, device })
  }

  async #attach(guests: readonly Attachment[]): Promise<ReadonlyArray<readonly GuestLink[]>> {
    this.#hasLeft = false
    const { cluster, self } = this.#state()
    const { links, local } = await this.#reconcileDevices()
    const cardsOfGuests = guests.map(({ vm, device }) =>
      vm.networks.map((card, index) => {
        const devices = cardDevices(self, vm.id, index)
        const { bridge, mtu, network } = this.#bridgeFor(card, local, links)
        const {
          name,
          subnet: { prefix },
          gateway,
          nameServers
        } = network
        const link: GuestLink = {
          network: name,
          mac: card.mac,
          address: card.address,
          prefix,
          gateway,
          nameServers,
          device: device === 'tap' ? devices.port : devices.end,
          mtu
        }
        return { link, device, devices, bridge, network }
      })
    )
    const cards = cardsOfGuests.flat()
    await changeDevices(present =>
      cards.flatMap(({ link, device, devices, bridge, network }) => [
        ...planCard(device, devices, bridge, link, present),
        // With br_netfilter, what a guest sends to its own published port goes back through the bridge.
        ...(network.bridge === '' ? [`link set ${devices.port} type bridge_slave hairpin on`] : []),
        `link set ${devices.port} alias ${aliasOf(cluster, link)}`
      ])
    )
    await this.#rules.apply(
      guestRules(
        cluster,
        cards.map(({ link, devices: { port } }) => ({ ...link, port }))
      )
    )
    // The node does not hear its own announcements, so it would answer to the MAC that had the address before. A full
    // neighbour table refuses only new entries, which must not keep a guest from starting.
    await setNeighbours(cards.map(({ link, bridge }) => ({ ...link, bridge }))).catch(() => {})
    this.#links = await listLinks()
    await this.#applyResolversAndPorts(local, this.#links)
    return cardsOfGuests.map(own => this.#withResolvers(own))
  }

  /** Point a guest at our resolver, unless it has name servers on a bridge of the node, which ours may not reach. */
  #withResolvers(cards: ReadonlyArray<{ readonly link: GuestLink; readonly network: Network }>): GuestLink[] {
    const hasOwn = cards.some(({ network: { bridge, nameServers } }) => bridge !== '' && nameServers.length > 0)
    return cards.map(({ link, network }) => {
      // A guest keeps its name server while it runs, so it would otherwise lack all names long after the repair.
      const isServed =
        this.#resolvers.running.some(({ scope }) => scope.clients.includes(link.address)) ||
        (network.nameServers.length === 0 && this.#resolvers.isAwaitedBy(link.address))
      return isServed && !hasOwn && isVxlan(network)
        ? { ...link, nameServers: [resolverAddress(network)], searchDomain: GUEST_ZONE }
        : link
    })
  }

  /**
   * Send a gratuitous ARP for each card of a guest. A container sends none when it starts on another node, so the
   * bridges would keep sending its frames to the former node.
   */
  async announce(vm: Declared): Promise<void> {
    // A failure is harmless: the bridges find the guest as soon as it sends something.
    if (vm.networks.length > 0) await this.#announcements.add(vm).catch(() => {})
  }

  async #announce(vms: readonly Declared[]): Promise<void> {
    const { self } = this.#state()
    const links = await listLinks()
    const cards = vms.flatMap(({ id, networks }) =>
      networks.map((card, index) => ({ ...card, port: cardDevices(self, id, index).port }))
    )
    for (const [bridge, own] of Map.groupBy(cards, ({ port }) => links.get(links.get(port)?.master ?? ''))) {
      if (bridge === undefined) continue
      await setFdbEntries(own, 'dynamic')
      await sendFrames(
        bridge.ifindex,
        own.map(({ address, mac }) => announcement(address, mac))
      )
    }
  }

  async detach({ id }: Pick<Declared, 'id'>): Promise<void> {
    await this.#detachments.add(id)
  }

  /** Remove the devices of all other guests: a crash may have left them. */
  async keepOnly(vms: () => Iterable<string>): Promise<void> {
    const choose = (devices: readonly string[]): readonly string[] => otherPorts(devices, this.#state().self, vms())
    await this.#queue.add(async () => await this.#removePorts(choose))
  }

  get #stateKey(): string {
    const { networks, networkNodes, besideNat, hasResolvers, forwards } = this.#state()
    return JSON.stringify([networks, networkNodes, besideNat, hasResolvers, forwards])
  }

  /**
   * Create the missing devices of this node's networks, and remove those of other networks. After each change it plans
   * again, so that the returned links are current.
   */
  async #reconcileDevices(): Promise<{ readonly links: Links; readonly local: readonly LocalNetwork[] }> {
    const isLeaving = this.#hasLeft
    const { cluster, self, networks, networkNodes } = this.#state()
    const text = this.#stateKey
    for (let attempt = 1; ; attempt++) {
      const found = await listLinks()
      const needsTunnel = !isLeaving && (await this.#connectTunnel(found))
      const links = needsTunnel && !this.tunnel.isReadyIn(found) ? await listLinks() : found
      if (!needsTunnel) await this.#tunnelFilter.removeAfterTunnel(links)
      const node = { cluster, self, nameServers: getServers() }
      const local = isLeaving ? [] : localNetworks(node, networks, networkNodes, links, this.tunnel.device)
      const removal = planRemoval(cluster, local, links, needsTunnel)
      const commands = [...removal, ...local.flatMap(network => planNetwork(network, links))]
      if (commands.length === 0) {
        this.#local = local
        this.#links = links
      }
      if (commands.length === 0 && text === this.#applied) return { links, local }
      if (local.length > 0)
        await this.forwarding.prepare(
          links,
          local.some(({ network }) => network.gateway !== '')
        )
      try {
        await changeLinks(commands)
      } catch (error) {
        if (attempt === ATTEMPTS_MAX) throw error
        continue
      }
      if (local.length > 0) await this.#rules.apply(networkRules(cluster, local))
      else if (removal.length > 0 && ![...links.keys()].some(isGuestPort)) {
        await this.#rules.apply([...deleteNetworkRules(cluster), ...deleteNodeRules(ownerName(cluster, self))])
        await this.forwarding.release(await listLinks())
      }
      if (local.length > 0) await configureDevices(local)
      this.#applied = text
      this.#underlayMtu = this.#underlayMtuIn(links)
      if (commands.length === 0) return { links, local }
    }
  }

  /** @returns whether this node needs the tunnel */
  async #connectTunnel(links: Links): Promise<boolean> {
    const { cluster, self, networks, networkNodes, besideNat = [] } = this.#state()
    const members = networkNodes.filter(one => networks.some(({ id, encrypted }) => id === one.network && encrypted))
    return await this.tunnel.connect(cluster, self, [...members, ...besideNat], links)
  }

  /**
   * Run the resolvers of the guests that are connected, and lead their queries and published ports to the right place.
   */
  async #applyResolversAndPorts(local: readonly LocalNetwork[], links: Links, isRepair = false): Promise<void> {
    const { cluster, self, hasResolvers, forwards, dns, applications } = this.#state()
    const owner = ownerName(cluster, self)
    const networks = local.map(({ network }) => network)
    const scopes = hasResolvers ? scopesOf(self, guestPorts(cluster, links), networks, dns(), applications?.()) : []
    await this.#resolvers.keep(owner, scopes, this.#hostsFiles())
    // A node that never had a network needs neither root nor nft.
    if (local.length === 0 && this.#appliedRules === '') return
    const rules = nodeRules(owner, { networks: local, resolvers: this.#resolvers.running, forwards })
    if (isRepair || rules.join() !== this.#appliedRules) await this.#rules.apply(rules)
    this.#appliedRules = rules.join()
  }

  /** The names of the cluster are collected once, and only if a scope needs them. */
  #hostsFiles(): (scope: Scope) => string {
    const { names, networks } = this.#state()
    let records: readonly NameRecord[] | undefined
    return scope => {
      records ??= names()
      return hostsFile(scope, records, networks)
    }
  }

  /** The bridge for a card. @throws when there is none, or the card has no address yet */
  #bridgeFor(
    { network: name, address, mac }: NetworkCard,
    local: readonly LocalNetwork[],
    links: Links
  ): { readonly network: Network; readonly bridge: string; readonly mtu: number } {
    const network = this.#state().networks.find(one => one.name === name)
    if (network === undefined)
      throw new Error(`there is no network "${name}"; add it with: hivemind network add ${name} 10.20.0.0/16`)
    if (address === '' || mac === '')
      throw new Error(
        `it has no address in the network ${name} yet; to see whether one is free: hivemind network show ${name}`
      )
    if (!isVxlan(network)) {
      const problem = ownBridgeProblem(network)
      if (problem !== null) throw new Error(`network ${name}: ${problem}`)
      const bridge = links.get(network.bridge)
      if (bridge?.linkinfo?.info_kind === 'bridge') return { network, bridge: network.bridge, mtu: bridge.mtu }
      throw new Error(`network ${name}: this node has no bridge "${network.bridge}"; create it, as on the other nodes`)
    }
    const found = local.find(one => one.network.id === network.id)
    if (found !== undefined) return { network, bridge: found.devices.bridge, mtu: found.mtu }
    if (network.encrypted && this.tunnel.failure !== null) throw new Error(`network ${name}: ${this.tunnel.failure}`)
    const problem = overlapProblem(network, links, getServers())
    throw new Error(problem ?? `this node has no address in the network ${name} yet`)
  }

  async #removePorts(choose: (devices: readonly string[]) => readonly string[]): Promise<void> {
    const ports = choose(await listDeviceNames())
    if (ports.length === 0) return
    await changeDevices(links => ports.filter(port => links.has(port)).map(port => `link delete ${port}`))
    await this.#rules.apply(ports.flatMap(port => deleteGuestRules(this.#state().cluster, port)))
    const { links, local } = await this.#reconcileDevices() // Their network may be gone already.
    // After `leave`, the resolvers of the remaining guests must stay although their networks are no longer listed.
    if (!this.#hasLeft || guestPorts(this.#state().cluster, links).length === 0)
      await this.#applyResolversAndPorts(local, links)
  }
}

/**
 * Changes are retried, because another node in the same network namespace may change the same devices at the same time,
 * and those of a container vanish some moments after its end.
 */
const ATTEMPTS_MAX = 3

async function changeDevices(plan: (links: Links) => readonly string[]): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    const commands = plan(await listLinks())
    try {
      return await changeLinks(commands)
    } catch (error) {
      if (attempt === ATTEMPTS_MAX) throw error
    }
  }
}

/** Apply the settings of networks that ip(8) does not cover. */
async function configureDevices(local: readonly LocalNetwork[]): Promise<void> {
  for (const {
    devices: { bridge, gateway }
  } of local) {
    await disableIpv6(bridge) // This node would believe a guest that says it is a router.
    // Each address answers with the MAC of its own device: the gateway's is the same on all nodes, unlike the node's.
    writeDeviceSysctls(bridge, { arp_ignore: 1, arp_announce: 2 })
    // What guests send arrives at the gateway's device, and what they get leaves from the bridge.
    writeDeviceSysctls(gateway, { arp_ignore: 1, rp_filter: 2 })
  }
  await setFlooding(local.map(({ devices: { vxlan }, hosts, tunnel }) => ({ vxlan, hosts, tunnel })))
  await setFdbEntries(
    local.map(({ devices }) => ({ mac: GATEWAY_MAC, port: devices.gatewayPort })),
    'static'
  )
  if (local.some(({ network }) => network.gateway !== '')) await writeIpv4Sysctl('ip_forward', 1)
}
