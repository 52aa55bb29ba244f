/** Begins and ends the faults of a mixed run. They touch only its own machines and its own folder. */
import { existsSync, renameSync } from 'node:fs'
import { runSystem } from '../../rig/cleanup.ts'
import { type Cut, cutsBetween } from '../../rig/hosts/network.ts'
import type { Clients } from './clients.ts'
import type { Journal } from './journal.ts'
import type { MachineSite } from './site.ts'
import { type FaultName, isOneWay, NODES } from './steps.ts'

/** The packets that get lost on the links of a fault. TCP passes a small MTU, as if a router clamped its MSS. */
const DROPPED: Partial<Record<FaultName, string>> = {
  partition: '',
  inbound: '',
  outbound: '',
  udp: 'ip protocol udp',
  mtu: 'ip protocol udp ip length > 1300'
}

interface ActiveFault {
  readonly name: FaultName
  readonly node: string
  readonly links: readonly Cut[]
  readonly end: () => unknown
}

/** A one-way fault hits the link to the leader, because leases and the log depend on that link. */
function linksOf(name: FaultName, node: string, leader: string): readonly Cut[] {
  const others = NODES.filter(other => other !== node)
  const peer = others.find(other => other === leader) ?? others[0] ?? ''
  if (name === 'inbound') return [[peer, node]]
  if (name === 'outbound') return [[node, peer]]
  return name in DROPPED ? cutsBetween([node], NODES) : []
}

export class Faults {
  /** By the words of their steps. */
  readonly #active = new Map<string, ActiveFault>()
  readonly #site: MachineSite
  readonly #clients: Clients
  readonly #journal: Journal

  constructor(site: MachineSite, clients: Clients, journal: Journal) {
    this.#site = site
    this.#clients = clients
    this.#journal = journal
  }

  get areActive(): boolean {
    return this.#active.size > 0
  }

  get sparedNodes(): readonly string[] {
    return NODES.filter(name => ![...this.#active.values()].some(({ node }) => node === name))
  }

  async begin(key: string, name: FaultName, node: string): Promise<void> {
    if (this.#active.has(key)) return
    this.#journal.record({ type: 'fault', name: `${name} ${node}` })
    const links = linksOf(name, node, this.#clients.leader)
    if (isOneWay(name)) this.#journal.note(`the packets from ${links.flat().join(' to ')} are lost`)
    this.#active.set(key, { name, node, links, end: await this.#strike(name, node) })
    this.#filterPackets()
  }

  /** A list stays valid when somebody deletes the line that began a fault. */
  async end(key: string): Promise<void> {
    const fault = this.#active.get(key)
    if (fault === undefined) return
    await fault.end()
    this.#active.delete(key)
    this.#filterPackets()
    this.#journal.record({ type: 'heal', name: `${fault.name} ${fault.node}` })
  }

  async endAll(): Promise<void> {
    for (const key of this.#active.keys()) await this.end(key)
  }

  /** Write the rules of all faults anew, since a flush or a power cut takes them along. */
  #filterPackets(): void {
    const { network } = this.#site
    for (const host of NODES) {
      const drops = [...this.#active.values()].flatMap(({ name, links }) =>
        links
          .filter(([, to]) => to === host)
          .map(([from]) => `add rule ip path arriving iifname eth0 ip saddr ${network.ip(from)} ${DROPPED[name]} drop`)
      )
      // At this priority, fragments are not yet put together.
      const chain = 'add chain ip path arriving { type filter hook prerouting priority -450; }'
      const script = ['add table ip path', chain, 'flush table ip path', ...drops].join('; ')
      runSystem(...network.prefix(host), 'nft', script)
    }
  }

  /** @returns what ends the fault */
  async #strike(name: FaultName, node: string): Promise<() => unknown> {
    if (name === 'repository') {
      const path = this.#site.path(name)
      renameSync(path, `${path}.away`)
      return () => {
        // A disk that is mounted again hides what was written in its place.
        if (existsSync(path)) renameSync(path, `${path}.hidden-${Date.now()}`)
        renameSync(`${path}.away`, path)
      }
    }
    const machine = this.#site.node(node)
    switch (name) {
      case 'kill':
        await machine.kill()
        return () => machine.releaseAgent()
      case 'freeze':
        machine.freeze()
        return () => {
          this.#clients.readActs()
          this.#journal.record({ type: 'wake', node })
          machine.thaw()
        }
      case 'power':
        await machine.cutPower()
        return async () => await this.#site.node(node).boot()
      case 'full':
        return machine.fillDisk()
      case 'ahead':
      case 'behind':
        machine.setClock(name === 'ahead' ? '+1y' : '-1h')
        return () => machine.setClock('+0')
      case 'flush':
        runSystem(...this.#site.network.prefix(node), 'nft', 'flush ruleset')
        return () => {}
      default:
        return () => {}
    }
  }
}
