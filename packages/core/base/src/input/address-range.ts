/**
 * The one parser of IP networks (RFC 4632), such as `10.0.0.0/8`, `fd00::/8` or a single address.
 *
 * Pure, and used in the console, so it cannot use `BlockList` of `node:net`. Its test compares it with that class.
 */
import { canonicalIp, ipFamily } from './address.ts'

export interface AddressRange {
  /** As it was written: the address without its zone, its version of IP, and the length of the prefix. */
  readonly address: string
  readonly family: 4 | 6
  readonly prefix: number
  /** Whether the address is not the first of the range, as in `10.0.0.7/8`. */
  readonly hasHostBits: boolean
  /** For these two, IPv4 is mapped into IPv6 (RFC 4291 2.5.5.2), so that both spellings of an address are equal. */
  readonly first: bigint
  readonly bits: number
}

const RANGE = /^([0-9A-Fa-f:.]+)(%[^/]+)?(?:\/(\d{1,3}))?$/
const MAPPED = 0xffffn << 32n

function numberOf(address: string): bigint {
  const canonical = canonicalIp(address)
  return canonical.includes(':')
    ? canonical.split(':').reduce((sum, group) => (sum << 16n) + BigInt(`0x${group}`), 0n)
    : MAPPED + canonical.split('.').reduce((sum, part) => (sum << 8n) + BigInt(part), 0n)
}

/**
 * Host bits do not count, because interfaces and stored lists have them. `hostBitsFlaw` refuses them in new entries.
 *
 * @returns null if the text is no address or network
 */
export function parseRange(text: string): AddressRange | null {
  const [, address = '', zone, length] = RANGE.exec(text) ?? []
  const family = ipFamily(address)
  if (family === 0 || (family === 4 && zone !== undefined)) return null
  const longest = family === 4 ? 32 : 128
  const prefix = Number(length ?? longest)
  if (prefix > longest) return null
  const number = numberOf(address)
  const host = number % (1n << BigInt(longest - prefix))
  return { address, family, prefix, hasHostBits: host !== 0n, first: number - host, bits: prefix + 128 - longest }
}

/** Whether one range contains another. An invalid range, given as null, contains nothing and is in nothing. */
export const containsRange = (outer: AddressRange | null, inner: AddressRange | null): boolean =>
  outer !== null &&
  inner !== null &&
  outer.bits <= inner.bits &&
  (outer.first ^ inner.first) >> BigInt(128 - outer.bits) === 0n

function firstAddressOf({ family, first }: AddressRange): string {
  const groups = first
    .toString(16)
    .padStart(32, '0')
    .replace(/.{4}(?!$)/g, '$&:')
  return family === 4 ? canonicalIp(groups) : new URL(`http://[${groups}]`).hostname.slice(1, -1)
}

/**
 * Check a list of networks before it is stored. `203.0.113.7/3` is probably a typo for `/32`, and would admit an eighth
 * of the internet. Entries that are no networks pass.
 *
 * @param stored - the list that it replaces, whose entries are accepted again
 * @returns what is wrong with the first new entry that has host bits; null if there is none
 */
export function hostBitsFlaw(entries: readonly string[], stored: readonly string[] = []): string | null {
  const range = entries
    .filter(entry => !stored.includes(entry))
    .map(entry => parseRange(entry.trim()))
    .find(one => one?.hasHostBits)
  if (!range) return null
  const { address, prefix } = range
  const network = `${firstAddressOf(range)}/${prefix}`
  return `${address}/${prefix} has host bits set; write ${address} for that one address, or ${network} for the network`
}
