/**
 * Frames between two agents on the TLS socket of their connection, beside libp2p's muxer.
 *
 * One socket carries both: frames of the small protocols, and the byte stream in which the muxer keeps its streams. To
 * the muxer a frame transport looks like the socket itself.
 */
import { EventEmitter } from 'node:events'
import type { TLSSocket } from 'node:tls'
import type { Connection, MessageStream } from '@libp2p/interface'
import {
  encodeMuxerBytes,
  encodeTransportFrames,
  type TransportHandlers,
  type TransportProtocol,
  transportDecoder
} from './framing.ts'
import { connectionKey } from './libp2p-internals.ts'

export interface FrameHandlers extends Omit<TransportHandlers, 'onMuxerBytes'> {
  /** The peer sent something else than frames. The socket is already destroyed. */
  onInvalid(error: Error): void
}

const transports = new WeakMap<WeakKey, FrameTransport>()

/** The frame transport of a connection. Connections with other libp2p nodes, or over noise, have none. */
export const frameTransport = (connection: Connection): FrameTransport | undefined =>
  transports.get(connectionKey(connection))

/** Emits `drain`, `end`, `error` and `close` of the socket, and `data` with bytes for the muxer. */
export class FrameTransport extends EventEmitter {
  readonly socket: TLSSocket

  /** @param connection - the TCP connection below the socket */
  constructor(connection: MessageStream, socket: TLSSocket) {
    super()
    this.socket = socket
    for (const event of ['end', 'error', 'close', 'drain']) socket.on(event, (...args) => this.emit(event, ...args))
    transports.set(connectionKey(connection), this)
  }

  /** Start to read. Nothing is read before, so no frame gets lost. */
  listen(handlers: FrameHandlers): void {
    const decoder = transportDecoder({
      accepts: protocol => handlers.accepts(protocol),
      onFrame: (protocol, frame) => handlers.onFrame(protocol, frame),
      onMuxerBytes: bytes => this.emit('data', bytes)
    })
    this.socket.on('data', (chunk: Buffer) => {
      if (this.socket.destroyed) return
      try {
        decoder.decode(chunk)
      } catch (error) {
        this.socket.destroy(error as Error)
        handlers.onInvalid(error as Error)
      }
    })
  }

  get writable(): boolean {
    return this.socket.writable
  }
  /** Bytes that wait in the socket. */
  get bufferedBytes(): number {
    return this.socket.writableLength
  }

  /** Send frames, whole and in order. @throws {HivemindError} HIVE_NET_FRAME_SIZE */
  send(protocol: TransportProtocol, frames: readonly Uint8Array[]): void {
    this.socket.write(encodeTransportFrames(protocol, frames))
  }

  // The rest is what the muxer's stream needs of a socket (socket-stream.ts).

  get closed(): boolean {
    return this.socket.closed
  }
  pause(): void {
    this.socket.pause()
  }
  resume(): void {
    this.socket.resume()
  }
  destroy(): void {
    this.socket.destroy()
  }
  destroySoon(): void {
    this.socket.destroySoon()
  }
  write(bytes: Uint8Array): boolean {
    return this.socket.write(encodeMuxerBytes(bytes))
  }
}
