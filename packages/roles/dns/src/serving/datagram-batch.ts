/**
 * Datagram batch: memory for up to 64 datagrams, which recvmmsg(2) fills and sendmmsg(2) sends.
 *
 * It has the structures `mmsghdr`, `iovec`, `sockaddr` and `cmsghdr` of Linux on 64-bit processors, written once. An
 * answer has the same place as its query, and goes to its sender from the address that was asked. The kernel uses these
 * addresses unchecked, so a mistake here crashes the process instead of throwing: keep this file small.
 */
import { MESSAGE_OFFSET, MESSAGE_PADDING, type MessageMemory } from '../queries/response-cache.ts'
import { networkOfSockaddr } from '../queries/response-rate-limit.ts'
import { ADDRESS_BYTES_MAX, type Libc, socketAddress } from './libc.ts'

export const BATCH_SIZE = 64
/** A longer query is cut off by the kernel and so malformed. Answers have at most 1,232 bytes and a signature. */
const SLOT_BYTES = 2_048
const MESSAGE_BYTES_MAX = SLOT_BYTES - MESSAGE_OFFSET - MESSAGE_PADDING - 1

/** Sizes and field offsets of `mmsghdr` and `iovec`, in bytes. */
const HEADER = {
  bytes: 64,
  name: 0,
  nameBytes: 8,
  vector: 16,
  vectors: 24,
  control: 32,
  controlBytes: 40,
  length: 56
} as const
const VECTOR = { bytes: 16, base: 0, length: 8 } as const
const NAME_BYTES = 32
/**
 * The address that was asked, as the kernel reports it: `cmsghdr` (16 bytes), then `in_pktinfo` or `in6_pktinfo`, which
 * have the number of the interface before or after the addresses. Source: ip(7), ipv6(7).
 */
const CONTROL = { bytes: 64, level: 8, interface4: 16, interface6: 32 } as const
const LEVEL_IP = 0

const WORD = 4

/** Offset of each array of structures. */
function layout() {
  const received = BATCH_SIZE * SLOT_BYTES
  const sent = received + BATCH_SIZE * HEADER.bytes
  const receivedVectors = sent + BATCH_SIZE * HEADER.bytes
  const sentVectors = receivedVectors + BATCH_SIZE * VECTOR.bytes
  const names = sentVectors + BATCH_SIZE * VECTOR.bytes
  const controls = names + BATCH_SIZE * NAME_BYTES
  return {
    received,
    sent,
    receivedVectors,
    sentVectors,
    names,
    controls,
    end: controls + BATCH_SIZE * CONTROL.bytes
  } as const
}

export class DatagramBatch {
  readonly memory: MessageMemory
  readonly #libc: Libc
  /** Addresses of the `mmsghdr` arrays. */
  readonly #receivedHeaders: number
  readonly #sentHeaders: number
  readonly #offsets = layout()
  readonly #anyAddress: boolean

