/**
 * Plans all services of an application, each after the services that it depends on. This file decides when a service
 * may begin its update. `update.ts` then plans a service that keeps running, and `job.ts` one that runs once. Pure.
 */

import type { Failure } from '../../kinds.ts'
import { inStartOrder, type ServiceVersion, withDependencies } from '../../state/applications.ts'
import type { Replica } from '../../state/snapshot.ts'
import { LIMITS_MS } from '../model/clock.ts'
import { operationsOf, type Planned } from '../model/operations.ts'
import type { RolloutState } from '../model/rollout-state.ts'
import { stopOrderOf } from '../stops.ts'
import { keepAddresses } from './addresses.ts'
import { settingsFailure } from './gates.ts'
import { planHostNames } from './host-names.ts'
import { FINISHED_JOB, type JobPlan, mayBeRunning, planJob, retireJobs, unfinishedJob } from './job.ts'
import { planReservedNames } from './reserved-names.ts'
import { bringsNewImage, isSnapshotDue, whySnapshotFailed } from './snapshot-need.ts'
import { planTurns, type Turns } from './turns.ts'
import { planUpdate, type UpdatePlan } from './update.ts'
import { evictForRestores, isExclusive, type Writers, writersOf } from './volumes.ts'

/** The dependency that a service waits for. */
interface Blocker {
  readonly service: string
  /** Whether the dependency is up to date but unhealthy. No time limit of its own ends the wait then. */
  readonly isIdle: boolean
}

export interface ServicePlan extends UpdatePlan {
  /** All guests of the service, also those of its jobs. */
  readonly replicas: readonly Replica[]
  /** Undefined for a service that keeps running. */
  readonly job: JobPlan | undefined
  readonly blocker: Blocker | undefined
  /** Whether the service is updated only after somebody has promoted the canary. */
  readonly awaitsPromotion: boolean
  /** Whether only the snapshot before the release keeps it from beginning. */
  readonly awaitsSnapshot: boolean
  /** Whether other services can reach it by its name, which satisfies Compose's `service_started`. */
  readonly hasStarted: boolean
  /** Whether the service is as the target says. */
  readonly isDone: boolean
}

export interface WorkloadPlan extends Planned {
  /** The services of the target in their start order, and then those that are being removed. */
  readonly services: readonly ServicePlan[]
}

export function planServices(all: readonly Replica[], rollout: RolloutState): WorkloadPlan {
  const { target, fallback } = rollout
  const order = inStartOrder([...target.values()])
  const evictions = evictForRestores(all, rollout)
  const replicas = evictions.unaffected.filter(({ isRun }) => !isRun)
  const planner = new ServicePlanner(order, replicas, rollout)
  const names = [...order.map(({ name }) => name), ...fallback.keys(), ...replicas.map(({ service }) => service)]
  const plans = new Map<string, ServicePlan>()
  const inStopOrder = stopOrderOf(order, replicas, rollout)
  for (const name of new Set(names)) plans.set(name, inStopOrder(planner.plan(name, plans), plans))
  const services = [...plans.values()]
  const steps = keepAddresses(
    operationsOf([evictions, ...services]),
    services.map(one => one.service),
    all,
    rollout
  )
  const operations = operationsOf([planHostNames(replicas, rollout), steps, planReservedNames(all, rollout)])
  return { services, operations }
}

/** Holds what is worked out once for all services of an application. */
class ServicePlanner {
  readonly #rollout: RolloutState
  readonly #replicas: ReadonlyMap<string, readonly Replica[]>
  readonly #writers: Writers
  readonly #turns: Turns
  readonly #isSnapshotDue: boolean
  readonly #earlierJob: Replica | undefined
  /** The services that change, and their dependencies. */
  readonly #affected: ReadonlySet<string>
  /** The services that have a canary, and their dependencies. All others wait for the promotion. */
  readonly #neededByCanary: ReadonlySet<string>

  constructor(order: readonly ServiceVersion[], replicas: readonly Replica[], rollout: RolloutState) {
    this.#rollout = rollout
    this.#replicas = Map.groupBy(replicas, ({ service }) => service)
    this.#writers = writersOf(replicas, rollout)
    this.#turns = planTurns(order, this.#replicas, rollout)
    this.#isSnapshotDue = isSnapshotDue(rollout)
    this.#earlierJob = replicas.find(one => one.isJob && one.release !== rollout.release && mayBeRunning(one, rollout))
    this.#affected = withDependencies(order, version => rollout.isChanged(version))
    this.#neededByCanary = withDependencies(order, version => this.#isCanary(version))
  }

