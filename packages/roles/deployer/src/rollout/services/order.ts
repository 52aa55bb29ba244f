/** One step for all services of an application, each after those that it depends on. Pure. */
import { startOrder } from '@hivemind/contracts'
import type { Replica } from '../cluster.ts'
import { makeWay } from '../resources/restores.ts'
import { settingsFailure } from '../resources/route-settings.ts'
import type { Situation, Version } from '../situation.ts'
import type { Failure } from '../state.ts'
import { LIMITS_MS } from '../timers.ts'
import { isAtWork, type JobResult, retireJobs, stepJob } from './job.ts'
import { type ServiceResult, stepService } from './service.ts'
import { isExclusive, type Writers, writersOf } from './volumes.ts'

/** The service that another one waits for. It is idle if no limit of its own ends the wait. */
interface Obstacle { readonly service: string, readonly isIdle: boolean }

export interface Outcome extends ServiceResult {
  /** Also its jobs. */
  readonly replicas: readonly Replica[]
  /** Undefined for a service that keeps running. */
  readonly job: JobResult | undefined
  readonly obstacle: Obstacle | undefined
  /** Whether it waits for the promotion of a canary. */
  readonly isHeld: boolean
  /** Whether others can find it, and whether it is as the target says. */
  readonly hasStarted: boolean
  readonly isDone: boolean
}

const FINISHED: JobResult = { isFinished: true, note: '' }
const WAITING: JobResult = { isFinished: false, note: '' }

/** Those that satisfy a condition, and all that they depend on. @param order - each after its dependencies */
export function withDependencies<Named extends Pick<Version, 'name' | 'spec'>> (
  order: readonly Named[], isChosen: (version: Named) => boolean
): ReadonlySet<string> {
  const names = new Set<string>()
  for (const version of order.toReversed()) {
    if (!names.has(version.name) && !isChosen(version)) continue
    names.add(version.name)
    for (const { service } of version.spec.dependsOn) names.add(service)
  }
  return names
}

/** Whether two revisions of a service can share the requests of a route. */
const canShare = (target: Version, fallback: Version | undefined): boolean => [target, fallback].every(one =>
  one !== undefined && one.spec.routes.length > 0 && one.replicas > 0 && !one.spec.job)

class Walk {
  readonly outcomes = new Map<string, Outcome>()
  readonly #at: Situation
  readonly #replicas: ReadonlyMap<string, readonly Replica[]>
  readonly #writers: Writers
  readonly #earlierJob: Replica | undefined
  /** The services that change, and what they depend on. */
  readonly #affected: ReadonlySet<string>
  readonly #beforeCanary: ReadonlySet<string>

  constructor (order: readonly Version[], replicas: readonly Replica[], at: Situation) {
    this.#at = at
    this.#replicas = Map.groupBy(replicas, ({ service }) => service)
    this.#writers = writersOf(replicas, at)
    this.#earlierJob = replicas.find(one => one.isJob && one.release !== at.release && isAtWork(one, at))
    this.#affected = withDependencies(order, version => at.isChanged(version))
    this.#beforeCanary = withDependencies(order, version => this.#isCanary(version))
  }

