/** Which requests a route matches: a host, and a pattern of the path. Pure. */
import { createHash } from 'node:crypto'
import { domainToASCII } from 'node:url'
import { isTcp, tcpPortOf } from '../tcp/route.ts'

export interface Match {
  /** A name, `*.` and a name for all below it, `*` for the hosts without routes of their own, or `tcp:PORT`. */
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

const isDots = (segment: string): boolean => segment === '.' || segment === '..'

/** As browsers show it, or as they send it: `/über` or `/%C3%BCber`. Signs of ASCII stay encoded, and are refused. */
function decodePath (path: string): string {
  try {
    return path.replace(/(%[89a-f][0-9a-f])+/gi, decodeURIComponent).normalize()
  } catch { return path }
}

/** Why a host or path cannot be matched; null when it can. */
export function matchProblem ({ host, path }: Match): string | null {
  if (isTcp({ host }))
    return tcpPortOf({ host }) !== null && path === '/'
      ? null
      : 'expected tcp: and a port up to 65535, such as tcp:5432'
  if (host.length > HOST_MAX || !HOST.test(host))
    return `host "${host.slice(0, 80)}": expected a name in small letters such as shop.example.com, *.example.com or *`
  if (Buffer.byteLength(path) > PATH_MAX || !PATH.test(path) || path.split('/').some(isDots))
    return `path "${path.slice(0, 80)}": expected segments of letters, digits and ._~@+-, or *, such as /api/*/orders`
  return null
}

/**
 * Parse `shop.example.com/api` or `tcp:5432`. Names in other alphabets are encoded as browsers do.
 *
 * @throws {SyntaxError}
 */
export function parseMatch (text: string): Match {
  const given = text.trim().replace(/^https?:\/\//i, '')
  const slash = given.indexOf('/')
  const [name, path] = slash < 0 ? [given, '/'] : [given.slice(0, slash), given.slice(slash)]
  const [, wildcard = '', rest = ''] = /^(\*\.)?(.*)$/s.exec(name) ?? []
  const host = rest === '*' ? rest : isTcp({ host: name }) ? name
    : `${wildcard}${domainToASCII(rest) || rest}`.replace(/\.$/, '')
  const match = { host, path: decodePath(path).replace(/(?<=.)\/$/, '') }
  const problem = matchProblem(match)
  if (problem !== null) throw new SyntaxError(problem)
  return match
}

export const matchText = ({ host, path }: Match): string => isTcp({ host }) ? host : `${host}${path}`

const digestOf = (text: string): string => createHash('sha256').update(text).digest('hex')

const KEY_MAX = 190
/** The family of the unique keys. */
export const KEY_PREFIX = 'route-'
/** The unique key of host and path. Keys have no `*` and `~`: `*` is written as `+`, `+` as `++`, and `~` as `:`. */
export function keyOf (match: Match): string {
  const text = matchText(match).replaceAll('+', '++').replaceAll('*', '+').replaceAll('~', ':')
  const isKey = text.length <= KEY_MAX && /^[!-~]*$/.test(text)
  return `${KEY_PREFIX}${isKey ? text : `sha256:${digestOf(text)}`}`
}

const NAME_MAX = 127
/** A name for a route: host and path, with `_` for slashes; and a digest if another route could have the same. */
export function nameFor (match: Match): string {
  if (isTcp(match)) return match.host.replace(':', '-')
  const text = matchText(match).replace(/\/$/, '')
  const name = text.replace(/^\*\.?/, 'any.').replace(/^_/, 'x').replace(/[^A-Za-z0-9.-]+/g, '_').replace(/\.$/, '')
  if (name.replaceAll('_', '/') === text && name.length <= NAME_MAX) return name
  return `${name.slice(0, 100)}-${digestOf(text).slice(0, 8)}`
}

/** A regular expression for what begins with a path, for nginx and for JavaScript; empty for `/`. */
export const prefixPattern = (path: string): string =>
  path === '/' ? '' : path.replaceAll(/[.+]/g, '\\$&').replaceAll('*', '[^/]+')

/**
 * Matches the path and all below it, also with line breaks, and captures what follows as the variable `$hive_rest` of
 * nginx.
 */
export const pathPattern = (path: string): string => `^${prefixPattern(path)}(?:/(?<hive_rest>[\\s\\S]*))?$`

/** The more specific path first: where two differ first, a text comes before `*`, and that before the end. */
export function bySpecificity ({ path: one }: Pick<Match, 'path'>, { path: other }: Pick<Match, 'path'>): number {
  const [ones, others] = [one.split('/').slice(1), other.split('/').slice(1)]
  const rank = (segment = ''): number => segment === '' ? 2 : segment === '*' ? 1 : 0
  const at = ones.findIndex((segment, at) => segment !== others[at])
  if (at < 0) return ones.length - others.length === 0 ? 0 : 1
  return rank(ones[at]) - rank(others[at]) || (one < other ? -1 : 1)
}

/** How well a pattern matches the host of a request, higher is better; -1 when it does not. */
function hostRank (pattern: string, host: string): number {
  if (pattern === '*') return 0
  if (pattern === host) return Number.POSITIVE_INFINITY
  return pattern.startsWith('*.') && host.endsWith(pattern.slice(1)) && host.length >= pattern.length
    ? pattern.length : -1
}

/** Whether any host can match both of two patterns. */
export const hostsOverlap = (one: string, other: string): boolean =>
  hostRank(one, other) >= 0 || hostRank(other, one) >= 0

/**
 * The route that nginx uses for a request: of those with the best matching host, the one with the most specific path.
 *
 * @param path - decoded, without a query
 */
export function findRoute<Route extends Match> (routes: readonly Route[], host: string, path: string): Route | null {
  const ranks = routes.map(route => hostRank(route.host, host))
  const best = ranks.reduce((one, other) => Math.max(one, other), -1)
  if (best < 0) return null
  return routes.filter((_, at) => ranks[at] === best).sort(bySpecificity)
    .find(route => new RegExp(pathPattern(route.path)).test(path)) ?? null
}
