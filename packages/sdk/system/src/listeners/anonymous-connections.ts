/**
 * Limits the connections of a listener whose clients have not proved who they are yet. Anybody can open such
 * connections, so their number and their lifetime are limited, or they could use up the listener's capacity.
 */
import type { Socket } from 'node:net'
import { FairQueue, sourceOf } from '@hivemind/base'

export interface AnonymousLimits {
  /** The maximum number. One more connection closes the oldest connection of the source that has the most. */
  readonly connections: number
  /** The maximum lifetime, including a TLS handshake. */
  readonly ms: number
}

type Peer = Pick<Socket, 'remoteAddress' | 'remotePort'>

interface Anonymous {
  readonly socket: Socket
  readonly key: string
  readonly timer: NodeJS.Timeout
}

export class AnonymousConnections {
  readonly #limits: AnonymousLimits
  readonly #bySource = new FairQueue<Anonymous>()
  /** By remote address and port, which a TLS socket shares with its TCP socket. */
  readonly #byKey = new Map<string, Anonymous>()

  constructor(limits: AnonymousLimits) {
    this.#limits = limits
  }

  /** All clients of a unix socket count as one source. */
  add(socket: Socket): void {
    const timer = setTimeout(() => socket.destroy(), this.#limits.ms).unref()
    const added: Anonymous = { socket, key: keyOf(socket), timer }
    this.#byKey.set(added.key, added)
    this.#bySource.add(added, sourceOf(socket.remoteAddress ?? ''))
    socket.once('close', () => this.#forget(added))
    if (this.#bySource.size <= this.#limits.connections) return
    const evicted = this.#bySource.nextToEvict() ?? added
    this.#forget(evicted)
    evicted.socket.destroy()
  }

  /** Exempt a TCP connection from the limits, because its client has proved who it is. */
  recognise(peer: Peer): void {
    const found = this.#byKey.get(keyOf(peer))
    if (found !== undefined) this.#forget(found)
  }

  #forget(connection: Anonymous): void {
    clearTimeout(connection.timer)
    this.#bySource.delete(connection)
    if (this.#byKey.get(connection.key) === connection) this.#byKey.delete(connection.key)
  }
}

const keyOf = ({ remoteAddress, remotePort }: Peer): string => `${remoteAddress} ${remotePort}`
