/**
 * Renders the `location` blocks of a route in `nginx.conf`: the directives for its target and options, and the calls
 * into Lua for each phase of a request. A location for gRPC is rendered as for HTTP, and then translated. Pure.
 */
import { cacheSeconds } from '@hivemind/contracts'
import { accessLines, loginMemory, loginPacing } from '../routes/access.ts'
import { buffersBodies, type Directive, directiveText, type Line } from '../routes/directive.ts'
import { encryptionOf, hasCertificate, secureConnection } from '../routes/encryption.ts'
import { canHold } from '../routes/groups.ts'
import { ANSWER_HEADERS, errorHeaders, errorLocation, errorPage, headerLines, hstsLines } from '../routes/headers.ts'
import { depthOf, pathPattern, prefixPattern } from '../routes/match.ts'
import { limitCheck } from '../routes/rate-limit.ts'
import { canBeTapped, type Route } from '../routes/route.ts'
import { type BucketTarget, hostHeader, isProxied, type ProxiedTarget, type RedirectTarget } from '../routes/target.ts'
import type { View } from '../view.ts'
import { cacheCheck, cacheDirectives, cacheFilter, fallbackCall, staleLocation } from './cache-lines.ts'
import {
  clusterChoice,
  exchangeLines,
  namedLocations,
  recoveryCall,
  refusalLines,
  visitorCheck
} from './cluster-lines.ts'
import { REQUEST_HEADERS } from './forwarding.ts'
import { prefixFilter, prefixLines, targetVariable } from './prefix-lines.ts'
import { bufferLines, entryLine, STREAMING_SECONDS, upstreamOf } from './upstreams.ts'

/**
 * The locations of a route. A path matches whole segments: `/api` and all below it, but not `/apis`. nginx finds plain
 * paths quickly in a tree. If any route of the host has a `*`, all become regular expressions, which are tried in
 * order.
 *
 * @param first - constant lines that each location begins with
 * @param keepsBodies - whether taps can capture the bodies of requests and answers
 */
export function locationsOf(route: Route, usesPatterns: boolean, first = '', keepsBodies = true): string {
  const { path } = route
  const locationFor = (where: string, rest: string): string => location(where, route, rest, first, keepsBodies)
  if (path === '/') return locationFor('/', '/')
  if (usesPatterns) return locationFor(`~ "${pathPattern(path)}"`, '/$hive_rest')
  return locationFor(`= ${path}`, '') + locationFor(`^~ ${path}/`, '/')
}

/** The locations by which requests of a route go to other clusters, and come back. */
export const clusterLocationsOf = (route: Route): string =>
  route.clusters === undefined
    ? ''
    : namedLocations(route, ownLines(route, '/', false))
        .map(([name, lines]) => locationText(name, lines))
        .join('')

/** The location by which a route with a cache answers in an outage. */
export function staleLocationOf(route: Route): string {
  const isCached = cacheSeconds(route.cache) > 0 && route.maintenance === '' && route.targets.every(isProxied)
  return isCached ? locationText(...staleLocation(route, ownLines(route, '/', false))) : ''
}

/** The locations that answer errors. Routes with the same headers share one. @param routes - those of a host */
export function errorLocationsOf(routes: readonly Route[]): string {
  const remedies = recoveryCall(routes) + fallbackCall(routes)
  const answer = `content_by_lua_block { ${remedies}require('error_page').answer() }`
  const byName = new Map([[], ...routes.map(errorHeaders)].map(headers => [errorLocation(headers), headers]))
  return [...byName].map(([name, headers]) => locationText(name, withCustom([[answer], headers]))).join('')
}

function ownLines(route: Route, rest: string, keepsBodies: boolean): readonly Line[] {
  const gzip: Directive[] = route.compress === true ? [['gzip', 'on']] : []
  const target = [...accessLines(route), ...gzip, ...targetLines(route, rest, keepsBodies)]
  // The first page for a status counts, so ours follows those of custom directives.
  return [...withCustom([target, headerLines(route), route.directives]), errorPage(errorHeaders(route))]
}

