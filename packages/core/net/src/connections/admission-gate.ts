/**
 * The admission gate: a peer that is not admitted reaches the `join` protocol and nothing else, whichever end dialled.
 */
import { type NodeId, nodeId } from '@hivemind/base'
import type { Connection, ConnectionGater, Stream } from '@libp2p/interface'
import type { NetEvents } from '../net.ts'
import { HandshakeQueue } from './handshake-queue.ts'
import type { Peer, PeerConnections } from './peer-connections.ts'

/** Lets each inbound connection wait for its turn before the handshake. */
export function connectionGate(peers: PeerConnections): ConnectionGater {
  const handshakes = new HandshakeQueue(host => peers.isMemberHost(host))
  return { denyInboundConnection: async connection => !(await handshakes.wait(connection)) }
}

/** @returns the peer of a new inbound stream; undefined if it is not admitted, in which case the stream is reset */
export function admittedPeer(
  stream: Stream,
  connection: Connection,
  peers: PeerConnections,
  events: NetEvents
): Peer | undefined {
  const id = peerIdOf(connection)
  const peer = peers.find(id)
  if (peer?.open === true) return peer
  peers.counters(id).streamsRefused++
  stream.abort(new Error('the peer is not admitted'))
  events.onLog('debug', 'reset a stream of a peer that is not admitted', { peer: id, protocol: stream.protocol })
  return undefined
}

export const peerIdOf = (connection: Connection): NodeId => nodeId(connection.remotePeer.toString())
