/**
 * Derives the problems of the role from its status: routes without instances, failing requests, and broken secrets.
 * Pure.
 */

import type { Problem } from '@hivemind/role'
import { substitutesOf } from './clusters/monitoring.ts'
import type { Exchange } from './clusters/other-clusters.ts'
import { isRefusal, shortageOf } from './problem-types/connect-advice.ts'
import { problem } from './problem-types/index.ts'
import type { FailedHandshake, FailedLookup } from './problem-types/route-explanations.ts'
import { heldPools } from './routes/groups.ts'
import type { Instance } from './routes/instance.ts'
import type { Route } from './routes/route.ts'
import { isProxied } from './routes/target.ts'
import type { CostlyHashes } from './secrets/user-files.ts'
import type { Offer } from './selection/offers.ts'
import type { InvalidRoute } from './view.ts'

/** Requests, those with a status of 500 or more, and the last such status. */
export interface Errors {
  readonly requests: number
  readonly errors: number
  readonly status: number
  /** Requests whose clients gave up waiting. */
  readonly abandoned?: number
  /** Those of them that waited for less than four seconds. */
  readonly impatient?: number
  /** The errors that nginx has made itself, and those for which it got no connection to an instance. */
  readonly own?: number
  readonly unconnected?: number
  /** The errors for which an instance has sent bytes but no valid headers: up to the limit of the route, or fewer. */
  readonly oversized?: number
  readonly malformed?: number
  /** That limit, when it was last reached. */
  readonly headBytes?: number
}

/** A route that nginx serves. */
export interface RouteStatus {
  readonly route: Route
  /** The instances that get requests. `failure` says why one accepts no connections, and is empty if it does. */
  readonly instances: ReadonlyArray<Instance & { readonly failure: string }>
  /** The instances on the balancer's own node, of all routes. */
  readonly local?: readonly Instance[]
  /** Why instances have not passed its test; empty if all have. */
  readonly untested: string
  /** The instances that this balancer has never reached, and whose nodes are behind NAT. */
  readonly behindNat?: readonly Instance[]
  readonly errors: Errors | null
  /** Why TLS to an instance fails. It is tried only while nginx gets no connections. */
  readonly handshake?: FailedHandshake | undefined
  /** The first name among its targets that cannot be resolved. */
  readonly lookup?: FailedLookup | undefined
  /** The instances that have failed again after they were ejected, with their last status. */
  readonly ejected: ReadonlyArray<Instance & { readonly status: number }>
  /** The application that the route belongs to. */
  readonly application?: string | undefined
  /** Its service there. A route of release 0.1.3 names none until it changes. */
  readonly service?: string | undefined
  /** The pools of the role `fleet`, by their service. */
  readonly machinePools?: Readonly<Record<string, string>>
  readonly exchange?: Exchange | undefined
  /** The problem of a target that leads to a closed address. */
  readonly closed?: Problem | undefined
  /** Whether this balancer is drained, and others have its clients. */
  readonly isRelieved?: boolean | undefined
}

export interface ProxyStatus {
  readonly routes: readonly RouteStatus[]
  readonly invalid: readonly InvalidRoute[]
  /** Why HTTPS does not work, and why private buckets do not; empty if they do. */
  readonly https: string
  readonly buckets: string
  /** Why no client reaches the address of nginx; empty if all is well. */
  readonly address: string
  /** Why secrets with users cannot be read, by their names. */
  readonly auth: ReadonlyMap<string, string>
  /** Balancers that have reported more requests of a client than any limit admits. */
  readonly exaggerating: readonly string[]
}

/** A few errors are normal, so a problem needs both this number and a share of the requests. */
export const ERRORS_MIN = 3
const SHARES = { warning: 0.1, critical: 0.5 } as const
/** Clients also abandon long polls, so abandoned requests count only if nearly no request is answered. */
const UNANSWERED_SHARE = 0.9
/** A few impatient clients also leave a page that is only slow, so short waits need this number. */
const SHORT_WAITS_MIN = 15
const GATEWAY_TIMEOUT = 504

