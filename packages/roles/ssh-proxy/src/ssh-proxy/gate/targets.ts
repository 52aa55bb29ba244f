/**
 * Decides which addresses the targets of a user permit. Pure.
 *
 * sshd compares targets only as text. So a pattern, which is a target for many hosts or for a range of ports, is passed
 * to sshd as `*`, and the guard (`guard.ts`) has each address checked here.
 *
 * Loopback, link-local and metadata addresses, and those of admin-only applications, are called closed: a wider range
 * that happens to contain them does not permit them.
 */
import {
  type AddressRange,
  type AdminNetwork,
  closedRangeOf,
  closedRanges,
  containsRange,
  parseRange,
  throughNat64
} from '@hivemind/contracts'

export interface Target {
  /** A name, an address or a range without brackets, or `*`. */
  readonly host: string
  /** A number, a range such as `8000-8099`, or `*`. */
  readonly port: string
}

const TARGET = /^(\*|[A-Za-z0-9_][A-Za-z0-9_.-]{0,252}|\[[0-9A-Fa-f:.]{2,45}\])(\/\d{1,3})?:(\*|\d{1,5}(?:-\d{1,5})?)$/

export function parseTarget(text: string): Target {
  const colon = text.lastIndexOf(':')
  const port = text.slice(colon + 1)
  return { host: text.slice(0, colon).replace(/[[\]]/g, ''), port: port.replace(/\b0+(?=\d)/g, '') }
}

const PORT_MAX = 65_535

function portsOf(port: string): readonly [first: number, last: number] {
  const [first = 0, last = first] = port === '*' ? [1, PORT_MAX] : port.split('-').map(Number)
  return [first, last]
}

export function isTarget(text: string): boolean {
  const [, , length, port = ''] = TARGET.exec(text) ?? []
  if (length !== undefined && parseRange(parseTarget(text).host)?.hasHostBits !== false) return false
  const [first, last] = portsOf(port)
  return first >= 1 && first <= last && last <= PORT_MAX
}

export const hasManyHosts = ({ host }: Target): boolean => host === '*' || host.includes('/')
const hasPortRange = ({ port }: Target): boolean => port.includes('-')
export const isPattern = (target: Target): boolean => hasManyHosts(target) || hasPortRange(target)

/** As `PermitOpen` of sshd_config(5) takes it. */
export function permitOpenOf(text: string): string {
  const target = parseTarget(text)
  return hasPortRange(target) ? '*:*' : text.includes('/') ? `*:${target.port}` : text
}

/** Whether a target has a port, or all of a range. */
export function hasPort(target: Target, port: string): boolean {
  const [first, last] = portsOf(target.port)
  const [from, to] = portsOf(port)
  return target.port === '*' || (first <= from && to <= last)
}

/** Whether sshd lets a user with these targets connect to any host on a port, and so leaves the decision to us. */
export const sshdPermitsAnyHost = (targets: readonly Target[], port: string): boolean =>
  targets.some(target => hasPortRange(target) || (hasManyHosts(target) && hasPort(target, port)))

/** A name cannot be denied: a client would use another one, or the address. */
export const isDeniable = (text: string): boolean =>
  isTarget(text) && (text.startsWith('*:') || parseRange(parseTarget(text).host) !== null)

/** Whether the setting `deny` covers a destination. Here `*` is every address, and IPv4 includes its NAT64 form. */
export const denies = (denied: readonly Target[], to: Target): boolean =>
  denied.some(target => {
    const { host } = target
    const ranges = host.includes(':') ? [host] : [host, throughNat64(host.includes('/') ? host : `${host}/32`)]
    return (
      hasPort(target, to.port) &&
      (host === '*' || ranges.some(range => containsRange(parseRange(range), parseRange(to.host))))
    )
  })

/** The machine itself, networks behind it, and the metadata services of providers (RFC 6890). */
const NOT_PUBLIC_IPV4 = [
  '0.0.0.0/8',
  '10.0.0.0/8',
  '100.64.0.0/10',
  '127.0.0.0/8',
  '168.63.129.16/32',
  '169.254.0.0/16',
  '172.16.0.0/12',
  '192.0.0.0/24',
  '192.168.0.0/16',
  '198.18.0.0/15',
  '224.0.0.0/3'
]
const NOT_PUBLIC: ReadonlyArray<AddressRange | null> = [
  ...NOT_PUBLIC_IPV4,
  ...NOT_PUBLIC_IPV4.map(throughNat64),
  '::/96',
  '64:ff9b:1::/48',
  '2002::/16',
  'fc00::/7',
  'fe80::/10',
  'fec0::/10',
  'ff00::/8'
].map(parseRange)

export function isPublicAddress(address: string): boolean {
  const range = parseRange(address)
  return range !== null && !NOT_PUBLIC.some(one => containsRange(one, range))
}

/**
 * Whether `*`, a range or an address among the targets permits an address, or all of a range. Names permit nothing
 * here: the caller resolves them. A closed address needs a target within its closed range: an admin who writes
 * `0.0.0.0/0` or `10.0.0.0/8` has not thought of it.
 *
 * @param own - the addresses of this machine: from inside, they bypass the firewall of a provider
 */
export function permits(
  targets: readonly Target[],
  { host, port }: Target,
  own: readonly string[],
  networks: readonly AdminNetwork[] = []
): boolean {
  const wanted = parseRange(host)
  const closed = closedRangeOf(host, networks)
  const isPublic =
    wanted !== null &&
    closed === undefined &&
    ![...NOT_PUBLIC, ...own.map(parseRange)].some(one => containsRange(one, wanted) || containsRange(wanted, one))
  const opens = (range: AddressRange | null): boolean =>
    containsRange(range, wanted) && (closed === undefined || containsRange(closed.range, range))
  return targets.some(
    target => hasPort(target, port) && (target.host === '*' ? isPublic : opens(parseRange(target.host)))
  )
}

/**
 * The targets that deserve a notice, because their range contains closed addresses that it does not open. There is no
 * notice if another target names such an address, since the admin then knows the rule.
 */
export function partlyClosed(texts: readonly string[], networks: readonly AdminNetwork[]): readonly string[] {
  const ranges = texts.map(text => parseRange(parseTarget(text).host))
  return texts.filter((_, index) => {
    const inside = closedRanges(networks).filter(({ range }) => containsRange(ranges[index] ?? null, range))
    return inside.length > 0 && !inside.some(({ range }) => ranges.some(named => containsRange(range, named)))
  })
}

/** The earlier targets that the present ones do not contain, as far as that is known without resolving names. */
export const lostTargets = (
  now: readonly Target[],
  earlier: readonly Target[],
  own: readonly string[],
  networks: readonly AdminNetwork[] = []
): Target[] =>
  earlier.filter(
    one =>
      !now.some(target => target.host === one.host && hasPort(target, one.port)) && !permits(now, one, own, networks)
  )
