/**
 * Receives frames of the small protocols: over the frame transport of a connection, or over one stream per protocol.
 *
 * Frames stay in order when a peer changes to another connection: once a newer source has delivered a frame, older
 * ones of the same protocol are ignored.
 */
import { LIMITS } from '@hivemind/base'
import type { Connection, StreamHandler } from '@libp2p/interface'
import { HEADER_BYTES } from '../framing.ts'
import { NET_LIMITS } from '../limits.ts'
import { FRAME_PROTOCOLS, type FrameProtocol, type NetEvents } from '../net.ts'
import { KEEPALIVE, onClose, readFrames } from '../streams.ts'
import type { FrameHandlers } from '../transport/index.ts'
import { admittedPeer, peerIdOf } from './admission-gate.ts'
import type { FrameSource, Peer, PeerConnections } from './peer-connections.ts'

/** Handles inbound streams of a protocol. */
export const frameHandler =
  (protocol: FrameProtocol, peers: PeerConnections, events: NetEvents): StreamHandler =>
  (stream, connection) => {
    const peer = admittedPeer(stream, connection, peers, events)
    if (peer === undefined) return
    const source = { connection, supersede: () => stream.abort(new Error('a newer stream replaces this one')) }
    replaceSource(peers, peer, protocol, source)
    onClose(stream, () => {
      if (peer.inbound.get(protocol) === source) peer.inbound.delete(protocol)
    })
    stream.addEventListener('remoteCloseWrite', () => stream.abort(new Error('the peer ended its stream')))
    readFrames(
      stream,
      LIMITS.frameBytesMax,
      frame => {
        if (peer.open && peer.inbound.get(protocol) === source) deliver(peer, protocol, frame, events)
      },
      error => {
        peer.counters.framesRefused++
        events.onLog('warn', 'a peer sent a frame of an invalid size', { peer: peer.id, protocol, why: error.message })
      }
    )
  }

/**
 * Handles the frame transport of a connection. The peer may become admitted at any time while it is connected.
 *
 * @param onKeepalive - gets the keepalives of an admitted peer
 */
export function transportHandlers(
  connection: Connection,
  peers: PeerConnections,
  events: NetEvents,
  onKeepalive: (frame: Uint8Array) => void
): FrameHandlers {
  const id = peerIdOf(connection)
  const superseded = new Set<FrameProtocol>()
  const sources = new Map<FrameProtocol, FrameSource>(
    FRAME_PROTOCOLS.map(protocol => [
      protocol,
      {
        connection,
        supersede() {
          superseded.add(protocol)
          peers.markSuperseded(connection)
        }
      }
    ])
  )
  let refused = 0
  return {
    accepts(protocol) {
      if (peers.find(id)?.open === true) return protocol === KEEPALIVE || !superseded.has(protocol)
      peers.counters(id).streamsRefused++
      if (++refused === 1) events.onLog('debug', 'ignoring frames of a stranger', { peer: id, protocol })
      if (refused > NET_LIMITS.unadmittedFramesMax) connection.abort(new Error('too many frames before admission'))
      return false
    },
    onFrame(protocol, frame) {
      if (protocol === KEEPALIVE) return onKeepalive(frame)
      const peer = peers.find(id)
      const source = sources.get(protocol)
      if (peer?.open !== true || source === undefined || superseded.has(protocol)) return // Changed since the header.
      if (peer.inbound.get(protocol) !== source) replaceSource(peers, peer, protocol, source)
      deliver(peer, protocol, frame, events)
    },
    onInvalid(error) {
      peers.counters(id).framesRefused++
      events.onLog('warn', 'a peer sent a frame of an invalid size', { peer: id, why: error.message })
      connection.abort(error)
    }
  }
}

function replaceSource(peers: PeerConnections, peer: Peer, protocol: FrameProtocol, source: FrameSource): void {
  const earlier = peer.inbound.get(protocol)
  earlier?.supersede()
  peer.inbound.set(protocol, source)
  if (earlier !== undefined) peers.closeDroppedByRouter(peer.id, earlier.connection, source.connection)
}

function deliver(peer: Peer, protocol: FrameProtocol, frame: Uint8Array, events: NetEvents): void {
  peer.counters.framesReceived++
  peer.counters.bytesReceived += frame.byteLength + HEADER_BYTES
  events.onFrame(peer.id, protocol, frame)
}
