/** Two nodes and a host outside, on a switch without a way out, with six networks of guests. See network-host.ts. */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { findProgram } from '@hivemind/system'
import type { GuestLink } from '../../../src/hypervisor/driver.ts'
import { type Network, readNetwork } from '../../../src/shared/network.ts'
import { type PublishedVm, readVm } from '../../../src/shared/vm.ts'
import { Host } from './hosts.ts'
import type { HostState } from './network-host.ts'

export const A = '198.18.0.1'
export const B = '198.18.0.2'
export const OUTSIDE = '198.18.0.3'

const DEFINITIONS = {
  lan: { subnet: '10.21.0.0/24', gateway: '10.21.0.1' },
  secret: { subnet: '10.22.0.0/24', gateway: '10.22.0.1', encrypted: true },
  closed: { subnet: '10.23.0.0/24' },
  named: { subnet: '10.24.0.0/24', gateway: '10.24.0.1', nameServers: [OUTSIDE] },
  apart: { subnet: '10.25.0.0/24', gateway: '10.25.0.1', isolated: true },
  sealed: { subnet: '10.26.0.0/24', isolated: true, sealed: true }
}
export const NETWORKS = Object.entries(DEFINITIONS).map(
  ([name, definition], at) => readNetwork({ id: name, name, definition: { ...definition, vxlan: at + 1 } }) as Network
)

export function siteUnavailable(): string | false {
  const lacking = ['dnsmasq', 'kdig', 'tcpdump', 'wg', 'wireguard-go', 'ping'].filter(name => !findProgram(name))
  if (lacking.length > 0) return `needs ${lacking.join(', ')}`
  return spawnSync('unshare', ['--net', '--mount', 'nft', 'list', 'ruleset']).status === 0 ? false : 'needs root'
}

export interface Guest {
  readonly host: Host
  readonly vm: PublishedVm
  readonly links: readonly GuestLink[]
}

export class Site {
  readonly #hosts: Host[] = []
  readonly #keys: Record<string, string | undefined> = {}
  readonly a = this.#start()
  readonly b = this.#start()
  /** It is also the switch. */
  readonly outside = this.#start()
  #more: Partial<HostState> = {}

  #start(): Host {
    const host = new Host()
    this.#hosts.push(host)
    return host
  }

  async start(): Promise<void> {
    await Promise.all(this.#hosts.map(async host => await host.ready()))
    await this.outside.call('ip', `link add br0 type bridge\naddress add ${OUTSIDE}/24 dev br0\nlink set br0 up`)
    for (const [name, host, address] of [
      ['a', this.a, A],
      ['b', this.b, B]
    ] as const) {
      await this.outside.call('ip', `link add to-${name} type veth peer name eth0 netns ${host.pid}`)
      await this.outside.call('ip', `link set to-${name} master br0 up`)
      await host.call('ip', `address add ${address}/24 dev eth0\nlink set eth0 up`)
    }
    await this.update()
    await this.exchangeKeys()
  }

  async stop(): Promise<void> {
    await Promise.all(this.#hosts.map(async host => await host.stop()))
  }

  /** Tell both nodes about the cluster. */
  async update(more: Partial<HostState> = {}): Promise<void> {
    this.#more = { ...this.#more, ...more }
    const networkNodes = NETWORKS.flatMap(({ id }, at) =>
      Object.entries({ a: A, b: B }).map(([node, host], number) => ({
        id: id + node,
        network: id,
        node,
        address: `10.2${at + 1}.0.${number + 2}`,
        hosts: [host],
        publicKey: this.#keys[node]
      }))
    )
    await Promise.all(
      (['a', 'b'] as const).map(
        async self =>
          await this[self].call('update', {
            cluster: 'C',
            self,
            networks: NETWORKS,
            networkNodes,
            hasResolvers: true,
            ...this.#more,
            ...(self === 'b' ? { forwards: [] } : {})
          })
      )
    )
  }

  /** @param silent - a node whose role does not run, and so publishes no key */
  async exchangeKeys(silent?: 'a' | 'b'): Promise<void> {
    for (const node of ['a', 'b'] as const)
      this.#keys[node] = node === silent ? undefined : await this[node].call('publicKey')
    await this.update()
  }

  /** Start a guest with new MACs, as a driver does. @param addresses - by network */
  async boot(node: Host, id: string, addresses: Readonly<Record<string, string>>): Promise<Guest> {
    const serial = this.#hosts.length.toString(16).padStart(2, '0')
    const host = await this.#start().ready()
    const networks = Object.entries(addresses).map(([network, address]) => ({
      network,
      address,
      mac: `02:00:00:${serial}:${address.slice(3, 5)}:${address.slice(-2)}`
    }))
    const vm = readVm({
      id,
      kind: 'vm',
      name: id,
      tags: {},
      parent: '',
      keys: [],
      version: 1,
      definition: { networks }
    }) as PublishedVm
    const links = await node.call('attach', vm, 'veth')
    for (const [at, { device, address, prefix }] of links.entries()) {
      await node.call('ip', `link set ${device} netns ${host.pid}`)
      await host.call('ip', `link set ${device} name eth${at} up\naddress add ${address}/${prefix} dev eth${at}`)
    }
    const gateway = links.find(link => link.gateway !== '')?.gateway
    if (gateway !== undefined) await host.call('ip', `route add default via ${gateway}`)
    return { host, vm, links }
  }

  /** The packets that pass a device while something happens, as Latin-1. It must end with a packet that has `END`. */
  async capture(host: Host, device: string, filter: string, work: () => Promise<void>): Promise<string> {
    const given = ['-i', device, '--immediate-mode', '-U', '-w', '-', '-Z', 'root', filter]
    const child = spawn('nsenter', ['--net', '--target', String(host.pid), 'tcpdump', ...given])
    await once(child.stderr, 'data') // It listens.
    await work()
    let packets = ''
    for await (const chunk of child.stdout) {
      packets += (chunk as Buffer).toString('latin1')
      if (packets.includes(END)) break
    }
    child.kill()
    return packets
  }
}

export const END = 'the-last-packet'
