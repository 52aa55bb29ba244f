/** Who may use a route: clients from some networks, and those with a password. Pure. */
import { APPLICATION_USERS_PREFIX, bySpecificity, expectNetworks, type RouteDefinition } from '@hivemind/contracts'
import { FILES } from '../files.ts'
import type { Directive } from './directive.ts'
import { depthOf, prefixPattern } from './match.ts'

/** The role may read secrets that begin with its name, and the users of applications. */
const SECRET = new RegExp(`^(nginx\\.|${APPLICATION_USERS_PREFIX.replace('.', '\\.')})[a-z0-9][a-z0-9._-]*$`)

type Access = Pick<RouteDefinition, 'allow' | 'auth'> & { readonly directives: readonly Directive[] }

/** @throws {SyntaxError} */
export const accessLines = (route: Access): readonly Directive[] => [...networkLines(route), ...authLines(route)]

function networkLines({ allow = [], directives }: Access): readonly Directive[] {
  if (allow.length === 0) return []
  expectNetworks(allow)
  // nginx obeys `return` before it looks at the client.
  const [other] = directives.find(([name]) => ['allow', 'deny', 'return'].includes(name)) ?? []
  if (other !== undefined)
    throw new SyntaxError(`allow: the "${other}" directive would override it; remove the directive`)
  return [...allow.map((one): Directive => ['allow', one]), ['deny', 'all']]
}

function authLines({ auth = '', directives }: Access): readonly Directive[] {
  if (auth === '') return []
  if (!SECRET.test(auth))
    throw new SyntaxError(
      `auth "${auth}": expected the name of a secret that begins with "nginx.", such as nginx.staff`
    )
  if (directives.some(([name]) => name === 'return'))
    throw new SyntaxError('auth: the "return" directive would override it; remove the directive')
  // Lua turns the realm off for a login that it remembers. Each location resets it, as a request may pass several.
  return [
    ['set', '$hive_realm', 'Restricted'],
    ['auth_basic', '$hive_realm'],
    ['auth_basic_user_file', userFile(auth)]
  ]
}

const userFile = (auth: string): string => `${FILES.users}/${auth}`

/** With `satisfy any`, Lua cannot tell whether the password was right, and its mere call would admit the request. */
const needsAllChecks = ({ directives }: Access): boolean => !directives.some(([name]) => name === 'satisfy')

/** The Lua call that limits the time spent on passwords; empty for a route without `auth`. */
export function loginPacing(route: Access): string {
  if (!route.auth) return ''
  const file = needsAllChecks(route) ? `, '${userFile(route.auth)}'` : ''
  return `require('logins').pace('${route.auth}'${file})`
}

/** The Lua call that remembers an accepted login; empty for a route that cannot. */
export const loginMemory = (route: Access): string =>
  route.auth && needsAllChecks(route) ? `require('logins').remember('${userFile(route.auth)}')` : ''

const isProtected = (route: Access): boolean => accessLines(route).length > 0

/** URL parsers take a backslash for a slash, and servlet containers drop what follows a semicolon. */
const DOT_SEGMENT = String.raw`^[^?]*([/\x5c]|%2f|%5c)(\.|%2e){2}([/\x5c;?#]|%2f|%5c|%3b|$)`

/**
 * Lines that refuse `..` on a host with a protected route. nginx routes `/admin/..%2fx` as `/x`, and so asks for no
 * password, but an application may still take it for a path below `/admin`.
 *
 * @param routes - those of its host
 */
export const dotSegmentLines = (routes: readonly Access[]): string =>
  routes.length > 1 && routes.some(isProtected) ? `    if ($request_uri ~* "${DOT_SEGMENT}") { return 400; }\n` : ''

/** A segment with an encoded slash, which nginx counts as two, or an empty one or a dot, which it does not count. */
const AMBIGUOUS_SEGMENT = String.raw`/([^/?]*%2f|(\.|%2e)?/)`

/** What may stand for a slash: also a backslash, a segment that is a dot, and the parameters of a segment. */
const ANY_SEPARATOR = String.raw`(;[^/]*+)?+([/\x5c](\.(?=[/\x5c;]))?+(;[^/]*+)?+)++`

/** Matches what an application may take for this path, or for one below it. Use it without regard to case. */
function lookAlikePattern(path: string): string {
  const segments = path.split('/').slice(1)
  const patterns = segments.map(one => (one === '*' ? String.raw`[^/\x5c;]++` : prefixPattern(one)))
  // `(?1)` repeats the separator, so that the longest path stays within the 4 KiB that nginx allows for a word.
  return String.raw`^(${ANY_SEPARATOR})${patterns.join('(?1)')}([/\x5c;]|$)`
}

/** Whether the first path is more specific, and takes some requests away from the second. */
function overrides(one: Pick<RouteDefinition, 'path'>, other: Pick<RouteDefinition, 'path'>): boolean {
  const ones = one.path.split('/')
  const overlaps = (segment: string, index: number): boolean =>
    ['', '*', ones[index] ?? segment].includes(segment) || ones[index] === '*'
  return bySpecificity(one, other) < 0 && other.path.split('/').every(overlaps)
}

/** URL parsers take the `x` of `//x/admin` for a host, and servlet containers drop all of `;x%2Fy`. */
const HIDDEN_SEGMENT = String.raw`^/([/\x5c]|([^?]*/)?[^/?;]*+;[^/?]*%2f)`

/**
 * Lines for the locations of a route, which refuse a request that an application could take for one of a protected
 * route: `/open%2Fx` is not below `/open`, and `a%2Fb` is one segment where a protected path has a `*`. Later segments
 * choose no route, so they pass. Express reads `/ADMIN` as `/admin`, and Tomcat does so with `/admin;x`.
 *
 * @param routes - those of its host
 */
export function ambiguousPathLines<Route extends Access & Pick<RouteDefinition, 'path'>>(
  routes: readonly Route[]
): (route: Route) => string {
  const guarded = routes.filter(isProtected)
  return route => {
    const others = guarded.filter(other => other !== route)
    const depth = Math.max(0, ...others.flatMap(({ path }) => [depthOf(route), path.split('/').lastIndexOf('*')]))
    const above = others.filter(other => overrides(other, route))
    const conditions = [
      ...(depth === 0 ? [] : [`$request_uri ~* "^(/[^/?]*){0,${depth - 1}}${AMBIGUOUS_SEGMENT}"`]),
      ...(above.length === 0 ? [] : [`$request_uri ~* "${HIDDEN_SEGMENT}"`]),
      ...above.map(({ path }) => `$uri ~* "${lookAlikePattern(path)}"`)
    ]
    return conditions.map(condition => `      if (${condition}) { return 400; }\n`).join('')
  }
}
