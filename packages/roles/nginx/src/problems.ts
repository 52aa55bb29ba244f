/**
 * Derives the problems of the role from its status: routes without instances, failing requests, and broken secrets.
 * Pure.
 */

import { APPLICATION_USERS_PREFIX, isStream, isUdp, permissionAdvice } from '@hivemind/contracts'
import type { Problem } from '@hivemind/role'
import { substitutesOf } from './clusters/monitoring.ts'
import type { Exchange } from './clusters/other-clusters.ts'
import { HANG_ADVICE, pathAdvice, shortageOf } from './monitoring/connect-advice.ts'
import { admitsByName, heldPools } from './routes/groups.ts'
import { endpointOf, type Instance } from './routes/instance.ts'
import type { Route } from './routes/route.ts'
import { isProxied } from './routes/target.ts'
import { permitFor } from './routes/target-rule.ts'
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
  readonly errors: Errors | null
  /** The instances that have failed again after they were ejected, with their last status. */
  readonly ejected: ReadonlyArray<Instance & { readonly status: number }>
  /** The application that the route belongs to. */
  readonly application?: string | undefined
  /** Its service there. A route of release 0.1.3 names none until it changes. */
  readonly service?: string | undefined
  readonly exchange?: Exchange | undefined
  /** The problem of a target that leads to a closed address. */
  readonly closed?: Omit<Problem, 'object'> | undefined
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
const LOOP_DETECTED = 508
const SHARES = { warning: 0.1, critical: 0.5 } as const
/** Clients also abandon long polls, so abandoned requests count only if nearly no request is answered. */
const UNANSWERED_SHARE = 0.9
/** A few impatient clients also leave a page that is only slow, so short waits need this number. */
const SHORT_WAITS_MIN = 15

export const proxyProblems = (
  { routes, invalid, https, buckets, address, auth, exaggerating }: ProxyStatus
): readonly Problem[] => [
  ...routes.flatMap(route => routeProblem(route) ?? []),
  ...invalid.map(({ name, match, reason }): Problem => ({
    type: 'route-refused', object: `route/${name}`, severity: 'critical', cause: `the route is left out: ${reason}`,
    followsSettings: true,
    remedy: isStream({ host: match })
      ? `Remove the cause, or the route, and add one on another port: hivemind route remove ${name}`
      : `Remove it, or correct it: hivemind route change ${name} OPTIONS`
  })),
  ...ofRole('https-fails', https, 'Check the setting "httpsPort", and the certificates: hivemind certificate list'),
  ...ofRole('address-removed', address, 'Add it again, or set another: hivemind role update nginx --set address=IP'),
  ...ofRole('bucket-keys', buckets, 'Correct the keys: hivemind secret set bucket-keys --add-roles nginx'),
  ...[...auth].map(([name, cause]): Problem => ({
    type: 'auth-secret', object: `secret/${name}`, severity: 'critical', cause,
    remedy: name.startsWith(APPLICATION_USERS_PREFIX)
      ? 'Apply the Compose file with these users again, or name others: hivemind route change ROUTE --auth SECRET'
      : `Set the users: hivemind secret set ${name} --roles nginx --file FILE`
  })),
  ...exaggerating.map((node): Problem => ({
    type: 'false-report', object: `node/${node}`, severity: 'warning', adminOnly: true,
    cause: `node ${node} reports more requests of a client than any rate limit admits`,
    remedy: `It may have been broken into. Examine it, or remove it: hivemind node remove ${node}`
  }))
]

export const offerProblems = (
  refused: readonly Offer[], isUpgrading: boolean
): readonly Problem[] => refused.map(offer => ({
  type: 'target-refused', object: `service/${offer.service}`, severity: 'warning', adminOnly: true,
  cause: `the instance on ${offer.node} gets no requests${isUpgrading ? ' after upgrade finish' : ''}, since ${offer.refusal}`,
  remedy: `Register it at an address of its node. Otherwise ${permissionAdvice(permitFor(offer))}.`
}))

export const idleShadowProblem = (name: string, why: string): Problem => ({
  type: 'shadow-idle', object: `shadow/${name}`, severity: 'info', cause: `no copies are sent: ${why}`,
  remedy: `Repair that, or end the shadow: hivemind shadow stop ${name}`
})

