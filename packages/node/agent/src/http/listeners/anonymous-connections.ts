/**
 * Connections over the network, before their callers have shown a valid token: they are few and end soon, so that they
 * cannot keep others out.
 */
import type { Socket } from 'node:net'

export interface StrangerLimits {
  /** Connections without a valid token; beyond, the oldest one ends of the host that has most. */
  readonly connections: number
  /** How long one may last, from before the TLS handshake. */
  readonly ms: number
}
export const STRANGER_LIMITS: StrangerLimits = { connections: 256, ms: 10_000 }

type Peer = Pick<Socket, 'remoteAddress' | 'remotePort'>

export class Strangers {
  readonly #limits: StrangerLimits
  /** The oldest comes first. A TLS socket has the same peer as the socket below it. */
  readonly #sockets = new Map<string, { readonly socket: Socket, readonly timer: NodeJS.Timeout }>()

  constructor (limits: StrangerLimits = STRANGER_LIMITS) { this.#limits = limits }

  add (socket: Socket): void {
    const key = keyOf(socket)
    const timer = setTimeout(() => socket.destroy(), this.#limits.ms).unref()
    this.#sockets.set(key, { socket, timer })
    socket.once('close', () => { if (this.#sockets.get(key)?.socket === socket) this.#forget(key) })
    if (this.#sockets.size <= this.#limits.connections) return
    const last = this.#leastEntitled()
    const { socket: ended } = this.#sockets.get(last) ?? {}
    this.#forget(last)
    ended?.destroy()
  }

  /** The caller showed a valid token. */
  recognise (peer: Peer): void { this.#forget(keyOf(peer)) }

  /** A host that connects all the time ends its own connections, not those of others that are about to sign in. */
  #leastEntitled (): string {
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