/** @param rest - for a route to files: what is appended to the directory */
function location(where: string, route: Route, rest: string, first: string, keepsBodies: boolean): string {
  const all = ownLines(route, rest, keepsBodies)
  return locationText(
    where,
    [
      ...refusalLines(route),
      ['set', '$hive_route', route.name],
      ...hstsLines(route),
      ...checks(route),
      ...exchangeLines(route),
      ...afterAccess(route),
      ...(route.protocol === 'grpc' ? forGrpc(all) : all)
    ],
    first
  )
}

function locationText(where: string, lines: readonly Line[], first = ''): string {
  const text = lines.map(line => `      ${typeof line === 'string' ? line : directiveText(line)}\n`).join('')
  return `    location ${where} {\n${first}${text}    }\n`
}

function targetLines(route: Route, rest: string, keepsBodies: boolean): readonly Line[] {
  const [target] = route.targets
  if (route.maintenance !== '') return maintenance(route)
  if (target?.type === 'files') return files(`${target.directory}${rest}`)
  if (target?.type === 'redirect') return redirect(route, target)
  const tapped = keepsBodies && canBeTapped(route) ? [bodyLine(route)] : []
  return [entryLine(route), ...tapped, ...proxied(route, route.targets.filter(isProxied))]
}

/**
 * What Lua does before a request is handled, after all directives that rewrite it.
 *
 * @param tap - a further call for tapped requests
 */
function checkCalls(route: Route, tap = ''): string {
  const visitor = visitorCheck(route)
  const limit = limitCheck(route, visitor && 'client')
  return [visitor, limit, cacheCheck(route), bucketCheck(route), tap, loginPacing(route)]
    .filter(call => call !== '')
    .join(' ')
}

const checks = (route: Route): readonly Line[] =>
  checkCalls(route) === '' ? [] : [`rewrite_by_lua_block { ${checkCalls(route)} }`]

/** The Lua calls after the checks of networks and passwords. Another cluster is tried before a request is held. */
function afterAccess(route: Route): readonly Line[] {
  const calls = [loginMemory(route), clusterChoice(route), holdCheck(route)].filter(call => call !== '').join(' ')
  return calls === '' ? [] : [`access_by_lua_block { ${calls} }`]
}

const INTERIM_FILTER = "if ngx.status < 200 then require('interim').notice(require('proxy').request()) end"

/** What Lua does with the head of an answer. A location can have only one such block. */
function filters(route: Route): readonly Line[] {
  const lasts = route.spread === true || route.streaming
  const calls = [
    INTERIM_FILTER,
    prefixFilter(route),
    lasts ? "require('proxy').note_head()" : '',
    cacheFilter(route),
    route.sticky === 'cookie' ? "require('sticky').set_cookie()" : ''
  ]
    .filter(call => call !== '')
    .join(' ')
  return [`header_filter_by_lua_block { ${calls} }`]
}

/** The Lua call that signs a request to a bucket. With a cache, nginx turns HEAD into GET, so GET must be signed. */
const bucketCheck = ({ targets: [target], cache }: Route): string =>
  target?.type !== 'bucket'
    ? ''
    : `require('bucket').prepare('${hostHeader(target)}'${cacheSeconds(cache) === 0 ? '' : ", 'GET'"})`

/** nginx would expand variables in the text of the maintenance page, so the text is passed as base64. */
const maintenance = ({ maintenance }: Route): readonly Line[] => [
  ['set', '$hive_maintenance', Buffer.from(maintenance).toString('base64')],
  "content_by_lua_block { require('error_page').maintenance() }"
]

const files = (path: string): readonly Line[] => [
  ['alias', path],
  ['index', 'index.html'],
  'if ($uri ~ "/\\.(?!well-known/)") { return 404; }' // Such as .git and .env.
]

