/** Ranges of IP addresses (RFC 4632). Pure. */
import { ipFamily } from '@hivemind/base'

/** IPv4 addresses are mapped into IPv6 (RFC 4291 2.5.5.2), so that both spellings of an address are equal. */
export interface AddressRange {
  readonly first: bigint
  readonly bits: number
}

const MAPPED = 0xffffn << 32n

function numberOf(address: string): bigint {
  if (ipFamily(address) === 4) return MAPPED + address.split('.').reduce((sum, part) => (sum << 8n) + BigInt(part), 0n)
  const [head = [], tail = []] = new URL(`http://[${address}]`).hostname
    .slice(1, -1)
    .split('::')
    .map(half => half.split(':').filter(group => group !== ''))
  const groups = [...head, ...Array<string>(8 - head.length - tail.length).fill('0'), ...tail]
  return groups.reduce((sum, group) => (sum << 16n) + BigInt(`0x${group}`), 0n)
}

/**
 * Parse `10.0.0.0/8`, `fd00::/8` or a single address.
 *
 * @returns null for anything else, such as `10.0.0.1/8`
 */
export function parseRange(text: string): AddressRange | null {
  const [, address = '', length] = /^([0-9A-Fa-f:.]+)(?:%[^/]+)?(?:\/(\d{1,3}))?$/.exec(text) ?? []
  if (ipFamily(address) === 0) return null
  const bits = length === undefined ? 128 : Number(length) + (ipFamily(address) === 4 ? 96 : 0)
  const first = numberOf(address)
  return bits <= 128 && first % (1n << BigInt(128 - bits)) === 0n ? { first, bits } : null
}

/** Whether one range contains another. An invalid range, given as null, contains nothing and is in nothing. */
export const containsRange = (outer: AddressRange | null, inner: AddressRange | null): boolean =>
  outer !== null &&
  inner !== null &&
  outer.bits <= inner.bits &&
  (outer.first ^ inner.first) >> BigInt(128 - outer.bits) === 0n

/** The same IPv4 range through a NAT64 gateway (RFC 6052). */
export const throughNat64 = (range: string): string =>
  `64:ff9b::${range.replace(/\d+$/, bits => String(Number(bits) + 96))}`
