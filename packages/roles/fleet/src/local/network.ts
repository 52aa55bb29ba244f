/**
 * The network of machines that have namespaces of their own: a bridge on this computer, whose name says to which
 * directory it belongs. Only this computer reaches it.
 */

import { createHash, randomInt } from 'node:crypto'
import { networkInterfaces } from 'node:os'
import { ProgramError, runSync } from '@hivemind/system'
import * as z from 'zod'

/** `gateway` is the address of the bridge, in a network of 254 addresses. */
export interface Bridge {
  readonly bridge: string
  readonly gateway: string
}

/** Where `ip` and `mount` are, which are not on the path of every account. */
export const SYSTEM_PATH = `${process.env['PATH'] ?? '/usr/bin:/bin'}:/usr/sbin:/sbin`

const addresses = z.array(
  z.object({
    ifname: z.string(),
    addr_info: z.array(z.object({ local: z.string().optional() })).default([])
  })
)

/** Name of an interface: at most 15 characters. `isOwnDevice` in `@hivemind/api/host-address` matches this form. */
export const interfaceOf = (path: string): string =>
  `hm-${createHash('sha256').update(path).digest('hex').slice(0, 12)}`

/** Addresses of this computer, by interface. */
const presentAddresses = (): ReadonlyMap<string, readonly string[]> =>
  new Map(
    addresses
      .parse(JSON.parse(ip('-json', '-4', 'address', 'show')))
      .map(({ ifname, addr_info: all }) => [ifname, all.flatMap(({ local }) => local ?? [])])
  )

/** The existing bridge of a directory, or a plan for a new one in 198.18.0.0/15, which is for tests (RFC 2544). */
export function planBridge(directory: string): Bridge {
  const bridge = interfaceOf(directory)
  const present = presentAddresses()
  const [gateway] = present.get(bridge) ?? []
  return { bridge, gateway: gateway ?? freeGateway([...present.values()].flat().map(networkOf)) }
}

function freeGateway(used: readonly string[]): string {
  const network = `198.${randomInt(18, 20)}.${randomInt(256)}`
  return used.includes(network) ? freeGateway(used) : `${network}.1`
}

/** Create the bridge unless it exists. This also completes a bridge that a crash left unfinished. */
export function makeBridge({ bridge, gateway }: Bridge): void {
  if (presentAddresses().get(bridge)?.includes(gateway) !== true) {
    removeBridge(bridge)
    ip('link', 'add', bridge, 'address', macOf(gateway), 'type', 'bridge')
    ip('address', 'add', `${gateway}/24`, 'dev', bridge)
  }
  ip('link', 'set', bridge, 'up')
}

/**
 * A fixed MAC address for the bridge. Without one, it takes the lowest address of its ports. When that changes, all
 * machines are cut off until their ARP caches expire.
 */
const macOf = (gateway: string): string =>
  ['02', '00', ...gateway.split('.').map(byte => Number(byte).toString(16).padStart(2, '0'))].join(':')

/** Remove a bridge, if it exists. */
export function removeBridge(bridge: string): void {
  try {
    ip('link', 'delete', bridge)
  } catch (error) {
    if (!(error instanceof ProgramError && error.stderr.includes('Cannot find device'))) throw error
  }
}

export const networkOf = (address: string): string => address.slice(0, address.lastIndexOf('.'))

/** Addresses of this computer at which no other one reaches it. */
export const loopbackAddresses = (): ReadonlySet<string> =>
  new Set(
    Object.values(networkInterfaces())
      .flatMap(all => all ?? [])
      .filter(({ internal }) => internal)
      .map(({ address }) => address)
  )

const ip = (...words: readonly string[]): string => runSync('ip', words, { env: { PATH: SYSTEM_PATH } }).stdout
