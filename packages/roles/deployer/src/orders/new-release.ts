/**
 * The one way to a new release, for `apply`, `rollback`, `restart`, `env` and `restore --as`: complete the services,
 * draft the release, collect the refusals and notes for its plan, and write it.
 */

import { randomBytes } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import {
  exposuresOf, type Plan, type ProjectIdentity, RELEASE_REASONS, type Safeguards, type ServiceChange, type ShadowOrder
} from '@hivemind/contracts'
import type { RoleFact } from '@hivemind/role'
import { inBatches, writeAll } from '../batches.ts'
import { snapshotNotes, supportsSharedDisks, withAppArmor } from '../compat.ts'
import { APP, type App, RELEASE, REVISION, type Release, type Revision, releaseName, revisionName } from '../kinds.ts'
import { accessOf } from '../releases/admin-only.ts'
import {
  exposureRefusals, fittedRelease, hiddenVolumeRefusals, imageRefusals, nextNumber, scaleRefusals, shadowRefusals,
  sizeRefusals
} from '../releases/checks.ts'
import { clashesOf } from '../releases/clashes.ts'
import { forecastAccess, withRoutesIn } from '../releases/consequences/access.ts'
import { releaseInterruptions } from '../releases/consequences/interruptions.ts'
import { lostFiles } from '../releases/consequences/lost-files.ts'
import { tunnelRefusals } from '../releases/consequences/missing-tunnels.ts'
import { networkLosses } from '../releases/consequences/new-networks.ts'
import { projectChanges } from '../releases/consequences/other-project.ts'
import { type Stops, stopsAfter } from '../releases/consequences/stopped-services.ts'
import { untestedWarnings } from '../releases/consequences/untested.ts'
import { type Draft, draftOf, type PrivateParts, type WantedService } from '../releases/draft.ts'
import { imageVolumeRefusals, sharedDatabaseRefusals, withImageVolumes } from '../releases/image-volumes.ts'
import { journalTagRefusals } from '../releases/journal-tags.ts'
import { dataFindings } from '../releases/lost-data.ts'
import { imageVolumeNotes, notesOf, shadowNotes } from '../releases/notes.ts'
import {
  backupNotes,
  endedBackupWarnings,
  presentSchedules,
  type Schedules,
  scheduleRefusals,
  spreadStandbys,
  standbyNotes,
  withSchedules
} from '../releases/protection.ts'
import { scopeRefusals } from '../releases/scope/admission.ts'
import { limitNotes, withDefaultLimits } from '../releases/scope/quota.ts'
import { networkShareRefusals } from '../releases/scope/shares.ts'
import { SharedNetworks } from '../releases/shared-networks.ts'
import { diskRefusals, plannedDisk } from '../releases/space/fit.ts'
import { unsetVariableRefusals } from '../releases/unset-variables.ts'
import { VolumeIdentity } from '../releases/volume-identity.ts'
import { jobRefusals } from '../rollout/runs/schedules.ts'
import { type Application, inStartOrder, ownValue, servicesOf, withDependencies } from '../state/applications.ts'
import { scopeTags, withSharedDisks } from '../state/disk-groups.ts'
import { currentRelease, isUnderway, pastAfter, releaseState } from '../state/history.ts'
import type { Inventory } from '../state/inventory.ts'
import { adminReasons } from '../state/rights.ts'
import { Snapshot } from '../state/snapshot.ts'
import { isStopped } from '../state/stops.ts'
import { fillVariables, type ReleaseVariables, type VariablesRequest } from '../variables/release-variables.ts'
import type { View } from '../view.ts'
import { changeApp, commitOrder, conflictMessage, type OrderContext, REFUSALS_MAX, stateRefusals } from './order.ts'
import { type Preview, previewNotes } from './previews.ts'
import { readPrivateParts, SecretNames } from './private-parts.ts'
import { Takeover } from './takeover.ts'
import { newHashRefusals, returningUsers, usersRefusals } from './user-secrets.ts'

/** How a release is tried. */
export interface Terms { readonly canaryPercent?: number | undefined, readonly shadow?: ShadowOrder | undefined }

