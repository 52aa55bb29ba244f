/** The message stream that libp2p's muxer runs on: the bytes of a TLS socket or of a frame transport. */
import type { EventEmitter } from 'node:events'
import type { TLSSocket } from 'node:tls'
import type { AbortOptions, MessageStream } from '@libp2p/interface'
import { AbstractMessageStream, type SendResult } from '@libp2p/utils'
import type { FrameTransport } from './frame-transport.ts'

export class SocketStream extends AbstractMessageStream {
  readonly #below: MessageStream
  readonly #socket: TLSSocket | FrameTransport

  /** @param below - the TCP connection under the socket; both are closed together */
  constructor(below: MessageStream, socket: TLSSocket | FrameTransport) {
    const { log, inactivityTimeout, maxReadBufferLength, direction } = below
    super({ log, inactivityTimeout, maxReadBufferLength, direction })
    this.#below = below
    this.#socket = socket
    const events: EventEmitter = socket
    events.on('data', (bytes: Uint8Array) => this.onData(bytes))
    events.on('error', (error: Error) => below.abort(error))
    events.on('close', () => {
      this.#closeBelow()
    })
    events.on('drain', () => this.safeDispatchEvent('drain'))
    below.addEventListener('close', ({ error, local }) => {
      socket.destroy()
      if (error === undefined) this.onTransportClosed()
      else if (local === true) this.abort(error)
      else this.onRemoteReset()
    })
    if (socket.closed) this.#closeBelow()
  }

  override sendData(bytes: Parameters<AbstractMessageStream['sendData']>[0]): SendResult {
    // In one write: the header and body of a muxer frame are then one TLS record.
    return { sentBytes: bytes.byteLength, canSendMore: this.#socket.write(bytes.subarray()) }
  }

  override sendPause(): void {
    this.#socket.pause()
  }
  override sendResume(): void {
    this.#socket.resume()
  }

  override sendReset(error: Error): void {
    this.#socket.destroy()
    this.#below.abort(error)
  }

  override async close(options?: AbortOptions): Promise<void> {
    if (this.status === 'open') this.#socket.destroySoon()
    await this.#below.close(options)
  }

  #closeBelow(): void {
    this.#below.close().catch((error: Error) => this.#below.abort(error))
  }
}
