/**
 * The readiness gates that a replica passes before it gets requests, in this order: a node has prepared it, its program
 * runs and is healthy, and the balancers have tested it. A gate also says when waiting has become a failure. Pure.
 */
import { type InstanceReport, isLoopback, isRedirect, isUdp, type ProgramExit } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import type { Failure } from '../../kinds.ts'
import type { ServiceVersion } from '../../state/applications.ts'
import { type Ingress, ingressesOf, probeOf, TAGS, targetsOf } from '../../state/names.ts'
import type { Replica } from '../../state/snapshot.ts'
import { LIMITS_MS } from '../model/clock.ts'
import { awaitsMeasurement } from '../model/memory.ts'
import type { RolloutState } from '../model/rollout-state.ts'
import { leadsTo } from './offers.ts'

/** A new service may crash until its database is up. With their backoff, this many restarts take half a minute. */
const FIRST_RESTARTS_MAX = 5

export interface Gate {
  readonly isPassed: boolean
  /** What the replica waits for, or what is wrong. */
  readonly note: string
  /** Whether waiting is pointless, so that a release on trial fails. */
  readonly hasFailed: boolean
}

const PASSED: Gate = { isPassed: true, note: '', hasFailed: false }

const waiting = (note: string, hasFailed = false): Gate => ({ isPassed: false, note, hasFailed })

const withProblem = (note: string, { problem }: Replica): string => (problem === '' ? note : `${note}: ${problem}`)

/** The name by which routes and balancers know a replica. */
export const instanceName = ({ row }: Replica): string => row.id.toLowerCase()

/** The replicas of one revision. */
interface Siblings {
  readonly version: ServiceVersion
  readonly members: readonly Replica[]
}

/** The first gate that a replica has not passed, or a passed gate if there is none. */
export function gateOf(replica: Replica, siblings: Siblings, rollout: RolloutState): Gate {
  const { phase, row } = replica
  const gate =
    preparationGate(replica, rollout) ??
    programGate(replica, siblings.version, rollout) ??
    (replica.isLive && !takesRoute(siblings.version, rollout) ? PASSED : routesGate(replica, siblings, rollout))
  // The time limit does not cover preparation and a starting health check, which have their own.
  const isTimed =
    phase === 'unknown' ||
    (replica.isStarted && phase !== 'placing' && phase !== 'preparing' && replica.health !== 'starting')
  const isLate = !gate.isPassed && isTimed && rollout.clock.hasLasted(`gate ${row.id}`, LIMITS_MS.gate)
  return isLate ? waiting(gate.note, true) : gate
}

/**
 * Whether a new revision takes a route over from another service. The balancers may be able to test its replicas only
 * once they are live, so being live does not prove that they have passed.
 */
const takesRoute = (version: ServiceVersion, rollout: RolloutState): boolean =>
  rollout.isChanged(version) &&
  ingressesOf(rollout.name, version).some(
    one => targetsOf(rollout.formerOwnerOf(one.key)?.ingress ?? one).join() !== targetsOf(one).join()
  )

/** @returns null once the replica or job has a node, and that node has prepared it */
export function preparationGate(replica: Replica, rollout: RolloutState): Gate | null {
  const { phase, row } = replica
  if (phase !== 'placing' && phase !== 'preparing') return null
  const note = phase === 'placing' ? 'it has no node' : `${replica.node?.name ?? 'its node'} prepares it`
  const isLate =
    phase === 'placing'
      ? lacksNodeForTooLong(replica, rollout)
      : rollout.clock.hasLasted(`preparing ${row.id}`, LIMITS_MS.preparing)
  return waiting(withProblem(note, replica), isStuck(replica, rollout) || isLate)
}

/** On a small node, the replicas of one release get their memory in several rounds. */
const lacksNodeForTooLong = (replica: Replica, { snapshot, clock }: RolloutState): boolean =>
  clock.hasLasted(`measuring ${replica.row.id}`, LIMITS_MS.measuring) ||
  (!awaitsMeasurement(replica, snapshot) && clock.hasLasted(`placing ${replica.row.id}`, LIMITS_MS.placing))