export interface ReleaseRequest
  extends Pick<Release, 'restores' | 'at' | 'variables' | 'commit' | 'places'>, VariablesRequest, Terms {
  /** The new lifetime of a preview. */
  readonly preview?: Preview | undefined
  readonly copyOf?: App['copyOf']
  readonly schedules: Schedules
  readonly noStart?: boolean | undefined
  readonly safeguards?: Safeguards | undefined
  readonly takeFrom?: string | undefined
  readonly project?: ProjectIdentity | undefined
  /** The version of the application against which the caller has planned. */
  readonly version?: number | undefined
}

/** Repeating the order of a running shadow changes nothing. Any other order replaces that shadow. */
function draftFor (request: ReleaseRequest, application: Application | undefined, parts: PrivateParts): Draft {
  const { app } = application ?? {}
  const { unscaled: _unscaled, ...terms } = app?.shadow ?? {}
  const isRepeated = app !== undefined && releaseState(app, app.wanted) === 'shadow' &&
    isDeepStrictEqual(terms, request.shadow) && app.canaryPercent === request.canaryPercent
  const repeated = isRepeated ? draftOf(application, request, parts, app.wanted) : undefined
  return repeated?.changed === false ? repeated : draftOf(application, request, parts)
}

/** The draft, in which the services that regain a route are restarted. */
function draftWith (
  takeover: Takeover, request: ReleaseRequest, application: Application | undefined, parts: PrivateParts
): Draft {
  const draft = draftFor(request, application, parts)
  const restarts = takeover.restartsIn(draft)
  const services = request.services.map(one => restarts.has(one.name) ? { ...one, restarts: true } : one)
  return restarts.size === 0 ? draft : draftFor({ ...request, services }, application, parts)
}

const servicesIn = (application: Application | undefined, releasesOf: (app: App) => readonly number[]) =>
  application === undefined ? [] : releasesOf(application.app).flatMap(number => servicesOf(application, number))

/** The services of the release that serves, and of the one that is being rolled out. */
export const presentServices = (application: Application | undefined) =>
  servicesIn(application, app => [currentRelease(app), app.serving])

/** Complete the services with what their file leaves open: volumes for images, standbys, limits and shared networks. */
function completed (
  { app, origin, preview, schedules: asked }: ReleaseRequest, filed: readonly WantedService[], inventory: Inventory,
  { view, caller: { scope, isAdmin } }: OrderContext
) {
  const application = inventory.applications.get(app)
  const present = presentServices(application)
  const confined = origin === 'apply' ? withAppArmor(filed, present, isAdmin, view) : undefined
  const mounted = confined?.services.map(one => withImageVolumes(one, present, inventory)) ?? filed
  const schedules = { ...asked, standbys: spreadStandbys(asked.standbys, mounted) }
  // New limits would also replace the services that do not use a changed variable, so that order has its own admission.
  const isLimited = origin !== 'env' && (scope !== undefined || application?.app.limited === true)
  const sharesDisks = (preview ?? application?.app.preview) !== undefined && supportsSharedDisks(view)
  const marked = sharesDisks ? withSharedDisks(mounted, present) : mounted
  const limited = isLimited ? withDefaultLimits(app, marked, present, new Snapshot(view)) : mounted
  const marks = { ...preview && { preview }, ...isLimited && { limited: true } }
  const networks = new SharedNetworks(app, new Snapshot(view), scope)
  const services = limited.map(one => networks.resolve({ ...one, spec: withSchedules(one.spec, schedules) }))
  return { services, schedules, marks, networks, notes: limitNotes(mounted, limited), warnings: confined?.warnings }
}

