/** What the command line asks the role `hivemind-deployer`, and what that answers. Pure. */
import type { Loss } from '@hivemind/base'
import * as z from 'zod'
import { applicationName, compiledApplication, portHostOf, type ServiceDraft } from './applications/application.ts'
import { revealedVariable } from './applications/revealed-secrets.ts'
import { releaseTemplates } from './applications/templates.ts'
import type { RestoreStatus } from './guests/replacement.ts'
import { restoreOptions } from './guests/restore.ts'
import { accessIn, audienceOf } from './routes/access.ts'
import { PRIVATE_NETWORKS } from './routes/claim.ts'
import { type ShadowReport, type ShadowVerdict, shadowSettings } from './shadows/shadow.ts'
import { type BackupGaps, backupSchedule, NO_BACKUP } from './storage/backup.ts'
import type { ReleaseSnapshotStatus } from './storage/release-snapshot.ts'
import { salvageOption } from './storage/salvage.ts'

export const DEPLOYER = 'hivemind-deployer'

/** Name of an image that `apply` makes for an application. It is removed with the last release that has it. */
export const imageNameOf = (app: string, hash: string): string => `app-${app}.${hash.slice(0, 16)}`
/** @returns undefined for an image that belongs to no application */
export const appOfImage = (name: string): string | undefined => /^app-([a-z0-9-]+)\.[0-9a-f]{16}$/.exec(name)?.[1]

/** For a dry run, the name of an image whose content is not known before it is built or pulled. */
export const UNKNOWN_IMAGE = '?'

/** A shadow order is stored in the definition of its application, and must leave room there. */
const SHADOW_BYTES_MAX = 2_048

/** The options of `apply --shadow`, with which a clone of the release first gets copies of real requests. */
export const shadowOrder = z.strictObject({
  /** Whether the release is rolled out if the verdict is "same". */
  promote: z.boolean().default(false),
  /** Longest time for which the clone gets requests. */
  seconds: z.int().min(1).max(86_400).default(1_800),
  /** Longest time for which writes to volumes wait while they are copied. */
  freezeSeconds: z.int().min(1).max(600).default(10),
  /** The routes whose answers are compared, such as `shop.example.com/api`; none for all. */
  routes: z.array(z.string().max(800)).default([]),
  ...z.object(shadowSettings).pick({ answers: true, percent: true, ignorePaths: true, ignoreFields: true }).shape
})
export type ShadowOrder = z.output<typeof shadowOrder>

export const NOTHING_TO_SHADOW =
  'no release is serving, so a shadow has nothing to compare against: apply without --shadow'

const boundedShadowOrder = shadowOrder
  .refine(
    order => new TextEncoder().encode(JSON.stringify(order)).length <= SHADOW_BYTES_MAX,
    `expected at most ${SHADOW_BYTES_MAX} bytes of routes, paths and fields`
  )
  .refine(({ ignorePaths }) => !ignorePaths.includes('/'), 'expected a path that is not ignored')

export const PREVIEW_SECONDS_MAX = 365 * 86_400

export const VARIABLE_LIMITS = { countMax: 2_000, nameLengthMax: 128 } as const

const variableName = z.string().max(VARIABLE_LIMITS.nameLengthMax)
const variableList = z.array(variableName).max(VARIABLE_LIMITS.countMax)

/** The variables that the files of a release name: those that had a value, and those that were empty or not set. */
export const variableNames = z.object({ filled: variableList, blank: variableList })
export type VariableNames = z.output<typeof variableNames>

/** One use of a variable that is not set, with or without a default. */
const unsetVariable = z.strictObject({
  name: variableName,
  /** The service that has `field`; absent if any may have it, as with a config. */
  service: applicationName.optional(),
  /** What it goes into, as a path in a compiled service such as `private, environment, KEY`; absent if unknown. */
  field: z.array(z.string().max(256)).min(2).max(3).optional()
})
export type UnsetVariable = z.output<typeof unsetVariable>

const volumeName = z.string().min(1).max(100)
const volumeNames = z.array(volumeName).max(256)

/** What the deployer must know besides the services, so that a release loses no data and no value by mistake. */
const safeguards = z.strictObject({
  /** For each key under `volumes` whose `name` may mean another volume of the application, the key of that volume. */
  volumeAliases: z.record(volumeName, volumeName).default({}),
  /** The new volumes that may take the place of volumes with data. */
  empty: volumeNames.default([]),
  variables: variableNames.optional(),
  unset: z.array(unsetVariable).max(VARIABLE_LIMITS.countMax).default([])
})
export type Safeguards = z.output<typeof safeguards>