  /** @param anyAddress - whether the socket listens on all addresses, so that answers have to choose one */
  constructor(libc: Libc, anyAddress = false) {
    this.#libc = libc
    this.#anyAddress = anyAddress
    const memory = new ArrayBuffer(this.#offsets.end)
    this.memory = { bytes: Buffer.from(memory), words: new Int32Array(memory) }
    const base = libc.addressOf(memory)
    this.#receivedHeaders = base + this.#offsets.received
    this.#sentHeaders = base + this.#offsets.sent
    for (let nth = 0; nth < BATCH_SIZE; nth++) this.#initHeaders(nth, base)
  }

  #initHeaders(nth: number, base: number): void {
    const { received, sent, receivedVectors, sentVectors, names } = this.#offsets
    const name = base + names + nth * NAME_BYTES
    for (const [header, vector] of [
      [received, receivedVectors],
      [sent, sentVectors]
    ] as const) {
      const at = header + nth * HEADER.bytes
      this.#address(at + HEADER.name, name)
      this.#word(at + HEADER.nameBytes, ADDRESS_BYTES_MAX)
      this.#address(at + HEADER.vector, base + vector + nth * VECTOR.bytes)
      this.#word(at + HEADER.vectors, 1)
      this.#address(vector + nth * VECTOR.bytes + VECTOR.base, base + this.offsetOf(nth))
      this.#word(vector + nth * VECTOR.bytes + VECTOR.length, MESSAGE_BYTES_MAX)
      if (this.#anyAddress) this.#address(at + HEADER.control, base + this.#offsets.controls + nth * CONTROL.bytes)
    }
  }

  #word(at: number, value: number): void {
    this.memory.words[at / WORD] = value
  }
  #address(at: number, value: number): void {
    this.#word(at, value | 0)
    this.#word(at + WORD, Math.floor(value / 2 ** 32))
  }

  /** Receive datagrams. @returns how many, or a negative error number */
  receive(socket: number): number {
    const { words } = this.memory
    const { received } = this.#offsets
    for (let nth = 0; nth < BATCH_SIZE; nth++) {
      // The kernel overwrites them with the actual lengths.
      words[(received + nth * HEADER.bytes + HEADER.nameBytes) / WORD] = ADDRESS_BYTES_MAX
      if (this.#anyAddress) words[(received + nth * HEADER.bytes + HEADER.controlBytes) / WORD] = CONTROL.bytes
    }
    return this.#libc.receive(socket, this.#receivedHeaders, BATCH_SIZE)
  }

  /** Offset of a datagram in the memory. */
  offsetOf(nth: number): number {
    return nth * SLOT_BYTES + MESSAGE_OFFSET
  }
  bytesOf(nth: number): number {
    return this.memory.words[(this.#offsets.received + nth * HEADER.bytes + HEADER.length) / WORD] as number
  }

  /** Hash of the sender's network. */
  networkOf(nth: number): number {
    return networkOfSockaddr(this.memory.bytes, this.senderOf(nth))
  }

  /** Offset of the sender's `sockaddr` in the memory. */
  senderOf(nth: number): number {
    return this.#offsets.names + nth * NAME_BYTES
  }

  /** Port of the sender. */
  portOf(nth: number): number {
    return this.memory.bytes.readUInt16BE(this.#offsets.names + nth * NAME_BYTES + 2)
  }

  /** Send everything to this port of 127.0.0.1, until the next `receive`. */
  setDestination(port: number): void {
    const address = socketAddress('127.0.0.1', port)
    for (let nth = 0; nth < BATCH_SIZE; nth++) {
      address.copy(this.memory.bytes, this.#offsets.names + nth * NAME_BYTES)
      this.#word(this.#offsets.received + nth * HEADER.bytes + HEADER.nameBytes, address.length)
    }
  }

  /** Make the answer to datagram `nth` number `place` of those to send. */
  addAnswer(place: number, nth: number, bytes: number): void {
    const { words } = this.memory
    const from = (this.#offsets.received + nth * HEADER.bytes) / WORD
    const to = (this.#offsets.sent + place * HEADER.bytes) / WORD
    words[to] = words[from] as number
    words[to + 1] = words[from + 1] as number
    words[to + HEADER.nameBytes / WORD] = words[from + HEADER.nameBytes / WORD] as number
    const fromVector = (this.#offsets.receivedVectors + nth * VECTOR.bytes) / WORD
    const toVector = (this.#offsets.sentVectors + place * VECTOR.bytes) / WORD
    words[toVector] = words[fromVector] as number
    words[toVector + 1] = words[fromVector + 1] as number
    words[toVector + VECTOR.length / WORD] = bytes
    if (this.#anyAddress) this.#answerFromAsked(from, to, nth)
  }

  /** Send from the address that was asked, over the interface that the routing table chooses. */
  #answerFromAsked(from: number, to: number, nth: number): void {
    const { words } = this.memory
    const control = this.#offsets.controls + nth * CONTROL.bytes
    const isFour = words[(control + CONTROL.level) / WORD] === LEVEL_IP
    words[(control + (isFour ? CONTROL.interface4 : CONTROL.interface6)) / WORD] = 0
    for (const field of [HEADER.control, HEADER.control + WORD, HEADER.controlBytes])
      words[to + field / WORD] = words[from + field / WORD] as number
  }

  /** Send the first answers. Those that cannot be sent are dropped. @returns how many were dropped */
  send(socket: number, count: number): number {
    let lost = 0
    for (let at = 0; at < count;) {
      const sent = this.#libc.send(socket, this.#sentHeaders + at * HEADER.bytes, count - at)
      if (sent > 0) at += sent
      else {
        at++
        lost++
      }
    }
    return lost
  }
}
