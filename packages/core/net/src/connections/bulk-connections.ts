/**
 * A connection of its own for bulk transfers with a peer. On the shared one, bulk data would delay heartbeats and
 * probes, most of all on a slow or lossy link.
 *
 * All pulls from a peer share it, and the last one closes it. If it cannot be dialled soon, a pull uses the shared
 * connection: followers give up a silent source after two seconds.
 */
import type { NodeId } from '@hivemind/base'
import type { Connection } from '@libp2p/interface'
import type { Libp2p } from 'libp2p'
import { toMultiaddr } from '../addresses.ts'
import { NET_LIMITS } from '../limits.ts'
import type { Peer, PeerConnections } from './peer-connections.ts'

interface BulkConnection {
  readonly dialled: Promise<Connection | undefined>
  users: number
}

/** A connection to pull on, if there is one. Call `release` when the pull is over. */
export interface Lease {
  readonly connection: Connection | undefined
  release(): void
}

export type Dialer = Pick<Libp2p, 'dial'>

export class BulkConnections {
  readonly #peers: Pick<PeerConnections, 'connections' | 'first'>
  readonly #connections = new Map<NodeId, BulkConnection>()

  constructor(peers: Pick<PeerConnections, 'connections' | 'first'>) {
    this.#peers = peers
  }

  /** The connection that everything else uses. */
  shared(peer: Peer): Lease {
    return { connection: peer.open ? this.#peers.first(peer.id) : undefined, release: () => {} }
  }

  /** @throws the reason of `signal`, even while dialling */
  async acquire(node: Dialer, peer: Peer, signal: AbortSignal): Promise<Lease> {
    return (await this.separate(node, peer, NET_LIMITS.bulkConnectionWaitMs, signal)) ?? this.shared(peer)
  }

  /** Like `acquire`. @returns null instead of the shared connection */
  async separate(node: Dialer, peer: Peer, waitMs: number, signal: AbortSignal): Promise<Lease | null> {
    const bulk = this.#connections.get(peer.id) ?? this.#dial(node, peer)
    const release = (): void => this.#release(peer.id, bulk)
    bulk.users++
    let connection: Connection | undefined
    try {
      connection = await within(bulk.dialled, waitMs, signal)
    } catch (error) {
      release()
      throw error
    }
    if (connection?.status === 'open' && peer.open) return { connection, release }
    release()
    return null
  }

  #dial(node: Dialer, peer: Peer): BulkConnection {
    const bulk: BulkConnection = { dialled: this.#connect(node, peer), users: 0 }
    this.#connections.set(peer.id, bulk)
    // After a failure the next pull dials again.
    void bulk.dialled.then(connection => {
      if (connection === undefined) this.#forget(peer.id, bulk)
    })
    return bulk
  }

  #release(id: NodeId, bulk: BulkConnection): void {
    if (--bulk.users > 0) return
    void bulk.dialled.then(connection => {
      if (bulk.users > 0) return // Another pull began while it was dialled.
      this.#forget(id, bulk)
      connection?.close().catch((error: Error) => connection.abort(error))
    })
  }

  #forget(id: NodeId, bulk: BulkConnection): void {
    if (this.#connections.get(id) === bulk) this.#connections.delete(id)
  }

  /** @returns undefined if the dial fails, or if libp2p returns a connection that is already in use */
  async #connect(node: Dialer, peer: Peer): Promise<Connection | undefined> {
    const inUse = new Set(this.#peers.connections(peer.id))
    const addresses = peer.options.addresses.map(text => toMultiaddr(text, peer.id))
    if (addresses.length === 0) return undefined
    try {
      const signal = AbortSignal.timeout(NET_LIMITS.dialTimeoutMs)
      const connection = await node.dial(addresses, { force: true, signal })
      return inUse.has(connection) ? undefined : connection
    } catch {
      return undefined
    }
  }
}

/** The value of a promise, or undefined after a time. @throws the reason of `signal` */
export async function within<Value>(
  value: Promise<Value>,
  ms: number,
  signal: AbortSignal
): Promise<Value | undefined> {
  signal.throwIfAborted()
  const { promise, resolve, reject } = Promise.withResolvers<Value | undefined>()
  const onAbort = (): void => reject(signal.reason as Error)
  const timer = setTimeout(resolve, ms, undefined)
  signal.addEventListener('abort', onAbort)
  value.then(resolve, reject)
  try {
    return await promise
  } finally {
    clearTimeout(timer)
    signal.removeEventListener('abort', onAbort)
  }
}
