/**
 * Sends and answers probes at this node's address in a network of guests, so that they take the same way as the packets
 * of guests. An answer is as long as its question, and only other hypervisors get one.
 *
 * A probe is a UDP packet with its type (1 byte), a random number (4), the MTU of its sender (2), and padding.
 */
import { randomInt } from 'node:crypto'
import { createSocket, type RemoteInfo } from 'node:dgram'
import { connect } from 'node:net'
import { PROBE_PORT } from '../resolver/scopes.ts'

const QUESTION = 1
const ANSWER = 2
const FIELD_BYTES = 7
const IP_AND_UDP_BYTES = 28
const ANSWER_MS = 1_000

export interface EchoOptions {
  readonly address: string
  readonly mtu: () => number
  readonly isPeer: (address: string) => boolean
  readonly onListening: () => void
}

/** Whether a peer's kernel answers, by refusing a connection. It also does while the peer's role hangs. */
export async function reachesKernel(host: string): Promise<boolean> {
  const socket = connect({ host, port: PROBE_PORT, timeout: ANSWER_MS })
  return await new Promise<boolean>(resolve => {
    socket
      .on('connect', () => resolve(true))
      .on('timeout', () => setImmediate(resolve, false))
      .on('error', ({ code }: NodeJS.ErrnoException) => resolve(code === 'ECONNREFUSED'))
  }).finally(() => socket.destroy())
}

export class Echo {
  readonly reachesKernel = reachesKernel
  readonly #options: EchoOptions
  readonly #socket = createSocket('udp4').unref()
  readonly #waiting = new Map<number, (mtu: number) => void>()
  #state: 'binding' | 'listening' | 'closed' = 'binding'

  constructor(options: EchoOptions) {
    this.#options = options
    this.#socket.on('message', (packet, from) => this.#receive(packet, from)).on('error', () => this.close())
    this.#socket.bind(PROBE_PORT, options.address, () => {
      if (this.#state === 'binding') this.#state = 'listening'
      options.onListening()
    })
  }

  get state(): 'binding' | 'listening' | 'closed' {
    return this.#state
  }

  close(): void {
    if (this.#state !== 'closed') this.#socket.close()
    this.#state = 'closed'
  }

  /** @param bytes - the size of the IP packet. @returns the MTU of the peer; null if no answer came */
  async ask(address: string, bytes: number): Promise<number | null> {
    const { promise, resolve } = Promise.withResolvers<number | null>()
    const id = randomInt(2 ** 32)
    const packet = Buffer.alloc(Math.max(FIELD_BYTES, bytes - IP_AND_UDP_BYTES))
    // If this process was busy, the answer may be waiting in the socket, which is read before immediates run.
    const timer = setTimeout(() => setImmediate(resolve, null), ANSWER_MS)
    this.#waiting.set(id, resolve)
    packet.writeUInt32BE(id, 1)
    this.#send(QUESTION, packet, address)
    return await promise.finally(() => {
      clearTimeout(timer)
      this.#waiting.delete(id)
    })
  }

  #receive(packet: Buffer, { address, port }: RemoteInfo): void {
    if (packet.length < FIELD_BYTES || port !== PROBE_PORT || !this.#options.isPeer(address)) return
    if (packet[0] === QUESTION) this.#send(ANSWER, packet, address)
    else if (packet[0] === ANSWER) this.#waiting.get(packet.readUInt32BE(1))?.(packet.readUInt16BE(5))
  }

  /** A packet that cannot be sent counts as lost. */
  #send(type: number, packet: Buffer, address: string): void {
    packet.writeUInt8(type, 0)
    packet.writeUInt16BE(this.#options.mtu(), 5)
    if (this.#state === 'listening') this.#socket.send(packet, PROBE_PORT, address, () => {})
  }
}