  /** @param earlier - the plans of the services that come before this one in the start order */
  plan(name: string, earlier: ReadonlyMap<string, ServicePlan>): ServicePlan {
    const rollout = this.#rollout
    const version = rollout.target.get(name)
    const replicas = this.#replicas.get(name) ?? []
    const blocker = version !== undefined && this.#affected.has(name) ? blockerOf(version, earlier) : undefined
    const hasWork = version !== undefined && (version.spec.job ? this.#affected.has(name) : rollout.isChanged(version))
    const awaitsPromotion = hasWork && rollout.canaryPercent > 0 && !this.#neededByCanary.has(name)
    const isDue = hasWork && blocker === undefined && !awaitsPromotion
    const isHeld = isDue && this.#isSnapshotDue && bringsNewImage(version, rollout)
    const mayBegin = !hasWork || (isDue && !isHeld)

    // A release can turn a service into a job or back, so both kinds of guests are planned for every name.
    const { jobs = [], others = [] } = Object.groupBy(replicas, ({ isJob }) => (isJob ? 'jobs' : 'others'))
    const [target, fallback] = [version, rollout.fallback.get(name)].map(one => (one?.spec.job ? undefined : one))
    const isCanary = version !== undefined && this.#isCanary(version)
    const isExclusive = this.#isExclusive(name)
    const turnAfter = this.#turns.get(name)
    const service = { name, target, fallback, mayBegin, turnAfter, isCanary, isExclusive, replicas: others }
    const update = planUpdate(service, this.#writers, rollout)
    const job = version?.spec.job === true ? this.#planJob(version, jobs, mayBegin) : undefined
    const oldJobs = retireJobs(jobs, rollout)

    const isDone = job?.isFinished ?? isUpToDate(update, rollout)
    const awaitsSnapshot = isHeld || job?.awaitsSnapshot === true
    const failure =
      (awaitsSnapshot ? snapshotFailure(name, rollout) : undefined) ??
      update.failure ??
      job?.failure ??
      settingsFailure(target, rollout) ??
      (hasWork && !isDone ? dependencyFailure(name, blocker, rollout) : undefined)
    return {
      ...update,
      replicas,
      job,
      blocker,
      awaitsPromotion,
      isDone,
      failure,
      awaitsSnapshot,
      hasStarted: isDone || (mayBegin && isResolvable(update)),
      retiring: [...update.retiring, ...oldJobs.retiring],
      operations: operationsOf([update, job, oldJobs])
    }
  }

  #planJob(version: ServiceVersion, jobs: readonly Replica[], mayBegin: boolean): JobPlan {
    const { application, release, phase } = this.#rollout
    const guest = jobs.find(job => job.release === release)
    // A rollback or a restart repeats a release whose jobs have run already.
    const isApplied = application?.releases.get(release)?.restores === undefined
    const isNeeded = this.#affected.has(version.name) && isApplied && version.replicas > 0 && !version.spec.schedule
    if (!isNeeded || phase === 'watching') return FINISHED_JOB
    return mayBegin || guest?.hasRun ? planJob(version, guest, this.#earlierJob, this.#rollout) : unfinishedJob('')
  }

  #isCanary(version: ServiceVersion): boolean {
    const { canaryPercent, fallback } = this.#rollout
    return (
      canaryPercent > 0 &&
      this.#rollout.isChanged(version) &&
      [version, fallback.get(version.name)].every(servesHttp) &&
      !this.#isExclusive(version.name)
    )
  }

  #isExclusive(name: string): boolean {
    // Even a concurrent volume can be filled only from a replica that has stopped.
    if (this.#rollout.fillSourceOf(name) !== undefined) return true
    return isExclusive(name, this.#replicas.get(name) ?? [], this.#writers, this.#rollout)
  }
}

const servesHttp = (version: ServiceVersion | undefined): boolean =>
  version !== undefined && version.spec.routes.length > 0 && version.replicas > 0 && !version.spec.job

function blockerOf({ spec }: ServiceVersion, plans: ReadonlyMap<string, ServicePlan>): Blocker | undefined {
  for (const { service, condition } of spec.dependsOn) {
    const dependency = plans.get(service)
    if (dependency === undefined) continue
    if (dependency.blocker !== undefined) return dependency.blocker
    if (!(condition === 'started' ? dependency.hasStarted : dependency.isDone)) return { service, isIdle: false }
    const isUnhealthy = dependency.passed === 0 && (dependency.next?.wanted ?? 0) > 0
    if (condition === 'healthy' && isUnhealthy) return { service, isIdle: true }
  }
  return undefined
}

/** A service that the release does not change counts as up to date, so its troubles do not hold up the release. */
function isUpToDate({ service, current, next, passed }: UpdatePlan, rollout: RolloutState): boolean {
  const { target, fallback, isCanary } = service
  if (target === undefined) return true
  if (next === undefined || (current !== target && !isCanary)) return false
  if (rollout.isTrial && !rollout.isChanged(target) && target.replicas === fallback?.replicas) return true
  return passed === next.wanted && (isCanary || next.members.every(({ isLive }) => isLive))
}

/** While a service has no live replicas, its name resolves to those that run, even before they pass their gates. */
const isResolvable = ({ current, next }: UpdatePlan): boolean =>
  current === undefined &&
  next !== undefined &&
  next.members.length === next.wanted &&
  next.members.every(({ phase }) => phase === 'running')

function snapshotFailure(service: string, rollout: RolloutState): Failure | undefined {
  const reason = whySnapshotFailed(rollout)
  return reason === undefined ? undefined : { service, replica: '', reason }
}

function dependencyFailure(
  service: string,
  blocker: Blocker | undefined,
  { name: app, clock }: RolloutState
): Failure | undefined {
  if (blocker?.isIdle !== true || !clock.hasLasted(`idle ${app} ${service}`, LIMITS_MS.gate)) return undefined
  return { service, replica: '', reason: `it depends on ${blocker.service}, which is not healthy` }
}
