/**
 * Response cache: encoded answers by the bytes of their query, except for its id. It is cleared when a zone changes.
 *
 * Entries are in two arrays of fixed size, so that a cached answer allocates no objects: the query is compared in
 * place, and the answer overwrites it. An answer with several records is stored in several orders, each with another
 * record first, so that clients still spread over them.
 */
import { HEADER_BYTES } from '../wire/constants.ts'

/** Memory of messages, as bytes and as 32-bit words. */
export interface MessageMemory {
  readonly bytes: Buffer
  readonly words: Int32Array
}

/**
 * A message starts two bytes before a multiple of four, so that the part after its id can be read and written as words.
 */
export const MESSAGE_OFFSET = 2
/** Unused bytes after each message, which complete its last word. */
export const MESSAGE_PADDING = 3

export interface CachedResponse {
  readonly rcode: number
  /** Hash for response rate limiting. */
  readonly rateKey: number
  /** The truncated form of the answer. */
  readonly truncated: Buffer
  /** The answer with its records in several orders; from 1 to `ORDERS_MAX`. */
  readonly orders: readonly Buffer[]
}

/** When the cache is full, it is cleared. */
const ENTRIES_MAX = 20_000
const WORDS = 1 << 21
const SLOTS = 1 << 16
/** Slots that are searched for one query. More collisions only evict entries. */
const PROBES_MAX = 8
const QUERY_BYTES_MAX = 300
export const ORDERS_MAX = 8

/**
 * Header of an entry, in words. `drawn` has a bit for each order that was sent in this round. `packets` has offset and
 * length of the truncated answer and of each order.
 */
const FIELD = { bytes: 0, rateKey: 1, rcode: 2, orders: 3, drawn: 4, packets: 5 } as const
const ENTRY_WORDS = FIELD.packets + 2 * (1 + ORDERS_MAX)

/** Words of a message after its id. */
const wordCount = (bytes: number): number => (bytes + 1) >> 2

export class ResponseCache {
  /** Offset of an entry, by the hash of its query; 0 for none. */
  readonly #slots = new Int32Array(SLOTS)
  readonly #words = new Int32Array(WORDS)
  readonly #bytes = Buffer.from(this.#words.buffer)
  readonly #seed: number
  #end = 1
  #count = 0

  /** @param seed - secret, so that a client cannot cause collisions */
  constructor(seed = 0) {
    this.#seed = seed
  }

  /** @returns the entry for a query, or 0 */
  find({ bytes, words }: MessageMemory, at: number, length: number): number {
    if (length > QUERY_BYTES_MAX || length < HEADER_BYTES) return 0
    for (let spare = at + length; spare < at + length + MESSAGE_PADDING; spare++) bytes[spare] = 0
    const from = (at + 2) >> 2
    const count = wordCount(length)
    let slot = this.#slotOf(words, from, count, length)
    for (let probes = 0; probes < PROBES_MAX; probes++) {
      const entry = this.#slots[slot] as number
      if (entry === 0 || this.#matches(entry, words, from, count, length)) return entry
      slot = (slot + 1) & (SLOTS - 1)
    }
    return 0
  }

  #slotOf(words: Int32Array, from: number, count: number, length: number): number {
    let hash = this.#seed ^ length
    for (let nth = from; nth < from + count; nth++) {
      hash = Math.imul(hash ^ (words[nth] as number), 0x9e37_79b1)
      hash ^= hash >>> 15
    }
    return hash & (SLOTS - 1)
  }

  #matches(entry: number, words: Int32Array, from: number, count: number, length: number): boolean {
    const own = this.#words
    if (own[entry + FIELD.bytes] !== length) return false
    const query = entry + ENTRY_WORDS
    for (let nth = 0; nth < count; nth++) if (own[query + nth] !== words[from + nth]) return false
    return true
  }

  rateKeyOf(entry: number): number {
    return this.#words[entry + FIELD.rateKey] as number
  }
  rcodeOf(entry: number): number {
    return this.#words[entry + FIELD.rcode] as number
  }

  /** One of the orders of an answer. Each is sent once before any is sent again. */
  drawOrder(entry: number, random: { readonly below: (limit: number) => number }): number {
    const orders = this.#words[entry + FIELD.orders] as number
    const drawn = this.#words[entry + FIELD.drawn] as number
    let order = random.below(orders)
    while (((drawn >> order) & 1) === 1) order = (order + 1) % orders
    // A full round is all bits, and becomes none.
    this.#words[entry + FIELD.drawn] = (drawn | (1 << order)) % ((1 << orders) - 1)
    return order
  }

  /** Overwrite the query with its answer; the id stays. @returns length of the answer */
  write(entry: number, order: number, memory: MessageMemory, at: number): number {
    return this.#copyTo(entry, 1 + order, memory, at)
  }

  writeTruncated(entry: number, memory: MessageMemory, at: number): number {
    return this.#copyTo(entry, 0, memory, at)
  }

  #copyTo(entry: number, packet: number, { words: target }: MessageMemory, at: number): number {
    const words = this.#words
    const from = words[entry + FIELD.packets + 2 * packet] as number
    const length = words[entry + FIELD.packets + 2 * packet + 1] as number
    const to = (at + 2) >> 2
    for (let nth = wordCount(length) - 1; nth >= 0; nth--) target[to + nth] = words[from + nth] as number
    return length
  }

  /**
   * Add the answer to a query.
   *
   * @returns its entry, or 0 when the query is too long to be cached
   */
  add(memory: MessageMemory, at: number, length: number, response: CachedResponse): number {
    if (length > QUERY_BYTES_MAX || length < HEADER_BYTES) return 0
    const packets = [response.truncated, ...response.orders]
    const count = wordCount(length)
    const needed = packets.reduce((sum, packet) => sum + wordCount(packet.length), ENTRY_WORDS + count)
    if (this.#count >= ENTRIES_MAX || this.#end + needed > WORDS) this.clear()
    const from = (at + 2) >> 2
    const entry = this.#end
    const words = this.#words
    words.set([length, response.rateKey, response.rcode, packets.length - 1, 0], entry)
    words.set(memory.words.subarray(from, from + count), entry + ENTRY_WORDS)
    let end = entry + ENTRY_WORDS + count
    for (const [nth, packet] of packets.entries()) {
      words.set([end, packet.length], entry + FIELD.packets + 2 * nth)
      packet.copy(this.#bytes, end * 4, 2)
      end += wordCount(packet.length)
    }
    this.#end = end
    this.#count++
    this.#slots[this.#freeSlot(this.#slotOf(words, entry + ENTRY_WORDS, count, length))] = entry
    return entry
  }

  /** The first empty slot for a query; if there is none, the last one is replaced. */
  #freeSlot(slot: number): number {
    let at = slot
    for (let probes = 1; probes < PROBES_MAX && this.#slots[at] !== 0; probes++) at = (at + 1) & (SLOTS - 1)
    return at
  }

  clear(): void {
    if (this.#count === 0) return
    this.#slots.fill(0)
    this.#end = 1
    this.#count = 0
  }
}