/** What the deployer needs to fill in stored variables. */
const templating = z.strictObject({
  /** These replace the environment of their services, and the contents of the secrets that they name. */
  templates: releaseTemplates,
  /** The variables that were stored when the files were read. */
  stored: variableList,
  /** The services that need `.env` under `env_file`, if that file is missing. */
  lackingDotEnv: z.array(applicationName)
})
export type Templating = z.output<typeof templating>

/** Where the files of a release come from. */
const projectIdentity = z.strictObject({
  /** The digest of its folder, and then that of its place in a Git repository if it is in one. */
  places: z.array(z.string().regex(/^[0-9a-f]{12}$/)).max(2),
  isNamedByFolder: z.boolean()
})
export type ProjectIdentity = z.output<typeof projectIdentity>

/** The input of the ask `app-apply`. In a dry run, the images need not exist yet. */
export const applyRequest = z.strictObject({
  application: compiledApplication,
  /** The `version` of the plan that the caller has seen; 0 for a new application. Only a dry run may leave it out. */
  version: z.int().min(0).optional(),
  /** The commit of the caller's checkout, for the history. It is no part of the content, and so changes nothing. */
  commit: z
    .string()
    .regex(/^[0-9a-f]{7,64}(-dirty)?$/)
    .optional(),
  project: projectIdentity.optional(),
  canaryPercent: z.int().min(1).max(99).optional(),
  shadow: boundedShadowOrder.optional(),
  /** The application is new or stopped, and stays stopped until `app-start`. */
  noStart: z.literal(true).optional(),
  /** It makes a new application a preview, which is removed this long after its last `apply`. */
  expiresSeconds: z.int().min(1).max(PREVIEW_SECONDS_MAX).optional(),
  /**
   * The SHA-256 of each image that the caller has uploaded, by name. The deployer checks them, because any operator
   * could replace an image that is not in use yet.
   */
  hashes: z.record(z.string().max(63), z.string().regex(/^[0-9a-f]{64}$/)).optional(),
  /** The application whose routes this release may take over. */
  takeFrom: applicationName.optional(),
  /**
   * What the specs do not say about backups, by `backupKeyOf`: the schedules of volumes that no service names, and
   * `none`. Clients before 0.1.9 do not send it.
   */
  backups: z.record(z.string().max(255), backupSchedule.or(z.literal(NO_BACKUP))).optional(),
  /** The values of secret variables in the specs. Clients before 0.1.9 do not send it. */
  revealed: z.array(revealedVariable).max(VARIABLE_LIMITS.countMax).optional(),
  templating: templating.optional(),
  safeguards: safeguards.optional()
})
export type ApplyRequest = z.input<typeof applyRequest>

export interface ServiceChange {
  readonly service: string
  /** `scale`: only the number of replicas changes, so none is restarted. `run`: an unchanged job runs again. */
  readonly action: 'add' | 'change' | 'scale' | 'run' | 'keep' | 'remove'
  readonly replicas: number
  /** Such as `image` or `environment (DEBUG, PORT)`: names, and never values. */
  readonly changes: readonly string[]
  /** Set in a dry run if its image has yet to be built or pulled, and so may change although `changes` lacks it. */
  readonly isImageUnknown?: true
}

export interface Exposure {
  readonly service: string
  /** The host and path of a route, `tcp:PORT` or `udp:PORT`. */
  readonly at: string
  readonly port: number
  /** Who gets in, such as `everybody`, `private networks` or `the networks of allow`. */
  readonly to: string
  /** Where a route sends its clients instead. */
  readonly redirect?: string
}

const filedAudience = (one: Pick<ServiceDraft['routes'][number], 'public' | 'settings' | 'auth'>): string =>
  audienceOf(accessIn({ auth: one.auth, allow: one.settings?.allow ?? (one.public ? [] : PRIVATE_NETWORKS) }))

/** What the files alone say. The deployer also knows the access rules that routes have in the cluster. */
export const exposuresOf = (services: ReadonlyArray<{ name: string; spec: ServiceDraft }>): Exposure[] =>
  services.flatMap(({ name: service, spec: { routes, ports } }) => [
    ...routes.map(({ host, path, port, redirect, ...access }) => ({
      service,
      at: host + path,
      port,
      to: filedAudience(access),
      ...(redirect && { redirect })
    })),
    ...ports.map(port => ({ service, at: portHostOf(port), port: port.target, to: filedAudience(port) }))
  ])

/** What is said before an order is written, the heaviest first. A plain `warning` takes nothing away. */
const WARNING_KINDS = ['deletes', 'opens', 'unprotects', 'interrupts', 'warning'] as const
export type WarningKind = (typeof WARNING_KINDS)[number]

