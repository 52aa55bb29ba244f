/** The options `--listen` and `--advertise`: where an agent listens, and where other nodes reach it. */
import { lookup } from 'node:dns/promises'
import { createServer } from 'node:net'
import { networkInterfaces } from 'node:os'
import { DEFAULT_PORT, hostAddress } from '@hivemind/api/host-address'
import { type ErrorDetails, LIMITS, parseHostPort, parsePeerAddress, withPort } from '@hivemind/base'
import { parsedBy, usageError } from '@hivemind/command'
import type { AgentSettings } from '@hivemind/command/local-agent'

const LOOPBACK = /^(127\.|\[::1\]:|localhost:)/

/** Options for the addresses of a new agent. */
export const addressOptions = {
  listen: {
    kind: 'text',
    value: 'ADDR',
    repeats: ',',
    about:
      'Listen addresses, as host[:port][,host[:port]]. The default is port 7400 on the address of the default route, ' +
      'even if that address changes. 0.0.0.0:7400 listens on all IPv4 interfaces, [::]:7400 on all.'
  },
  advertise: {
    kind: 'text',
    value: 'ADDR',
    about:
      'Address at which other nodes reach this one, as host[:port], for example a forwarded port. ' +
      'A host name is allowed.'
  }
} as const

/** The settings by these options. */
export function addressSettings({
  listen,
  advertise
}: {
  readonly listen: string | undefined
  readonly advertise: string | undefined
}): Pick<AgentSettings, 'listen' | 'advertise'> {
  const checked = listen === undefined ? undefined : checkedAddresses(listen, '--listen')
  return {
    ...(checked === undefined ? {} : { listen: checked }),
    ...(advertise === undefined ? {} : { advertise: advertisedAddresses(advertise, checked) })
  }
}

/**
 * Parse `host[:port][,host[:port]]`.
 *
 * @returns each as `host:port`
 * @throws {HivemindError} HIVE_CLI_USAGE
 */
export function checkedAddresses(text: string, option: string, defaultPort = DEFAULT_PORT): string[] {
  const parts = text.split(',').filter(part => part.trim() !== '')
  if (parts.length === 0 || parts.length > LIMITS.addressesMax)
    throw usageError(`${option} must have 1 to ${LIMITS.addressesMax} addresses; found ${parts.length}`)
  return parts.map(part => {
    const { host, port } = parsedBy(option, () => parsePeerAddress(part, defaultPort))
    return withPort(host, port)
  })
}

/** Parse `--advertise`: a host without a port gets that of the first listen address. */
function advertisedAddresses(text: string, listen: readonly string[] | undefined): string[] {
  const port = listen?.[0] === undefined ? DEFAULT_PORT : parseHostPort(listen[0]).port
  const found = checkedAddresses(text, '--advertise', port)
  const wildcard = found.find(address => /^(0\.0\.0\.0|\[::\]):/.test(address))
  if (wildcard === undefined) return found
  throw usageError(
    `--advertise must be an address that other nodes can reach; found "${wildcard}"`,
    'Use --listen for the address to listen on.'
  )
}

/**
 * Check that other nodes can reach a node that joins: one that listens on loopback addresses only finds them on this
 * machine.
 *
 * @throws {HivemindError} HIVE_CLI_USAGE when a peer is on another machine
 */
export async function assertReachable(
  { listen = [], advertise = listen }: Pick<AgentSettings, 'listen' | 'advertise'>,
  peers: readonly string[]
): Promise<void> {
  if (advertise.length === 0 || !advertise.every(address => LOOPBACK.test(address))) return
  const own = new Set(Object.values(networkInterfaces()).flatMap((all = []) => all.map(({ address }) => address)))
  for (const peer of peers) {
    const { host } = parseHostPort(peer)
    const found = await lookup(host).catch(() => null) // The join itself reports an unknown name.
    if (found === null || LOOPBACK.test(withPort(found.address, 0)) || own.has(found.address)) continue
    throw usageError(
      `${peer} is on another machine, and nodes there cannot reach ${advertise.join(', ')}`,
      'Choose an address of this machine with --listen, or leave it out. For a forwarded port, add --advertise.'
    )
  }
}

/** Where an agent listens without `--listen`: at the address of the default route. */
export const defaultAddress = (): string => withPort(hostAddress() ?? '127.0.0.1', DEFAULT_PORT)

/**
 * A peer that does not answer over IPv6 may well run, since an agent listens only on IPv4 if its machine has both.
 *
 * @param own - the address of this machine, which is one of IPv6 only if it has no other
 */
export function explainIpv6(error: ErrorDetails, peers: readonly string[], own = defaultAddress()): ErrorDetails {
  const isIpv6 = (address: string): boolean => address.startsWith('[')
  const isUnanswered = error.code === 'HIVE_JOIN_UNREACHABLE' || error.code === 'HIVE_LOOK_CONNECT'
  if (!isUnanswered || !(isIpv6(own) || peers.every(isIpv6))) return error
  const hint =
    `${isIpv6(own) ? 'This machine has only IPv6, and an' : 'An'} agent listens only on IPv4 by default. ` +
    `On each voter in turn, stop the agent and run: hivemind agent start --listen '[::]:${DEFAULT_PORT}' ` +
    "--advertise 'IPV4,[IPV6]'. Then join through an IPv6 address."
  return { ...error, hint }
}

const LISTEN_CAUSES: Readonly<Record<string, string>> = {
  EADDRNOTAVAIL: 'this machine does not have that address (EADDRNOTAVAIL)',
  EADDRINUSE: 'another program uses that port (EADDRINUSE)',
  EACCES: 'only root may use that port (EACCES)'
}

/**
 * Check that the listen addresses are free before anything is written.
 *
 * @throws {HivemindError} HIVE_CLI_USAGE
 */
export async function checkFree(listen: readonly string[]): Promise<void> {
  for (const address of listen) {
    const { host, port } = parseHostPort(address)
    const server = createServer()
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    server.once('listening', () => server.close(() => resolve()))
    server.once('error', (cause: NodeJS.ErrnoException) => {
      reject(
        usageError(
          `cannot listen on ${address}: ${LISTEN_CAUSES[cause.code ?? ''] ?? cause.code ?? cause.message}`,
          'Choose another address with --listen.'
        )
      )
    })
    server.listen({ host, port })
    await promise
  }
}
