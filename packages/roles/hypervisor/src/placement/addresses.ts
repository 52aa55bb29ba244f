/**
 * Assigns IP and MAC addresses to guests and nodes. Pure.
 *
 * The log refuses an address that another resource has, so this code only has to make conflicts rare. Neighbours may
 * still know the old MAC of a released address. So addresses are assigned round-robin, and a released one is used again
 * as late as possible.
 */
import { createHash } from 'node:crypto'
import { type Reservation, reservationsIn } from '@hivemind/contracts'
import type { Network, NodeAddress } from '../shared/network.ts'
import { addressOf, numberOf } from '../shared/subnet.ts'
import { declared, type NetworkCard, type Vm } from '../shared/vm.ts'
import { supportsGuestNetworks } from '../stored.ts'
import type { PlacementView } from './view.ts'

/** A network card as the log stores it. An unassigned address is absent, because an empty one would be a unique key. */
export type Card = Pick<NetworkCard, 'network'> & Partial<NetworkCard>

export interface Assignment {
  /** All cards of the guests that get an address or a MAC, by the guest's id. */
  readonly cards: ReadonlyMap<string, readonly Card[]>
  /** Addresses that nodes get. */
  readonly added: ReadonlyArray<Omit<NodeAddress, 'id'>>
  /** The addresses of nodes to release, because their network or their node is gone. */
  readonly removed: readonly NodeAddress[]
}

export type LastAddresses = ReadonlyArray<readonly [network: string, address: number]>

type AddressView = Pick<PlacementView, 'vms' | 'hosts' | 'members' | 'networks' | 'nodeAddresses' | 'rows'>

const NOTHING: Assignment = { cards: new Map(), added: [], removed: [] }

export class AddressAssigner {
  /** Number of the address that was given last, by the id of the network. */
  readonly #last: Map<string, number>

  /** @param last - the state that the role has saved before it went to sleep */
  constructor(last: LastAddresses = []) {
    this.#last = new Map(last)
  }

  get last(): LastAddresses {
    return [...this.#last]
  }

  assign(view: AddressView): Assignment {
    const incomplete = [...view.vms.values()].map(declared).filter(vm => vm.networks.some(isIncomplete))
    const missing = missingNodes(view)
    const removed = view.nodeAddresses.filter(
      ({ network, node }) => !view.members.has(node) || !view.networks.some(({ id }) => id === network)
    )
    if (incomplete.length + missing.length + removed.length === 0) return NOTHING
    const used = new UsedAddresses(view)
    const networks = new Map(view.networks.map(network => [network.name, network]))
    const added = missing.flatMap(({ network, node }) => {
      const address = this.#next(network, used)
      return address === undefined ? [] : [{ network: network.id, node, address }]
    })
    const cards = incomplete.map(
      vm =>
        [
          vm.id,
          vm.networks.map((card, index) => {
            const network = networks.get(card.network)
            const address = card.address || (network === undefined ? undefined : this.#next(network, used))
            return {
              network: card.network,
              ...(address === undefined ? {} : { address }),
              mac: card.mac || used.newMac(vm, index)
            }
          })
        ] as const
    )
    return { cards: new Map(cards.filter(([id, cards]) => isNew(view.vms.get(id), cards))), added, removed }
  }

  /** @returns undefined when the network is full */
  #next({ id, range: [first, last] }: Network, used: UsedAddresses): string | undefined {
    const size = last - first + 1
    const begin = (this.#last.get(id) ?? used.highest(first, last)) + 1 - first
    for (let step = 0; step < size; step++) {
      const number = first + ((begin + step) % size)
      if (!used.take(number)) continue
      this.#last.set(id, number)
      return addressOf(number)
    }
    return undefined
  }
}

const isIncomplete = ({ address, mac }: NetworkCard): boolean => address === '' || mac === ''

/** Whether the cards differ from those in the log. They may not, if a network is full or unknown. */
const isNew = (vm: Vm | undefined, cards: readonly Card[]): boolean =>
  cards.some(({ address = '', mac }, index) => {
    const stored = vm && declared(vm).networks[index]
    return stored?.address !== address || stored.mac !== mac
  })

/** The hypervisors that lack an address in a VXLAN with guests. Each needs one to reach those guests. */
function missingNodes({
  vms,
  hosts,
  networks,
  nodeAddresses
}: AddressView): ReadonlyArray<{ readonly network: Network; readonly node: string }> {
  const inUse = new Set<string>()
  for (const vm of vms.values()) for (const { network } of declared(vm).networks) inUse.add(network)
  const present = new Set(nodeAddresses.map(({ network, node }) => `${network} ${node}`))
  return networks
    .filter(({ name, bridge }) => bridge === '' && inUse.has(name))
    .flatMap(network =>
      [...hosts]
        .filter(([, host]) => network.encrypted !== true || supportsGuestNetworks(host.offer))
        .filter(([node]) => !present.has(`${network.id} ${node}`))
        .map(([node]) => ({ network, node }))
    )
}

/** The addresses that a network keeps for services of applications, while these have no replica that runs. */
export const reservationsOf = ({ id }: Network, { rows }: Pick<PlacementView, 'rows'>): readonly Reservation[] =>
  reservationsIn(rows.get(id)?.definition)

/** The IP and MAC addresses that guests, stopped services, kept disks, nodes and gateways have. */
class UsedAddresses {
  readonly #numbers = new Set<number>()
  readonly #macs = new Set<string>()

  constructor({ vms, networks, nodeAddresses, hosts, rows }: AddressView) {
    for (const { guests } of hosts.values())
      for (const { kept } of guests.values()) for (const address of kept?.addresses ?? []) this.#add(address)
    const cards = [...vms.values()].flatMap(vm => declared(vm).networks)
    for (const { address, mac } of [...cards, ...networks.flatMap(one => reservationsOf(one, { rows }))]) {
      this.#add(address)
      this.#macs.add(mac)
    }
    for (const { gateway } of networks) this.#add(gateway)
    for (const { address } of nodeAddresses) this.#add(address)
  }

  #add(address: string): void {
    const number = numberOf(address)
    if (number !== null) this.#numbers.add(number)
  }

  /**
   * Reserve an address.
   *
   * @returns false if it was in use already
   */
  take(number: number): boolean {
    if (this.#numbers.has(number)) return false
    this.#numbers.add(number)
    return true
  }

  /** The highest address in use within a range; `first - 1` if there is none. */
  highest(first: number, last: number): number {
    let highest = first - 1
    for (const number of this.#numbers) if (number > highest && number <= last) highest = number
    return highest
  }

  /** A locally administered MAC. It is derived from the guest's id, so a repeated assignment gives the same MAC. */
  newMac({ id }: Vm, card: number): string {
    for (let attempt = 0; ; attempt++) {
      const hash = createHash('sha256').update(`${id} ${card} ${attempt}`).digest('hex').slice(0, 10)
      const mac = `02${hash.replace(/../g, ':$&')}`
      if (this.#macs.has(mac)) continue
      this.#macs.add(mac)
      return mac
    }
  }
}

/** The network cards of a guest as the log stores them: without empty fields, which would count as unique keys. */
export const storedCards = (vm: Vm): ReadonlyArray<Partial<Card>> =>
  declared(vm).networks.map(card => Object.fromEntries(Object.entries(card).filter(([, value]) => value !== '')))
