/** Lists of IP networks, as tokens and the HTTPS port have them. */
import { BlockList } from 'node:net'
import { ipFamily } from '@hivemind/base'

/**
 * Parse IP addresses and CIDR networks for `isWithin`.
 *
 * @throws {SyntaxError} naming the one that is invalid
 */
export function networksOf(networks: readonly string[]): BlockList {
  const list = new BlockList()
  for (const network of networks) {
    const [, address = '', bits] = /^([^/]+)(?:\/(\d{1,3}))?$/.exec(network.trim()) ?? []
    const family = ipFamily(address)
    const widest = family === 4 ? 32 : 128
    if (family === 0 || Number(bits ?? 0) > widest)
      throw new SyntaxError(`"${network}" is not a network; expected for example 10.0.0.0/8 or 192.0.2.7`)
    list.addSubnet(address, Number(bits ?? widest), family === 4 ? 'ipv4' : 'ipv6')
  }
  return list
}

/** @param address - of a socket, on which an IPv4 address may be written as ::ffff:10.0.0.1 */
export function isWithin(list: BlockList, address: string | undefined): boolean {
  const plain = (address ?? '').replace(/^::ffff:(?=\d+\.)/i, '').replace(/%.*$/, '')
  const family = ipFamily(plain)
  return family !== 0 && list.check(plain, family === 4 ? 'ipv4' : 'ipv6')
}

/** Whether a token may be used from an address. Its resource may have been given an invalid network by hand. */
export function isValidFrom({ from }: { readonly from?: readonly string[] }, address: string | undefined): boolean {
  try {
    return from === undefined || isWithin(networksOf(from), address)
  } catch {
    return false
  }
}
