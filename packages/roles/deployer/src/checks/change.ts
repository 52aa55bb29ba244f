/** What every order hands to the checks: the application before and after it, and who has ordered it. Pure. */

import { isDeepStrictEqual } from 'node:util'
import type { ProjectIdentity, RevealedVariable, Safeguards, ServiceChange, ShadowOrder } from '@hivemind/contracts'
import type { Caller, Loss } from '@hivemind/role'
import type { App, Release, Revision, RolloutRecord, Run, VariableSet } from '../kinds.ts'
import type { Completion } from '../releases/completion.ts'
import type { Stops } from '../releases/consequences/stopped-services.ts'
import type { Draft, DraftedService, PrivateParts } from '../releases/draft.ts'
import { presentSchedules, type Schedules } from '../releases/protection.ts'
import type { Takeover } from '../releases/takeover.ts'
import type { AppVolumes, Request, Selection } from '../restores/volumes.ts'
import { type Application, type NamedSpec, type ServiceVersion, servicesOf } from '../state/applications.ts'
import { currentRelease, isUnderway } from '../state/history.ts'
import type { Inventory } from '../state/inventory.ts'
import type { Snapshot } from '../state/snapshot.ts'
import { awaitsFirstStart, isHeldBack } from '../state/stops.ts'
import type { ReleaseVariables, VariablesRequest } from '../variables/release-variables.ts'

/** The command behind an order. `copy` is `app restore --as` with a new name; `cancel` ends a run or a restore. */
export type Origin =
  | 'apply'
  | 'rollback'
  | 'restart'
  | 'env'
  | 'copy'
  | 'scale'
  | 'start'
  | 'stop'
  | 'promote'
  | 'remove'
  | 'restore'
  | 'run'
  | 'cancel'

export interface Service extends Pick<DraftedService, 'name' | 'spec' | 'images' | 'keeps'> {
  /** The count after `app scale`. A stopped service keeps it, and so its share of a quota. */
  readonly replicas: number
  readonly isStopped: boolean
}

/** What the log wants of an application. Its routes and mounts are in the specs of its services. */
export interface Wanted {
  readonly services: readonly Service[]
  readonly scale: App['scale']
  readonly schedules: Schedules
  readonly awaitsFirstStart: boolean
}

export interface Change {
  readonly origin: Origin
  readonly app: string
  /** Undefined before its first `apply`, and after its removal. */
  readonly application: Application | undefined
  readonly before: Wanted
  readonly after: Wanted
  /** What happens to each service, as the plan shows it. */
  readonly actions: readonly ServiceChange[]
  /** Whether the order has anything to write. */
  readonly changed: boolean

  readonly caller: Caller
  /** @throws {HivemindError} HIVE_LOSS_REFUSED unless the caller has accepted all of these */
  readonly requireAccepted: (losses: readonly Loss[]) => void
  readonly isDryRun: boolean
  readonly isForced: boolean
  readonly snapshot: Snapshot
  readonly inventory: Inventory
  readonly now: number

  // Only some orders write these.
  readonly release?: ProposedRelease
  readonly restore?: ProposedRestore
  readonly run?: ProposedRun
  readonly variables?: VariableSet
  /** The end of the release on trial, if the order takes away a service by which that release is judged. */
  readonly endedRollout?: RolloutRecord | undefined
}

export interface ReleaseRequest
  extends Pick<Release, 'restores' | 'at' | 'variables' | 'commit' | 'places'>,
    VariablesRequest {
  readonly canaryPercent?: number | undefined
  readonly shadow?: ShadowOrder | undefined
  /** The new lifetime of a preview. */
  readonly preview?: App['preview']
  readonly copyOf?: App['copyOf']
  /** What the volumes of a new copy get. */
  readonly filling?: Filling
  readonly schedules: Schedules
  /** What the file says about backups outside its specs. */
  readonly backupChoices?: Readonly<Record<string, string>> | undefined
  readonly noStart?: boolean | undefined
  readonly safeguards?: Safeguards | undefined
  readonly revealed?: readonly RevealedVariable[] | undefined
  readonly takeFrom?: string | undefined
  readonly project?: ProjectIdentity | undefined
  /** The version of the application against which the caller has planned. */
  readonly version?: number | undefined
}

