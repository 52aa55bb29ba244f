/** Ranges of IP addresses, for roles, which may not import `base`. Pure. */
import { parseRange } from '@hivemind/base'

export { type AddressRange, containsRange, hostBitsFlaw, parseRange } from '@hivemind/base'

/** An address, alone or with the length of its network. A zone is refused, because it means nothing on other nodes. */
export const isNetwork = (text: string): boolean => parseRange(text) !== null && !text.includes('%')

/** The first and the last address of an IPv4 network, as numbers; null for any other text. */
export function ipv4BoundsOf(text: string): readonly [first: number, last: number] | null {
  const range = parseRange(text)
  if (range?.family !== 4) return null
  const first = Number(BigInt.asUintN(32, range.first))
  return [first, first + 2 ** (32 - range.prefix) - 1]
}

/** The same IPv4 range through a NAT64 gateway (RFC 6052). */
export const throughNat64 = (range: string): string =>
  `64:ff9b::${range.replace(/\d+$/, bits => String(Number(bits) + 96))}`
