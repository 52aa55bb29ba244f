/**
 * Lets a balancer reach the services of its own node behind 1:1 NAT. No device there has the advertised address, and
 * many routers do not send packets for it back (hairpinning, RFC 4787 section 6). So the balancer connects to the
 * private address. The instance keeps its ID, which sticky sessions need to be the same on all balancers.
 */
import { ipFamily } from '@hivemind/role'
import { type Protocol, readListeners } from '@hivemind/system/sockets'
import { isWildcard } from '../listeners/ports.ts'
import { ownAddresses } from '../listeners/sockets.ts'
import type { Instance, Pools } from '../routes/instance.ts'
import { isLocalAddress } from '../routes/permissions.ts'
import type { View } from '../view.ts'

export interface LocalSockets {
  readonly addresses: () => readonly string[]
  readonly listeners: (protocol: Protocol) => ReadonlyArray<{ readonly host: string; readonly port: number }>
}

/** The loopback is never a substitute, because only an admin may open the servers there to a route. */
const isOutward = (address: string): boolean => ipFamily(address) === 4 && !isLocalAddress(address)

export class OwnInstances {
  readonly #sockets: LocalSockets
  /** The private addresses, by the ID of the instance. */
  #addresses: ReadonlyMap<string, string> = new Map()
  #isWaiting = false

  constructor(sockets: LocalSockets = { addresses: ownAddresses, listeners: readListeners }) {
    this.#sockets = sockets
  }

  /** Whether an instance may yet begin to listen, which need not change the view. */
  get isWaiting(): boolean {
    return this.#isWaiting
  }

  /**
   * An instance gets the private address once it is seen to listen there. In a container, the advertised address may
   * lead to another port or to a program of the host, and then stays in use.
   */
  update({ ownServices, agents }: Pick<View, 'ownServices' | 'agents'>): void {
    const advertised = ownServices.filter(
      ({ address, node }) => agents[node]?.addresses.includes(address) === true && isOutward(address)
    )
    const present = advertised.length === 0 ? [] : this.#sockets.addresses()
    const translated = advertised.filter(({ address }) => !present.includes(address))
    const own = present.find(isOutward) ?? ''
    const found = translated.filter(one => own !== '' && (this.#addresses.has(one.id) || this.#listensAt(own, one)))
    this.#addresses = new Map(found.map(({ id }) => [id, own]))
    this.#isWaiting = found.length < translated.length
  }

  redirect(pools: Pools): Pools {
    if (this.#addresses.size === 0) return pools
    return Object.fromEntries(
      Object.entries(pools).map(([pool, instances]) => [
        pool,
        instances.map(one => ({ ...one, address: this.#addresses.get(one.id) ?? one.address }))
      ])
    )
  }

  #listensAt(address: string, { port, udp }: Instance): boolean {
    return this.#sockets
      .listeners(udp ? 'udp' : 'tcp')
      .some(one => one.port === port && (one.host === address || isWildcard(one.host)))
  }
}
