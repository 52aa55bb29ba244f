/**
 * Plans a service that keeps running, and its blue-green update from one revision to the next. Pure.
 *
 * The revision whose replicas are live is the *current* one. The replicas of the target start beside them, and go live
 * when all have passed their gates. If two revisions must not run together (`volumes.ts`), the new replicas are only
 * prepared, and start when the old ones have stopped. A rollback is the same update with the previous revision as its
 * target, so nothing has to remember what was done.
 */

import type { Failure } from '../../kinds.ts'
import type { ServiceVersion } from '../../state/applications.ts'
import type { Replica } from '../../state/snapshot.ts'
import { LIMITS_MS } from '../model/clock.ts'
import { lacksMemory, lowerExpectations, STOP_FIRST_ADVICE } from '../model/memory.ts'
import { operationsOf } from '../model/operations.ts'
import type { RolloutState } from '../model/rollout-state.ts'
import { failureBy, type Gate, gateOf } from './gates.ts'
import { heal, spread } from './healing.ts'
import {
  admit,
  type EndState,
  endStateOf,
  isDown,
  isPresumedGone,
  isSilent,
  needsStart,
  type Retirement,
  retire,
  start
} from './lifecycle.ts'
import { planReplicaSet, type ReplicaSet } from './replica-set.ts'
import { isPrepared, planHandover, type Writers } from './volumes.ts'

export interface Service {
  readonly name: string
  /** The service in the target and in the fallback; undefined where it is absent or is a job. */
  readonly target: ServiceVersion | undefined
  readonly fallback: ServiceVersion | undefined
  readonly replicas: readonly Replica[]
  /** Whether nothing keeps the target from starting. */
  readonly mayBegin: boolean
  /** The service whose update must end before the old replicas of this one stop (`turns.ts`). */
  readonly turnAfter: string | undefined
  /** Whether the target gets only a share of the requests. */
  readonly isCanary: boolean
  /** Whether only one revision may run. */
  readonly isExclusive: boolean
}

export interface UpdatePlan extends Retirement {
  readonly service: Service
  /** The revision that is to get the requests. */
  readonly current: ServiceVersion | undefined
  /** The replicas of the target; undefined until its update begins. */
  readonly next: ReplicaSet | undefined
  /** The gate of each replica that stays. */
  readonly gates: ReadonlyMap<Replica, Gate>
  /** How many replicas of the target have passed their gates. */
  readonly passed: number
  /** The replicas that must give up their volumes, also those of other services. They get no more requests. */
  readonly yielding: ReadonlySet<Replica>
  readonly failure: Failure | undefined
}

export function planUpdate(given: Service, writers: Writers, rollout: RolloutState): UpdatePlan {
  const service = { ...given, target: withoutScaleDown(given) }
  const { isExclusive, replicas } = service
  const { old, next, hasTakenOver } = planReplicaSets(service, rollout)
  const sets = [old, next].flatMap(set => set ?? [])
  const gates = new Map(sets.flatMap(set => set.members.map(one => [one, gateOf(one, set, rollout)])))
  const passed = next?.members.filter(one => gates.get(one)?.isPassed).length ?? 0

  const volumeOwner = isExclusive ? (old ?? next) : undefined
  const handover = volumeOwner && planHandover(volumeOwner, replicas, writers, rollout)
  const yielding = handover?.yielding ?? new Set<Replica>()

  const serving = next !== undefined && (hasTakenOver || mayTakeOver(next, passed, service, rollout)) ? next : old
  const activations = sets.flatMap(set =>
    set.members.flatMap(replica => {
      if (!isExclusive && needsStart(replica)) return start(replica, rollout)
      return set === serving && !replica.isLive && gates.get(replica)?.isPassed ? admit(replica, rollout) : []
    })
  )
  const upkeep = sets.flatMap(({ version, members }) => {
    const own = replicas.filter(({ revision }) => revision === version.revision)
    return [
      ...heal(version, own, members, rollout),
      ...spread(version, own, rollout),
      ...lowerExpectations(own, rollout)
    ]
  })
  const surplus = retireSurplus(service, sets, yielding, rollout)

  return {
    service,
    next,
    gates,
    passed,
    yielding,
    retiring: surplus.retiring,
    // Routes follow the log, so the old revision keeps them until the log has a live replica of the target.
    current: hasTakenOver ? next?.version : old?.version,
    failure: next === undefined ? undefined : failureOf(next, gates, service, rollout),
    operations: [...operationsOf([next, old, handover]), ...activations, ...upkeep, ...surplus.operations]
  }
}

/** A release that only lowers the number of replicas does so after it has passed. */
function withoutScaleDown({ target, fallback }: Service): ServiceVersion | undefined {
  if (target === undefined || target.revision !== fallback?.revision) return target
  return { ...target, replicas: Math.max(target.replicas, fallback.replicas) }
}

interface ReplicaSets {
  /** The revision that keeps the service until the target has taken over. */
  readonly old: ReplicaSet | undefined
  readonly next: ReplicaSet | undefined
  /** Whether the target has taken over. */
  readonly hasTakenOver: boolean
}