/** A request for a release, worked out. It is written only if `draft.changed` is set. */
export interface ProposedRelease {
  readonly request: ReleaseRequest
  readonly completion: Completion
  readonly draft: Draft
  readonly variables: ReleaseVariables
  readonly takeover: Takeover
  readonly stops: Stops
  /** The jobs that its rollout runs. */
  readonly jobs: ReadonlySet<string>
  /** The environments and secrets of the present services. */
  readonly parts: PrivateParts
  /** What goes into the log: the release, its new revisions, and the texts of their secrets by name. */
  readonly record: Release
  readonly revisions: readonly Revision[]
  readonly secrets: ReadonlyMap<string, string>
  /** For a copy, the hosts that it has got from its source. */
  readonly sourceHosts: string[]
}

/** New data for volumes that an application has, or had. */
export interface ProposedRestore {
  readonly request: Request
  readonly services: readonly ServiceVersion[]
  readonly volumes: AppVolumes
  /** The source of each new volume. */
  readonly selection: Selection
  /** The names of the volumes that are replaced. Each of the others is either left as it is, or lost. */
  readonly replaced: readonly string[]
  readonly left: readonly string[]
  readonly lost: readonly string[]
  /** The services that restart on the new volumes. */
  readonly restarted: readonly string[]
}

/** Where the data of new volumes comes from. */
export type Filling = Pick<ProposedRestore, 'request' | 'selection'>

/** A restore fills volumes, and so does a new copy. */
export const fillingOf = ({ restore, release }: Change): Filling | undefined => restore ?? release?.request.filling

export interface ProposedRun {
  readonly record: Run
  readonly service: ServiceVersion
}

/** A change that has one of the optional parts. */
export type ChangeWith<Part extends keyof Change> = Change & Required<Pick<Change, Part>>

export function wantedOf(application: Application | undefined): Wanted {
  const schedules = presentSchedules(application)
  if (application === undefined) return { services: [], scale: {}, schedules, awaitsFirstStart: false }
  const { app } = application
  const services = servicesOf(application, currentRelease(app)).map(one => ({
    ...one,
    keeps: one.number,
    isStopped: isHeldBack(app, one)
  }))
  return { services, scale: app.scale, schedules, awaitsFirstStart: awaitsFirstStart(app) }
}

/** The services with the numbers of replicas that really run. */
export const asRunning = ({ services }: Wanted): Service[] =>
  services.map(one => (one.isStopped ? { ...one, replicas: 0 } : one))

export const runningCounts = (wanted: Wanted): ReadonlyMap<string, number> =>
  new Map(asRunning(wanted).map(({ name, replicas }) => [name, replicas]))

/** The services that run more replicas than before, whether they are added, scaled or started. */
export function growingServices({ before, after }: Change): Service[] {
  const counts = runningCounts(before)
  return asRunning(after).filter(({ name, replicas }) => replicas > (counts.get(name) ?? 0))
}

export const writesRelease = ({ release }: Change): boolean => release?.draft.changed === true

/**
 * Whether services start ahead of, or with, the first rollout after `apply --no-start`. They get volumes, networks and
 * hosts as with a new release, and the cluster and the caller may have changed since that order was checked.
 */
export const isFirstStart = (change: Change): boolean =>
  change.before.awaitsFirstStart && growingServices(change).length > 0

export const changesScale = ({ before, after }: Change): boolean => !isDeepStrictEqual(before.scale, after.scale)

export const isRefresh = ({ restore }: Change): boolean => restore?.request.replace === true

/** The services that need something new from the cluster. A change that only takes away has none. */
export function demandingServices(change: Change): readonly Service[] {
  const beginsFirstRollout = change.before.awaitsFirstStart && !change.after.awaitsFirstStart
  return writesRelease(change) || beginsFirstRollout ? change.after.services : growingServices(change)
}

/** Whether an order is refused if it deletes data outside volumes. The other orders may be urgent, and never wait. */
export const guardsWrittenFiles = ({ origin }: Pick<Change, 'origin'>): boolean =>
  origin === 'apply' || origin === 'restart'

/** A shadow that is not promoted takes nothing away from the release that serves. */
export const isOnlyShadow = ({ release }: Change): boolean => release?.request.shadow?.promote === false

/**
 * Whether an order chooses the mounts, rights and access rules of its release. A restart repeats them, and a rollback
 * during a rollout only does what a failure of that release would do.
 */
export const isChosen = ({ origin, application }: Change): boolean =>
  origin === 'apply' || (origin === 'rollback' && application !== undefined && !isUnderway(application.app))

/** For the rules that read the number of replicas from a spec. */
export const withCountInSpec = ({ name, spec, replicas }: Service): NamedSpec => ({ name, spec: { ...spec, replicas } })
