/** Lists of IP networks, as tokens and the HTTPS port have them. */
import { type AddressRange, containsRange, parseRange } from '@hivemind/base'

/**
 * Parse IP addresses and CIDR networks for `isWithin`.
 *
 * @throws {SyntaxError} naming the one that is invalid
 */
export const networksOf = (networks: readonly string[]): readonly AddressRange[] =>
  networks.map(network => {
    const range = parseRange(network.trim())
    if (range !== null) return range
    throw new SyntaxError(`"${network}" is not a network; expected for example 10.0.0.0/8 or 192.0.2.7`)
  })

/** @param address - of a socket, on which an IPv4 address may be written as ::ffff:10.0.0.1 */
export function isWithin(list: readonly AddressRange[], address: string | undefined): boolean {
  const client = parseRange(address ?? '')
  return list.some(range => containsRange(range, client))
}

/** Whether a token may be used from an address. Its resource may have been given an invalid network by hand. */
export function isValidFrom({ from }: { readonly from?: readonly string[] }, address: string | undefined): boolean {
  try {
    return from === undefined || isWithin(networksOf(from), address)
  } catch {
    return false
  }
}