export async function orderRelease (
  request: ReleaseRequest, inventory: Inventory, context: OrderContext
): Promise<Plan> {
  const { version, canaryPercent, shadow, preview, safeguards, copyOf, ...rest } = request
  const head = headOf(rest)
  const { view, caller: { scope, isAdmin } } = context
  const application = inventory.applications.get(head.app)
  const { app } = application ?? {}
  const present = presentServices(application)
  const stored = await fillVariables(request, inventory, context)
  const { services, schedules, marks, networks, ...added } = completed(request, stored.services, inventory, context)

  // Compare them with the present release. The same services with another canary percentage need no new release.
  const parts = await readPrivateParts(context, servicesIn(application, app => [app.wanted, app.serving]))
  const takeover = new Takeover(request, services, new Snapshot(view), context.caller)
  const draft = stored.complete(draftWith(takeover, { ...request, services, schedules }, application, parts))
  const number = draft.changed || app === undefined ? nextNumber(head.app, inventory) : app.wanted
  const fields = { ...head, ...stored.fields, ...takeover.fields, number, ...authorshipOf(context) }
  const jobs = head.origin === 'apply' ? jobsOf(draft, application) : new Set<string>()
  const stops = stopsAfter(request, draft, jobs, new Snapshot(view))
  const writes = withStops(writesFor(fields, draft, parts, request, { ...marks, ...copyOf && { copyOf } }), stops)
  const changed = draft.changed || movesCanary(app, canaryPercent)

  const volumes = new VolumeIdentity(head.app, present, new Snapshot(view))
  const access = accessOf(head.app, services, shadow && number, new Snapshot(view))
  const needsAdmin = adminReasons(application, inventory.running, services)
    .concat(stored.needsAdmin, access.reasons, takeover.needsAdmin)
  // Somebody who may not change the application learns nothing about its values, or the external volumes that it names.
  const mayChange = isAdmin || needsAdmin.length === 0
  const findings = dataFindings(head.app, mayChange ? scaledServices(draft) : [], new Snapshot(view), head.at)
  const refusals = [
    ...stateRefusals(head.app, inventory), ...stops.refusals,
    ...draft.changed || app?.removing ? findings.refusals : [],
    ...draft.changed && head.origin !== 'env' ? scopeRefusals(scope, request, draft, view) : [],
    ...draft.changed ? [...networks.refusals(services, inventory.running), ...isAdmin ? access.refusals : []] : [],
    ...head.restores === undefined && draft.changed ? hiddenVolumeRefusals(present, services) : [],
    ...volumes.refusals(services, safeguards), ...mayChange ? stored.refusals(parts, needsAdmin.length > 0) : [],
    ...mayChange ? unsetVariableRefusals(safeguards?.unset ?? [], services, application, parts) : [],
    ...head.origin === 'apply' && !isAdmin ? journalTagRefusals(head.app, draft, application) : [],
    // An order that is repeated because its answer was lost changes nothing, and succeeds.
    ...changed && version !== undefined && version !== (app?.version ?? 0) ? [conflictMessage(head.app)] : [],
    ...takeover.refusals(draft), ...draft.changed ? draftRefusals(request, draft, takeover, inventory, context) : [],
    ...draft.changed ? sizeRefusals(writes.release, writes.revisions, inventory, context.caller) : [],
    ...mayChange ? diskRefusals(request, draft, context) : [],
    ...mayChange ? newHashRefusals(head.origin, draft.services, present, parts) : []
  ]
  const routes = forecastAccess(fields, takeover.routed, refusals.length > 0 ? withRoutesIn(scope, view) : view)
  const warnings = [
    ...draft.changed ? volumes.warnings(services, safeguards?.empty) : findings.refusals, ...findings.warnings,
    ...endedBackupWarnings(services, schedules, presentSchedules(application)), ...untestedWarnings(draft),
    ...added.warnings ?? [], ...stored.warnings, ...stops.warnings, ...draft.changed && isAdmin ? access.warnings : []
  ].slice(0, REFUSALS_MAX)
  return await commitOrder({
    app: head.app, version: app?.version ?? 0, release: number, changed, refusals,
    ...draft.changed && takenAway(request, draft, inventory, view, networks.lockouts(services, head.at).concat(
      routes.losses, takeover.losses, head.origin === 'rollback' ? returningUsers(services, present, parts) : [])),
    ...mayChange && plannedDisk(request, draft, context),
    services: changesIn(draft, jobs), exposed: routes.exposed, needsAdmin, ...warnings.length > 0 && { warnings },
    notes: [
      ...imageVolumeNotes(draft, inventory), ...draft.changed && shadow !== undefined ? shadowNotes(shadow, draft) : [],
      ...preview === undefined ? [] : previewNotes(head.app, preview, view), ...added.notes, ...routes.notes,
      ...scheduleNotes(request, draft, application, view), ...takeover.notes,
      ...networks.notes(services), ...safeguards === undefined ? [] : volumes.notes(services, safeguards),
      ...notesOf(draft, application, new Snapshot(view), canaryPercent !== undefined, head.origin), ...stored.notes
    ]
  }, context, async () => {
    if (draft.changed || application === undefined) return await writeRelease(writes, stored, application, context)
    await changeApp(application, app => ({ ...app, ...marks, version: app.version + 1, canaryPercent }), context)
  })
}

