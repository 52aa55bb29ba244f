/**
 * The wire format of a frame transport: frames of the small protocols, between parts of libp2p's own byte stream.
 *
 * Each header holds a kind in its highest byte and a length in the others. Kind 0 is a part of the muxer's bytes. The
 * other kinds are whole frames, one kind per protocol, in the order of `TRANSPORT_PROTOCOLS`.
 */
import { HivemindError, LIMITS } from '@hivemind/base'
import { errorOf } from '../errors.ts'
import { checkLength, encodeFrames, FrameDecoder, type Header } from '../framing.ts'
import { FRAME_PROTOCOLS, type FrameProtocol } from '../net.ts'
import { KEEPALIVE } from '../streams.ts'

export type TransportProtocol = FrameProtocol | typeof KEEPALIVE
export const TRANSPORT_PROTOCOLS: readonly TransportProtocol[] = [...FRAME_PROTOCOLS, KEEPALIVE]

const MUXER = 0
const LENGTH_BITS = 24
const LENGTH_MAX = 2 ** LENGTH_BITS - 1

export interface TransportHandlers {
  /** Called for each header. A frame that is not accepted is skipped without being stored. */
  accepts(protocol: TransportProtocol): boolean
  /** A whole frame. The handler owns the bytes. */
  onFrame(protocol: TransportProtocol, frame: Uint8Array): void
  /** Bytes of the muxer: a part of the receive buffer. */
  onMuxerBytes(bytes: Uint8Array): void
}

/** A decoder that throws HIVE_NET_FRAME_SIZE at an unknown kind or an invalid length. */
export function transportDecoder(handlers: TransportHandlers): FrameDecoder {
  let protocol: TransportProtocol = KEEPALIVE
  const header = (value: number): Header => {
    const kind = value >>> LENGTH_BITS
    const length = value & LENGTH_MAX
    if (kind === MUXER) return { length, mode: 'stream' }
    protocol = protocolOf(kind)
    checkLength(length, LIMITS.frameBytesMax)
    return { length, mode: handlers.accepts(protocol) ? 'frame' : 'skip' }
  }
  return new FrameDecoder({
    header,
    frame: frame => handlers.onFrame(protocol, frame),
    stream: bytes => handlers.onMuxerBytes(bytes)
  })
}

function protocolOf(kind: number): TransportProtocol {
  const protocol = TRANSPORT_PROTOCOLS[kind - 1]
  if (protocol !== undefined) return protocol
  const found = `a frame of kind ${kind}, expected 0 to ${TRANSPORT_PROTOCOLS.length}`
  throw new HivemindError(errorOf('HIVE_NET_FRAME_SIZE', found))
}

/** Join frames of one protocol, each with its header. @throws {HivemindError} HIVE_NET_FRAME_SIZE */
export const encodeTransportFrames = (protocol: TransportProtocol, frames: readonly Uint8Array[]): Uint8Array =>
  encodeFrames(frames, LIMITS.frameBytesMax, TRANSPORT_PROTOCOLS.indexOf(protocol) + 1)

/** Bytes of the muxer, each part with its header. */
export function encodeMuxerBytes(bytes: Uint8Array): Uint8Array {
  const parts: Uint8Array[] = []
  for (let at = 0; at < bytes.byteLength; at += LENGTH_MAX) parts.push(bytes.subarray(at, at + LENGTH_MAX))
  return encodeFrames(parts, LENGTH_MAX, MUXER)
}
