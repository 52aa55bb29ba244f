/** The one way to a new release, for `apply`, `rollback` and `restart`: plan it, and write it if nothing refuses it. */

import { isDeepStrictEqual } from 'node:util'
import { exposuresOf, type Plan, type ServiceChange, startOrder } from '@hivemind/contracts'
import { type Application, ownValue, servicesOf } from '../applications.ts'
import { jobRefusals } from '../jobs/schedules.ts'
import { APP, type App, type Release } from '../kinds.ts'
import { type Preview, previewNotes } from '../previews/lifetime.ts'
import { Cluster, clashesOf, withDependencies } from '../rollout/index.ts'
import { currentOf, isUnderway, stateOf } from './history.ts'
import type { Inventory } from './inventory.ts'
import { changeApp, type OrderContext, orderOf, overtaken, type Terms, writeOrder } from './order.ts'
import { backupNotes, presentSchedules, type Schedules, scheduleRefusals, withSchedules } from './plan/backups.ts'
import { someOf } from './plan/changes.ts'
import {
  exposureRefusals, hiddenVolumeRefusals, imageRefusals, nextNumber, scaleRefusals, shadowRefusals, sizeRefusals
} from './plan/checks.ts'
import { type Draft, draftOf, type PrivateParts, type WantedService } from './plan/draft.ts'
import { imageVolumeRefusals, lossesOf, withImageVolumes } from './plan/image-volumes.ts'
import { imageVolumeNotes, notesOf, shadowNotes } from './plan/notes.ts'
import { SharedNetworks } from './plan/shared-networks.ts'
import { spreadStandbys, standbyNotes } from './plan/standbys.ts'
import { readPrivateParts } from './private-parts.ts'
import { adminReasons } from './rights.ts'
import { scopeRefusals } from './scope/admission.ts'
import { limitNotes, withDefaultLimits } from './scope/limits.ts'

export interface ReleaseRequest extends Pick<Release, 'app' | 'origin' | 'restores' | 'at'>, Terms {
  /** The new lifetime of a preview. */
  readonly preview?: Preview | undefined
  readonly services: readonly WantedService[]
  readonly schedules: Schedules
  /** Of the application, as the caller has seen it. */
  readonly version?: number | undefined
}

const REFUSALS_MAX = 50

/** The order of the shadow that runs changes nothing. Any other one replaces that. */
function draftFor (request: ReleaseRequest, application: Application | undefined, parts: PrivateParts): Draft {
  const { app } = application ?? {}
  const { unscaled: _unscaled, ...terms } = app?.shadow ?? {}
  const isRepeated = app !== undefined && stateOf(app, app.wanted) === 'shadow' &&
    isDeepStrictEqual(terms, request.shadow) && app.canaryPercent === request.canaryPercent
  const repeated = isRepeated ? draftOf(application, request, parts, app.wanted) : undefined
  return repeated?.changed === false ? repeated : draftOf(application, request, parts)
}

const servicesIn = (application: Application | undefined, releasesOf: (app: App) => readonly number[]) =>
  application === undefined ? [] : releasesOf(application.app).flatMap(number => servicesOf(application, number))

export async function orderRelease (
  request: ReleaseRequest,
  inventory: Inventory,
  context: OrderContext
): Promise<Plan> {
  const { services: filed, version, canaryPercent, shadow, preview, schedules: asked, ...head } = request
  const { view, caller: { scope } } = context
  const application = inventory.applications.get(head.app)
  const { app } = application ?? {}
  const present = servicesIn(application, app => [currentOf(app), app.serving])
  const mounted = head.origin === 'apply' ? filed.map(one => withImageVolumes(one, present, inventory)) : filed
  const schedules = { ...asked, standbys: spreadStandbys(asked.standbys, mounted) }
  const isLimited = scope !== undefined || app?.limited === true
  const limited = isLimited ? withDefaultLimits(head.app, mounted, present, new Cluster(view)) : mounted
  const marks = { ...preview && { preview }, ...isLimited && { limited: true } }
  const networks = new SharedNetworks(head.app, new Cluster(view), scope)
  const services = limited.map(one => networks.resolve({ ...one, spec: withSchedules(one.spec, schedules) }))
  const parts = await readPrivateParts(context, servicesIn(application, app => [app.wanted, app.serving]))
  const draft = draftFor({ ...request, services, schedules }, application, parts)
  const number = draft.changed || app === undefined ? nextNumber(head.app, inventory) : app.wanted
  const order = orderOf({ ...head, number, author: context.caller.author }, draft, parts, request, marks)
  const movesCanary = canaryPercent !== undefined && app !== undefined && isUnderway(app) &&
    (app.canaryPercent ?? canaryPercent) !== canaryPercent
  const changed = draft.changed || movesCanary
  const refusals = [
    ...stateRefusals(head.app, inventory),
    ...draft.changed ? scopeRefusals(scope, request, draft, view) : [],
    ...draft.changed ? networks.refusals(services, inventory.running) : [],
    ...head.restores === undefined && draft.changed ? hiddenVolumeRefusals(present, services) : [],
    // An order that is repeated because its answer was lost changes nothing, and succeeds.
    ...changed && version !== undefined && version !== (app?.version ?? 0) ? [overtaken(head.app)] : [],
    ...draft.changed ? [...draftRefusals(head.app, draft, inventory, context), ...sizeRefusals(order, inventory)] : [],
    ...draft.changed && shadow !== undefined ? shadowRefusals(shadow, draft, application, context.view) : []
  ]
  const losses = lossesOf(draft, servicesIn(application, app => [app.serving]), inventory).slice(0, REFUSALS_MAX)
  return await carryOut({
    app: head.app, version: app?.version ?? 0, release: number, changed, refusals, ...losses.length > 0 && { losses },
    services: changesIn(draft, head.origin === 'apply' ? jobsOf(draft, application) : new Set()),
    exposed: exposuresOf(services), needsAdmin: adminReasons(application, inventory.running, services),
    notes: [
      ...imageVolumeNotes(draft, inventory), ...draft.changed && shadow !== undefined ? shadowNotes(shadow, draft) : [],
      ...preview === undefined ? [] : previewNotes(head.app, preview, view), ...limitNotes(mounted, limited),
      ...preview ?? app?.preview ? [] : backupNotes(services, schedules, present, presentSchedules(application)),
      ...standbyNotes(head.app, services, asked.standbys, presentSchedules(application).standbys, context.view),
      ...networks.notes(services),
      ...notesOf(draft, application, context.view.members, canaryPercent !== undefined)
    ]
  }, context, async () => {
    if (draft.changed || application === undefined) return await writeOrder(order, application, context)
    await changeApp(application, app => ({ ...app, ...marks, version: app.version + 1, canaryPercent }), context)
  })
}

