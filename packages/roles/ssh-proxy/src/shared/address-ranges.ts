/** Where clients come from, and the lists of addresses in the option `from=` of a key (sshd(8)). Pure. */
import { containsRange, isNetwork, parseRange } from '@hivemind/contracts'

/** Names the source of a client: its IPv4 address, or its /64 of IPv6, since one host has all of that. */
export function sourceOf(address: string): string {
  const first = parseRange(address)?.first ?? 0n
  return first >> 32n === 0xffffn ? `4/${first}` : `6/${first >> 64n}`
}

/** Names the site of a source: the same for IPv4, and the /48 of IPv6, which one customer gets from a provider. */
export const siteOf = (source: string): string =>
  source.startsWith('6/') ? `6/${BigInt(source.slice(2)) >> 16n}` : source

/** Such as `192.0.2.*` or `2001:db8:*`. More than four stars would take long to match. */
const WILDCARD = /^(?=.*[*?])(?!(?:[^*]*\*){5})(?:[\d.*?]+|[0-9A-Fa-f*?]*:[0-9A-Fa-f:.*?]*)$/

/** @returns the first entry of a `from=` that is no address, range without host bits, or wildcard for addresses */
export const invalidOrigin = (from: string): string | undefined =>
  from.split(',').find(entry => {
    const pattern = entry.replace(/^!/, '')
    return !WILDCARD.test(pattern) && (!isNetwork(pattern) || parseRange(pattern)?.hasHostBits)
  })

/** A socket that takes both versions of IP tells an IPv4 address as `::ffff:10.0.0.1`. */
export const plainAddress = (address: string): string => address.replace(/^::ffff:(?=\d+\.)/, '')

/** Whether a `from=` admits a client: an entry matches its address, and none that begins with `!`. */
export function matchesFromOption(from: string, address: string): boolean {
  const plain = plainAddress(address)
  const matching = from.split(',').filter(entry => {
    const pattern = entry.replace(/^!/, '')
    if (!WILDCARD.test(pattern)) return containsRange(parseRange(pattern), parseRange(plain))
    return new RegExp(`^${pattern.replaceAll('.', '\\.').replaceAll('?', '.').replace(/\*+/g, '.*')}$`, 'i').test(plain)
  })
  return matching.length > 0 && !matching.some(entry => entry.startsWith('!'))
}
