/** Applies the decisions of `targets.ts` to this machine: its addresses, and what names resolve to on it. */
import { lookup } from 'node:dns/promises'
import { networkInterfaces } from 'node:os'
import type { AdminNetwork } from '@hivemind/contracts'
import { hasManyHosts, hasPort, permits, type Target } from './targets.ts'

export const ownAddresses = (): readonly string[] =>
  Object.values(networkInterfaces()).flatMap(addresses => addresses?.map(({ address }) => address) ?? [])

/** With getaddrinfo(3), as sshd does. */
const resolved = async ({ host, port }: Target): Promise<readonly Target[]> =>
  (await lookup(host, { all: true }).catch(() => [])).map(({ address }) => ({ host: address, port }))

/** Whether the targets permit an address, either directly or because one of their names resolves to it. */
export async function mayConnect (
  targets: readonly Target[], to: Target, networks: readonly AdminNetwork[]
): Promise<boolean> {
  if (permits(targets, to, ownAddresses(), networks)) return true
  const named = targets.filter(target => !hasManyHosts(target) && hasPort(target, to.port))
  return permits((await Promise.all(named.map(resolved))).flat(), to, [])
}

/** Whether the patterns among targets permit all addresses of some names. */
export async function coverNames (
  targets: readonly Target[], names: readonly Target[], networks: readonly AdminNetwork[]
): Promise<boolean> {
  const [found, own] = [await Promise.all(names.map(resolved)), ownAddresses()]
  return found.every(addresses => addresses.length > 0 && addresses.every(to => permits(targets, to, own, networks)))
}