/** Every order ends here. A dry run lists why it would be refused; otherwise that is an error. */
export async function carryOut (plan: Plan, context: OrderContext, write: () => Promise<void>): Promise<Plan> {
  const { app, changed, needsAdmin } = plan
  const isForbidden = changed && needsAdmin.length > 0 && !context.caller.isAdmin
  const refusals = [...isForbidden ? [`only an admin may change ${app}: ${someOf(needsAdmin)}`] : [], ...plan.refusals]
  if (context.dryRun) return { ...plan, refusals: refusals.slice(0, REFUSALS_MAX) }
  if (refusals.length > 0)
    throw new Error(
      `${refusals.slice(0, 3).join('; ')}${refusals.length > 3 ? `; and ${refusals.length - 3} more` : ''}`
    )
  if (!changed) return plan
  await write()
  return { ...plan, version: plan.version + 1 }
}

export function stateRefusals (name: string, { applications, rows }: Inventory): string[] {
  const { app } = applications.get(name) ?? {}
  if (app?.removing === true) return [`${name} is being removed: wait until it has left hivemind app list`]
  const isUnreadable = app === undefined && rows(APP.name).some(row => row.name === name)
  return isUnreadable ? [`the resource ${APP.name}/${name} cannot be read: an admin must correct it`] : []
}

const draftRefusals = (app: string, draft: Draft, inventory: Inventory, { view, dryRun }: OrderContext): string[] => [
  ...imageRefusals(app, draft.services, inventory, dryRun),
  ...new Cluster(view).restoresOf(app)
    .map(({ promotion }) => promotion !== undefined
      ? `a standby of ${app} is being promoted: wait for that`
      : `${app} is being restored: wait for that, or run hivemind app restore ${app} --cancel`),
  ...imageVolumeRefusals(draft),
  ...scheduleRefusals(draft.schedules, view),
  ...jobRefusals(draft.services, view),
  ...exposureRefusals(exposuresOf(draft.services)),
  ...scaleRefusals(draft.services.map(({ change }) => change), draft.scale),
  ...clashesOf(view, app, draft.services.map(one => withReplicas(one, one.change.replicas)))
]

export const withReplicas = ({ name, spec }: Pick<WantedService, 'name' | 'spec'>, replicas: number) =>
  ({ name, spec: { ...spec, replicas } })

/** The jobs that run if it is applied: those that differ from the release that serves, or precede what does. */
function jobsOf ({ services, changed }: Draft, application: Application | undefined): ReadonlySet<string> {
  const serving = application?.releases.get(application.app.serving)?.services ?? {}
  const byName = new Map(services.map(one => [one.name, one]))
  const order = changed ? startOrder(services).flatMap(name => byName.get(name) ?? []) : []
  const affected = withDependencies(order, ({ name, keeps = 0 }) => keeps !== ownValue(serving, name)?.revision)
  const jobs = order.filter(({ spec, replicas }) => spec.job && !spec.schedule && replicas > 0)
  return new Set(jobs.map(({ name }) => name).filter(name => affected.has(name)))
}

const changesIn = ({ services, removed }: Draft, jobs: ReadonlySet<string>): ServiceChange[] => [
  ...services.map(({ name, change }): ServiceChange =>
    change.action === 'keep' && jobs.has(name) ? { ...change, action: 'run' } : change),
  ...removed.map(({ name }): ServiceChange => ({ service: name, action: 'remove', replicas: 0, changes: [] }))
]
