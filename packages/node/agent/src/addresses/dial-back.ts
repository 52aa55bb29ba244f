/**
 * Dial-back: tells a node that asks whether it is reached at the addresses that it advertises.
 *
 * Any node may ask, so for one that is no member only the host is dialled from which it asks. Otherwise strangers could
 * make this agent connect to any address.
 */
import { lookup } from 'node:dns/promises'
import { networkInterfaces } from 'node:os'
import type { NodeId } from '@hivemind/base'
import type { AddressConfirmation } from '@hivemind/kernel'
import { type Net, splitAddress } from '@hivemind/net'

/** @returns a function that dials the addresses that the node claims */
export const dialBack = (
  net: Pick<Net, 'peers' | 'findAddressError'>, from: NodeId, remoteAddress: string
) => async (addresses: readonly string[]): Promise<AddressConfirmation> => {
  const remote = splitAddress(remoteAddress).host
  const isMember = net.peers().some(({ id, admitted }) => admitted && id === from)
  if (!isMember && !await areOfHost(addresses, remote))
    return { result: 'unchecked', reason: `the request came from ${remote}, and only that host is dialled` }
  const reason = await net.findAddressError(from, addresses)
  return reason === undefined ? { result: 'reached', reason: '' } : { result: 'unreached', reason }
}

/** Whether all addresses belong to a host. A request from this machine may name any of its addresses. */
async function areOfHost (addresses: readonly string[], host: string): Promise<boolean> {
  const own = Object.values(networkInterfaces()).flatMap((all = []) => all.map(({ address }) => address))
  const isLocal = own.includes(host) || host.startsWith('127.')
  const found = await Promise.all(addresses.map(address =>
    lookup(splitAddress(address).host, { all: true }).catch(() => [])))
  return found.length > 0 && found.every(resolved => resolved.length > 0 && resolved.every(({ address }) =>
    address === host || (isLocal && (own.includes(address) || address.startsWith('127.')))))
}
