/** IPv4 networks and addresses as numbers. Pure. */
import { ipv4BoundsOf, parseRange } from '@hivemind/contracts/address-range'
import { ipFamily } from '@hivemind/role'

export interface Subnet {
  /** Number of the address of the network itself. */
  readonly first: number
  /** Number of the broadcast address. */
  readonly last: number
  readonly prefix: number
}

/** Each address is compared with each network, so parsing it every time would be most of that work. */
const parsed = new Map<string, number>()
const PARSED_MAX = 8_192

/** @returns null when it is no IPv4 address in the usual spelling */
export function numberOf(address: string): number | null {
  const known = parsed.get(address)
  if (known !== undefined || ipFamily(address) !== 4) return known ?? null
  const number = address.split('.').reduce((sum, byte) => sum * 256 + Number(byte), 0)
  if (parsed.size >= PARSED_MAX) parsed.clear()
  parsed.set(address, number)
  return number
}

export const addressOf = (number: number): string =>
  [24, 16, 8, 0].map(bits => Math.floor(number / 2 ** bits) % 256).join('.')

/** Parse `10.20.0.0/16`. @returns null when it is no network, or too small or large for guests */
export function parseSubnet(text: string): Subnet | null {
  const range = parseRange(text)
  const bounds = ipv4BoundsOf(text)
  // The text goes to other programs, which may read a prefix such as /016 as an octal number.
  if (range === null || bounds === null || range.hasHostBits || !/\/\d\d?$/.test(text)) return null
  const { prefix } = range
  return prefix < 8 || prefix > 30 ? null : { first: bounds[0], last: bounds[1], prefix }
}

export const overlaps = (one: Subnet, other: Subnet): boolean => one.first <= other.last && other.first <= one.last

export function contains({ first, last }: Subnet, address: string): boolean {
  const number = numberOf(address)
  return number !== null && number >= first && number <= last
}

/** Whether two IPv4 addresses have the same prefix of that length. */
export function areNeighbours(one: string, other: string, prefix: number): boolean {
  const [first = null, second = null] = [one, other].map(numberOf)
  const size = 2 ** (32 - prefix)
  return first !== null && second !== null && Math.floor(first / size) === Math.floor(second / size)
}
