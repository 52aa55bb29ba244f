/**
 * Reads and validates the resource `route`: which requests it matches, where it sends them, and how. A route for plain
 * TCP or UDP has `tcp:PORT` or `udp:PORT` as its host. Pure.
 *
 * An invalid route is left out of the configuration. A more general route would then serve its paths without its
 * password or its list of networks, so a protected route is replaced by a placeholder, which answers 503.
 */

import { isDeepStrictEqual } from 'node:util'
import {
  cacheSeconds,
  isStream,
  isUdp,
  matchProblem,
  matchText,
  parseTestRequest,
  ROUTE,
  type RouteDefinition,
  readDefinition,
  routeSettings,
  settingsConflict,
  withoutDefaults
} from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import * as z from 'zod'
import { accessLines } from './access.ts'
import { clustersProblem } from './clusters.ts'
import { type Directive, parseDirective } from './directive.ts'
import { tlsProblem } from './encryption.ts'
import { groupsProblem } from './groups.ts'
import { headerLines, hstsLines, ownHeaderProblem } from './headers.ts'
import { limitCheck } from './rate-limit.ts'
import { isProxied, parseTargetOf, type Target, targetsProblem } from './target.ts'

/** The settings of a route besides its host and path. They are the options of the commands. */
export const settings = z.strictObject(withoutDefaults(routeSettings))

/** A route with a field that this release does not know is not served: the field may restrict it. */
const KNOWN_FIELDS = { schema: ROUTE.schema.strict() }

export interface Route extends Readonly<Omit<RouteDefinition, 'directives'>> {
  readonly id: string
  readonly name: string
  readonly targets: readonly Target[]
  readonly directives: readonly Directive[]
}

/** @returns the route, or why it cannot be used */
export function readRoute({
  id,
  name,
  definition: raw
}: Pick<ResourceRow, 'id' | 'name' | 'definition'>): Route | string {
  const read = readDefinition(KNOWN_FIELDS, raw)
  if (typeof read === 'string') return read
  const { directives, ...rest } = read
  const problem = matchProblem(rest)
  if (problem !== null) return problem
  try {
    const targets = rest.to
      .map(text => parseTargetOf(text, rest))
      .map((target): Target => (isUdp(rest) && target.type === 'service' ? { ...target, udp: true } : target))
    const route = { ...rest, id, name, targets, directives: directives.map(parseDirective) }
    for (const read of [limitCheck, accessLines, headerLines, hstsLines]) read(route)
    return (
      tcpProblem(route) ??
      targetsProblem(targets) ??
      groupsProblem(route) ??
      protocolProblem(route) ??
      settingsConflict(route) ??
      settingsProblem(route) ??
      clustersProblem(route) ??
      ownHeaderProblem(route) ??
      route
    )
  } catch (error) {
    return (error as Error).message
  }
}

function protocolProblem({ protocol, targets, spread, sticky, requestHeaders }: Route): string | null {
  const hasInstances = targets.every(target => isProxied(target) && target.type !== 'bucket')
  if (spread === true && !hasInstances) return 'spread: expected a route to a service or to servers'
  if (spread === true && sticky !== 'none') return 'spread: clients cannot be moved while "sticky" is set'
  if ((requestHeaders ?? []).length > 0 && !targets.every(isProxied))
    return 'request-header: this route has no instance to receive the header'
  return protocol === 'grpc' && !hasInstances ? 'protocol: expected a route to a service or to servers' : null
}

/** @throws {SyntaxError} when the test is invalid */
function settingsProblem({ sticky, targets, test, cache, tls }: Route): string | null {
  if (targets[0]?.type === 'redirect' && (cache !== '' || sticky !== 'none'))
    return 'a redirect has no instances, so it takes neither "cache" nor "sticky"'
  if (cacheSeconds(cache) > 0 && !targets.every(isProxied)) return 'cache: files are already on every node'
  if (sticky !== 'none' && !targets.every(isProxied)) return 'sticky: files are the same on every node'
  const problem = tlsProblem({ tls, targets })
  if (problem !== null || test === '') return problem
  parseTestRequest(test)
  const isTestable = targets.every(({ type }) => type === 'service' || type === 'server')
  return isTestable ? null : 'test: expected a route to a service or to servers'
}

