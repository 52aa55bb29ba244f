/** The resource `route`: which requests it matches, where it sends them, and how. Pure. */

import {
  cacheSeconds,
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
import { clustersProblem } from '../clusters/settings.ts'
import { groupsProblem } from '../groups/membership.ts'
import { limitCheck } from '../limits/settings.ts'
import { tcpProblem } from '../tcp/route.ts'
import { tlsProblem } from '../tls/settings.ts'
import { accessLines } from './access.ts'
import { type Directive, parseDirective } from './directive.ts'
import { headerLines, hstsLines } from './headers.ts'
import { isProxied, parseTargetOf, type Target, targetsProblem } from './target.ts'

/** What a route may say besides its match, as options of commands. */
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
export function readRoute (
  { id, name, definition: raw }: Pick<ResourceRow, 'id' | 'name' | 'definition'>
): Route | string {
  const read = readDefinition(KNOWN_FIELDS, raw)
  if (typeof read === 'string') return read
  const { directives, ...rest } = read
  const problem = matchProblem(rest)
  if (problem !== null) return problem
  try {
    const targets = rest.to.map(text => parseTargetOf(text, rest))
      .map((target): Target => isUdp(rest) && target.type === 'service' ? { ...target, udp: true } : target)
    const route = { ...rest, id, name, targets, directives: directives.map(parseDirective) }
    for (const read of [limitCheck, accessLines, headerLines, hstsLines]) read(route)
    return tcpProblem(route) ?? targetsProblem(targets) ?? groupsProblem(route) ?? protocolProblem(route) ??
      settingsConflict(route) ?? settingsProblem(route) ?? clustersProblem(route) ?? route
  } catch (error) { return (error as Error).message }
}

function protocolProblem ({ protocol, targets, spread, sticky, requestHeaders }: Route): string | null {
  const hasInstances = targets.every(target => isProxied(target) && target.type !== 'bucket')
  if (spread === true && !hasInstances) return 'spread: expected a route to a service or to servers'
  if (spread === true && sticky !== 'none') return 'spread: clients cannot move while "sticky" binds them'
  if ((requestHeaders ?? []).length > 0 && !targets.every(isProxied)) return 'request-header: no instance would get it'
  return protocol === 'grpc' && !hasInstances ? 'protocol: expected a route to a service or to servers' : null
}

/** @throws {SyntaxError} when the test is invalid */
function settingsProblem ({ sticky, targets, test, cache, tls }: Route): string | null {
  if (targets[0]?.type === 'redirect' && (cache !== '' || sticky !== 'none'))
    return 'a redirect has no instances, so it takes neither "cache" nor "sticky"'
  if (cacheSeconds(cache) > 0 && !targets.every(isProxied)) return 'cache: files are on every node already'
  if (sticky !== 'none' && !targets.every(isProxied)) return 'sticky: files are the same on every node'
  const problem = tlsProblem({ tls, targets })
  if (problem !== null || test === '') return problem
  parseTestRequest(test)
  const isTestable = targets.every(({ type }) => type === 'service' || type === 'server')
  return isTestable ? null : 'test: expected a route to a service or to servers'
}

/** Match and targets as text, also of a definition that cannot be used. */
export function definitionText (
  { host, path, to }: ResourceRow['definition']
): { readonly match: string, readonly to: string } {
  const match = matchText({ host: String(host), path: String(path ?? '/') })
  return { match, to: Array.isArray(to) ? to.join(', ').slice(0, 200) : '' }
}
