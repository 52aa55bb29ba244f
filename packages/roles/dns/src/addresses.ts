/**
 * The addresses in the settings: which clients may query the server, and whether it listens on all addresses. Every
 * datagram is checked, so ranges are compared as bytes.
 */
import { networkInterfaces } from 'node:os'
import { parseRange } from '@hivemind/contracts/address-range'
import { addressRdata } from './wire/rdata.ts'

/** Stands for private addresses, the networks of the node, and the addresses of all other nodes. */
export const LOCAL = 'local'
/** Loopback, RFC 1918, RFC 6598, RFC 3927; RFC 4291 2.5.3 and 2.5.6, RFC 4193. */
const PRIVATE = [
  '127.0.0.0/8',
  '10.0.0.0/8',
  '172.16.0.0/12',
  '192.168.0.0/16',
  '100.64.0.0/10',
  '169.254.0.0/16',
  '::1/128',
  'fe80::/10',
  'fc00::/7'
]

/** Replace `local` by ranges. */
export const rangesOf = (clients: readonly string[]): readonly string[] =>
  clients.flatMap(one => (one === LOCAL ? [...PRIVATE, ...ownNetworks()] : [one]))

/** With `local`, every node may query, because name servers check each other, also over the internet. */
export const nodeAddressTest = (
  clients: readonly string[] | undefined,
  status: { isNode(address: string): boolean }
): ((address: string) => boolean) | undefined =>
  clients?.includes(LOCAL) === true ? address => status.isNode(address) : undefined

const ownNetworks = (): readonly string[] =>
  Object.values(networkInterfaces())
    .flat()
    .flatMap(found => found?.cidr ?? [])

interface Range {
  readonly bytes: Buffer
  readonly whole: number
  readonly mask: number
}

const INET = 2
/** Offset of the address in `sockaddr_in` and `sockaddr_in6`. */
const IN_ADDRESS = 4
const IN6_ADDRESS = 8
/** An IPv4 address in an IPv6 one (RFC 4291 2.5.5.2) follows this. */
const MAPPED = Buffer.from('00000000000000000000ffff', 'hex')

export class ClientFilter {
  readonly #ranges: readonly Range[]
  readonly #isOpen: boolean
  readonly #isNode: (address: string) => boolean

  /**
   * @param ranges - undefined for everybody
   * @param isNode - whether another address may query, given as in an A or AAAA record
   */
  constructor(ranges: readonly string[] | undefined, isNode: (address: string) => boolean = () => false) {
    this.#isNode = isNode
    this.#isOpen = ranges === undefined
    this.#ranges = (ranges ?? []).flatMap(rangeOf)
  }

  /** @param address - as text */
  allows(address: string): boolean {
    if (this.#isOpen) return true
    const bytes = Buffer.from(addressRdata(address.replace(/%.*$/, '')), 'latin1')
    return this.#includes(bytes, 0, bytes.length)
  }

  /** The same for a `sockaddr`. */
  allowsSockaddr(bytes: Uint8Array, at: number): boolean {
    return (
      this.#isOpen ||
      (bytes[at] === INET ? this.#includes(bytes, at + IN_ADDRESS, 4) : this.#includes(bytes, at + IN6_ADDRESS, 16))
    )
  }

  #includes(bytes: Uint8Array, at: number, length: number): boolean {
    if (length === 16 && MAPPED.every((byte, place) => bytes[at + place] === byte))
      return this.#includes(bytes, at + MAPPED.length, 4)
    return (
      this.#ranges.some(range => range.bytes.length === length && isWithin(range, bytes, at)) ||
      this.#isNode(Buffer.from(bytes.subarray(at, at + length)).toString('latin1'))
    )
  }
}

function rangeOf(text: string): readonly Range[] {
  const range = parseRange(text)
  if (range === null) return []
  const { address, prefix } = range
  const bytes = Buffer.from(addressRdata(address), 'latin1')
  return [{ bytes, whole: prefix >> 3, mask: (0xff00 >> (prefix & 7)) & 0xff }]
}

function isWithin({ bytes: range, whole, mask }: Range, bytes: Uint8Array, at: number): boolean {
  for (let place = 0; place < whole; place++) if (range[place] !== bytes[at + place]) return false
  return (((range[whole] ?? 0) ^ (bytes[at + whole] ?? 0)) & mask) === 0
}

/** Whether a socket with this address receives what is sent to any address of the node. */
export const isAnyAddress = (host: string): boolean => /^[0.:]+$/.test(host)
