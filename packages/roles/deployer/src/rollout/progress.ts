/**
 * The progress of a rollout as `app show` and `apply` print it. It is read from a plan that is never written, so it
 * gives the same reasons that drive the rollout. Pure.
 */

import {
  hasMemoryLimit,
  type ReplicaFields,
  type ReplicaStatus,
  type ServiceStatus,
  type ShadowStatus
} from '@hivemind/contracts'
import { formatSize } from '@hivemind/system'
import { type Replica, Snapshot } from '../state/snapshot.ts'
import { copiesInTheWay, describeCopy } from '../state/stops.ts'
import type { View } from '../view.ts'
import type { Retest } from './dependents/retest.ts'
import { Clock, LIMITS_MS } from './model/clock.ts'
import { RolloutState } from './model/rollout-state.ts'
import { type ApplicationPlan, planApplication } from './planner.ts'
import { isJobRun } from './runs/history.ts'
import { describeExit } from './services/gates.ts'
import { isDown } from './services/lifecycle.ts'
import { missingPrerequisite } from './services/new-replica.ts'
import type { ServicePlan } from './services/service-plan.ts'
import { comparisonsOf, isJudged } from './shadows/comparisons.ts'

const NOTE_MAX = 600

export interface ReplicaProgress extends Pick<ReplicaStatus, 'restarts' | 'memoryKills' | 'memoryLimit'> {
  /** The name of the replica's `vm` resource. */
  readonly name: string
  readonly id: string
  readonly revision: string
  /** Name of its node; empty for none. */
  readonly node: string
  /** `ready`: the replica has passed its gates, but gets no traffic. `finished`: a job has succeeded. */
  readonly state: 'starting' | 'ready' | 'serving' | 'leaving' | 'stopped' | 'finished' | 'failed' | 'lost'
  /** What it waits for, or what is wrong with it; empty for nothing. */
  readonly note: string
}

export interface ServiceProgress extends Pick<ServiceStatus, 'retest'> {
  readonly service: string
  /**
   * `waiting`: the service waits for another service. `finished`: a job has run, or need not run. `failed`: the
   * service has made a release fail, and the release that serves does not have it.
   */
  readonly state:
    | 'unchanged'
    | 'waiting'
    | 'starting'
    | 'canary'
    | 'serving'
    | 'finished'
    | 'scheduled'
    | 'failed'
    | 'removing'
    | 'stopping'
    | 'stopped'
  /** How many replicas of the target have passed their gates, and how many are wanted. */
  readonly ready: number
  readonly wanted: number
  /** What it waits for; empty for nothing. */
  readonly note: string
  /** The replicas of all revisions. */
  readonly replicas: readonly ReplicaProgress[]
}

/** A plan for which no timer has run yet. */
const dryRun = (view: View, app: string): ApplicationPlan =>
  planApplication(new RolloutState(app, new Snapshot(view), new Clock(0)))

/** @returns the services of the target in their start order, and then those that are being removed */
export function progressOf(view: View, app: string): ServiceProgress[] {
  const { services, dependents, rollout } = dryRun(view, app)
  return (services ?? []).map(plan => ({
    ...serviceProgress(plan, rollout),
    ...retestProgress(dependents?.retests.get(plan.service.name))
  }))
}

function retestProgress(retest: Retest | undefined): Partial<ServiceProgress> {
  if (retest?.state !== 'testing' && retest?.state !== 'failed') return {}
  return { retest: retest.state, note: retest.problem || 'its tests are repeated' }
}

export function shadowStatusOf(view: View, app: string, release: number): ShadowStatus {
  const { shadow, rollout } = dryRun(view, app)
  const { clone, note = '' } = shadow ?? {}
  const services = clone?.services.map(plan => serviceProgress(plan, clone.rollout)) ?? []
  const late = services.find(({ state }) => state === 'starting')
  return {
    release,
    note: (note || (late === undefined ? '' : `${late.service}: ${late.note || 'it starts'}`)).slice(0, NOTE_MAX),
    services: services.map(({ service, ready, wanted }) => ({ service, ready, wanted })),
    reports: comparisonsOf(app, release, rollout.snapshot)
      .filter(isJudged)
      .map(({ row: { name }, shadow: { route }, report }) => ({ name, route, ...report }))
  }
}

function serviceProgress(plan: ServicePlan, rollout: RolloutState): ServiceProgress {
  const {
    service: { name, target },
    job,
    next,
    passed,
    replicas
  } = plan
  const ready = job === undefined ? passed : Number(job.isFinished)
  const wanted = job === undefined ? (next?.wanted ?? target?.replicas ?? 0) : 1
  const isScheduled = rollout.target.get(name)?.spec.schedule !== undefined
  return {
    service: name,
    state: serviceState(plan, rollout),
    ready,
    wanted,
    note: noteOf(plan) || watchNote(plan, rollout),
    ...(isScheduled && { state: 'scheduled', ready: 0, wanted: 0 }),
    ...(rollout.awaitsFirstStart && job && { ready: 0, wanted: 0 }),
    ...stopProgress(plan, rollout),
    replicas: replicas.map(replica => replicaProgress(replica, plan, rollout))
  }
}