/** One thing that a check has found out about an order. */
export interface Consequence {
  readonly kind: 'refusal' | 'needs-admin' | WarningKind | 'note'
  /** The field of the plan that lists this text, and whose grammar it follows. */
  readonly field: 'refusals' | 'needsAdmin' | 'losses' | 'announcements' | 'warnings' | 'notes'
  readonly text: string
  /** Set if the order is refused unless its request accepts this. */
  readonly loss?: Omit<Loss, 'text'>
  /** Set on a loss if a replica has reported that data, whereas others may concern an empty folder. */
  readonly isReported?: true
}

/** The consequences that are warnings, by weight. Those of one kind keep their order. */
export const heaviestFirst = (consequences: readonly Consequence[]): Consequence[] =>
  WARNING_KINDS.flatMap(kind => consequences.filter(one => one.kind === kind))

/** The answer to `app-apply`, and to the other orders. */
export interface Plan {
  readonly app: string
  /** The number of orders that the application has had. It includes this order, except in a dry run. */
  readonly version: number
  /** The release that is to serve. */
  readonly release: number
  readonly changed: boolean
  readonly services: readonly ServiceChange[]
  readonly exposed: readonly Exposure[]
  /** What only an admin may order. */
  readonly needsAdmin: readonly string[]
  /** Why this caller cannot order it now, such as a clash of names. Without a dry run, the ask fails instead. */
  readonly refusals: readonly string[]
  /** In a dry run: the least disk space that the release reserves in addition, on all nodes and without images. */
  readonly diskMiB?: number
  /** The data that the order deletes. */
  readonly losses?: readonly string[]
  /** What else it takes away. Each completes "this ...", such as "interrupts shop/db". */
  readonly announcements?: readonly string[]
  /** The data or protection that the release will not have, although its author may expect it. */
  readonly warnings?: readonly string[]
  /** The lines of those three lists with their kinds, the heaviest first. Absent if there are none. */
  readonly consequences?: readonly Consequence[]
  /** Set in a dry run. Release 0.1.8 lacks it, and carries out an order whatever that loses. */
  readonly refusesLosses?: true
  readonly notes: readonly string[]
}

/** What an order announces, each as the end of a sentence that begins with "this". Accepted losses are left out. */
export const announcementsOf = ({ losses = [], announcements = [], consequences = [] }: Plan): readonly string[] => [
  ...losses.map(loss => `deletes ${loss}`),
  ...announcements.filter(line => !consequences.some(({ text, loss }) => text === line && loss !== undefined))
]

/** The input of the ask `app-restore`. Volumes are named as in the Compose file, or as in `volume list`. */
export const restoreRequest = z.strictObject({
  name: applicationName,
  ...restoreOptions,
  salvage: salvageOption,
  /** The name of a backup's record, instead of `at`. */
  record: z.string().max(200).optional(),
  /** The volumes to restore; by default all that the backup has. */
  volumes: volumeNames.optional(),
  /** The volumes that begin again without data. */
  empty: volumeNames.optional(),
  /** The name of a new application that gets the data instead. */
  as: applicationName.optional(),
  /** Whether `as` names an existing copy of this application, of which only the volumes are replaced. */
  replace: z.boolean().optional(),
  /** The `discards` of the plan that the user has seen. No other kept disk is deleted then. */
  discards: z.array(z.string().max(128)).max(1_024).optional(),
  /** Whether that copy is deleted with its volumes, when it is removed or soon after its rollout. */
  temporary: z.boolean().default(false)
})
export type RestoreRequest = z.input<typeof restoreRequest>

/** The answer to `app-restore`. */
export interface RestorePlan extends Plan {
  readonly restore: {
    /** The ID under which `app-show` reports this restore. */
    readonly id: string
    /** The name of the backup's record, and the moment that it shows; absent if no backup is used. */
    readonly record?: string
    readonly at?: string
    readonly volumes: ReadonlyArray<{
      readonly name: string
      readonly from: 'backup' | 'kept disk' | 'nothing'
      readonly files?: number
      readonly bytes?: number
      /** The moment of its own backup, if `record` lacks this volume. */
      readonly at?: string
    }>
    /** Set if no serving release mounts these volumes, so that the restore ends with their switch. */
    readonly isUnmounted?: true
    /** Set if `--undo` will find no disks to return to, because they are lost or have never existed. */
    readonly isFinal?: true
    /** For a refresh: the IDs of the kept disks that it deletes when it has succeeded. */
    readonly discards?: readonly string[]
    /** For a copy: the volumes that the backup lacks, although they have a schedule or an earlier backup. */
    readonly lacking?: readonly string[]
    /** For a copy: what else the backups of its source leave out, without `backup: none`. */
    readonly unsaved?: BackupGaps['problem']
    /** The services that stay down, because another of the volumes is lost. */
    readonly stranded: readonly string[]
  }
}

