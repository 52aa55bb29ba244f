/** What one step knows about an application, and the writes that it decides on. Pure. */
import type { ResourceFields, ResourceRow, WriteOptions } from '@hivemind/role'
import { type Application, type ReleasedService, servicesOf } from '../applications.ts'
import type { Cluster } from './cluster.ts'
import { type Entrance, entrancesOf, volumeResource } from './names.ts'
import type { Phase } from './state.ts'
import type { Timers } from './timers.ts'

export type Fields = Partial<Pick<ResourceFields, 'definition' | 'tags' | 'keys' | 'parent'>>

/**
 * A change and a removal name the version that was read, and a new resource has a name that follows from the state. So
 * the log refuses a write that is repeated, or comes too late.
 */
export type Order =
  | { readonly type: 'create', readonly kind: string, readonly name: string, readonly fields: Fields }
  | { readonly type: 'change', readonly row: ResourceRow, readonly fields: Fields }
  | { readonly type: 'remove', readonly row: ResourceRow }

export type Write = Order & {
  readonly app: string
  /** For `hivemind why`, and the agent's log. */
  readonly why: string
  readonly cause: WriteOptions['cause']
}

/** The entry that has led to a write: undefined for the last change of the application, null for a measurement. */
export type Cause = WriteOptions['cause'] | null

/** A service as one revision describes it. */
export type Version = ReleasedService

/** A route, and the revision that has it. */
export interface RouteOwner { readonly version: Version, readonly entrance: Entrance }

export interface Surroundings {
  readonly cluster: Cluster
  readonly timers: Timers
  /** Definitions of the networks that this step creates, so that no two get the same subnet. */
  readonly newNetworks: Array<ResourceRow['definition']>
}

export class Situation {
  readonly name: string
  readonly cluster: Cluster
  readonly timers: Timers
  /** Undefined once it is gone. */
  readonly application: Application | undefined
  /** Whether it is the clone of an application, which has no routes, and reaches nothing else. */
  readonly isClone: boolean
  readonly phase: Phase
  /** Whether a release is on trial, and can fail. Otherwise the release that serves is the target. */
  readonly isTrial: boolean
  readonly isRemoving: boolean
  /** Number of the release that it is brought to; 0 for none. */
  readonly release: number
  readonly target: ReadonlyMap<string, Version>
  /** The release to go back to; during a trial only. */
  readonly fallback: ReadonlyMap<string, Version>
  /** 0 unless the trial ends at a canary. */
  readonly canaryPercent: number
  readonly writes: Write[] = []
  /** Services of the release to go back to whose addresses others keep until they are restarted. */
  readonly followed: ReadonlySet<string>
  /** By the key of the route. */
  readonly #former: ReadonlyMap<string, RouteOwner>

  constructor (name: string, { cluster, timers }: Surroundings, clone?: Application) {
    const application = clone ?? cluster.applications.get(name)
    const { rollout, serving = 0, canaryPercent = 0, removing = false } = application?.app ?? { removing: true }
    const versionsOf = (release: number): ReadonlyMap<string, Version> =>
      new Map((application === undefined ? [] : servicesOf(application, release)).map(one => [one.name, one]))
    this.name = name
    this.cluster = cluster
    this.timers = timers
    this.application = application
    this.isClone = clone !== undefined
    this.isRemoving = removing
    this.phase = rollout?.phase ?? 'done'
    this.isTrial = !removing && ['starting', 'canary', 'watching'].includes(this.phase)
    this.release = removing ? 0 : this.isTrial ? rollout?.release ?? 0 : serving
    this.target = versionsOf(this.release)
    this.fallback = versionsOf(this.isTrial ? serving : 0)
    this.canaryPercent = this.isTrial && serving > 0 ? canaryPercent : 0
    this.followed = new Set([...this.fallback.values()]
      .flatMap(({ spec }) => spec.dependsOn.filter(({ restart }) => restart).map(({ service }) => service)))
    this.#former = new Map([...this.fallback.values()]
      .flatMap(version => entrancesOf(name, version).map(entrance => [entrance.key, { version, entrance }])))
  }

  /** Who has a route in the release to go back to. It may be another service than in the target. */
  formerOf (key: string): RouteOwner | undefined { return this.#former.get(key) }

  /** Whether the target has another revision of a service than the release that serves. */
  isChanged ({ name, revision }: Version): boolean {
    return this.isTrial && this.fallback.get(name)?.revision !== revision
  }

  /** Whether a restore is exchanging one of its volumes, or one of a service whose network namespace it shares. */
  awaitsSwitch (version: Version): boolean {
    const { networkOf } = version.spec.runtime ?? {}
    const partners =
      networkOf === undefined
        ? []
        : [...this.target.values()].filter(({ spec }) => spec.runtime?.networkOf === networkOf)
    return [version, ...partners].some(({ spec }) =>
      spec.volumes.some(volume => this.cluster.isRestoring(volumeResource(this.name, volume), 'switching')))
  }

  /** Also one of a release that was replaced before it had passed. */
  versionOf (revision: string, replicas: number): Version | undefined {
    const found = this.application?.revisions.get(revision)
    return found === undefined ? undefined : { ...found, name: found.service, revision, replicas }
  }

  /** The last change of the application or of one of these, whichever is the latest. */
  latestOf (rows: readonly ResourceRow[]): Cause {
    return Math.max(this.application?.row.changedIndex ?? 0, ...rows.map(row => row.changedIndex ?? 0)) || undefined
  }

  write (order: Order, why: string, cause: Cause = this.application?.row.changedIndex): void {
    this.writes.push({ ...order, app: this.name, why, cause: cause ?? undefined })
  }
}