/** @returns undefined for a service that no stop or start concerns */
function stopProgress(plan: ServicePlan, rollout: RolloutState): Partial<ServiceProgress> | undefined {
  const {
    service: { name },
    replicas,
    job
  } = plan
  const version = rollout.target.get(name)
  if (version === undefined) return undefined
  if (rollout.starting.has(name)) return { state: 'starting' }
  if (!rollout.stopped.has(name) && !(rollout.awaitsFirstStart && job !== undefined)) return undefined
  const runs = rollout.snapshot.runsOf(rollout.name)
  const left = replicas.find(one => !isDown(one))
  if (left?.phase === 'unknown') return { state: 'stopping', note: `${left.node?.name ?? 'its node'} does not report` }
  if (left !== undefined || runs.some(run => run.service === name && isJobRun(run) && run.state === 'running'))
    return { state: 'stopping', note: 'it stops' }
  const missing = rollout.awaitsFirstStart ? missingPrerequisite(version, rollout) : ''
  if (missing !== '') return { state: 'waiting', note: missing }
  return { state: 'stopped', note: copiesInTheWay([version], runs).map(describeCopy).join('; ') }
}

function serviceState(plan: ServicePlan, rollout: RolloutState): ServiceProgress['state'] {
  const {
    service: { name, target, mayBegin, turnAfter, isCanary },
    job,
    isDone,
    next,
    passed
  } = plan
  const hasFailed = !rollout.isRemoving && rollout.record?.failure?.service === name
  if (job === undefined && target === undefined) return hasFailed ? 'failed' : 'removing'
  if (!isDone) return mayBegin && turnAfter === undefined ? 'starting' : 'waiting'
  const haveAllEnded = passed > 0 && passed === next?.wanted && next.members.every(({ phase }) => phase === 'ended')
  if (target === undefined || (haveAllEnded && !rollout.isTrial)) return 'finished'
  if (isCanary) return 'canary'
  return rollout.isTrial && !rollout.isChanged(target) ? 'unchanged' : 'serving'
}

/** What a service waits for; empty for nothing. */
export function noteOf(plan: ServicePlan): string {
  const {
    service: { turnAfter },
    isDone,
    awaitsPromotion,
    awaitsSnapshot,
    blocker,
    job,
    next,
    gates
  } = plan
  if (awaitsSnapshot) return 'it is waiting for a snapshot of the volumes'
  if (!isDone && awaitsPromotion) return 'it is waiting for the canary to be promoted'
  if (!isDone && blocker !== undefined && next === undefined && !job?.note)
    return `it is waiting for ${blocker.service}`
  if (turnAfter !== undefined) return `it is waiting for its turn, after ${turnAfter}`
  return job?.note ?? (next?.blockedBy || (next?.members.map(one => gates.get(one)?.note).find(Boolean) ?? ''))
}

function watchNote({ service: { target } }: ServicePlan, rollout: RolloutState): string {
  const isWatched = rollout.phase === 'watching' && target !== undefined && rollout.isChanged(target)
  if (!isWatched || target.spec.routes.length === 0) return ''
  return `watching errors and response times, for up to ${LIMITS_MS.watchMost / 1_000} s if traffic is low`
}

function replicaProgress(replica: Replica, plan: ServicePlan, rollout: RolloutState): ReplicaProgress {
  const {
    row: { id, name },
    revision,
    node,
    phase,
    exit,
    allRestarts: restarts = 0,
    memoryKills = 0
  } = replica
  const end = phase === 'ended' && exit?.outcome !== 'finished' ? describeExit(exit) : ''
  const note = plan.gates.get(replica)?.note ?? end
  const { memoryMiB, replica: fields } = replica.row.definition as { memoryMiB: number; replica: ReplicaFields }
  return {
    name,
    id,
    revision,
    node: node?.name ?? '',
    state: replicaState(replica, plan, rollout),
    restarts,
    memoryKills,
    memoryLimit: hasMemoryLimit(fields) ? formatSize(memoryMiB * 2 ** 20) : '',
    note
  }
}

function replicaState(replica: Replica, plan: ServicePlan, rollout: RolloutState): ReplicaProgress['state'] {
  const { gates, retiring, service } = plan
  const { phase, exit, isLive, isJob, row } = replica
  const gate = gates.get(replica)
  if (row.name === rollout.record?.failure?.replica || gate?.hasFailed === true) return 'failed'
  if (phase === 'ended') return exit?.outcome === 'finished' ? 'finished' : 'failed'
  if (phase === 'unknown' || phase === 'lost') return 'lost'
  if (isJob) return 'starting'
  if (gate !== undefined && !gate.isPassed) return 'starting'
  if (isLive && replica.health === 'unhealthy') return 'leaving' // It waits for its successor, without requests.
  if (isLive || (gate !== undefined && service.isCanary && rollout.phase === 'canary')) return 'serving'
  if (gate === undefined && isDown(replica)) return 'stopped'
  return retiring.includes(replica) ? 'leaving' : 'ready'
}
