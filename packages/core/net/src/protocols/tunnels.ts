/** Tunnels: one frame that says where a stream leads, and then bytes in both directions until either end closes it. */
import { Duplex } from 'node:stream'
import type { Connection, Stream, StreamHandler } from '@libp2p/interface'
import { admittedPeer } from '../connections/admission-gate.ts'
import type { PeerConnections } from '../connections/peer-connections.ts'
import { NET_LIMITS } from '../limits.ts'
import type { NetEvents, PeerCounters } from '../net.ts'
import { onClose } from '../streams.ts'
import { bulkWriter, framesIn, openStream, readInto } from './bulk.ts'

export const tunnelHandler =
  (peers: PeerConnections, events: NetEvents): StreamHandler =>
  async (stream, connection) => {
    const peer = admittedPeer(stream, connection, peers, events)
    if (peer === undefined) return
    const frames = framesIn(stream, readInto(stream, peer.counters))
    const tunnel = duplexOf(stream, frames, peer.counters)
    const timer = setTimeout(() => tunnel.destroy(), NET_LIMITS.streamOpenTimeoutMs)
    const first = await frames.next().then(
      ({ value }) => value,
      () => undefined
    )
    clearTimeout(timer)
    if (first === undefined || !peer.open || events.onTunnel === undefined) tunnel.destroy()
    else events.onTunnel(peer.id, first, tunnel)
  }

/** @throws {HivemindError} HIVE_NET_UNSUPPORTED, HIVE_NET_CUT */
export async function openTunnel(
  connection: Connection,
  frame: Uint8Array,
  signal: AbortSignal,
  counters: PeerCounters
): Promise<Duplex> {
  const stream = await openStream(connection, 'tunnel', signal)
  const tunnel = duplexOf(stream, framesIn(stream, readInto(stream, counters)), counters)
  tunnel.write(frame)
  return tunnel
}

function duplexOf(stream: Stream, frames: AsyncIterator<Uint8Array, void>, counters: PeerCounters): Duplex {
  const writer = bulkWriter(stream, counters)
  const close = (): void => {
    tunnel.destroy()
  }
  const send = async (bytes: Buffer): Promise<void> => {
    const { batchBytes } = NET_LIMITS
    for (let at = 0; at < bytes.length; at += batchBytes) await writer.write(bytes.subarray(at, at + batchBytes))
  }
  const tunnel: Duplex = new Duplex({
    read() {
      frames.next().then(({ value }) => tunnel.push(value ?? null), close)
    },
    write(bytes: Buffer, _, done) {
      send(bytes).then(() => done(), close)
    },
    destroy(error, done) {
      stream.abort(new Error('the tunnel is closed'))
      done(error)
    }
  })
  onClose(stream, close)
  return tunnel
}
