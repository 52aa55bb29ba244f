/**
 * The input of the planner for one application: which release it should have, and which one it can go back to. Pure.
 *
 * A new release is *on trial* until it has passed or failed. Meanwhile it is the *target*, and the release that has
 * served so far is the *fallback*. At all other times the release that serves is the target, and there is no fallback.
 */

import type { ResourceRow } from '@hivemind/role'
import type { Phase, Release, RolloutRecord } from '../../kinds.ts'
import { type Application, ownValue, type ServiceVersion, servicesOf } from '../../state/applications.ts'
import { type Ingress, ingressesOf, volumeResource } from '../../state/names.ts'
import type { Snapshot } from '../../state/snapshot.ts'
import { awaitsFirstStart, presentRelease } from '../../state/stops.ts'
import type { Clock } from './clock.ts'
import type { Cause } from './operations.ts'

/** A route, and the revision that has it. */
export interface RouteOwner {
  readonly version: ServiceVersion
  readonly ingress: Ingress
}

export class RolloutState {
  /** The name of the application. */
  readonly name: string
  readonly snapshot: Snapshot
  readonly clock: Clock
  /** Undefined once the application is gone. What it has left behind is still removed. */
  readonly application: Application | undefined
  /** What the log has recorded about the last rollout. */
  readonly record: RolloutRecord | undefined
  /** Whether the application is the clone for a shadow, which has no routes and reaches nothing else. */
  readonly isClone: boolean
  readonly phase: Phase
  readonly isTrial: boolean
  readonly isRemoving: boolean
  /** Whether the first release is the target although its rollout has not begun. */
  readonly awaitsFirstStart: boolean
  /** The services that `app stop` has stopped, which have no replicas here, and those that `app start` brings up. */
  readonly stopped: ReadonlySet<string>
  readonly starting: ReadonlySet<string>
  /** The number of the target release; 0 for none. */
  readonly release: number
  /** The services of the target and of the fallback, by name. */
  readonly target: ReadonlyMap<string, ServiceVersion>
  readonly fallback: ReadonlyMap<string, ServiceVersion>
  /** The share of the requests at which the trial pauses; 0 without a canary. */
  readonly canaryPercent: number
  /** The services of the fallback on which others depend with `restart: true`, because they cache the addresses. */
  readonly cachedByDependents: ReadonlySet<string>
  readonly #formerOwners: ReadonlyMap<string, RouteOwner>

  constructor(name: string, snapshot: Snapshot, clock: Clock, clone?: Application) {
    const application = clone ?? snapshot.applications.get(name)
    const { rollout, serving = 0, canaryPercent = 0, removing = false } = application?.app ?? { removing: true }
    const versionsOf = (release: number): ReadonlyMap<string, ServiceVersion> =>
      new Map(
        (application === undefined ? [] : servicesOf(application, release)).map(one => [
          one.name,
          this.stopped.has(one.name) ? { ...one, replicas: 0 } : one
        ])
      )
    this.awaitsFirstStart = application !== undefined && awaitsFirstStart(application.app)
    this.stopped = new Set(application?.app.stopped)
    this.starting = new Set(application?.app.starting)
    this.name = name
    this.snapshot = snapshot
    this.clock = clock
    this.application = application
    this.record = rollout
    this.isClone = clone !== undefined
    this.isRemoving = removing
    this.phase = rollout?.phase ?? 'done'
    this.isTrial = !removing && ['starting', 'canary', 'watching'].includes(this.phase)
    this.release =
      removing || !application ? 0 : this.isTrial ? (rollout?.release ?? 0) : presentRelease(application.app)
    this.target = versionsOf(this.release)
    this.fallback = versionsOf(this.isTrial ? serving : 0)
    this.canaryPercent = this.isTrial && serving > 0 ? canaryPercent : 0
    this.cachedByDependents = new Set(
      [...this.fallback.values()].flatMap(({ spec }) =>
        spec.dependsOn.filter(({ restart }) => restart).map(({ service }) => service)
      )
    )
    this.#formerOwners = new Map(
      [...this.fallback.values()].flatMap(version =>
        ingressesOf(name, version).map(ingress => [ingress.key, { version, ingress }])
      )
    )
  }

  /** The service that has a route in the fallback. The target may give that route to another service. */
  formerOwnerOf(routeKey: string): RouteOwner | undefined {
    return this.#formerOwners.get(routeKey)
  }

  /** What the target takes from another application. That right ends with the rollout. */
  get takeover(): Release['takes'] {
    return this.isTrial || this.phase === 'finishing' ? this.application?.releases.get(this.release)?.takes : undefined
  }

  /** The name of the replica from which the release on trial fills the new volumes of a service. */
  fillSourceOf(service: string): string | undefined {
    const { fills = {} } = (this.isTrial && !this.isClone && this.application?.releases.get(this.release)) || {}
    return ownValue(fills, service)
  }

  takes({ route }: Ingress): boolean {
    return this.takeover?.routes.includes(route) === true
  }

  /** Whether another application has taken a route over. Only an applied file that names it claims it again. */
  hasCeded(ingress: Ingress): boolean {
    if (this.application?.app.ceded?.includes(ingress.route) !== true || this.takes(ingress)) return false
    const isApplied = this.isTrial && this.application.releases.get(this.release)?.origin === 'apply'
    const named = isApplied ? [...this.target.values()].flatMap(version => ingressesOf(this.name, version)) : []
    return !named.some(({ key }) => key === ingress.key)
  }

  /** Whether a revision is on trial, because the fallback has another revision of its service, or none. */
  isChanged({ name, revision }: ServiceVersion): boolean {
    return this.isTrial && this.fallback.get(name)?.revision !== revision
  }

  /** Whether a restore is exchanging a volume of this service, or of one whose network namespace it shares. */
  awaitsSwitch(version: ServiceVersion): boolean {
    const { networkOf } = version.spec.runtime ?? {}
    const partners =
      networkOf === undefined
        ? []
        : [...this.target.values()].filter(({ spec }) => spec.runtime?.networkOf === networkOf)
    return [version, ...partners].some(({ spec }) =>
      spec.volumes.some(volume => this.snapshot.isSwitching(volumeResource(this.name, volume)))
    )
  }

  /** Look up any revision, also one of a release that was replaced before it had passed. */
  versionOf(revision: string, replicas = 0): ServiceVersion | undefined {
    const found = this.application?.revisions.get(revision)
    return found === undefined ? undefined : { ...found, name: found.service, revision, replicas }
  }

  /** The latest entry that has changed the application or one of these rows. */
  lastChangeOf(rows: readonly ResourceRow[]): Cause {
    return Math.max(this.application?.row.changedIndex ?? 0, ...rows.map(row => row.changedIndex ?? 0)) || undefined
  }
}
