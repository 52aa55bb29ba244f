/** Whether a replica may get requests, and when it has failed. Pure. */
import { type InstanceReport, isUdp, type ProgramExit } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import type { Replica } from '../cluster.ts'
import { type Entrance, entrancesOf, TAGS } from '../names.ts'
import type { Situation, Version } from '../situation.ts'
import { LIMITS_MS } from '../timers.ts'
import { leadsTo } from './offers.ts'

/** A service that is new may crash until its database is up. With the pauses between them, these take half a minute. */
const FIRST_RESTARTS_MAX = 5

export interface Gate {
  readonly isPassed: boolean
  /** What it waits for, or what is wrong. */
  readonly note: string
  /** Whether a release on trial has failed by it. */
  readonly hasFailed: boolean
}

const PASSED: Gate = { isPassed: true, note: '', hasFailed: false }
const waiting = (note: string, hasFailed = false): Gate => ({ isPassed: false, note, hasFailed })
const withProblem = (note: string, { problem }: Replica): string => problem === '' ? note : `${note}: ${problem}`

export const instanceName = ({ row }: Replica): string => row.id.toLowerCase()

export function describeExit (exit: ProgramExit | undefined): string {
  if (exit?.outcome === 'out-of-memory')
    return 'it was killed, because it needed more memory than its "mem_limit" or its node allows'
  if (exit === undefined || exit.outcome === 'interrupted')
    return 'it was interrupted, and may have done a part of its work'
  return `it has ended with exit code ${exit.code}`
}

/** A replica or job that does not run yet. @returns null for one that is further */
export function preparationGate (replica: Replica, situation: Situation): Gate | null {
  const { phase, row } = replica
  if (phase !== 'placing' && phase !== 'preparing') return null
  const note = phase === 'placing' ? 'it has no node' : `${replica.node?.name ?? 'its node'} prepares it`
  const isLate = situation.timers.hasLasted(`${phase} ${row.id}`, LIMITS_MS[phase])
  return waiting(withProblem(note, replica), isStuck(replica, situation) || isLate)
}

/** A node that gets on says how far it is, so the same words for long are an error. */
export const isStuck = ({ phase, problem, row }: Replica, { timers }: Situation): boolean =>
  (phase === 'preparing' || phase === 'starting') && problem !== '' &&
  timers.hasLasted(`stuck ${row.id} ${phase} ${problem}`, LIMITS_MS.stuck[phase])

/** The replicas of one revision. */
interface Siblings { readonly version: Version, readonly members: readonly Replica[] }

export function gateOf (replica: Replica, siblings: Siblings, situation: Situation): Gate {
  const { phase, row } = replica
  const gate = preparationGate(replica, situation) ?? programGate(replica, siblings.version, situation) ??
    (replica.isLive && !takesRoute(siblings.version, situation) ? PASSED : routesGate(replica, siblings, situation))
  // A health check has limits of its own.
  const isTimed = phase === 'unknown' ||
    (replica.isStarted && phase !== 'placing' && phase !== 'preparing' && replica.health !== 'starting')
  const isLate = !gate.isPassed && isTimed && situation.timers.hasLasted(`gate ${row.id}`, LIMITS_MS.gate)
  return isLate ? waiting(gate.note, true) : gate
}

/** Balancers may be able to test the replicas of such a revision only once they are live. */
const takesRoute = (version: Version, at: Situation): boolean => at.isChanged(version) &&
  entrancesOf(at.name, version).some(({ key, offer }) => (at.formerOf(key)?.entrance.offer ?? offer) !== offer)

