/**
 * Connects this node and its guests to the networks of the cluster: a bridge for each network, and a VXLAN between the
 * bridges of all nodes (RFC 7348), in which frames for everybody are sent to each node.
 */

import type { Network } from '../../shared/network.ts'
import type { NetworkCard, Vm } from '../../shared/vm.ts'
import type { Driver, GuestLink } from '../drivers/driver.ts'
import type { Networks } from '../guests/services.ts'
import type { NetworkNode } from '../view.ts'
import { announcement, sendFrames } from './announcement.ts'
import {
  aliasOf, guestPorts, guestRules, networkRules, onlyGuestRules, withoutGuestRules, withoutRules
} from './filter.ts'
import {
  changeFilter, changeLinks, disableIpv6, type Links, listLinks, setFlooding, setIpv4, setPortOf
} from './links.ts'
import { type CardDevices, cardDevices, isGuestPort, otherPorts, portsOf } from './names.ts'
import { GATEWAY_MAC, type LocalNetwork, localNetworks, overlapProblem, planNetwork, planRemoval } from './plan.ts'

/** What it has to know of the cluster. */
export interface NetworkState {
  readonly cluster: string
  readonly self: string
  readonly networks: readonly Network[]
  readonly networkNodes: readonly NetworkNode[]
}

/**
 * Another node in the same network namespace may change the same devices at the same time, and those of a container
 * vanish some moments after its end.
 */
const ATTEMPTS_MAX = 3

export class NodeNetworks implements Networks {
  readonly #state: () => NetworkState
  /** Changes happen one after the other, because each begins with what is there. */
  #last: Promise<unknown> = Promise.resolve()
  /** What was applied last, as text. */
  #applied = ''

  /** @param state - the present one */
  constructor (state: () => NetworkState) { this.#state = state }

  /**
   * Join the networks that this node has an address in, and leave those that are gone.
   *
   * @param isRepair - also when nothing has changed in the cluster: somebody may have removed something
   */
  async update (isRepair = false): Promise<void> {
    if (isRepair) this.#applied = ''
    if (this.#applied === this.#text) return
    await this.#inTurn(async () => {
      const { links, local } = await this.#join()
      const { cluster } = this.#state()
      const ports = guestPorts(cluster, links)
      // Who restarts a firewall often removes all rules first, also those of guests that run.
      if (isRepair && local.length + ports.length > 0) await changeFilter(onlyGuestRules(cluster, ports))
    })
  }

  /** Leave all networks to which no guest of this node is connected. */
  async leave (): Promise<void> {
    await this.#inTurn(async () => await this.#join(true))
    this.#applied = ''
  }