  #isCanary (version: Version): boolean {
    const at = this.#at
    return at.canaryPercent > 0 && at.isChanged(version) && canShare(version, at.fallback.get(version.name)) &&
      !this.#isExclusive(version.name)
  }

  #isExclusive (name: string): boolean {
    return isExclusive(name, this.#replicas.get(name) ?? [], this.#writers, this.#at)
  }

  #obstacleOf (version: Version | undefined): Obstacle | undefined {
    if (version === undefined || !this.#affected.has(version.name)) return undefined
    for (const { service, condition } of version.spec.dependsOn) {
      const other = this.outcomes.get(service)
      if (other === undefined) continue
      if (other.obstacle !== undefined) return other.obstacle
      if (!(condition === 'started' ? other.hasStarted : other.isDone)) return { service, isIdle: false }
      const isSick = other.passed === 0 && (other.next?.wanted ?? 0) > 0
      if (condition === 'healthy' && isSick) return { service, isIdle: true }
    }
    return undefined
  }

  /** A rollback or a restart repeats a release whose jobs have run. */
  #stepJob (version: Version, jobs: readonly Replica[], mayBegin: boolean): JobResult {
    const at = this.#at
    const run = jobs.find(({ release }) => release === at.release)
    const isApplied = at.application?.releases.get(at.release)?.restores === undefined
    const isNeeded = this.#affected.has(version.name) && isApplied && version.replicas > 0 && !version.spec.schedule
    if (!isNeeded || at.phase === 'watching') return FINISHED
    return mayBegin || run?.hasRun === true ? stepJob(version, run, this.#earlierJob, at) : WAITING
  }

  visit (name: string): void {
    const at = this.#at
    const [version, replicas] = [at.target.get(name), this.#replicas.get(name) ?? []]
    const [target, fallback] = [version, at.fallback.get(name)].map(one => one?.spec.job === true ? undefined : one)
    const obstacle = this.#obstacleOf(version)
    const hasWork = version !== undefined && (version.spec.job ? this.#affected.has(name) : at.isChanged(version))
    const isHeld = hasWork && at.canaryPercent > 0 && !this.#beforeCanary.has(name)
    const mayBegin = !hasWork || (obstacle === undefined && !isHeld)
    const isCanary = version !== undefined && this.#isCanary(version)
    const [jobs, others] = [replicas.filter(({ isJob }) => isJob), replicas.filter(({ isJob }) => !isJob)]
    const isExclusive = this.#isExclusive(name)
    const service = { name, target, fallback, mayBegin, isCanary, isExclusive, replicas: others }
    const result = stepService(service, this.#writers, at)
    const job = version?.spec.job === true ? this.#stepJob(version, jobs, mayBegin) : undefined
    const isDone = job?.isFinished ?? isAsWanted(result, at)
    const failure = result.failure ?? job?.failure ?? settingsFailure(target, at) ??
      (hasWork && !isDone ? idleFailure(name, obstacle, at) : undefined)
    this.outcomes.set(name, {
      ...result, replicas, job, obstacle, isHeld, isDone, failure, hasStarted: isDone || (mayBegin && isFound(result)),
      retiring: [...result.retiring, ...retireJobs(jobs, at)]
    })
  }
}

/** A service that the release leaves as it is does not hold it up by its own troubles. */
function isAsWanted ({ service, current, next, passed }: ServiceResult, at: Situation): boolean {
  const { target, fallback, isCanary } = service
  if (target === undefined) return true
  if (next === undefined || (current !== target && !isCanary)) return false
  if (at.isTrial && !at.isChanged(target) && target.replicas === fallback?.replicas) return true
  return passed === next.wanted && (isCanary || next.members.every(({ isLive }) => isLive))
}

/** Its name leads to replicas that run, also before they have passed their gates, while it has no others. */
const isFound = ({ current, next }: ServiceResult): boolean => current === undefined && next !== undefined &&
  next.members.length === next.wanted && next.members.every(({ phase }) => phase === 'running')

function idleFailure (service: string, obstacle: Obstacle | undefined, at: Situation): Failure | undefined {
  if (obstacle?.isIdle !== true || !at.timers.hasLasted(`idle ${at.name} ${service}`, LIMITS_MS.gate)) return undefined
  return { service, replica: '', reason: `it depends on ${obstacle.service}, which is not healthy` }
}

/** @returns those of the target in their order, then the others */
export function stepServices (at: Situation, all = at.cluster.replicasOf(at.name)): readonly Outcome[] {
  const order = startOrder([...at.target.values()]).flatMap(name => at.target.get(name) ?? [])
  const replicas = makeWay(all, at).filter(({ isRun }) => !isRun)
  const walk = new Walk(order, replicas, at)
  const names = [...order.map(({ name }) => name), ...at.fallback.keys(), ...replicas.map(({ service }) => service)]
  for (const name of new Set(names)) walk.visit(name)
  return [...walk.outcomes.values()]
}
