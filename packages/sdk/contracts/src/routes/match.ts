/** Which requests a route matches, and the name and unique key that follow from it. Pure. */

export interface Match {
  /** A name, `*.` and a name for all below it, `*` for hosts without routes of their own, `tcp:PORT` or `udp:PORT`. */
  readonly host: string
  /** Segments, of which `*` is any one. It matches itself and all below it. */
  readonly path: string
}

const LABEL = '[a-z0-9_]([a-z0-9_-]{0,61}[a-z0-9_])?'
const HOST = new RegExp(`^(\\*|(\\*\\.)?${LABEL}(\\.${LABEL})*)$`)
const HOST_MAX = 253
/** Only characters without a meaning for nginx, in a path as nginx compares it: decoded. */
const PATH = /^\/$|^(\/(\*|[\p{L}\p{M}\p{N}._~@+-]+))+$/u
const PATH_MAX = 512

/** Whether a route is for a TCP or UDP port, and not for a host name. */
export const isStream = ({ host }: Pick<Match, 'host'>): boolean => /^(tcp|udp):/.test(host)
export const isUdp = ({ host }: Pick<Match, 'host'>): boolean => host.startsWith('udp:')

/** @returns null for a route of HTTP, and for what is no port */
export function streamPortOf({ host }: Pick<Match, 'host'>): number | null {
  const port = Number(/^(?:tcp|udp):([1-9]\d{0,4})$/.exec(host)?.[1])
  return port <= 65_535 ? port : null
}

/** Encode a host name as Punycode. A text that is no name stays as it is, and is refused later. */
const encodeHost = (name: string): string =>
  /[:@?#\\]/.test(name) || !URL.canParse(`http://${name}`) ? name : new URL(`http://${name}`).hostname

const isDots = (segment: string): boolean => segment === '.' || segment === '..'

/** Accept both `/über` and `/%C3%BCber`. Encoded ASCII characters stay encoded, and are refused later. */
function decodePath(path: string): string {
  try {
    return path.replace(/(%[89a-f][0-9a-f])+/gi, decodeURIComponent).normalize()
  } catch {
    return path
  }
}

/** Why a host or path cannot be matched; null when it can. */
export function matchProblem({ host, path }: Match): string | null {
  if (isStream({ host }))
    return streamPortOf({ host }) !== null && path === '/'
      ? null
      : 'expected tcp: or udp: and a port up to 65535, such as tcp:5432'
  if (host.length > HOST_MAX || !HOST.test(host))
    return `host "${host.slice(0, 80)}": expected a lower-case name such as shop.example.com, *.example.com or *`
  if (new TextEncoder().encode(path).length > PATH_MAX || !PATH.test(path) || path.split('/').some(isDots))
    return `path "${path.slice(0, 80)}": expected segments of letters, digits and ._~@+-, or *, such as /api/*/orders`
  return null
}

/**
 * Parse `shop.example.com/api` or `tcp:5432`. Names in other alphabets are encoded as browsers do.
 *
 * @throws {SyntaxError}
 */
export function parseMatch(text: string): Match {
  const given = text.trim().replace(/^https?:\/\//i, '')
  const slash = given.indexOf('/')
  const [name, path] = slash < 0 ? [given, '/'] : [given.slice(0, slash), given.slice(slash)]
  const [, wildcard = '', rest = ''] = /^(\*\.)?(.*)$/s.exec(name) ?? []
  const host =
    rest === '*' ? rest : isStream({ host: name }) ? name : `${wildcard}${encodeHost(rest)}`.replace(/\.$/, '')
  const match = { host, path: decodePath(path).replace(/(?<=.)\/$/, '') }
  const problem = matchProblem(match)
  if (problem !== null) throw new SyntaxError(problem)
  return match
}

export const matchText = ({ host, path }: Match): string => (isStream({ host }) ? host : `${host}${path}`)

/**
 * Sorts the more specific path first. At the first segment that differs, a literal wins over `*`, and `*` over no
 * segment.
 */
export function bySpecificity({ path: one }: Pick<Match, 'path'>, { path: other }: Pick<Match, 'path'>): number {
  const ones = one.split('/').slice(1)
  const others = other.split('/').slice(1)
  const rank = (segment = ''): number => (segment === '' ? 2 : segment === '*' ? 1 : 0)
  const index = ones.findIndex((segment, position) => segment !== others[position])
  if (index < 0) return ones.length - others.length === 0 ? 0 : 1
  return rank(ones[index]) - rank(others[index]) || (one < other ? -1 : 1)
}

/** How well a pattern matches the host of a request, higher is better; -1 when it does not. */
export function hostRank(pattern: string, host: string): number {
  if (pattern === '*') return 0
  if (pattern === host) return Number.POSITIVE_INFINITY
  return pattern.startsWith('*.') && host.endsWith(pattern.slice(1)) && host.length >= pattern.length
    ? pattern.length
    : -1
}

/** SHA-256 in hexadecimal digits. The caller provides it, because a pure package cannot import `node:crypto`. */
type Digest = (text: string) => string

const KEY_MAX = 190
/** The prefix of the unique keys of all routes. */
export const ROUTE_KEY_PREFIX = 'route-'
/** The unique key of host and path. Keys have no `*` and `~`: `*` is written as `+`, `+` as `++`, and `~` as `:`. */
export function routeKey(match: Match, digestOf: Digest): string {
  const text = matchText(match).replaceAll('+', '++').replaceAll('*', '+').replaceAll('~', ':')
  const isKey = text.length <= KEY_MAX && /^[!-~]*$/.test(text)
  return `${ROUTE_KEY_PREFIX}${isKey ? text : `sha256:${digestOf(text)}`}`
}

const NAME_MAX = 127
/** A name for a route: host and path, with `_` for slashes; and a digest if another route could have the same. */
export function routeName(match: Match, digestOf: Digest): string {
  if (isStream(match)) return match.host.replace(':', '-')
  const text = matchText(match).replace(/\/$/, '')
  const name = text
    .replace(/^\*\.?/, 'any.')
    .replace(/^_/, 'x')
    .replace(/[^A-Za-z0-9.-]+/g, '_')
    .replace(/\.$/, '')
  if (name.replaceAll('_', '/') === text && name.length <= NAME_MAX) return name
  return `${name.slice(0, 100)}-${digestOf(text).slice(0, 8)}`
}
