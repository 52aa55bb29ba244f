/**
 * One step for a service that keeps running. Pure.
 *
 * The revision whose replicas are live is the current one. The replicas of the target start beside them, and go live
 * when all have passed their gates. With volumes they are only prepared, and start when the others have stopped. Going
 * back is the same with the target that served before, so nothing has to remember what was done.
 */
import type { Replica } from '../cluster.ts'
import { entrancesOf } from '../names.ts'
import type { Situation, Version } from '../situation.ts'
import type { Failure } from '../state.ts'
import { LIMITS_MS } from '../timers.ts'
import { type Gate, gateOf } from './gates.ts'
import { heal } from './healing.ts'
import { maintain, type ReplicaSet } from './replica-set.ts'
import { admit, isDown, isSilent, needsStart, type Remains, retire, start } from './replicas.ts'
import { spread } from './spreading.ts'
import { isPrepared, passVolumes, type Writers } from './volumes.ts'

export interface Service {
  readonly name: string
  /** Undefined if the release does not have it. */
  readonly target: Version | undefined
  readonly fallback: Version | undefined
  readonly replicas: readonly Replica[]
  /** Whether nothing keeps the target from starting. */
  readonly mayBegin: boolean
  /** Whether the target gets only a share of the requests. */
  readonly isCanary: boolean
  /** Whether only one revision may run. */
  readonly isExclusive: boolean
}

export interface ServiceResult {
  readonly service: Service
  /** The revision that is to get the requests. */
  readonly current: Version | undefined
  /** The replicas of the target; undefined until it begins. */
  readonly next: ReplicaSet | undefined
  /** Of the replicas that stay. */
  readonly gates: ReadonlyMap<Replica, Gate>
  /** Those of the target that have passed them. */
  readonly passed: number
  /** Those that are not needed, and are not as they should be left yet. */
  readonly retiring: readonly Replica[]
  /** Those that make way for its revision, also of other services. They get no more requests. */
  readonly yielding: ReadonlySet<Replica>
  readonly failure: Failure | undefined
}

/** Scaling down waits until the release has passed. */
function withRoom ({ target, fallback }: Service): Version | undefined {
  if (target === undefined || target.revision !== fallback?.revision) return target
  return { ...target, replicas: Math.max(target.replicas, fallback.replicas) }
}

/** The revision that has live replicas; without any, the one that has served. */
function liveVersionOf ({ target, fallback, replicas }: Service, at: Situation): Version | undefined {
  const live = Map.groupBy(replicas.filter(({ isLive }) => isLive), ({ revision }) => revision)
  if (target !== undefined && live.has(target.revision)) return target
  if (fallback !== undefined && (live.has(fallback.revision) || live.size === 0))
    return fallback.revision === target?.revision ? target : fallback
  if (target === undefined && !at.isTrial) return undefined
  const [other] = [...live].flatMap(([revision, { length }]) => at.versionOf(revision, length) ?? [])
  return other ?? (at.isTrial ? undefined : target)
}

interface Succession {
  /** The revision that keeps the service until the target has taken over. */
  readonly old: ReplicaSet | undefined
  readonly next: ReplicaSet | undefined
  /** Whether the target has taken over. */
  readonly isOver: boolean
}

function successionOf (service: Service, at: Situation): Succession {
  const { target, replicas, mayBegin, isExclusive } = service
  const live = liveVersionOf(service, at)
  const isRunning = replicas.some(({ revision, isStarted }) => revision === target?.revision && isStarted)
  const hasBegun = target !== undefined && (mayBegin || live === target || isRunning)
  const next = hasBegun ? maintain(target, replicas, !isExclusive, at) : undefined
  const isOver = next !== undefined && (live === target || (next.wanted === 0 && mayBegin))
  const isCut = isExclusive && next !== undefined && isTimeToCut(next, service)
  const old = live === undefined || isOver || isCut ? undefined : maintain(live, replicas, !isExclusive, at)
  return { old, next, isOver }
}

