/**
 * Calls: requests of an agent to another one, each answered with a stream of frames.
 *
 * Most members have no connection to each other, so a call dials the peer first. The connection is closed when it has
 * been idle for a while (connection-pruning.ts), so an answer that takes longer must contain a frame now and then.
 */
import { HivemindError, LIMITS, type NodeId } from '@hivemind/base'
import type { Connection } from '@libp2p/interface'
import type { Libp2p } from 'libp2p'
import { toMultiaddr } from '../addresses.ts'
import { within } from '../connections/bulk-connections.ts'
import type { Peer, PeerConnections } from '../connections/peer-connections.ts'
import { dialError } from '../dialing/dial-errors.ts'
import { errorOf } from '../errors.ts'
import { checkLength } from '../framing.ts'
import { NET_LIMITS } from '../limits.ts'
import { notConnected, requestFrames } from './bulk.ts'

/**
 * @param own - a connection that nothing else uses
 * @throws {HivemindError} see `Net.call`
 */
export async function* call(
  node: Pick<Libp2p, 'dial'>,
  peers: PeerConnections,
  to: NodeId,
  frame: Uint8Array,
  signal: AbortSignal,
  own?: Connection
): AsyncGenerator<Uint8Array, void, void> {
  checkLength(frame.byteLength, LIMITS.frameBytesMax)
  signal.throwIfAborted()
  const { peer, connection } = await reach(node, peers, to, signal, own)
  yield* requestFrames(connection, 'call', frame, signal, peer.counters)
}

/** Find an admitted peer, and dial it if it has no connection. */
export async function reach(
  node: Pick<Libp2p, 'dial'>,
  peers: PeerConnections,
  to: NodeId,
  signal: AbortSignal,
  own?: Connection
): Promise<{ readonly peer: Peer; readonly connection: Connection }> {
  const peer = peers.find(to)
  if (peer?.options.admitted !== true) throw notConnected(to)
  const connection = own ?? peers.first(to) ?? (await dial(node, peers, peer, signal))
  if (!peers.isAdmitted(to)) throw notConnected(to) // That may have changed during the dial.
  return { peer, connection }
}

/** See `Net.connectsPromptly`. @throws the reason of `signal` */
export async function connectsPromptly(
  node: Pick<Libp2p, 'dial'>,
  peers: PeerConnections,
  to: NodeId,
  signal: AbortSignal
): Promise<boolean> {
  const peer = peers.find(to)
  if (peer?.options.keepConnected === true && peer.dialError !== undefined) return false // It is being redialled.
  const reached = reach(node, peers, to, signal).then(
    () => true,
    () => false
  )
  return (await within(reached, NET_LIMITS.promptDialMs, signal)) ?? false
}

async function dial(
  node: Pick<Libp2p, 'dial'>,
  peers: PeerConnections,
  { id, options }: Peer,
  signal: AbortSignal
): Promise<Connection> {
  const { addresses } = options
  if (addresses.length === 0) throw notConnected(id)
  if (peers.isBehindNat(id))
    throw new HivemindError(
      errorOf('HIVE_NET_NOT_CONNECTED', `${id} is behind NAT, and has no connection to this node`)
    )
  const either = AbortSignal.any([signal, AbortSignal.timeout(NET_LIMITS.dialTimeoutMs)])
  try {
    return await node.dial(
      addresses.map(text => toMultiaddr(text, id)),
      { signal: either }
    )
  } catch (error) {
    signal.throwIfAborted()
    throw dialError(error, `${id} at ${addresses.join(', ')}`)
  }
}