/** A role that fails is only a warning, because nginx usually goes on with its last configuration. Here it has none. */
export const notListeningProblem = (why: string): Problem => ({
  type: 'not-listening', object: 'role/nginx', severity: 'critical', dependsOn: ['role/nginx'],
  cause: `the balancer serves no route, because nginx does not run: ${why}`,
  remedy: 'Stop the program that has the port (ss -ltnp shows it), or correct the settings: hivemind role show nginx'
})

export const notAnsweringProblem = (cause: string): Problem => ({
  type: 'not-answering', object: 'role/nginx', severity: 'critical', cause,
  remedy: 'On that node, see who has the port (ss -ltnp) and what filters it (nft list ruleset). For the output of ' +
    'nginx: hivemind role logs nginx'
})

export const outdatedProblem = (why: string): Problem => ({
  type: 'nginx-outdated', object: 'role/nginx', severity: 'warning', cause: `the old nginx still serves: ${why}`,
  remedy: 'Repair the packages of that node before it reboots (apt-get install --fix-broken, or --reinstall). The ' +
    'balancer tries again within a minute. For the output of nginx: hivemind role logs nginx'
})

const ofRole = (type: string, cause: string, remedy: string): readonly Problem[] =>
  cause === '' ? [] : [{ type, object: 'role/nginx', severity: 'critical', cause, remedy }]

/** The most basic problem of a route, which would explain its other problems; null if it has none. */
export function routeProblem (status: RouteStatus): Problem | null {
  const { route, closed = null } = status
  const found = route.maintenance !== '' ? null : closed?.severity === 'critical' ? closed
    : noInstance(status) ?? refusedConnections(status) ?? serverErrors(status) ?? ejections(status) ??
      failedTests(status) ?? closed
  return found === null ? null : { ...found, object: `route/${route.name}` }
}

type Finding = Omit<Problem, 'object'> | null

/** Whether no request of a route can reach an instance, which explains all of its errors. */
export const isOutage = (status: RouteStatus): boolean =>
  noInstance(status) !== null || (status.instances.length > 0 && status.instances.every(one => one.failure !== ''))

/**
 * Whether most requests get an error or no answer. Clients also leave long polls, so this only grades a known fault.
 */
function mostFail ({ errors: counted }: RouteStatus): boolean {
  const { requests = 0, errors = 0, abandoned = 0 } = counted ?? {}
  return errors + abandoned >= Math.max(ERRORS_MIN, requests * SHARES.critical)
}

function noInstance (status: RouteStatus): Finding {
  const { route, instances, untested, exchange } = status
  const { host, targets: [target], to, groups } = route
  if (instances.length > 0 || target === undefined || !isProxied(target)) return null
  const isService = target.type === 'service'
  const over = isUdp({ host }) ? ' over UDP' : ''
  const where = isStream({ host }) ? ', at an address that this node may use' : ''
  const grouped = groups === undefined ? '' : ', and is in a group with a weight'
  const why = isService
    ? `no reachable node has a service ${target.service}${over} that passes its check${where}${grouped}`
    : `no address is known for ${to.join(', ')}`
  const substitutes = substitutesOf({ exchange })
  const isHeld = heldPools([route]).length > 0
  const effect = isHeld ? 'holds its requests while its service restarts or moves'
    : isUdp({ host }) ? 'drops datagrams' : isStream({ host }) ? 'closes connections'
    : substitutes === '' ? 'answers 503' : `sends its requests to ${substitutes}`
  return {
    type: 'no-instance', severity: substitutes === '' && (!isHeld || mostFail(status)) ? 'critical' : 'warning',
    cause: `the route has no instance, and ${effect}: ${untested || why}`,
    dependsOn: providersOf(status), remedy: noInstanceRemedy(status)
  }
}

/** The objects from which a route gets its instances. A failed release or job of the same application is no cause. */
function providersOf ({ route: { targets: [target] }, application, service }: RouteStatus): readonly string[] {
  if (application !== undefined) return [service === undefined ? `app/${application}` : `app/${application}/${service}`]
  return target?.type === 'service' ? [`service/${target.service}`] : []
}

