/**
 * Limits the HTTPS connections on which no valid token has arrived yet. Anybody can open such connections, so their
 * number and their lifetime are limited, or they could use up the port's capacity.
 */
import type { Socket } from 'node:net'

export interface AnonymousLimits {
  /** The maximum number. One more connection closes the oldest connection of the host that has the most. */
  readonly connections: number
  /** The maximum lifetime, including the TLS handshake. */
  readonly ms: number
}
export const ANONYMOUS_LIMITS: AnonymousLimits = { connections: 256, ms: 10_000 }

type Peer = Pick<Socket, 'remoteAddress' | 'remotePort'>

export class AnonymousConnections {
  readonly #limits: AnonymousLimits
  /** By remote address and port, which a TLS socket shares with its TCP socket. The oldest connection comes first. */
  readonly #sockets = new Map<string, { readonly socket: Socket, readonly timer: NodeJS.Timeout }>()

  constructor (limits: AnonymousLimits = ANONYMOUS_LIMITS) { this.#limits = limits }

  add (socket: Socket): void {
    const key = keyOf(socket)
    const timer = setTimeout(() => socket.destroy(), this.#limits.ms).unref()
    this.#sockets.set(key, { socket, timer })
    socket.once('close', () => { if (this.#sockets.get(key)?.socket === socket) this.#forget(key) })
    if (this.#sockets.size <= this.#limits.connections) return
    const last = this.#nextToEvict()
    const { socket: ended } = this.#sockets.get(last) ?? {}
    this.#forget(last)
    ended?.destroy()
  }

  /** Exempt a connection from the limits, because its caller has sent a valid token. */
  recognise (peer: Peer): void { this.#forget(keyOf(peer)) }

  /** The connection to close. A host that floods the port thus loses its own connections, and others keep theirs. */
  #nextToEvict (): string {
    const byHost = Map.groupBy(this.#sockets.keys(), key => key.slice(0, key.indexOf(' ')))
    let [most = []] = byHost.values()
    for (const keys of byHost.values()) if (keys.length > most.length) most = keys
    return most[0] ?? ''
  }

  #forget (key: string): void {
    clearTimeout(this.#sockets.get(key)?.timer)
    this.#sockets.delete(key)
  }
}

const keyOf = ({ remoteAddress, remotePort }: Peer): string => `${remoteAddress} ${remotePort}`