/** Leaves out the fields of a request that its release does not record. */
function headOf (request: Omit<ReleaseRequest, 'version' | 'preview' | 'safeguards' | 'copyOf' | keyof Terms>) {
  const { services: _filed, templating: _templating, change: _change, project: _project, ...rest } = request
  const { schedules: _asked, takeFrom: _from, noStart: _noStart, ...head } = rest
  return head
}

const movesCanary = (app: App | undefined, percent: number | undefined): boolean =>
  percent !== undefined && app !== undefined && isUnderway(app) && (app.canaryPercent ?? percent) !== percent

function takenAway (
  { app, project, shadow, services }: ReleaseRequest, draft: Draft, inventory: Inventory, view: View,
  ofAccess: readonly string[]
): Pick<Plan, 'losses' | 'announcements'> {
  if (shadow?.promote === false) return {}
  const snapshot = new Snapshot(view)
  const application = inventory.applications.get(app)
  const running = presentServices(application).filter(({ name }) => application && !isStopped(application.app, name))
  return announced(lostFiles(changesIn(draft, new Set()), application, inventory, snapshot), [
    ...projectChanges(project, application), ...ofAccess, ...networkLosses(app, services, snapshot),
    ...releaseInterruptions(app, draft, running, snapshot)
  ])
}

/** What a release changes about backups and standbys. */
function scheduleNotes (
  { app, preview, schedules: asked }: ReleaseRequest, { services, schedules, changed }: Draft,
  application: Application | undefined, view: OrderContext['view']
): string[] {
  const [present, before] = [presentServices(application), presentSchedules(application)]
  return [
    ...preview ?? application?.app.preview ? [] : backupNotes(services, schedules, present, before),
    ...standbyNotes(app, services, asked.standbys, before.standbys, view),
    ...changed ? snapshotNotes(before.backups, view) : []
  ]
}

/** The fields of a plan that say what its order takes away. */
export const announced = (losses: readonly string[], others: readonly string[]) => ({
  ...losses.length > 0 && { losses: losses.slice(0, REFUSALS_MAX) },
  ...others.length > 0 && { announcements: others.slice(0, REFUSALS_MAX) }
})

/** The log has the whole reason. */
const MESSAGE_MAX = 200

const authorshipOf = ({ caller: { author, reason } }: OrderContext): Pick<Release, 'author' | 'message'> =>
  ({ author, ...reason && { message: reason.slice(0, MESSAGE_MAX).toWellFormed() } })

function draftRefusals (
  { app, shadow }: ReleaseRequest, draft: Draft, takeover: Takeover, inventory: Inventory, context: OrderContext
): string[] {
  const { view, dryRun, caller } = context
  return [
    ...imageRefusals(app, draft.services, inventory, dryRun),
    ...new Snapshot(view).restoresOf(app)
      .map(({ promotion }) => promotion !== undefined
        ? `a standby of ${app} is being promoted: wait for that`
        : `${app} is being restored: wait for that, or run hivemind app restore ${app} --cancel`),
    ...networkShareRefusals(app, draft.services, shadow !== undefined, new Snapshot(view), caller),
    ...imageVolumeRefusals(draft),
    ...sharedDatabaseRefusals(draft, presentServices(inventory.applications.get(app)), inventory),
    ...scheduleRefusals(draft.schedules, view),
    ...jobRefusals(draft.services, view),
    ...usersRefusals(draft.services, view),
    ...exposureRefusals(exposuresOf(draft.services)),
    ...scaleRefusals(draft.services.map(({ change }) => change), draft.scale),
    ...clashesOf(view, app, scaledServices(draft), [...takeover.routes, ...takeover.ceded]),
    ...tunnelRefusals(app, draft.services, new Snapshot(view)),
    ...shadow === undefined ? [] : shadowRefusals(shadow, draft, inventory.applications.get(app), context)
  ]
}

const scaledServices = ({ services }: Draft) => services.map(one => withReplicas(one, one.change.replicas))

export const withReplicas = ({ name, spec }: Pick<WantedService, 'name' | 'spec'>, replicas: number) =>
  ({ name, spec: { ...spec, replicas } })