function planReplicaSets(service: Service, rollout: RolloutState): ReplicaSets {
  const { target, replicas, mayBegin, isExclusive } = service
  const live = liveVersionOf(service, rollout)
  const isRunning = replicas.some(({ revision, isStarted }) => revision === target?.revision && isStarted)
  const hasBegun = target !== undefined && (mayBegin || live === target || isRunning)
  const next = hasBegun ? planReplicaSet(target, replicas, !isExclusive, rollout) : undefined
  const hasTakenOver = next !== undefined && (live === target || (next.wanted === 0 && mayBegin))
  const mustYield = isExclusive && next !== undefined && isHandoverDue(next, service)
  const keepsOld = live !== undefined && !hasTakenOver && !mustYield
  return { old: keepsOld ? planReplicaSet(live, replicas, !isExclusive, rollout) : undefined, next, hasTakenOver }
}

/** The revision that has live replicas. If no replica is live, it is the revision that has served last. */
function liveVersionOf({ target, fallback, replicas }: Service, rollout: RolloutState): ServiceVersion | undefined {
  const live = Map.groupBy(
    replicas.filter(({ isLive }) => isLive),
    ({ revision }) => revision
  )
  if (target !== undefined && live.has(target.revision)) return target
  if (fallback !== undefined && (live.has(fallback.revision) || live.size === 0))
    return fallback.revision === target?.revision ? target : fallback
  if (target === undefined && !rollout.isTrial) return undefined
  const [other] = [...live].flatMap(([revision, { length }]) => rollout.versionOf(revision, length) ?? [])
  return other ?? (rollout.isTrial ? undefined : target)
}

/** A new revision takes over when all its replicas have passed. One that has served before needs only one. */
function mayTakeOver(
  { version, wanted }: ReplicaSet,
  passed: number,
  service: Service,
  rollout: RolloutState
): boolean {
  return service.mayBegin && !service.isCanary && passed >= (rollout.isChanged(version) ? wanted : Math.min(wanted, 1))
}

/** To keep the outage short, the old replicas give up their volumes only when the new ones can start at once. */
function isHandoverDue(next: ReplicaSet, { replicas, mayBegin, turnAfter }: Service): boolean {
  const { members, version } = next
  const isInUse = replicas.some(({ revision, isLive }) => isLive && revision !== version.revision)
  const mayStop = mayBegin && turnAfter === undefined
  return members.some(({ isStarted }) => isStarted) || (mayStop && (isPrepared(next) || !isInUse))
}

/** Retire the replicas that no set keeps. Those that yield their volumes are stopped by the handover instead. */
function retireSurplus(
  { replicas, fallback }: Service,
  sets: readonly ReplicaSet[],
  yielding: ReadonlySet<Replica>,
  rollout: RolloutState
): Retirement {
  const kept = new Set(sets.flatMap(({ members, leaving }) => [...members, ...leaving]))
  const surplus = replicas.filter(one => !kept.has(one))
  const endState = (replica: Replica): EndState => endStateOf(replica, fallback, rollout)
  return {
    operations: surplus.flatMap(one => (yielding.has(one) ? [] : retire(one, endState(one), rollout))),
    retiring: surplus.filter(one => yielding.has(one) || !hasReached(one, endState(one)))
  }
}

const hasReached = (replica: Replica, endState: EndState): boolean =>
  !replica.isLive && (endState === 'running' || (endState === 'stopped' && isDown(replica)))

/**
 * Why a service makes the release on trial fail: a replica has failed a gate, the node with its volumes is silent, or
 * replicas are still missing. A service that the release leaves as it is cannot make it fail.
 */
function failureOf(
  { version, members, wanted, blockedBy }: ReplicaSet,
  gates: ReadonlyMap<Replica, Gate>,
  service: Service,
  rollout: RolloutState
): Failure | undefined {
  const isChanged = rollout.isChanged(version)
  if (!rollout.isTrial || (!isChanged && version.replicas === service.fallback?.replicas)) return undefined
  const failed = members.find(one => gates.get(one)?.hasFailed === true && (isChanged || !one.isLive))
  if (failed !== undefined) {
    const overlaps = isChanged && !service.isExclusive && (service.fallback?.replicas ?? 0) > 0
    // The advice comes first, because the numbers of many nodes are cut off.
    const advice =
      overlaps && lacksMemory(failed)
        ? `it does not fit beside the old replicas (add memory, or ${STOP_FIRST_ADVICE}); `
        : ''
    return failureBy(failed, advice + (gates.get(failed)?.note ?? ''))
  }
  const silent =
    members.some(needsStart) &&
    service.replicas.find(one => one.hasRun && isSilent(one, rollout, LIMITS_MS.gate) && !isPresumedGone(one, rollout))
  if (silent) return { service: service.name, replica: '', reason: `the node of ${silent.row.name} does not report` }
  if (members.length === wanted || !rollout.clock.hasLasted(`lacking ${version.revision}`, LIMITS_MS.placing))
    return undefined
  return { service: service.name, replica: '', reason: blockedBy || 'its replicas could not be made' }
}
