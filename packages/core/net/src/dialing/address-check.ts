/**
 * Checks advertised addresses by dialling back. A node that dialled us may still be unreachable itself, such as behind
 * NAT; that would show only when a connection has to be made the other way.
 *
 * The handshake proves that the right node answers, and not another one or another program.
 */
import type { NodeId } from '@hivemind/base'
import type { Libp2p } from 'libp2p'
import { toMultiaddr, toText } from '../addresses.ts'
import type { Peer, PeerConnections } from '../connections/peer-connections.ts'
import { NET_LIMITS } from '../limits.ts'
import { probeAddresses } from './connect-probe.ts'
import { dialError } from './dial-errors.ts'

export class AddressCheck {
  readonly #peers: PeerConnections
  #timer: NodeJS.Timeout | undefined

  constructor(peers: PeerConnections) {
    this.#peers = peers
  }

  start(node: Libp2p): void {
    this.#timer = setInterval(() => {
      for (const peer of this.#peers.all())
        if (peer.open && peer.options.watched !== false && this.#isDue(peer)) void this.#check(node, peer)
    }, NET_LIMITS.addressCheckMs).unref()
  }

  stop(): void {
    clearInterval(this.#timer)
  }

  /** New addresses are checked once, those that failed again and again. */
  #isDue({ id, options: { addresses }, checkedAddresses, addressError }: Peer): boolean {
    if (this.#peers.isBehindNat(id)) return false
    return addresses.length > 0 && (addresses.join() !== checkedAddresses?.join() || addressError !== undefined)
  }

  async #check(node: Libp2p, peer: Peer): Promise<void> {
    const {
      id,
      options: { addresses }
    } = peer
    const isDialled = this.#peers
      .connections(id)
      .some(({ direction, remoteAddr }) => direction === 'outbound' && addresses.includes(toText(remoteAddr)))
    const error = isDialled ? undefined : await findAddressError(node, this.#peers, id, addresses)
    if (peer.options.addresses !== addresses) return // It has moved meanwhile.
    peer.checkedAddresses = addresses
    peer.addressError = error
  }
}

/** @returns why a node is not reached at its addresses; undefined if it is */
export async function findAddressError(
  node: Libp2p,
  peers: PeerConnections,
  id: NodeId,
  addresses: readonly string[]
): Promise<string | undefined> {
  const result = await probeAddresses(addresses)
  if (result !== 'accepted') return result === 'refused' ? 'connection refused' : 'no answer'
  const inUse = new Set(peers.connections(id))
  try {
    const signal = AbortSignal.timeout(NET_LIMITS.addressHandshakeMs)
    const connection = await node.dial(
      addresses.map(text => toMultiaddr(text, id)),
      { force: true, signal }
    )
    if (!inUse.has(connection)) connection.close().catch((error: Error) => connection.abort(error))
    return undefined
  } catch (error) {
    // A busy node accepts connections, but may not finish the handshake in time.
    return dialError(error, '').code === 'HIVE_NET_HANDSHAKE' ? 'another node or program answers there' : undefined
  }
}