function noInstanceRemedy ({ route, untested, application }: RouteStatus): string {
  const show = `hivemind route show ${route.name}`
  if (application !== undefined || admitsByName(route)) {
    const replicas = application === undefined ? '' : `See whether its replicas run (hivemind app show ${application}). `
    return `${replicas}A balancer reaches guests only if it has the role hypervisor too. See: ${show}`
  }
  return route.targets[0]?.type === 'service' && untested === '' && route.groups === undefined
    ? 'Start the application, and register it. For the checks of all nodes: hivemind service list --on all'
    : `See ${show}`
}

const othersText = (count: number, singular: string, plural: string): string =>
  count === 0 ? '' : `; ${count} more ${count === 1 ? `instance ${singular}` : `instances ${plural}`} too`

function refusedConnections (status: RouteStatus): Finding {
  const { instances, local = [], application } = status
  const failing = instances.filter(({ failure }) => failure !== '')
  const [first] = failing
  if (first === undefined) return null
  const more = othersText(failing.length - 1, 'fails', 'fail')
  const isAll = failing.length === instances.length
  // The instances that can be reached may be cut off from their database by the same fault.
  const others = !isAll && mostFail(status) ? '; most requests fail' : ''
  const { id, node, address, port, failure } = first
  const about = { type: 'connection-refused', severity: isAll || others !== '' ? 'critical' : 'warning' } as const
  const causeOf = (what: string): string => `instance ${id} on ${node} passes its check, but ${what}${more}${others}`
  const shortage = shortageOf(failure)
  if (shortage !== undefined) {
    return {
      ...about, cause: causeOf(`the balancer lacks ${shortage.lacks}: ${failure}`),
      remedy: `On the balancers that report this, ${shortage.advice}.`
    }
  }
  if (failure.includes('ECONNREFUSED')) {
    return {
      ...about, cause: causeOf('refuses connections; it may listen on 127.0.0.1 only'), dependsOn: providersOf(status),
      remedy: `Make the application listen on ${address} or on all addresses, and open port ${port} for ` +
        'the nodes with the role nginx.'
    }
  }
  const isLocal = local.some(one => one.node === node)
  return {
    ...about, cause: causeOf(`takes no connections: ${failure}`), dependsOn: [`node/${node}`, ...providersOf(status)],
    remedy: pathAdvice({ failure, host: endpointOf(first).host, node, isLocal, isReplica: application !== undefined })
  }
}

const logAdvice = (application: string | undefined): string =>
  `See the log of the application${application === undefined ? '' : ` (hivemind app logs ${application})`}`

function serverErrors (route: RouteStatus): Finding {
  const { errors: counted, application } = route
  if (counted === null) return null
  const { requests, errors, status, abandoned = 0, impatient = 0 } = counted
  const areEnough = abandoned - impatient >= ERRORS_MIN || abandoned >= SHORT_WAITS_MIN
  if (areEnough && abandoned > errors && abandoned + errors >= requests * UNANSWERED_SHARE) {
    return {
      type: 'server-errors', severity: 'critical', cause: 'its instances do not answer, and clients give up waiting',
      remedy: `${logAdvice(application)}. ${HANG_ADVICE}`
    }
  }
  if (errors < ERRORS_MIN || errors < requests * SHARES.warning) return null
  const isMost = mostFail(route)
  return {
    type: 'server-errors', severity: isMost ? 'critical' : 'warning',
    cause: `${isMost ? 'most' : 'more than a tenth of the'} requests fail, the last one with status ${status}`,
    remedy: status === LOOP_DETECTED
      ? 'The route leads back into a balancer that the request has passed. Give it the application as its target.'
      : `${logAdvice(application)}, and that of nginx: hivemind role logs nginx`
  }
}

function ejections ({ ejected: [first, ...others], application }: RouteStatus): Finding {
  if (first === undefined) return null
  const more = othersText(others.length, 'is ejected', 'are ejected')
  return {
    type: 'instance-ejected', severity: 'warning',
    cause: `instance ${first.id} on ${first.node} is ejected: it fails far more than the others, last with status ` +
      `${first.status}${more}`,
    remedy: `${logAdvice(application)} on ${first.node}. It gets requests again when it answers a probe.`
  }
}

const failedTests = ({ route: { name }, untested }: RouteStatus): Finding => untested === '' ? null
  : { type: 'test-fails', severity: 'warning', cause: untested, remedy: `See hivemind route show ${name}` }