  async attach (vm: Vm, device: Driver['device']): Promise<readonly GuestLink[]> {
    if (vm.networks.length === 0) return []
    return await this.#inTurn(async () => {
      const { cluster, self } = this.#state()
      const { links, local } = await this.#join()
      const cards = vm.networks.map((card, at) => {
        const devices = cardDevices(self, vm.id, at)
        const { bridge, mtu, network } = this.#placeOf(card, local, links)
        const { name, subnet: { prefix }, gateway, nameServers } = network
        const link: GuestLink = {
          network: name, mac: card.mac, address: card.address, prefix, gateway, nameServers,
          device: device === 'tap' ? devices.port : devices.end, mtu
        }
        return { link, devices, bridge }
      })
      await changeDevices(present => cards.flatMap(({ link, devices, bridge }) => [
        ...planCard(device, devices, bridge, link, present),
        `link set ${devices.port} alias ${aliasOf(cluster, link)}`
      ]))
      await changeFilter(guestRules(cluster, cards.map(({ link, devices: { port } }) => ({ ...link, port }))))
      return cards.map(({ link }) => link)
    })
  }

  /**
   * A container says nothing by itself when it starts on another node, and frames for it would go to the former one.
   */
  async announce (vm: Vm): Promise<void> {
    // Without this, the guest is found as soon as it sends something.
    if (vm.networks.length > 0) await this.#announce(vm).catch(() => {})
  }

  async #announce (vm: Vm): Promise<void> {
    const { self } = this.#state()
    const links = await listLinks()
    for (const [at, { mac, address }] of vm.networks.entries()) {
      const { port } = cardDevices(self, vm.id, at)
      const bridge = links.get(links.get(port)?.master ?? '')
      if (bridge === undefined) continue
      await setPortOf(mac, port, 'dynamic')
      await sendFrames(bridge.ifindex, [announcement(address, mac)])
    }
  }

  async detach ({ id }: Pick<Vm, 'id'>): Promise<void> {
    await this.#remove(devices => portsOf(devices, this.#state().self, id))
  }

  /** Remove the devices of all other guests: a crash may have left them. */
  async keepOnly (vms: () => Iterable<string>): Promise<void> {
    await this.#remove(devices => otherPorts(devices, this.#state().self, vms()))
  }

  get #text (): string {
    const { networks, networkNodes } = this.#state()
    return JSON.stringify([networks, networkNodes])
  }

  async #inTurn<Result> (change: () => Promise<Result>): Promise<Result> {
    const next = this.#last.then(change)
    this.#last = next.catch(() => {})
    return await next
  }

  /** Make what is missing of the networks of this node, and remove the others. */
  async #join (isLeaving = false): Promise<{ readonly links: Links, readonly local: readonly LocalNetwork[] }> {
    const { cluster, self, networks, networkNodes } = this.#state()
    const text = this.#text
    for (let attempt = 1; ; attempt++) {
      const links = await listLinks()
      const local = isLeaving ? [] : localNetworks({ cluster, self }, networks, networkNodes, links)
      const removal = planRemoval(cluster, local, links)
      const commands = [...removal, ...local.flatMap(network => planNetwork(network, links))]
      if (commands.length === 0 && text === this.#applied) return { links, local }
      try {
        await changeLinks(commands)
      } catch (error) {
        if (attempt === ATTEMPTS_MAX) throw error
        continue
      }
      if (local.length > 0) await changeFilter(networkRules(cluster, local))
      else if (removal.length > 0 && ![...links.keys()].some(isGuestPort)) await changeFilter(withoutRules(cluster))
      for (const network of local) await configure(network)
      this.#applied = text
      if (commands.length === 0) return { links, local }
    }
  }

  /** The bridge for a card. @throws when there is none, or the card has no address yet */
  #placeOf (
    { network: name, address, mac }: NetworkCard, local: readonly LocalNetwork[], links: Links
  ): { readonly network: Network, readonly bridge: string, readonly mtu: number } {
    const network = this.#state().networks.find(one => one.name === name)
    if (network === undefined) throw new Error(`there is no network "${name}"; add it with: hivemind network add ${name} 10.20.0.0/16`)
    if (address === '' || mac === '')
      throw new Error(`it has no address in the network ${name} yet; to see whether one is free: hivemind network show ${name}`)
    if (network.bridge !== '') {
      const bridge = links.get(network.bridge)
      if (bridge?.linkinfo?.info_kind === 'bridge') return { network, bridge: network.bridge, mtu: bridge.mtu }
      throw new Error(`network ${name}: this node has no bridge "${network.bridge}"; make it, as on the other nodes`)
    }
    const found = local.find(one => one.network.id === network.id)
    if (found === undefined)
      throw new Error(overlapProblem(network, links) ?? `this node has no address in the network ${name} yet`)
    return { network, bridge: found.devices.bridge, mtu: found.mtu }
  }

  async #remove (choose: (devices: Iterable<string>) => readonly string[]): Promise<void> {
    await this.#inTurn(async () => {
      const ports = choose((await listLinks()).keys())
      if (ports.length === 0) return
      await changeDevices(links => ports.filter(port => links.has(port)).map(port => `link delete ${port}`))
      await changeFilter(ports.flatMap(port => withoutGuestRules(this.#state().cluster, port)))
      await this.#join() // Their network may be gone already.
    })
  }
}

async function changeDevices (plan: (links: Links) => readonly string[]): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    const commands = plan(await listLinks())
    try { return await changeLinks(commands) } catch (error) { if (attempt === ATTEMPTS_MAX) throw error }
  }
}

/** What ip(8) does not set. */
async function configure ({ network, devices, hosts }: LocalNetwork): Promise<void> {
  const { bridge, vxlan, gateway, gatewayPort } = devices
  await setFlooding(vxlan, hosts)
  await disableIpv6(bridge) // This node would believe a guest that says it is a router.
  // Each address answers with the MAC of its own device: the gateway's is the same on all nodes, and the node's is not.
  await setIpv4(`conf/${bridge}/arp_ignore`, 1)
  await setIpv4(`conf/${bridge}/arp_announce`, 2)
  if (network.gateway === '') return
  await setPortOf(GATEWAY_MAC, gatewayPort, 'static')
  await setIpv4(`conf/${gateway}/arp_ignore`, 1)
  // What guests send arrives at the gateway's device, and what they get leaves from the bridge.
  await setIpv4(`conf/${gateway}/rp_filter`, 2)
  await setIpv4('ip_forward', 1)
}

/** Commands of ip(8) that connect a card to its bridge. */
function planCard (
  device: Driver['device'], { port, end }: CardDevices, bridge: string, { mac, mtu }: GuestLink, links: Links
): readonly string[] {
  const isThere = device === 'tap'
    ? links.get(port)?.linkinfo?.info_kind === 'tun'
    : links.get(port)?.linkinfo?.info_kind === 'veth' && links.has(end)
  return [
    ...(links.has(port) && !isThere ? [`link delete ${port}`] : []),
    ...(isThere
      ? []
      : [device === 'tap' ? `tuntap add dev ${port} mode tap` : `link add ${port} type veth peer name ${end}`]),
    ...(device === 'tap' ? [] : [`link set ${end} address ${mac} mtu ${mtu}`]),
    `link set ${port} master ${bridge} mtu ${mtu} up`
  ]
}
