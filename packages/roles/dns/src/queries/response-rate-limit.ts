/**
 * Response rate limiting, so that the server cannot be used to flood a victim whose address was forged.
 *
 * Each network gets a limited number of equal answers per second. Beyond the limit, every second answer is truncated,
 * which makes a real client retry over TCP, and the others are dropped. Source: Vixie and Schryver, DNS Response Rate
 * Limiting (ISC-TN-2012-1).
 */
export type Verdict = 'send' | 'cut' | 'drop'

/**
 * Size of the hash table. Two keys in the same slot share one limit, which is rare: the hash has a secret seed, so a
 * client cannot cause collisions.
 */
const SLOTS = 1 << 16
const SLIP = 2
/** A slot has the second in its upper 12 bits, and the count of that second in the lower 20. */
const COUNT_BITS = 20
const COUNT_MAX = (1 << COUNT_BITS) - 1
const SECONDS = 0xfff

/** Create a table that several threads can share, so that they have one limit together. */
export const createRateCounts = (): Int32Array => new Int32Array(new SharedArrayBuffer(SLOTS * 4))

export class ResponseRateLimiter {
  readonly #limit: number
  readonly #counts: Int32Array
  readonly #seed: number

  /**
   * @param limit - equal answers per second to one network, at most 1,000,000; 0 for no limit
   * @param seed - secret; the same for all threads that share the counts
   */
  constructor(limit: number, counts = createRateCounts(), seed = 0) {
    this.#limit = limit
    this.#counts = counts
    this.#seed = seed
  }

  /**
   * @param network - hash of the client's network, from `networkOf` or `networkOfSockaddr`
   * @param rateKey - hash of the name, or of the zone for names that do not exist
   * @param now - milliseconds
   */
  check(network: number, rateKey: number, now: number): Verdict {
    if (this.#limit === 0) return 'send'
    const second = Math.floor(now / 1_000) & SECONDS
    const place = mix(mix(this.#seed, network), rateKey) & (SLOTS - 1)
    for (;;) {
      const before = Atomics.load(this.#counts, place)
      const count = before >>> COUNT_BITS === second ? Math.min((before & COUNT_MAX) + 1, COUNT_MAX) : 1
      if (Atomics.compareExchange(this.#counts, place, before, (second << COUNT_BITS) | count) !== before) continue
      if (count <= this.#limit) return 'send'
      return count % SLIP === 0 ? 'cut' : 'drop'
    }
  }
}

function mix(hash: number, value: number): number {
  const product = Math.imul(hash ^ value, 0x9e37_79b1)
  return product ^ (product >>> 15)
}

export function hashOf(text: string): number {
  let hash = text.length
  for (let at = 0; at < text.length; at++) hash = mix(hash, text.charCodeAt(at))
  return hash
}

const FOUR_IN_SIX = /^::ffff:(\d+\.\d+\.\d+\.\d+)$/i

/** Hash of the /24 network of an IPv4 address, or the /56 of an IPv6 address: what one customer usually has. */
export function networkOf(address: string): number {
  const four = address.includes(':') ? FOUR_IN_SIX.exec(address)?.[1] : address
  if (four !== undefined) return hashOf(four.slice(0, four.lastIndexOf('.')))
  const [head = '', tail] = address.split('::')
  const groups = head === '' ? [] : head.split(':')
  const zeros =
    tail === undefined ? [] : Array.from({ length: Math.max(0, 8 - groups.length - tail.split(':').length) }, () => '0')
  const [a = '0', b = '0', c = '0', d = '0'] = [...groups, ...zeros, ...(tail?.split(':') ?? [])]
  return hashOf([a, b, c, d.padStart(4, '0').slice(0, 2)].join(':'))
}

const INET = 2
/** Offset of the address in `sockaddr_in` and `sockaddr_in6`. */
const IN_ADDRESS = 4
const IN6_ADDRESS = 8

/** The same for a `sockaddr`. The hashes differ from those of `networkOf`. */
export function networkOfSockaddr(bytes: Uint8Array, at: number): number {
  const four = bytes[at] === INET ? at + IN_ADDRESS : mappedAt(bytes, at + IN6_ADDRESS)
  const from = four ?? at + IN6_ADDRESS
  const end = from + (four === null ? 7 : 3)
  let hash = end - from
  for (let one = from; one < end; one++) hash = mix(hash, bytes[one] as number)
  return hash
}

/** Offset of the IPv4 address in an IPv4-mapped IPv6 address (RFC 4291 2.5.5.2); null for others. */
function mappedAt(bytes: Uint8Array, at: number): number | null {
  for (let one = at; one < at + 10; one++) if (bytes[one] !== 0) return null
  return bytes[at + 10] === 0xff && bytes[at + 11] === 0xff ? at + 12 : null
}