export function stepService (given: Service, writers: Writers, at: Situation): ServiceResult {
  const service = { ...given, target: withRoom(given) }
  const { isExclusive } = service
  const { old, next, isOver } = successionOf(service, at)
  const sets = [old, next].flatMap(set => set ?? [])
  const gates = new Map(sets.flatMap(set => set.members.map(one => [one, gateOf(one, set, at)])))
  const passed = next?.members.filter(one => gates.get(one)?.isPassed).length ?? 0
  const admitted = next !== undefined && (isOver || mayTakeOver(next, passed, service, at)) ? next : old
  const owner = isExclusive ? old ?? next : undefined
  const yielding = owner === undefined ? new Set<Replica>() : passVolumes(owner, service.replicas, writers, at)
  for (const set of sets) for (const replica of set.members) {
    if (!isExclusive && needsStart(replica)) start(replica, at)
    else if (set === admitted && !replica.isLive && gates.get(replica)?.isPassed) admit(replica, at)
  }
  for (const { version, members } of sets) {
    const own = service.replicas.filter(({ revision }) => revision === version.revision)
    heal(version, own, members, at)
    spread(version, own, at)
  }
  const kept = new Set(sets.flatMap(({ members, leaving }) => [...members, ...leaving]))
  return {
    service, next, gates, passed, yielding,
    // Routes follow the log, so the old revision keeps them until a replica of the target is live there.
    current: isOver ? next?.version : old?.version,
    retiring: service.replicas.filter(one => !kept.has(one) && (yielding.has(one) || retireOne(one, service, at))),
    failure: next === undefined ? undefined : failureOf(next, gates, service, at)
  }
}

/** A revision that has served before takes over with its first replica. */
function mayTakeOver ({ version, wanted }: ReplicaSet, passed: number, service: Service, at: Situation): boolean {
  return service.mayBegin && !service.isCanary && passed >= (at.isChanged(version) ? wanted : Math.min(wanted, 1))
}

/** Whether the old replicas leave their volumes: once the new ones can start without delay. */
function isTimeToCut (next: ReplicaSet, { replicas, mayBegin }: Service): boolean {
  const { members, version } = next
  const isInUse = replicas.some(({ revision, isLive }) => isLive && revision !== version.revision)
  return members.some(({ isStarted }) => isStarted) || (mayBegin && (isPrepared(next) || !isInUse))
}

/** @returns whether that takes more steps */
function retireOne (replica: Replica, { fallback }: Service, at: Situation): boolean {
  const remains = remainsOf(replica, fallback, at)
  retire(replica, remains, at)
  return remains === 'nothing' || replica.isLive || (remains === 'stopped' && !isDown(replica))
}

/**
 * What the release before has stays until the new one has passed. It runs if a route can keep work from it, or if other
 * old replicas still use its address.
 */
export function remainsOf (replica: Replica, fallback: Version | undefined, at: Situation): Remains {
  const { row, node, revision, isPinned } = replica
  if (at.isRemoving || node === undefined || (!isPinned && at.cluster.isLeaving(node))) return 'nothing'
  if (row.name === at.application?.app.rollout?.failure?.replica) return 'stopped'
  // For its output.
  if (replica.isJob && replica.hasRun && replica.release === at.release) return 'stopped'
  if (revision !== fallback?.revision || at.target.get(fallback.name)?.revision === revision) return 'nothing'
  const hasRoute = entrancesOf(at.name, fallback).some(({ isHttp }) => isHttp)
  return hasRoute || at.followed.has(fallback.name) ? 'running' : 'stopped'
}

function failureOf (
  { version, members, wanted, lack }: ReplicaSet, gates: ReadonlyMap<Replica, Gate>, service: Service, at: Situation
): Failure | undefined {
  const isChanged = at.isChanged(version)
  if (!at.isTrial || (!isChanged && version.replicas === service.fallback?.replicas)) return undefined
  const failed = members.find(one => gates.get(one)?.hasFailed === true && (isChanged || !one.isLive))
  if (failed !== undefined) return failureBy(failed, gates.get(failed)?.note ?? '')
  const silent = members.some(needsStart) &&
    service.replicas.find(one => one.isPinned && one.hasRun && isSilent(one, at, LIMITS_MS.gate))
  if (silent) return { service: service.name, replica: '', reason: `the node of ${silent.row.name} does not report` }
  if (members.length === wanted || !at.timers.hasLasted(`lacking ${version.revision}`, LIMITS_MS.placing))
    return undefined
  return { service: service.name, replica: '', reason: lack || 'its replicas could not be made' }
}

/** The kernel may kill only a child, whose parent then fails in some other way. */
const killNote = ({ memoryKills = 0, exit }: Replica): string =>
  memoryKills > 0 && exit?.outcome !== 'out-of-memory' ? '; one of its processes was killed for lack of memory' : ''

/** Only one that has run has output. */
export function failureBy (replica: Replica, note: string): Failure {
  const { service, row, hasRun, phase } = replica
  return {
    service, reason: `${row.name}: ${note}${killNote(replica)}`,
    replica: hasRun && phase !== 'placing' && phase !== 'preparing' ? row.name : ''
  }
}