/** @returns null if its program works */
function programGate (replica: Replica, version: Version, situation: Situation): Gate | null {
  const { phase, exit, health, restarts, row, node } = replica
  if (phase === 'ended') {
    // Compose files have such services to set something up.
    const isOneOff = exit?.outcome === 'finished' && entrancesOf(situation.name, version).length === 0
    return isOneOff ? PASSED : waiting(describeExit(exit), true)
  }
  const hasCrashed = exit !== undefined && exit.outcome !== 'asked'
  const isUpdate = situation.isChanged(version) && situation.fallback.has(version.name)
  if (hasCrashed && isUpdate) return waiting(describeExit(exit), true)
  if (phase === 'unknown') return waiting(`${node?.name ?? 'its node'} does not report`)
  if (phase === 'lost') return waiting('its node has left the cluster')
  const isSteady = phase === 'running' &&
    (!hasCrashed || replica.isLive || situation.timers.hasLasted(`steady ${row.id} ${restarts}`, LIMITS_MS.steady))
  if (hasCrashed && !isSteady) return waiting(describeExit(exit), restarts >= FIRST_RESTARTS_MAX)
  if (!replica.isStarted) return waiting('it is not started yet')
  if (!isSteady) return waiting(withProblem('it has not started', replica), isStuck(replica, situation))
  if (health === 'unhealthy') return waiting(replica.problem || 'it fails its health check', true)
  return health === 'starting' ? waiting('its health check has not passed yet') : null
}

/** The resource of a route, if the application has it. */
export function routeOf ({ key }: Entrance, { cluster, name }: Situation): ResourceRow | undefined {
  const row = cluster.routeWith(key)
  return row?.tags[TAGS.app] === name ? row : undefined
}

/** Whether the balancers follow the route as the log has it. One that is stuck is passed over, but only that. */
export const isFollowed = (route: ResourceRow, { cluster, timers }: Situation): boolean =>
  cluster.standingOf(route).behind.map(node => timers.hasLasted(`behind ${route.id} ${node}`, LIMITS_MS.balancer))
    .every(Boolean)

/**
 * All routes for HTTP must admit it. Without one, any port will do: files often publish one for a debugger. A port of
 * UDP counts only if there is no other, since nothing tests it.
 */
function routesGate (replica: Replica, siblings: Siblings, situation: Situation): Gate {
  if (situation.isClone) return PASSED // Balancers test it before they send the first copy.
  const entrances = entrancesOf(situation.name, siblings.version)
  const http = entrances.filter(({ isHttp }) => isHttp)
  const tested = http.length > 0 ? http : entrances.filter(({ match }) => !isUdp(match))
  const gates = (tested.length > 0 ? tested : entrances).map(one => routeGate(replica, siblings, one, situation))
  if (http.length === 0 && gates.some(({ isPassed }) => isPassed)) return PASSED
  return gates.find(({ hasFailed }) => hasFailed) ?? gates.find(({ isPassed }) => !isPassed) ?? PASSED
}

function routeGate (replica: Replica, { version, members }: Siblings, entrance: Entrance, situation: Situation): Gate {
  const route = routeOf(entrance, situation)
  if (route === undefined) return waiting(`the route ${entrance.route} is not there yet`)
  // It still leads to another service of the application, which has it until this one takes over.
  if (!leadsTo(route, replica, entrance)) return PASSED
  const standing = situation.cluster.standingOf(route)
  if (standing.refusal !== '') return waiting(`the route ${route.name} is refused by ${standing.refusal}`, true)
  // During a trial, the route has the test of the new revision.
  const isNew = situation.isChanged(version)
  const hasTest = !isNew || entrance.test === '' || route.definition['test'] === entrance.test
  if (!hasTest || !isFollowed(route, situation)) return waiting(`the balancers load the route ${route.name}`)
  const { state, problem }: InstanceReport = standing.instance(instanceName(replica))
  if (state === 'waiting') return waiting(problem || `it takes no connections at port ${entrance.port} yet`)
  // Balancers test none on a spare or leaving machine, so another one must have shown that the revision works.
  const isTested = (one: Replica): boolean => ['ready', 'serving'].includes(standing.instance(instanceName(one)).state)
  if (state === 'draining' && isNew && !members.some(isTested))
    return waiting('its machine is a spare or leaves, and no other replica has passed the test')
  if (state !== 'failed') return PASSED
  const key = `answer ${replica.row.id} ${route.id}`
  return waiting(`it fails the test of its route: ${problem}`, situation.timers.hasLasted(key, LIMITS_MS.wrongAnswer))
}
