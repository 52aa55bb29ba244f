/**
 * Listens for DNS queries on UDP and TCP at one address.
 *
 * Workers receive the datagrams; without workers, they are received here, one at a time. TCP follows RFC 7766: many
 * queries per connection, an idle timeout, and a limit of connections per client.
 */
import { createSocket, type Socket as UdpSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer, type Server, type Socket } from 'node:net'
import type { CounterArray } from '../queries/counters.ts'
import type { Transport } from '../queries/responder.ts'
import type { WorkerRequest } from './worker-messages.ts'
import { WorkerPool, type WorkerPoolOptions } from './worker-pool.ts'

export interface ListenerOptions extends WorkerPoolOptions {
  readonly respond: (packet: Buffer, address: string, transport: Transport) => Iterable<Buffer>
}

const CONNECTIONS_MAX = 512
const CONNECTIONS_PER_CLIENT_MAX = 64
/** Also for a client that does not read its answers. */
const IDLE_MS = 10_000
/** Receive buffer of the UDP socket. */
const RECEIVE_BYTES = 4 * 1024 * 1024
/** Attempts to find a port that is free for both UDP and TCP, when port 0 is configured. */
const TRIES = 16

export class Listener {
  readonly #options: ListenerOptions
  readonly #udp: UdpSocket
  #workers: WorkerPool | null = null
  #fallbackReason: string | null = null
  readonly #tcp: Server
  readonly #connections = new Map<string, number>()
  readonly #sockets = new Set<Socket>()

  private constructor(options: ListenerOptions) {
    this.#options = options
    const [type, family] = options.host.includes(':') ? (['udp6', 6] as const) : (['udp4', 4] as const)
    this.#udp = createSocket({
      type,
      recvBufferSize: RECEIVE_BYTES,
      // Clients are IP addresses. The default lookup for each `send` would cost as much as the answer.
      lookup: (address, _options, found) => found(null, address, family)
    })
    this.#tcp = createServer({ allowHalfOpen: true }, socket => this.#onConnection(socket))
    this.#tcp.maxConnections = CONNECTIONS_MAX
  }

  /** Open both sockets. @throws {Error} when the address is in use or not available */
  static async open(options: ListenerOptions): Promise<Listener> {
    for (let tries = 1; ; tries++) {
      const listener = new Listener(options)
      try {
        await listener.#listen()
        return listener
      } catch (error) {
        listener.close()
        // The port that the system chose for TCP may be in use for UDP.
        if (options.port !== 0 || tries === TRIES) throw error
      }
    }
  }

  get port(): number {
    const bound = this.#tcp.address()
    return typeof bound === 'object' ? (bound?.port ?? 0) : 0
  }

  /** Why datagrams are received one at a time; null while workers receive them in batches. */
  get fallbackReason(): string | null {
    return this.#fallbackReason
  }
  /** Counters of each worker. */
  get counts(): readonly CounterArray[] {
    return this.#workers?.counts ?? []
  }
  send(request: WorkerRequest): void {
    this.#workers?.send(request)
  }

  async #listen(): Promise<void> {
    const { host: address, port, config, onError: failed } = this.#options
    this.#tcp.listen(port, address)
    await once(this.#tcp, 'listening')
    this.#tcp.on('error', failed)
    const workers =
      config.workers > 0 ? await WorkerPool.open({ ...this.#options, port: this.port }) : 'the setting "workers" is 0'
    if (typeof workers !== 'string') this.#workers = workers
    else {
      this.#fallbackReason = workers
      await this.#listenWithoutWorkers()
    }
  }

  async #listenWithoutWorkers(): Promise<void> {
    const { host: address, respond, onError: failed } = this.#options
    const listening = once(this.#udp, 'listening')
    this.#udp.bind({ address, port: this.port })
    await listening
    this.#udp.on('error', failed)
    this.#udp.on('message', (packet, { address: from, port: to }) => {
      try {
        for (const answer of respond(packet, from, 'udp')) this.#udp.send(answer, to, from)
      } catch (error) {
        failed(error)
      }
    })
  }

  #onConnection(socket: Socket): void {
    const address = socket.remoteAddress ?? ''
    const count = (this.#connections.get(address) ?? 0) + 1
    socket.on('error', () => {}) // 'close' follows.
    if (count > CONNECTIONS_PER_CLIENT_MAX) return void socket.destroy()
    this.#connections.set(address, count)
    this.#sockets.add(socket)
    socket.setTimeout(IDLE_MS, () => socket.destroy())
    socket.on('close', () => {
      this.#sockets.delete(socket)
      const left = (this.#connections.get(address) ?? 1) - 1
      if (left === 0) this.#connections.delete(address)
      else this.#connections.set(address, left)
    })
    this.#answerQueries(socket, address).catch((error: unknown) => {
      if (!socket.destroyed) this.#options.onError(error)
      socket.destroy()
    })
  }

  /** Answer the queries of a connection in order, as fast as the client reads the answers. */
  async #answerQueries(socket: Socket, address: string): Promise<void> {
    const closed = new AbortController()
    socket.once('close', () => closed.abort())
    let rest: Buffer = Buffer.alloc(0)
    // The default iterator would destroy the socket at the client's end, with the answers that are still queued.
    for await (const chunk of socket.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
      rest = rest.length === 0 ? chunk : Buffer.concat([rest, chunk])
      let at = 0
      while (at + 2 <= rest.length) {
        const end = at + 2 + rest.readUInt16BE(at)
        if (end > rest.length) break
        for (const answer of this.#options.respond(rest.subarray(at + 2, end), address, 'tcp')) {
          const length = Buffer.from([answer.length >> 8, answer.length & 0xff])
          if (!socket.write(Buffer.concat([length, answer]))) await once(socket, 'drain', { signal: closed.signal })
        }
        at = end
      }
      rest = rest.subarray(at)
    }
    socket.end() // The client sends no more, and has its answers.
  }

  close(): void {
    this.#workers?.close()
    try {
      this.#udp.close()
    } catch {
      /* It is not open. */
    }
    this.#tcp.close()
    for (const socket of this.#sockets) socket.destroy()
  }
}
