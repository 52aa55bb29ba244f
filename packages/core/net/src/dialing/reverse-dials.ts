/**
 * Connection reversal (RFC 5128, 3.2): a peer behind NAT cannot be dialled, so it is asked to dial us. That gives
 * tunnels and large answers a connection of their own.
 *
 * The streams carry no data. One on the existing connection is the request, and one on the new connection marks it.
 */
import type { NodeId } from '@hivemind/base'
import type { Connection, StreamHandler } from '@libp2p/interface'
import { toMultiaddr } from '../addresses.ts'
import { admittedPeer } from '../connections/admission-gate.ts'
import type { Dialer } from '../connections/bulk-connections.ts'
import type { Peer, PeerConnections } from '../connections/peer-connections.ts'
import { NET_LIMITS } from '../limits.ts'
import type { NetEvents } from '../net.ts'
import { onClose, protocolName } from '../streams.ts'

export const REVERSE_DIAL = protocolName('reverse-dial')

interface Request {
  readonly peer: NodeId
  readonly resolve: (connection: Connection) => void
}

export class ReverseDials {
  readonly #self: NodeId
  readonly #peers: PeerConnections
  readonly #requests = new Set<Request>()

  constructor(self: NodeId, peers: PeerConnections) {
    this.#self = self
    this.#peers = peers
  }

  /** What makes one more connection to a connected peer. */
  dialerFor(node: Dialer, peer: NodeId): Dialer {
    return this.#peers.isBehindNat(peer) ? { dial: async () => await this.#request(peer) } : node
  }

  handler(node: Dialer, events: NetEvents): StreamHandler {
    return async (stream, connection) => {
      const peer = admittedPeer(stream, connection, this.#peers, events)
      if (peer === undefined) return
      if (connection.direction === 'outbound')
        return await this.#dial(node, peer).catch((error: Error) => stream.abort(error))
      const request = [...this.#requests].find(one => one.peer === peer.id)
      if (request !== undefined) this.#requests.delete(request)
      request?.resolve(connection)
      stream.abort(new Error('the connection has arrived'))
    }
  }

  async #request(peer: NodeId): Promise<Connection> {
    const shared = this.#peers.first(peer)
    if (shared === undefined) throw new Error('the peer is not connected')
    const signal = AbortSignal.timeout(NET_LIMITS.dialTimeoutMs)
    const stream = await shared.newStream(REVERSE_DIAL, { signal })
    const { promise, resolve, reject } = Promise.withResolvers<Connection>()
    const request = { peer, resolve }
    const fail = (): void => reject(new Error('the peer has not dialled'))
    this.#requests.add(request)
    signal.addEventListener('abort', fail)
    onClose(stream, fail)
    try {
      return await promise
    } finally {
      this.#requests.delete(request)
      stream.abort(new Error('the request is over'))
    }
  }

  async #dial(node: Dialer, { id, options }: Peer): Promise<void> {
    if (!this.#peers.isBehindNat(this.#self)) throw new Error('this node can be dialled')
    const signal = AbortSignal.timeout(NET_LIMITS.dialTimeoutMs)
    const connection = await node.dial(
      options.addresses.map(text => toMultiaddr(text, id)),
      { force: true, signal }
    )
    await connection.newStream(REVERSE_DIAL, { signal })
  }
}