function redirect(route: Route, { status, origin, base }: RedirectTarget): readonly Line[] {
  const replaced = base === null ? '' : `, '${base}', ${depthOf(route)}`
  return [`content_by_lua_block { require('redirect').answer(${status}, '${origin}'${replaced}) }`]
}

function proxied(route: Route, targets: readonly ProxiedTarget[]): readonly Line[] {
  const { streaming, timeoutSeconds, bodyMiB } = route
  const seconds = `${streaming ? STREAMING_SECONDS : timeoutSeconds}s`
  const tls = encryptionOf(route)
  const [target] = targets
  const named = target?.type === 'bucket' || hasCertificate(target) ? target : null
  return [
    ...filters(route),
    ...cacheDirectives(route),
    ...bufferLines(route),
    ['client_max_body_size', `${bodyMiB}m`],
    ['proxy_read_timeout', seconds],
    ['proxy_send_timeout', seconds],
    ...(route.protocol === 'grpc' ? [['client_body_timeout', seconds] as const] : []),
    ...(streaming ? STREAMING : []),
    ...(tls === null ? [] : secureConnection(tls)),
    ...(named === null ? [] : [['proxy_set_header', 'Host', hostHeader(named)] as const]),
    ...(target?.type === 'bucket' ? bucket(route, target) : prefixLines(route)),
    [
      'proxy_pass',
      `${tls === null ? 'http' : 'https'}://${upstreamOf(route)}${
        target?.type === 'bucket' ? '$hive_object' : targetVariable(route)
      }`
    ]
  ]
}

const STREAMING: readonly Directive[] = [
  ['proxy_buffering', 'off'],
  ['proxy_request_buffering', 'off']
]

/** The lines for a bucket. Only reads are allowed, and the credentials of clients are never passed on. */
function bucket({ path }: Route, target: BucketTarget): readonly Line[] {
  const from = prefixPattern(path)
  const to = target.base.replace(/\/$/, '')
  return [
    'if ($request_method !~ "^(GET|HEAD)$") { return 405; }',
    ['rewrite', `^${from}/?$`, `${to}/index.html`, 'break'],
    ['rewrite', `^${from}/([\\s\\S]*)/$`, `${to}/$1/index.html`, 'break'],
    ['rewrite', `^${from}/([\\s\\S]*)$`, `${to}/$1`, 'break'],
    ...['', '_time', '_digest', '_signature'].map(part => ['set', `$hive_object${part}`, ''] as const),
    // Some stores take the forwarded host for the one that was signed.
    ...['Cookie', 'X-Forwarded-Host', 'X-Forwarded-Proto', 'X-Forwarded-For', 'X-Real-IP'].map(
      name => ['proxy_set_header', name, ''] as const
    ),
    ['proxy_set_header', 'Authorization', '$hive_object_signature'],
    ['proxy_set_header', 'X-Amz-Date', '$hive_object_time'],
    ['proxy_set_header', 'X-Amz-Content-Sha256', '$hive_object_digest'],
    ['proxy_hide_header', 'Set-Cookie'],
    ['proxy_hide_header', 'x-amz-request-id'],
    ['proxy_hide_header', 'x-amz-id-2']
  ]
}

const HEADERS: ReadonlySet<string> = new Set(['proxy_set_header', 'add_header', 'proxy_hide_header'])
/** These directives may occur several times, so a later one does not replace an earlier one. */
const REPEATED: ReadonlySet<string> = new Set(['set', 'rewrite'])

/** What a directive sets. Two directives with the same subject replace each other. */
const subjectOf = ([name, first = '']: Directive): string =>
  HEADERS.has(name) ? `${name} ${first.toLowerCase()}` : REPEATED.has(name) ? '' : name

/**
 * Merge layers of lines: a directive replaces those of earlier layers with the same subject. A location that sets any
 * header inherits no others, so the common headers are then repeated as the first layer.
 *
 * @param layers - those of the target, those of options, and custom ones
 */
