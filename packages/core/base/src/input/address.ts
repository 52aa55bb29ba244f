/**
 * Parses network addresses as people write them: `10.0.0.5:7400`, `[::1]:7400`, `db.example.org:7400`.
 *
 * Pure. All functions throw a SyntaxError whose message completes "it must be". Where a text has two readings, the
 * message names both.
 */

/** Where something listens, or can be reached. An IPv6 address has no brackets here. */
export interface HostPort {
  readonly host: string
  readonly port: number
}

const IPV4 = /^(?:(?:25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)(?:\.(?!$)|$)){4}$/
/** What `URL` then checks. An interface may follow a link-local address (RFC 4007 11). */
const IPV6 = /^([0-9a-f:.]{2,45})(%[\w.-]{1,32})?$/i
const HOST_BYTES_MAX = 253
const HOST_LABEL = /^[\w-]{1,63}$/

/** @returns 4 or 6; 0 for a text that is no IP address */
export function ipFamily(text: string): 0 | 4 | 6 {
  if (IPV4.test(text)) return 4
  const [, address] = IPV6.exec(text) ?? []
  return address !== undefined && URL.canParse(`http://[${address}]`) ? 6 : 0
}

/** One spelling for each IP address. A socket for both families reports IPv4 as `::ffff:10.0.0.1`, which is undone. */
export function canonicalIp(address: string): string {
  if (ipFamily(address) !== 6) return address
  const [before = [], after = []] = new URL(`http://[${address.replace(/%.*/, '')}]`).hostname
    .slice(1, -1)
    .split('::')
    .map(part => (part === '' ? [] : part.split(':')))
  const groups = [...before, ...Array<string>(8 - before.length - after.length).fill('0'), ...after]
  if (groups.slice(0, 6).join(':') !== '0:0:0:0:0:ffff') return groups.join(':')
  return groups
    .slice(6)
    .map(group => Number.parseInt(group, 16))
    .flatMap(bits => [bits >> 8, bits & 0xff])
    .join('.')
}

/** What limits on clients count by: the IPv4 address, or the /64 of IPv6, since one host has all of that. */
export function sourceOf(address: string): string {
  const canonical = canonicalIp(address)
  return canonical.includes(':') ? `${canonical.split(':', 4).join(':')}::/64` : canonical
}

/** `host:port`, with brackets around an IPv6 address. */
export const withPort = (host: string, port: number | string): string =>
  host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`

/**
 * Parse `host:port`.
 *
 * @param defaultPort - for an address without a port; null when it needs one
 */
export function parseHostPort(text: string, defaultPort: number | null = null): HostPort {
  const given = text.trim()
  const [, bracketed, afterBracket] = /^\[([^\]]*)\](?::(.*))?$/.exec(given) ?? []
  if (bracketed !== undefined) {
    if (ipFamily(bracketed) !== 6) throw found('an IPv6 address in the brackets', bracketed)
    return { host: bracketed, port: portOf(given, afterBracket, defaultPort) }
  }
  if (ipFamily(given) === 6) return { host: given, port: barePort(given, defaultPort) }
  const colon = given.lastIndexOf(':')
  const host = colon < 0 ? given : given.slice(0, colon)
  checkHost(host, given)
  return { host, port: portOf(given, colon < 0 ? undefined : given.slice(colon + 1), defaultPort) }
}

const MULTIADDR = /^\/(?:ip4|ip6|dns)\/([^/]+)\/tcp\/(\d+)(?:\/p2p\/\w+)?$/

/** Parse the address of a node: `host:port`, or a multiaddr of libp2p such as `/ip4/10.0.0.5/tcp/7400`. */
export function parsePeerAddress(text: string, defaultPort: number | null = null): HostPort {
  const [, host, port] = MULTIADDR.exec(text.trim()) ?? []
  return host === undefined ? parseHostPort(text, defaultPort) : { host: parseHost(host), port: parsePort(port ?? '') }
}

/** Parse an IP address, or a host name. */
export function parseHost(text: string): string {
  const given = text.trim()
  const host = /^\[(.*)\]$/.exec(given)?.[1] ?? given
  if (ipFamily(host) === 0) checkHost(host, given)
  return host
}

/** Parse a port. @param least - 0 where the system may choose one */
export function parsePort(text: string, least: 0 | 1 = 0): number {
  const port = /^\d{1,5}$/.test(text.trim()) ? Number(text) : -1
  if (port >= least && port <= 65_535) return port
  throw found(`a port from ${least} to 65535`, text)
}

function portOf(given: string, text: string | undefined, defaultPort: number | null): number {
  if (text !== undefined) return parsePort(text)
  if (defaultPort !== null) return defaultPort
  throw new SyntaxError(`host:port, such as 10.0.0.5:7400; found "${shown(given)}" without a port`)
}

/** The port for an IPv6 address without brackets, whose last group may be meant as its port. */
function barePort(given: string, defaultPort: number | null): number {
  const [, before = '', last = ''] = /^(.*[^:]):(\d+)$/.exec(given) ?? []
  const hasTwoReadings = ipFamily(before) === 6
  if (defaultPort !== null && !(hasTwoReadings && last === String(defaultPort))) return defaultPort
  const whole = `[${given}]:${defaultPort ?? 'PORT'}`
  throw new SyntaxError(
    hasTwoReadings
      ? `an IPv6 address in brackets: "${given}" may be [${before}]:${last} or ${whole}`
      : `an IPv6 address in brackets with a port, such as ${whole}`
  )
}

/** A host name (RFC 1123 2.1), also with underscores, as containers have them. */
function checkHost(host: string, given: string): void {
  const scheme = /^[a-z][a-z0-9+.-]*:\/\//i.exec(given)?.[0]
  if (scheme !== undefined) throw new SyntaxError(`host:port without "${scheme}"; found "${shown(given)}"`)
  const labels = host.replace(/\.$/, '').split('.')
  if (host.length > HOST_BYTES_MAX || !labels.every(label => HOST_LABEL.test(label)))
    throw found('host:port, such as 10.0.0.5:7400 or [::1]:7400', given)
  // Such a text is never a name (URL Standard, "ends in a number"); C libraries read 010 as 8.
  if (/^(?:\d+|0x[0-9a-f]*)$/i.test(labels.at(-1) ?? '') && ipFamily(host) === 0)
    throw found('an IPv4 address of four numbers from 0 to 255, without leading zeros', host)
}

const found = (expected: string, text: string): SyntaxError => new SyntaxError(`${expected}; found "${shown(text)}"`)
const shown = (text: string): string => (text.length > 80 ? `${text.slice(0, 80)}...` : text)
