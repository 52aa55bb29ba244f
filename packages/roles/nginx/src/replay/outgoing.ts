/** Which recorded requests belong to a route, and in what form they are sent to it. Pure. */
import { posix } from 'node:path'
import { isStream, type RecordedRequest, SAFE_METHODS } from '@hivemind/contracts'
import { testHeaders } from '../instances/test-request.ts'
import type { Instance } from '../routes/instance.ts'
import { findRoute, hostsOverlap } from '../routes/match.ts'
import type { Route } from '../routes/route.ts'
import type { Outgoing } from './load-generator.ts'

/** These headers describe the original connection, or were added by a balancer, so they are not replayed. */
const NOT_REPEATED = new RegExp(
  '^(host|connection|keep-alive|proxy-.*|te|trailer|transfer-encoding|upgrade|expect|' +
    'content-length|cdn-loop|forwarded|x-forwarded-.*|x-real-ip|x-request-id|x-hivemind-(cluster|shadow))$'
)
/** Frameworks let these headers turn any request into a write. */
const OTHER_METHOD = /^x[-_](http[-_]method([-_]override)?|method[-_]override)$/i
/**
 * Requests that were denied are skipped. Anybody can get a request into a log, and a load test would send it again with
 * its own address and credentials.
 */
const DENIED = [401, 403]
const DOT_SEGMENT = /^[^?]*(\/|%2f)(\.|%2e){2}(\/|%2f|[?#]|$)/i
/** Only the route for `*` matches this host. */
const ANY_HOST = 'replay.invalid'

/** Why a route takes no load test; null when it does. */
export const loadTestProblem = (route: Route): string | null =>
  isStream(route) || route.protocol === 'grpc'
    ? `route ${route.name} is not a plain HTTP route`
    : route.maintenance !== ''
      ? `route ${route.name} is in maintenance`
      : null

/** Decode and normalise a path, as nginx does before it chooses a location. */
function normalPath(path: string): string {
  const bytes = path
    .replace(/[?#].*/s, '')
    .replace(/%([\da-f]{2})/gi, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)))
  return posix.normalize(Buffer.from(bytes, 'latin1').toString())
}

export class RouteRequests {
  readonly #route: Route
  /** All routes that may get a request for the host of this route. */
  readonly #rivals: readonly Route[]
  readonly #allMethods: boolean
  /** The host for recorded requests that name no host, or that of another site. */
  readonly host: string

  constructor(route: Route, all: readonly Route[], allMethods: boolean) {
    this.#route = route
    this.#rivals = all.filter(one => !isStream(one) && hostsOverlap(one.host, route.host))
    this.#allMethods = allMethods
    this.host = route.host === '*' ? ANY_HOST : route.host.replace('*', 'replay')
  }

  /** @returns what the balancer gets, or why it is left out */
  toBalancer(request: RecordedRequest): Outgoing | string {
    const { method, host: recorded, path, headers = {}, body, lacksBody, status = 0 } = request
    // Node sends the method in capitals.
    const name = method.toUpperCase()
    const isSafe = SAFE_METHODS.includes(name) && !Object.keys(headers).some(one => OTHER_METHOD.test(one))
    if (name === 'CONNECT' || (!this.#allMethods && !isSafe)) return 'changes data'
    if (DENIED.includes(status)) return 'was denied'
    if (lacksBody === true) return 'body not recorded'
    const isOwn = (host: string): boolean => findRoute(this.#rivals, host, normalPath(path))?.id === this.#route.id
    const host = [recorded?.toLowerCase() ?? '', this.host].find(one => /^[\w.-]*[\w-]$/.test(one) && isOwn(one))
    if (host === undefined) return 'other route'
    const repeated = Object.entries(headers)
      .map(([name, value]) => [name.toLowerCase(), value] as const)
      .filter(([name]) => !NOT_REPEATED.test(name))
    return {
      method: name,
      path,
      headers: { ...Object.fromEntries(repeated), host },
      ...(body !== undefined && { body })
    }
  }

  /**
   * Like `toBalancer`, but for sending directly to an instance, with the headers and the path that nginx would give it.
   */
  toInstance(request: RecordedRequest, instance: Instance): Outgoing | string {
    const outgoing = this.toBalancer(request)
    if (typeof outgoing === 'string') return outgoing
    // nginx would refuse or resolve `..`, but the instance may read it as a path outside of the route.
    if (DOT_SEGMENT.test(outgoing.path)) return 'other route'
    const host = outgoing.headers?.['host'] ?? this.host
    const [{ 'user-agent': agent, ...set }] = testHeaders(
      host === this.host ? this.#route : { ...this.#route, host },
      instance
    )
    const headers = { ...(agent !== undefined && { 'user-agent': agent }), ...outgoing.headers, ...set }
    return { ...outgoing, path: this.#withBase(outgoing.path), headers }
  }

  /** A target with a path replaces that of the route. */
  #withBase(asked: string): string {
    const {
      path,
      targets: [target]
    } = this.#route
    const base = target !== undefined && 'base' in target ? target.base : null
    if (base === null) return asked
    const segments = path.split('/').filter(Boolean).length
    const rest = asked.replace(new RegExp(`^(?:/+[^/?]+){${segments}}`), '')
    return `${base.replace(/\/$/, '')}${rest}`.replace(/^(?!\/)/, '/')
  }
}
