/**
 * Checks that the machine still has the addresses on which its agent listens. A node that has lost them looks healthy,
 * because it keeps in touch over the connections that it opens itself.
 */
import { once } from 'node:events'
import { createServer } from 'node:net'
import { networkInterfaces } from 'node:os'
import { splitAddress } from '@hivemind/net'
import { isLoopback, isWildcard } from '../../addresses/node-addresses.ts'
import type { Finding } from '../finding.ts'
import { finding } from '../problem-types/index.ts'

export const addressFindings = (node: string, lost: readonly string[]): readonly Finding[] =>
  lost.length === 0 ? [] : [finding('address-lost', `node/${node}`, { node, lost })]

export async function lostAddresses(listen: readonly string[]): Promise<readonly string[]> {
  const lost = await Promise.all(listen.map(address => isLost(splitAddress(address).host)))
  return listen.filter((_, at) => lost[at])
}

/** Node's list omits interfaces without a carrier, and addresses of local routes. So bind(2) has the last word. */
async function isLost(host: string): Promise<boolean> {
  if (isLoopback(host) || isWildcard(host)) return false
  if (
    Object.values(networkInterfaces())
      .flat()
      .some(found => found?.address === host)
  )
    return false
  const probe = createServer().listen({ host, port: 0 })
  return await once(probe, 'listening')
    .then(
      () => false,
      ({ code }: NodeJS.ErrnoException) => code === 'EADDRNOTAVAIL'
    )
    .finally(() => probe.close())
}