/** A node that makes progress changes its message, so a message that stays the same for long is an error. */
export const isStuck = ({ phase, problem, row }: Replica, { clock }: RolloutState): boolean =>
  (phase === 'preparing' || phase === 'starting') &&
  problem !== '' &&
  clock.hasLasted(`stuck ${row.id} ${phase} ${problem}`, LIMITS_MS.stuck[phase])

/** @returns null if the program of the replica works */
function programGate(replica: Replica, version: ServiceVersion, rollout: RolloutState): Gate | null {
  const { phase, exit, health, restarts, row, node } = replica
  if (phase === 'ended') {
    // Compose files often have services without routes that set something up and then exit.
    const isOneOff = exit?.outcome === 'finished' && ingressesOf(rollout.name, version).length === 0
    return isOneOff ? PASSED : waiting(describeExit(exit), true)
  }
  const hasCrashed = exit !== undefined && exit.outcome !== 'asked'
  const isUpdate = rollout.isChanged(version) && rollout.fallback.has(version.name)
  if (hasCrashed && isUpdate) return waiting(describeExit(exit), true)
  if (phase === 'unknown') return waiting(`${node?.name ?? 'its node'} does not report`)
  if (phase === 'lost') return waiting('its node has left the cluster')
  const isSteady =
    phase === 'running' &&
    (!hasCrashed || replica.isLive || rollout.clock.hasLasted(`steady ${row.id} ${restarts}`, LIMITS_MS.steady))
  if (hasCrashed && !isSteady) return waiting(describeExit(exit), restarts >= FIRST_RESTARTS_MAX)
  if (!replica.isStarted) return waiting('it is not started yet')
  if (!isSteady) return waiting(withProblem('it has not started', replica), isStuck(replica, rollout))
  if (health === 'unhealthy') return waiting(replica.problem || 'it fails its health check', true)
  return health === 'starting' ? waiting('its health check has not passed yet') : null
}

/** The resource of a route, if the application has it. */
export function ownRoute({ key }: Pick<Ingress, 'key'>, { snapshot, name }: RolloutState): ResourceRow | undefined {
  const row = snapshot.routeWith(key)
  return row?.tags[TAGS.app] === name ? row : undefined
}

/** The route on which the balancers report the replicas behind an ingress. A redirect has none. */
export function routeOf(ingress: Ingress, rollout: RolloutState): ResourceRow | undefined {
  const row = (rollout.takes(ingress) ? ownRoute(probeOf(ingress), rollout) : undefined) ?? ownRoute(ingress, rollout)
  return row === undefined || isRedirect(row.definition) ? undefined : row
}

/**
 * Whether the balancers have loaded these routes as the log has them. A balancer that stays behind is ignored after a
 * while. The clock is asked about every one of them, so that their timers run at the same time.
 */
export const areLoaded = (routes: readonly ResourceRow[], { snapshot, clock }: RolloutState): boolean =>
  routes
    .filter(({ definition }) => !isRedirect(definition)) // Balancers report only on routes with groups.
    .flatMap(route => snapshot.routeStatus(route).behind.map(node => `behind ${route.id} ${node}`))
    .map(condition => clock.hasLasted(condition, LIMITS_MS.balancer))
    .every(Boolean)

/**
 * A replica must pass the tests of all its HTTP routes. If it has none, one open port is enough, because files often
 * publish another port for a debugger. Nothing tests a UDP port, so that counts only if there is no other.
 */
function routesGate(replica: Replica, siblings: Siblings, rollout: RolloutState): Gate {
  if (rollout.isClone) return PASSED // The balancers test a clone before they copy requests to it.
  const ingresses = ingressesOf(rollout.name, siblings.version)
  const http = ingresses.filter(({ isHttp }) => isHttp)
  const tested = http.length > 0 ? http : ingresses.filter(({ match }) => !isUdp(match))
  const gates = (tested.length > 0 ? tested : ingresses).map(one => routeGate(replica, siblings, one, rollout))
  if (http.length === 0 && gates.some(({ isPassed }) => isPassed)) return PASSED
  return gates.find(({ hasFailed }) => hasFailed) ?? gates.find(({ isPassed }) => !isPassed) ?? PASSED
}

