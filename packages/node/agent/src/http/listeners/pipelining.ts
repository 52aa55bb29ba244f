/**
 * Limits the requests that clients send before their earlier ones are answered (RFC 9112, 9.3.2). Node parses any
 * number of them, and keeps each in memory until its turn.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'

/** Beyond this number for a whole listener, each connection may have only one request that waits. */
const WAITING_MAX = 1_024

export class PipelinedRequests {
  readonly #byConnection = new WeakMap<Socket, number>()
  #all = 0

  /** @returns false if the request is one too many, so that its connection was closed */
  admit({ socket }: IncomingMessage, response: ServerResponse): boolean {
    if (response.socket !== null) return true
    if (this.#all >= WAITING_MAX && (this.#byConnection.get(socket) ?? 0) > 0) socket.destroy()
    if (socket.destroyed) return false
    this.#count(socket, 1)
    response.once('close', () => this.#count(socket, -1))
    return true
  }

  #count(socket: Socket, change: number): void {
    this.#all += change
    this.#byConnection.set(socket, (this.#byConnection.get(socket) ?? 0) + change)
  }
}
