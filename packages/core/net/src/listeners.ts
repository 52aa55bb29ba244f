/** The listeners of a running libp2p node, which can move to other addresses. */
import type { Multiaddr } from '@multiformats/multiaddr'
import { toMultiaddr, toText } from './addresses.ts'

interface Listener { getAddrs (): Multiaddr[], close (): Promise<void> }

/** The part of libp2p's transport manager that this uses. libp2p gives it to its services. */
export interface Transports { getListeners (): Listener[], listen (addresses: Multiaddr[]): Promise<void> }

/** A service of libp2p. */
export class Listeners {
  readonly #transports: Transports

  constructor ({ transportManager }: { readonly transportManager: Transports }) {
    this.#transports = transportManager
  }

  /**
   * Listen at the addresses of `next` that are not in `before`, then close the listeners of the others.
   *
   * @throws when one cannot be used; then the earlier ones stay open
   */
  async move (before: readonly string[], next: readonly string[]): Promise<void> {
    await this.#transports.listen(next.filter(address => !before.includes(address)).map(text => toMultiaddr(text)))
    const dropped = before.filter(address => !next.includes(address))
    const old = this.#transports.getListeners().filter(listener =>
      listener.getAddrs().some(address => dropped.includes(toText(address))))
    await Promise.all(old.map(listener => listener.close()))
  }
}