/** The jobs that a draft would run: those that differ from the serving release, or that a changed service needs. */
function jobsOf ({ services, changed }: Draft, application: Application | undefined): ReadonlySet<string> {
  const serving = application?.releases.get(application.app.serving)?.services ?? {}
  const order = changed ? inStartOrder(services) : []
  const affected = withDependencies(order, ({ name, keeps = 0 }) => keeps !== ownValue(serving, name)?.revision)
  const jobs = order.filter(({ spec, replicas }) => spec.job && !spec.schedule && replicas > 0)
  return new Set(jobs.map(({ name }) => name).filter(name => affected.has(name)))
}

const changesIn = ({ services, removed }: Draft, jobs: ReadonlySet<string>): ServiceChange[] => [
  ...services.map(({ name, change }): ServiceChange =>
    change.action === 'keep' && jobs.has(name) ? { ...change, action: 'run' } : change),
  ...removed.map(({ name }): ServiceChange => ({ service: name, action: 'remove', replicas: 0, changes: [] }))
]

/** What an order writes for a new release. */
export interface ReleaseWrites {
  readonly release: Release
  /** Only the new revisions. */
  readonly revisions: readonly Revision[]
  /** The texts of the new secrets, by name. */
  readonly secrets: ReadonlyMap<string, string>
  /** The application after the order; `app` is undefined before its first. */
  readonly revise: (app: App | undefined) => App
}

function writesFor (
  head: Omit<Release, 'services'>, { services, scale, schedules: { backups, standbys } }: Draft, parts: PrivateParts,
  { canaryPercent, shadow }: Terms, marks: Pick<App, 'preview' | 'limited' | 'copyOf'>
): ReleaseWrites {
  const { app, number } = head
  const names = new SecretNames(parts)
  const revisions = services.filter(({ keeps }) => keeps === undefined)
    .map(one => ({ app, service: one.name, number, spec: one.spec, images: one.images, ...names.of(one.private) }))
  const entries = services.map(({ name, keeps = number, replicas }) => [name, { revision: keeps, replicas }] as const)
  return {
    release: fittedRelease({
      ...head, services: Object.fromEntries(entries), ...Object.keys(backups).length > 0 && { backups },
      ...Object.keys(standbys).length > 0 && { standbys }
    }),
    revisions, secrets: names.added,
    revise (before) {
      if (before === undefined) return { version: 1, wanted: number, serving: 0, scale, past: [], ...marks }
      const { canaryPercent: _ended, shadow: _over, ...kept } = { ...before, ...marks }
      const canary = canaryPercent === undefined || before.serving === 0 ? {} : { canaryPercent }
      // The release that serves keeps its replicas during a shadow.
      const unscaled = Object.keys(before.scale).filter(name => !Object.hasOwn(scale, name))
      const trial = shadow === undefined ? { scale } : { shadow: { ...shadow, unscaled } }
      return { ...kept, version: before.version + 1, wanted: number, past: pastAfter(before), ...canary, ...trial }
    }
  }
}

const withStops = (writes: ReleaseWrites, stops: Stops): ReleaseWrites =>
  ({ ...writes, revise: app => stops.revise(writes.revise(app)) })

const created = (kind: string, name: string, definition: Revision | Release): RoleFact => ({
  type: 'resource-created',
  body: { id: `R${randomBytes(8).toString('hex')}`, kind, name, definition, tags: {}, parent: '', keys: [] }
})

/**
 * Only the last write, that of the application, has an effect. If it never comes, the pruner removes the others. A
 * revision is written before its secret, because a role cannot list secrets and would not find an orphan. The release
 * comes after both, so that it is always complete, and before the secret of its templates.
 */
async function writeRelease (
  { release, revisions, secrets, revise }: ReleaseWrites, stored: ReleaseVariables,
  application: Application | undefined, context: OrderContext
): Promise<void> {
  await writeAll(context, revisions.map(revision => created(REVISION.name, revisionName(revision), revision)))
  await inBatches([...secrets], async ([name, text]) => await context.writeSecret(name, text))
  const cause = await context.propose(created(RELEASE.name, releaseName(release), release))
  await stored.write(release.number, context)
  const grounds = { cause, reason: RELEASE_REASONS.order.write(release.number, release.origin) }
  const tags = scopeTags(context.caller.scope)
  if (application === undefined)
    await context.resources.create(APP.name, release.app, { definition: revise(undefined), tags }, grounds)
  else await changeApp(application, revise, context, grounds)
}