function withCustom(layers: ReadonlyArray<readonly Line[]>): readonly Line[] {
  const sets = (name: string): boolean => layers.flat().some(line => typeof line !== 'string' && line[0] === name)
  const inherited = [
    ...(sets('proxy_set_header') ? REQUEST_HEADERS : []),
    ...(sets('add_header') ? ANSWER_HEADERS : [])
  ]
  const isReplaced = (line: Line, later: readonly Line[]): boolean =>
    typeof line !== 'string' &&
    subjectOf(line) !== '' &&
    later.some(one => typeof one !== 'string' && subjectOf(one) === subjectOf(line))
  return [inherited, ...layers].flatMap((layer, index) => {
    const later = layers.slice(index).flat()
    return layer.filter(line => !isReplaced(line, later))
  })
}

/** Clients, and proxies in front of the balancers, rarely wait longer. */
const HOLD_SECONDS_MAX = 60

/**
 * The Lua call that lets requests wait while the instances of a route are being replaced (`lua/hold.lua`). It is there
 * whether or not `hold` is set, so that a hold begins and ends without a reload.
 */
function holdCheck(route: Route): string {
  if (!canHold(route)) return ''
  const seconds = Math.min(route.timeoutSeconds, HOLD_SECONDS_MAX)
  const call = `require('hold').admit(require('proxy').request(), ${seconds}, ${buffersBodies(route)})`
  return route.cache === '' ? call : `if not require('cache').has_answer() then ${call} end`
}

/** The `if` of `bodyLine` takes as long to load as a location, so all routes get it only up to this number. */
const PREPARED_ROUTES_MAX = 200

/**
 * The routes whose taps can capture answers and large request bodies. Usually all can, so a shadow starts without a
 * reload. Among very many routes, only those with an isolated shadow can, because it does not work without bodies.
 *
 * @returns their names; undefined for all
 */
export const routesWithBodies = ({ routes, shadows }: Pick<View, 'routes' | 'shadows'>): string[] | undefined =>
  routes.length <= PREPARED_ROUTES_MAX
    ? undefined
    : shadows.flatMap(({ definition: { route, isolated, report } }) =>
        isolated && report === undefined ? [route] : []
      )

/**
 * The line that captures bodies for taps. A filter costs time for every answer of its location. An `if` is a location
 * of its own, which only tapped requests enter, and which inherits all but the `rewrite_by_lua` that it replaces.
 */
const bodyLine = (route: Route): string =>
  `if ($hive_tapped) { rewrite_by_lua_block { ${checkCalls(route, "require('taps').keep_request_body()")} }
        body_filter_by_lua_block { require('taps').keep_answer_body(require('proxy').request()) } }`

/** Directives `proxy_*` that also exist as `grpc_*`. The others have no effect there. */
const SHARED_WITH_GRPC =
  /^proxy_(set_header|(hide|pass)_header|(connect|read|send)_timeout|next_upstream|ssl_|buffer_size$)/

/** HTTP/2 forbids the headers `Connection` and `Upgrade`. */
const isConnectionHeader = ([name, header = '']: Directive): boolean =>
  name === 'proxy_set_header' && /^(connection|upgrade)$/i.test(header)

/**
 * Translate the lines of a location for HTTP into those of nginx's module for gRPC.
 *
 * @param lines - of the same location for HTTP
 */
function forGrpc(lines: readonly Line[]): readonly Line[] {
  const hasHeaders = lines.some(line => typeof line !== 'string' && line[0] === 'proxy_set_header')
  return [...(hasHeaders ? [] : REQUEST_HEADERS), ...lines].flatMap((line): Line[] => {
    if (typeof line === 'string') return [line]
    const [name, ...values] = line
    if (name === 'proxy_pass') return [['grpc_pass', ...values.map(url => url.replace(/^http/, 'grpc'))]]
    if (isConnectionHeader(line)) return []
    return [SHARED_WITH_GRPC.test(name) ? [name.replace('proxy', 'grpc'), ...values] : line]
  })
}