export const proxyProblems = ({
  routes,
  invalid,
  https,
  buckets,
  address,
  auth,
  exaggerating
}: ProxyStatus): readonly Problem[] => [
  ...routes.flatMap(route => routeProblem(route) ?? []),
  ...invalid.map(route => problem('route-refused', `route/${route.name}`, route)),
  ...(https === '' ? [] : [problem('https-fails', 'role/nginx', https)]),
  ...(address === '' ? [] : [problem('address-removed', 'role/nginx', address)]),
  ...(buckets === '' ? [] : [problem('bucket-keys', 'role/nginx', buckets)]),
  ...[...auth].map(([name, why]) => problem('auth-secret', `secret/${name}`, { name, why })),
  ...exaggerating.map(node => problem('false-report', `node/${node}`, node))
]

export const offerProblems = (refused: readonly Offer[], isUpgrading: boolean): readonly Problem[] =>
  refused.map(offer => problem('target-refused', `service/${offer.service}`, { offer, isUpgrading }))

export const costlyHashProblem = (found: CostlyHashes): Problem => problem('costly-hash', `route/${found.route}`, found)

export const idleShadowProblem = (name: string, why: string): Problem =>
  problem('shadow-idle', `shadow/${name}`, { name, why })

export const notListeningProblem = (why: string, isRelieved = false): Problem =>
  problem('not-listening', 'role/nginx', { why, isRelieved })

export const notAnsweringProblem = (why: string, isRelieved = false): Problem =>
  problem('not-answering', 'role/nginx', { why, isRelieved })

export const outdatedProblem = (why: string): Problem => problem('nginx-outdated', 'role/nginx', why)

/** What else is seen to fail while workers crash or take no connections. */
const SYMPTOMS: ReadonlySet<string> = new Set(['not-answering', 'https-fails', 'handshake-fails', 'balancer-errors'])

/**
 * Put symptoms below the problems of the workers. They depend on the role only then, because they would otherwise be
 * shown below the agent's general warning that the role fails.
 */
export function withCauses(ofWorkers: readonly Problem[], others: readonly Problem[]): readonly Problem[] {
  const isDown = ofWorkers.some(({ impact }) => impact === 'outage')
  return [
    ...ofWorkers,
    ...others.map(one => (isDown && SYMPTOMS.has(one.type) ? { ...one, dependsOn: ['role/nginx'] } : one))
  ]
}

/** The most basic problem of a route, which would explain its other problems; null if it has none. */
export function routeProblem(status: RouteStatus): Problem | null {
  const { route, closed = null } = status
  if (route.maintenance !== '') return null
  if (closed?.severity === 'critical') return closed
  const nat = hiddenByNat(status)
  if (nat !== null && isOutage(status)) return nat
  return (
    noInstance(status) ??
    refusedConnections(status) ??
    serverErrors(status) ??
    ejections(status) ??
    nat ??
    failedTests(status) ??
    closed
  )
}

/** Whether no request of a route can reach an instance, which explains all of its errors. */
export const isOutage = (status: RouteStatus): boolean =>
  noInstance(status) !== null || (status.instances.length > 0 && status.instances.every(one => one.failure !== ''))

/**
 * Whether most requests get an error or no answer. Clients also leave long polls, so this only grades a known fault.
 */
function mostFail({ errors: counted }: RouteStatus): boolean {
  const { requests = 0, errors = 0, abandoned = 0 } = counted ?? {}
  return errors + abandoned >= Math.max(ERRORS_MIN, requests * SHARES.critical)
}

function hiddenByNat(status: RouteStatus): Problem | null {
  const { route, behindNat: [instance, ...others] = [], isRelieved } = status
  return instance === undefined
    ? null
    : problem('instance-behind-nat', `route/${route.name}`, {
        instance,
        more: others.length,
        isAll: isOutage(status),
        isRelieved
      })
}