/**
 * `replaced`: another release was ordered before it served. `retired`: it has served. `shadowed`: it has ended with the
 * verdict of its shadow. `stopped`: its rollout waits for `app start`.
 */
export type ReleaseState =
  'stopped' | 'shadow' | 'shadowed' | 'rolling' | 'canary' | 'serving' | 'retired' | 'failed' | 'replaced'

/** A row of `app-history`. */
export interface ReleaseStatus {
  readonly release: number
  readonly state: ReleaseState
  /** Such as `apply` or `rollback to 3`. */
  readonly origin: string
  readonly author: string
  readonly at: string
  /** The Git commit that its author's client named, with `-dirty` if files had changed; empty or absent if unknown. */
  readonly commit?: string
  /** The `--reason` of its order; empty or absent without one. */
  readonly message?: string
  /** Services that it added, changed or removed. */
  readonly changed: readonly string[]
  /** The verdict of its shadow; `failed` if the clone did not work, and empty without a shadow. */
  readonly verdict: ShadowVerdict | 'failed' | ''
  /** Why it has failed, or else why it has that verdict; otherwise empty. */
  readonly reason: string
  /** A guest whose output shows why; empty for none. */
  readonly replica: string
}

export interface ReplicaStatus {
  /** Name of its guest. */
  readonly name: string
  readonly service: string
  readonly revision: string
  readonly node: string
  readonly state: string
  /** Totals since the replica came to its node: restarts for any reason, and processes killed for lack of memory. */
  readonly restarts: number
  readonly memoryKills: number
  /** Its `mem_limit`; empty for none. */
  readonly memoryLimit: string
  readonly note: string
}

/** A row of `app-replicas`. `on` and `vm` are the ids of its node and its guest. */
export interface PlacedReplica extends Pick<ReplicaStatus, 'name' | 'service' | 'state'> {
  readonly on: string
  readonly vm: string
}

export interface ServiceStatus {
  readonly service: string
  readonly image: string
  readonly imageSource: string
  readonly state: string
  /** How many replicas of the wanted revision work, and how many are needed. */
  readonly ready: number
  readonly wanted: number
  /** What it waits for; empty for nothing. */
  readonly note: string
  /** Set while its tests are repeated after a change of what it depends on, and if they have failed since. */
  readonly retest?: 'testing' | 'failed'
}

export interface RouteShadow extends ShadowReport {
  readonly name: string
  readonly route: string
}

export interface ShadowStatus {
  readonly release: number
  /** What it waits for; empty for nothing. */
  readonly note: string
  /** The services of the clone, while it exists. */
  readonly services: ReadonlyArray<Pick<ServiceStatus, 'service' | 'ready' | 'wanted'>>
  readonly reports: readonly RouteShadow[]
}

/** The answer to `app-show`. */
export interface AppStatus {
  readonly app: string
  readonly version: number
  /**
   * After a rollout it is `settled` if the release that serves has all its replicas, `incomplete` if it lacks some,
   * `unknown` while no holder of the role answers, and `failed` if none serves. It is `stopped` if all its services
   * were stopped, or if its first rollout waits for `app start`.
   */
  readonly state:
    | 'shadow'
    | 'rolling'
    | 'canary'
    | 'rolling-back'
    | 'settled'
    | 'incomplete'
    | 'unknown'
    | 'failed'
    | 'removing'
    | 'stopped'
  /** Numbers of releases; 0 for none. */
  readonly wanted: number
  readonly serving: number
  readonly services: readonly ServiceStatus[]
  readonly replicas: readonly ReplicaStatus[]
  readonly exposed: readonly Exposure[]
  /** Set if only an admin may change it. */
  readonly adminOnly?: true
  /** When it is removed, if it is a preview. */
  readonly expiresAt?: string
  /** Set if the wanted release was ordered with a shadow. */
  readonly shadow?: ShadowStatus
  /** The last restore, if the volumes were ever restored. */
  readonly restore?: RestoreStatus
  /** The snapshots before releases, the newest first; absent if there are none. */
  readonly snapshots?: readonly ReleaseSnapshotStatus[]
  /** The number of the last release, if that has failed after one of its jobs had begun. */
  readonly failedAfterJob?: number
  /** The newest first. */
  readonly releases: readonly ReleaseStatus[]
}
