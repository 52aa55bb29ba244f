/**
 * Heals a tested replica that uses another service without `depends_on`. Its *neighbours* are the replicas of all such
 * services in its networks, also those of other applications. When they have other addresses, its tests are repeated,
 * and it is restarted once if they fail. No rollout waits for that, or fails by it. Pure.
 */
import { RETEST_TAG, restartedReplica } from '@hivemind/contracts'
import type { ServiceVersion } from '../../state/applications.ts'
import { networkName } from '../../state/names.ts'
import type { Replica } from '../../state/snapshot.ts'
import { LIMITS_MS } from '../model/clock.ts'
import { change, type Operation } from '../model/operations.ts'
import type { RolloutState } from '../model/rollout-state.ts'
import type { ServicePlan } from '../services/service-plan.ts'
import { type Neighbours, neighboursOf } from './neighbourhood.ts'
import { digestOf } from './peers.ts'
import { hasRetestMark, isStarting, tag, testsOf, verdictOf } from './retest.ts'

/** While neighbours change, this tag has their `state` as the replica last knew it. */
const MARK = 'hivemind-neighbours'

const servicesIn = (state: string): number => Number.parseInt(state, 10)

export function planNeighbours({ service: { target }, next }: ServicePlan, rollout: RolloutState): Operation[] {
  if (target === undefined || rollout.application?.app.serving === 0) return []
  // This is healing, which `restart: "no"` turns off. Extra checks would then serve no purpose.
  if (target.spec.container.restartPolicy === 'no') return []
  const live = next?.members.filter(({ isLive }) => isLive) ?? []
  const networks = target.spec.networks.map(one => networkName(rollout.name, one, target.spec))
  const isQuiet = networks.every(name => rollout.snapshot.replicasIn(name).areLive)
  const concerned = live.filter(one => MARK in one.row.tags || (!isQuiet && testsOf(one, target, rollout).length > 0))
  if (concerned.length === 0) return []
  const neighbours = neighboursOf(target.name, networks, rollout)
  return concerned.flatMap(one => planReplica(one, target, neighbours, rollout) ?? [])
}

function planReplica(
  replica: Replica,
  version: ServiceVersion,
  { state, isChanging, isLeaving }: Neighbours,
  rollout: RolloutState
): Operation | undefined {
  const { row } = replica
  const { [MARK]: known, [RETEST_TAG]: begun, ...others } = row.tags
  const hasTaken = (what: string, ms: number): boolean => rollout.clock.hasLasted(`${what} ${row.id} ${state}`, ms)
  if (known === undefined)
    return isChanging ? tag(replica, { [MARK]: state }, 'a service in its network changes') : undefined
  // The gates of a trial come first, and so do the rounds for declared peers.
  if (rollout.isChanged(version) || hasRetestMark(replica) || (known === state && isChanging)) return undefined
  const isMissing = servicesIn(state) < servicesIn(known)
  // A service that stops first returns with its address, so the mark must outlast the gap.
  if (isMissing && isChanging && !hasTaken('missing', LIMITS_MS.gate)) return undefined
  const tags = { ...others, ...(isChanging && { [MARK]: state }) }
  const done = change(row, { tags }, 'it needs no restart for the services in its network')
  // A program may not even start while the name of a stopped service is unknown.
  if (known === state || isMissing || !mayRestart(replica)) return done
  if (isLeaving && !hasTaken('leaving', LIMITS_MS.gate)) return undefined

  const round = digestOf([known, state, row.definition['run']])
  if (begun !== round) return tag(replica, { [RETEST_TAG]: round }, 'its tests are repeated')
  const verdicts = testsOf(replica, version, rollout).map(test => verdictOf(test, round))
  const problem = verdicts.find(Boolean)
  const { answer, newAddress, reconnect } = LIMITS_MS.retest
  if (problem === undefined) return verdicts.includes(undefined) && !hasTaken('round', answer) ? undefined : done
  // A service that returns may have its former address, and still be starting.
  if (!hasTaken('round', servicesIn(state) > servicesIn(known) ? reconnect : newAddress)) return undefined
  const reason = `it is restarted, since a service in its network has changed, and ${problem}`
  return change(row, { definition: restartedReplica(row.definition), tags }, reason)
}

/** One that has never been healthy may be a database in a long recovery. */
const mayRestart = (replica: Replica): boolean =>
  replica.phase === 'running' && !isStarting(replica) && (replica.health !== 'unhealthy' || replica.wasHealthy === true)