function noInstance(status: RouteStatus): Problem | null {
  const { route, instances } = status
  const [target] = route.targets
  if (instances.length > 0 || target === undefined || !isProxied(target)) return null
  return problem(
    'no-instance',
    `route/${route.name}`,
    {
      ...status,
      substitutes: substitutesOf(status),
      isHeld: heldPools([route]).length > 0,
      doMostFail: mostFail(status)
    },
    { dependsOn: providersOf(status) }
  )
}

/** The objects from which a route gets its instances. A failed release or job of the same application is no cause. */
function providersOf({
  route: {
    targets: [target]
  },
  application,
  service
}: RouteStatus): readonly string[] {
  if (application !== undefined) return [service === undefined ? `app/${application}` : `app/${application}/${service}`]
  return target?.type === 'service' ? [`service/${target.service}`] : []
}

function refusedConnections(status: RouteStatus): Problem | null {
  const { route, instances, local = [], application, isRelieved } = status
  const failing = instances.filter(({ failure }) => failure !== '')
  const [instance] = failing
  if (instance === undefined) return null
  const { node, failure } = instance
  const isServer = route.targets[0]?.type !== 'service'
  const suspects = [...(isRefusal(failure) || isServer ? [] : [`node/${node}`]), ...providersOf(status)]
  return problem(
    'connection-refused',
    `route/${route.name}`,
    {
      instance,
      more: failing.length - 1,
      isAll: failing.length === instances.length,
      doMostFail: mostFail(status),
      isLocal: local.some(one => one.node === node),
      isReplica: application !== undefined,
      isRelieved,
      isServer
    },
    shortageOf(failure) === undefined ? { dependsOn: suspects } : {}
  )
}

function serverErrors(served: RouteStatus): Problem | null {
  const { route, errors: counted, application, handshake } = served
  if (counted === null) return null
  const { requests, errors, status, abandoned = 0, impatient = 0, own = 0, unconnected = 0 } = counted
  const areEnough = abandoned - impatient >= ERRORS_MIN || abandoned >= SHORT_WAITS_MIN
  const isUnanswered = areEnough && abandoned > errors && abandoned + errors >= requests * UNANSWERED_SHARE
  if (!isUnanswered && (errors < ERRORS_MIN || errors < requests * SHARES.warning)) return null
  const extent = isUnanswered ? 'unanswered' : mostFail(served) ? 'most' : 'some'
  const object = `route/${route.name}` as const
  if (!isUnanswered && own > errors / 2) return problem('balancer-errors', object, { extent })
  if (!isUnanswered && unconnected > errors / 2 && handshake !== undefined)
    return problem('tls-fails', object, { ...handshake, extent })
  const { oversized = 0, malformed = 0, headBytes: limitBytes = 0 } = counted
  if (!isUnanswered && oversized > errors / 2)
    return problem('headers-too-large', object, { route, limitBytes, extent })
  if (!isUnanswered && malformed > errors / 2) return problem('headers-invalid', object, { application, extent })
  const pool = isUnanswered || status === GATEWAY_TIMEOUT ? machinePoolOf(served) : undefined
  const causes = pool === undefined ? {} : { dependsOn: [`pool/${pool}`] }
  return problem('server-errors', object, { extent, status, application, pool }, causes)
}

function machinePoolOf({ route, machinePools = {} }: RouteStatus): string | undefined {
  const [target] = route.targets
  return target?.type === 'service' && Object.hasOwn(machinePools, target.service)
    ? machinePools[target.service]
    : undefined
}

function ejections({ route, ejected: [first, ...others], application }: RouteStatus): Problem | null {
  if (first === undefined) return null
  return problem('instance-ejected', `route/${route.name}`, { ...first, more: others.length, application })
}

const failedTests = ({ route: { name }, untested }: RouteStatus): Problem | null =>
  untested === '' ? null : problem('test-fails', `route/${name}`, { name, why: untested })