/** Match and targets as text, also of a definition that cannot be used. */
export function definitionText({ host, path, to }: ResourceRow['definition']): {
  readonly match: string
  readonly to: string
} {
  const match = matchText({ host: String(host), path: String(path ?? '/') })
  return { match, to: Array.isArray(to) ? to.join(', ').slice(0, 200) : '' }
}

/**
 * Whether requests can be copied for a shadow or a recording. That needs a route that passes plain HTTP to instances.
 */
export const canBeTapped = ({ host, targets, protocol }: Route): boolean =>
  !isStream({ host }) && protocol !== 'grpc' && targets.every(target => isProxied(target) && target.type !== 'bucket')

const DEFAULTS: Readonly<Record<string, unknown>> = ROUTE.schema.parse({ host: '*', to: [''] })
/** The fields that a TCP or UDP route may have. Any other field counts as one for HTTP. */
const FOR_TCP = [
  'id',
  'name',
  'host',
  'to',
  'targets',
  'sticky',
  'timeoutSeconds',
  'allow',
  'groups',
  'adminTargets',
  'inheritedTargets'
]

const isTcpServer = (target: Target): boolean => target.type === 'server' && target.tcp === true
const isService = (target: Target): boolean => target.type === 'service' && target.base === null

/** Why targets or options do not fit to what the route matches; null when they do. */
function tcpProblem(route: Route): string | null {
  if (!isStream(route)) return route.targets.some(isTcpServer) ? 'a tcp:// target needs a route such as tcp:5432' : null
  if (isUdp(route) && !route.targets.every(isService)) return 'a UDP route needs the target service:NAME without a path'
  if (!route.targets.every(target => isTcpServer(target) || isService(target)))
    return 'a TCP route needs the target service:NAME without a path, or tcp://HOST:PORT'
  if (route.sticky === 'cookie') return 'sticky: this route cannot read cookies; use "address"'
  const [field] =
    Object.entries(route).find(
      ([name, value]) => !FOR_TCP.includes(name) && !isDeepStrictEqual(value, DEFAULTS[name])
    ) ?? []
  return field === undefined
    ? null
    : `${field}: this option is for HTTP, but this route only forwards raw traffic; it supports --allow, --sticky, ` +
        '--weights and --response-timeout'
}

const PLACEHOLDER_TEXT = 'This address is not available at the moment.'

type Definition = Readonly<Record<string, unknown>>

/** Whether a route restricts who may use it. A field that this release does not know may be such a restriction. */
const isProtected = (definition: Definition): boolean =>
  Object.keys(definition).some(name => name === 'auth' || name === 'allow' || !(name in ROUTE.schema.shape)) ||
  /\bdeny\b/.test(String(definition['directives']))

/** @returns undefined for a row that is no valid route */
export function validRoute(row: Parameters<typeof readRoute>[0]): Route | undefined {
  const route = readRoute(row)
  return typeof route === 'string' ? undefined : route
}

/**
 * @returns the route that answers 503 in place of an invalid one; none if that is public, or its match cannot be read
 */
export function placeholderForInvalid(id: string, name: string, definition: Definition): readonly Route[] {
  if (!isProtected(definition)) return []
  const host = String(definition['host'])
  const path = String(definition['path'] ?? '/')
  const route = readRoute({ id, name, definition: { host, path, to: ['service:none'], maintenance: PLACEHOLDER_TEXT } })
  return typeof route === 'string' || isStream(route) ? [] : [route]
}

/** The same for a route that nginx refuses. */
export const placeholderForRefused = ({ id, name, targets: _targets, ...definition }: Route): readonly Route[] =>
  placeholderForInvalid(id, name, definition)
