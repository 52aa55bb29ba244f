/**
 * Which addresses guests and nodes get in their networks. Pure.
 *
 * The log refuses an address that something else has, so this only has to avoid most conflicts. In each network the
 * next address is the one after the last, so that a released one rests until all others were used: neighbours may still
 * know its former MAC.
 *
 * The addresses and MACs of guests as unique keys. Pure.
 *
 * `placement` claims them, and not the schema of the kind: a schema with keys cannot be given to a kind that has
 * resources already, and people have described their machines as `vm` before this role existed.
 */
import { createHash } from 'node:crypto'
import type { ResourceRow } from '@hivemind/role'
import { supportsGuestNetworks } from '../compat.ts'
import type { Network, NodeAddress } from '../shared/network.ts'
import { addressOf, numberOf } from '../shared/subnet.ts'
import type { NetworkCard, Vm } from '../shared/vm.ts'
import type { PlacementView } from './view.ts'

/** As it is in the log, where an empty address would be a unique key. */
export type Card = Pick<NetworkCard, 'network'> & Partial<NetworkCard>

export interface Assignment {
  /** All cards of the guests that get an address or a MAC, by the guest's id. */
  readonly cards: ReadonlyMap<string, readonly Card[]>
  /** Addresses that nodes get. */
  readonly added: ReadonlyArray<Omit<NodeAddress, 'id'>>
  /** Those whose network or node is gone. */
  readonly removed: readonly NodeAddress[]
}

export type LastAddresses = ReadonlyArray<readonly [network: string, address: number]>

type AddressView = Pick<PlacementView, 'vms' | 'hosts' | 'members' | 'networks' | 'nodeAddresses'>

const NOTHING: Assignment = { cards: new Map(), added: [], removed: [] }

export class AddressAssigner {
  /** Number of the address that was given last, by the id of the network. */
  readonly #last: Map<string, number>

  /** @param last - `last` of an earlier process */
  constructor (last: LastAddresses = []) { this.#last = new Map(last) }

  get last (): LastAddresses { return [...this.#last] }

  assign (view: AddressView): Assignment {
    const incomplete = [...view.vms.values()].filter(vm => vm.networks.some(isIncomplete))
    const missing = missingNodes(view)
    const removed = view.nodeAddresses.filter(({ network, node }) =>
      !view.members.has(node) || !view.networks.some(({ id }) => id === network))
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
  #next ({ id, range: [first, last] }: Network, used: UsedAddresses): string | undefined {
    const size = last - first + 1
    const begin = (this.#last.get(id) ?? used.highest(first, last)) + 1 - first
    for (let step = 0; step < size; step++) {
      const number = first + (begin + step) % size
      if (!used.take(number)) continue
      this.#last.set(id, number)
      return addressOf(number)
    }
    return undefined
  }
}

const isIncomplete = ({ address, mac }: NetworkCard): boolean => address === '' || mac === ''

/** False for a guest whose network is full or unknown, and that has all else. */
const isNew = (vm: Vm | undefined, cards: readonly Card[]): boolean =>
  cards.some(({ address = '', mac }, index) => vm?.networks[index]?.address !== address || vm.networks[index]?.mac !== mac)

/** Each hypervisor has an address in each network that guests use, so that it reaches them. */
function missingNodes (
  { vms, hosts, networks, nodeAddresses }: AddressView
): ReadonlyArray<{ readonly network: Network, readonly node: string }> {
  const inUse = new Set<string>()
  for (const vm of vms.values()) for (const { network } of vm.networks) inUse.add(network)
  const present = new Set(nodeAddresses.map(({ network, node }) => `${network} ${node}`))
  return networks.filter(({ name, bridge }) => bridge === '' && inUse.has(name)).flatMap(network =>
    [...hosts]
      .filter(([, host]) => network.encrypted !== true || supportsGuestNetworks(host.offer))
      .filter(([node]) => !present.has(`${network.id} ${node}`)).map(([node]) => ({ network, node })))
}

/** What guests, nodes and gateways have. */
class UsedAddresses {
  readonly #numbers = new Set<number>()
  readonly #macs = new Set<string>()

  constructor ({ vms, networks, nodeAddresses, hosts }: AddressView) {
    for (const { guests } of hosts.values())
      for (const { kept } of guests.values()) for (const address of kept?.addresses ?? []) this.#add(address)
    for (const vm of vms.values()) {
      for (const { address, mac } of vm.networks) {
        this.#add(address)
        this.#macs.add(mac)
      }
    }
    for (const { gateway } of networks) this.#add(gateway)
    for (const { address } of nodeAddresses) this.#add(address)
  }

  #add (address: string): void {
    const number = numberOf(address)
    if (number !== null) this.#numbers.add(number)
  }

  /** @returns whether it was free */
  take (number: number): boolean {
    if (this.#numbers.has(number)) return false
    this.#numbers.add(number)
    return true
  }

  /** The highest one between two numbers; the one before the first if there is none. */
  highest (first: number, last: number): number {
    let highest = first - 1
    for (const number of this.#numbers) if (number > highest && number <= last) highest = number
    return highest
  }

  /** A locally administered one that follows from the guest, so that it is the same when it is assigned again. */
  newMac ({ id }: Vm, card: number): string {
    for (let attempt = 0; ; attempt++) {
      const hash = createHash('sha256').update(`${id} ${card} ${attempt}`).digest('hex').slice(0, 10)
      const mac = `02${hash.replace(/../g, ':$&')}`
      if (this.#macs.has(mac)) continue
      this.#macs.add(mac)
      return mac
    }
  }
}

const keysOf = ({ networks = [] }: { readonly networks?: readonly Partial<Card>[] }): readonly string[] =>
  networks.flatMap(({ address = '', mac = '' }) => [
    ...address === '' ? [] : [`ip-${address}`], ...mac === '' ? [] : [`mac-${mac}`]
  ])

/** The keys of a guest with a new definition. Those that an operator gave it stay. */
export const vmKeys = ({ keys, definition }: Pick<ResourceRow, 'keys' | 'definition'>, next: object): string[] => {
  const before = keysOf(definition)
  return [...new Set([...keys.filter(key => !before.includes(key)), ...keysOf(next)])]
}

/** The network cards of a guest as the log stores them: without empty fields, which would count as unique keys. */
export const storedCards = ({ networks }: Vm): ReadonlyArray<Partial<Card>> =>
  networks.map(card => Object.fromEntries(Object.entries(card).filter(([, value]) => value !== '')))