function routeGate(replica: Replica, { version, members }: Siblings, ingress: Ingress, rollout: RolloutState): Gate {
  const route = routeOf(ingress, rollout)
  if (route === undefined) {
    const redirects = ingress.redirect !== undefined || ownRoute(ingress, rollout) !== undefined
    return redirects || rollout.hasCeded(ingress) ? PASSED : waiting(`the route ${ingress.route} is not there yet`)
  }
  // The route still leads to another service of the application, so the balancers cannot test this replica yet.
  if (!leadsTo(route, replica, ingress)) return PASSED
  const status = rollout.snapshot.routeStatus(route, replica)
  if (status.refusal !== '') return waiting(`the route ${route.name} is refused by ${status.refusal}`, true)
  // During a trial, the route has the test of the new revision.
  const isNew = rollout.isChanged(version)
  const hasTest = !isNew || ingress.test === '' || route.definition['test'] === ingress.test
  if (!hasTest || !areLoaded([route], rollout)) return waiting(`the balancers load the route ${route.name}`)
  const { state, problem }: InstanceReport = status.instance(instanceName(replica))
  if (state === 'waiting')
    return waiting(wrongListener(replica, ingress) || problem || `it takes no connections at port ${ingress.port} yet`)
  // The balancers test no replica on a spare or leaving machine, so another must show that the revision works.
  const isTested = (one: Replica): boolean => ['ready', 'serving'].includes(status.instance(instanceName(one)).state)
  if (state === 'draining' && isNew && !members.some(isTested))
    return waiting('its machine is a spare or leaves, and no other replica has passed the test')
  if (state !== 'failed') return PASSED
  const key = `answer ${replica.row.id} ${route.id}`
  return waiting(`it fails the test of its route: ${problem}`, rollout.clock.hasLasted(key, LIMITS_MS.wrongAnswer))
}

/** Why no balancer can connect, judging by where the replica listens; empty if that does not explain it. */
export function wrongListener(
  { listeners = [] }: Pick<Replica, 'listeners'>,
  { port, match }: Pick<Ingress, 'port' | 'match'>
): string {
  const hosts = listeners.filter(one => one.port === port).map(({ host }) => host)
  if (listeners.length === 0 || isUdp(match) || !hosts.every(isLoopback)) return ''
  if (hosts.length > 0)
    return `it listens at port ${port} only on ${hosts.join(' and ')}, which no balancer reaches; let it listen on 0.0.0.0`
  const ports = [...new Set(listeners.map(one => one.port))]
  return `it listens at port ${ports.join(' and ')}, but its route leads to port ${port}`
}

/**
 * A release fails if a balancer refuses its route settings. That needs a check of its own: settings take effect after
 * the gates, and only a balancer knows whether they go with the route's directives.
 */
export function settingsFailure(target: ServiceVersion | undefined, rollout: RolloutState): Failure | undefined {
  if (target === undefined || !rollout.isChanged(target)) return undefined
  const [reason] = ingressesOf(rollout.name, target).flatMap(ingress => {
    const settings = ingress.settings ?? rollout.formerOwnerOf(ingress.key)?.ingress.settings
    const route = settings && routeOf(ingress, rollout)
    const refusal = route && rollout.snapshot.routeStatus(route).refusal
    return refusal ? `the route ${route.name} is refused by ${refusal}` : []
  })
  return reason === undefined ? undefined : { service: target.name, replica: '', reason }
}

/** The failure of a release through one replica. The replica is kept for its output only if it has run. */
export function failureBy(replica: Replica, note: string): Failure {
  const { service, row, hasRun, phase } = replica
  return {
    service,
    reason: `${row.name}: ${note}${killNote(replica)}`,
    replica: hasRun && phase !== 'placing' && phase !== 'preparing' ? row.name : ''
  }
}

/** The kernel may kill only a child, whose parent then fails in some other way. */
const killNote = ({ memoryKills = 0, exit }: Replica): string =>
  memoryKills > 0 && exit?.outcome !== 'out-of-memory' ? '; one of its processes was killed for lack of memory' : ''

export function describeExit(exit: ProgramExit | undefined): string {
  if (exit?.outcome === 'out-of-memory')
    return 'it was killed, because it needed more memory than its "mem_limit" or its node allows'
  if (exit === undefined || exit.outcome === 'interrupted')
    return 'it was interrupted, and may have done a part of its work'
  return `it has ended with exit code ${exit.code}`
}
