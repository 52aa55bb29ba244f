/** Converts addresses between `host:port` and the multiaddrs of libp2p, such as `/ip4/127.0.0.1/tcp/7400`. */
import { HivemindError, ipFamily, LIMITS, type NodeId, parseHostPort, withPort } from '@hivemind/base'
import { type Multiaddr, multiaddr } from '@multiformats/multiaddr'
import { errorOf } from './errors.ts'

/**
 * Parse `host:port` or a multiaddr.
 *
 * @param peer - the identity that the handshake must prove
 * @throws {HivemindError} HIVE_NET_ADDRESS
 */
export function toMultiaddr(text: string, peer?: NodeId): Multiaddr {
  try {
    if (text.length > LIMITS.addressBytesMax) throw new Error(`longer than ${LIMITS.addressBytesMax} bytes`)
    const address = multiaddr(text.startsWith('/') ? text : fromHostAndPort(text))
    const parts = address.getComponents()
    if (parts.length === 0 || !parts.some(part => part.name === 'tcp')) throw new Error('no TCP port')
    const bare = parts.at(-1)?.name === 'p2p' ? address.decapsulate('/p2p') : address
    return peer === undefined ? bare : bare.encapsulate(`/p2p/${peer}`)
  } catch (error) {
    const { name, message: why } = error as Error
    const reason = name === 'SyntaxError' ? `expected ${why}` : `${why}, expected host:port`
    const message = `"${text.slice(0, 80)}" is not an address: ${reason}`
    throw new HivemindError(errorOf('HIVE_NET_ADDRESS', message))
  }
}

/** `host:port` if the address has both, otherwise the multiaddr. */
export function toText(address: Multiaddr): string {
  const [host, port] = address.getComponents()
  if (host?.value === undefined || port?.value === undefined || port.name !== 'tcp') return address.toString()
  return withPort(host.value, port.value)
}

/** @throws {HivemindError} HIVE_NET_ADDRESS */
export function splitAddress(text: string): { readonly host: string; readonly port: number } {
  const [host, port] = toMultiaddr(text).getComponents()
  return { host: host?.value ?? '', port: Number(port?.value) }
}

function fromHostAndPort(text: string): string {
  const { host, port } = parseHostPort(text)
  const family = ipFamily(host)
  return `/${family === 0 ? 'dns' : `ip${family}`}/${host}/tcp/${port}`
}
