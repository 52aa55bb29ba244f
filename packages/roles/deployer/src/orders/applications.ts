/** The orders `apply`, `rollback`, `restart`, `scale`, `promote` and `remove`. Each runs alone, on a fresh view. */

import type { applyRequest, Plan, ServiceChange } from '@hivemind/contracts'
import { notFound } from '@hivemind/role'
import type * as z from 'zod'
import { activeDefaultVolumes, backupTermsOf } from '../backups/default-schedule.ts'
import type { ReleaseRequest } from '../checks/change.ts'
import { clockLagMs } from '../clock-lag.ts'
import type { App, Release } from '../kinds.ts'
import { hashesOf } from '../releases/checks.ts'
import { rolloutEndedBy } from '../releases/consequences/untested.ts'
import type { WantedService } from '../releases/draft.ts'
import {
  mergeSchedules,
  presentSchedules,
  repeatedSchedules,
  returningSchedules,
  schedulesIn,
  schedulesOf,
  withoutDefaults
} from '../releases/protection.ts'
import { VolumeIdentity } from '../releases/volume-identity.ts'
import {
  type Application,
  findApplication,
  findService,
  ownValue,
  type ServiceVersion,
  servicesOf
} from '../state/applications.ts'
import {
  currentRelease,
  hasFailed,
  isUnderway,
  originalRelease,
  presentServices,
  releaseState,
  rollbackTarget,
  type ScaledService
} from '../state/history.ts'
import { inventoryOf } from '../state/inventory.ts'
import { Snapshot } from '../state/snapshot.ts'
import { isStopped, isWhollyStopped, stoppedMessage } from '../state/stops.ts'
import { readTemplates } from '../variables/storage.ts'
import { orderRelease } from './new-release.ts'
import {
  baseChange,
  changeApp,
  commitOrder,
  keepAction,
  type OrderContext,
  removeAction,
  withNextVersion
} from './order.ts'
import { previewAfter } from './previews.ts'
import { readPrivateParts } from './private-parts.ts'
import { type Contents, withPresentSafeguards } from './rollback-safeguards.ts'

export async function apply(request: z.output<typeof applyRequest>, context: OrderContext, now: number): Promise<Plan> {
  const {
    application: { name: app, services },
    hashes = {},
    expiresSeconds,
    backups,
    ...terms
  } = request
  if (terms.version === undefined && !context.dryRun)
    throw new Error("version: expected the plan's version, as returned by a dry run of this request")
  const inventory = inventoryOf(context.view)
  const application = inventory.applications.get(app)
  const { volumeAliases = {}, variables } = terms.safeguards ?? {}
  const volumes = new VolumeIdentity(app, presentServices(application), new Snapshot(context.view))
  const wanted = services
    .map(one => volumes.resolve(one, volumeAliases))
    .map(one => ({ ...one, replicas: one.spec.replicas, images: hashesOf(one.spec, hashes, inventory) }))
  const preview = previewAfter(application, expiresSeconds, now + clockLagMs(), context.view)
  const schedules = schedulesIn(preview === undefined ? wanted : [])
  const release: ReleaseRequest = {
    ...terms,
    app,
    origin: 'apply',
    at: now,
    services: wanted,
    schedules,
    backupChoices: preview === undefined ? backups : undefined,
    preview,
    variables,
    ...(terms.project && { places: terms.project.places })
  }
  const plan = await orderRelease(release, context)
  if (plan.changed || preview === undefined || application === undefined) return plan
  // An unchanged file extends a preview too. That needs the rights of an order, but leaves the version as it is.
  const { refusals } = await commitOrder(
    baseChange('apply', app, context, now),
    async () =>
      await changeApp(application, app => ({ ...app, preview }), context, { reason: 'the preview is extended' })
  )
  return { ...plan, refusals: [...new Set([...refusals, ...plan.refusals])] }
}

export async function rollBack(
  { name: app, release: number }: { readonly name: string; readonly release?: number | undefined },
  context: OrderContext,
  now: number
): Promise<Plan> {
  const inventory = inventoryOf(context.view)
  const application = findApplication(app, inventory.applications)
  const { wanted, serving } = application.app
  const advice = `hivemind app history ${app} shows those that are kept`
  if (number === undefined && hasFailed(application.app) && serving > 0)
    throw new Error(
      `release ${wanted} has failed, and ${serving} is serving again. To go further back, name a release: ${advice}`
    )
  if (number === undefined && releaseState(application.app, wanted) === 'shadowed')
    throw new Error(
      `release ${wanted} was only a shadow, and ${serving} is serving. To go further back, name a release: ${advice}`
    )
  const release = number === undefined ? rollbackTarget(application) : application.releases.get(number)
  const sought = number === undefined ? 'earlier release that has served other content' : `release ${number}`
  if (release === undefined) throw notFound(`${app} has no ${sought}; ${advice}`)
  const services = await readServices(application, release, context)
  const state = releaseState(application.app, release.number)
  const hasNotServed = ['failed', 'replaced', 'shadow', 'shadowed'].includes(state)
  if (hasNotServed && services.some(({ spec }) => spec.job && !spec.schedule))
    throw new Error(
      `release ${release.number} has never served, and a rollback does not run jobs: apply its file again`
    )
  const snapshot = new Snapshot(context.view)
  const { templates, notes, ...kept } = withPresentSafeguards(
    { services, templates: await readTemplates(release, context) },
    {
      app,
      serving: await readPresent(application, serving, context),
      onTrial: await readPresent(application, currentRelease(application.app), context),
      snapshot
    }
  )
  const repeated = { ...repeating(release, kept.services, application), templating: templates && { templates } }
  const present = servicesOf(application, currentRelease(application.app))
  const terms = backupTermsOf(application, repeated.schedules, kept.services)
  const returning = returningSchedules(app, present, kept.services, snapshot)
  const schedules = mergeSchedules(
    repeated.schedules,
    withoutDefaults(returning, activeDefaultVolumes(terms, snapshot))
  )
  const plan = await orderRelease({ ...repeated, schedules, origin: 'rollback', at: now }, context)
  return plan.refusals.length > 0 ? plan : { ...plan, notes: [...notes, ...plan.notes] }
}

/** A service whose secret cannot be read has no users here, so that a rollback can still repair it. */
async function readPresent(application: Application, number: number, context: OrderContext): Promise<Contents> {
  const services = servicesOf(application, number)
  const release = application.releases.get(number)
  const parts = await readPrivateParts(context, services)
  return {
    services: services.map(({ name, spec, images, secret }) => ({
      name,
      spec,
      images,
      replicas: ownValue(release?.services ?? {}, name)?.replicas ?? 0,
      private: parts.get(secret) ?? { environment: {}, secrets: {} }
    })),
    templates: await readTemplates(release, context)
  }
}

export async function restart(
  { name: app, services: names }: { readonly name: string; readonly services: readonly string[] },
  context: OrderContext,
  now: number
): Promise<Plan> {
  const inventory = inventoryOf(context.view)
  const application = findApplication(app, inventory.applications)
  const release = application.releases.get(application.app.serving)
  if (isWhollyStopped(application)) throw new Error(`${app} is stopped: hivemind app start ${app}`)
  if (release === undefined || isUnderway(application.app))
    throw new Error(
      `${app} has ${release === undefined ? 'no release that serves' : 'a rollout underway'}: hivemind app show ${app}`
    )
  const all = await readServices(application, release, context)
  for (const name of names) expectRunning(findService(name, all, app), application)
  const chosen = new Set(
    names.length > 0 ? names : all.flatMap(({ name }) => (isStopped(application.app, name) ? [] : name))
  )
  const services = all.map(one => ({ ...one, restarts: !one.spec.job && chosen.has(one.name) }))
  const request: ReleaseRequest = { ...repeating(release, services, application), origin: 'restart', at: now }
  return await orderRelease(await withTemplates(request, release, context), context)
}

/** The request for a release that repeats an earlier one. */
export function repeating(
  release: Release,
  services: readonly WantedService[],
  application: Application
): Pick<ReleaseRequest, 'app' | 'restores' | 'services' | 'schedules' | 'variables' | 'commit' | 'places'> {
  const present = servicesOf(application, currentRelease(application.app))
  const schedules = repeatedSchedules(schedulesOf(release), presentSchedules(application), present)
  const { app, variables, commit, places } = release
  return {
    app,
    restores: originalRelease(release),
    services,
    schedules,
    variables,
    ...(commit && { commit }),
    ...(places && { places })
  }
}

/** A repeated release gets today's stored variables. */
async function withTemplates(
  request: ReleaseRequest,
  release: Release,
  context: OrderContext
): Promise<ReleaseRequest> {
  const templates = await readTemplates(release, context)
  return { ...request, templating: templates && { templates } }
}

function expectRunning({ name, spec }: Pick<ServiceVersion, 'name' | 'spec'>, { row, app }: Application): void {
  if (spec.schedule) throw new Error(`${name} is a scheduled job: hivemind app trigger starts it, app stop pauses it`)
  if (spec.job) throw new Error(`${name} is a job: it runs once, when apply changes it or a service that depends on it`)
  if (isStopped(app, name)) throw new Error(stoppedMessage(row.name, name))
}

/** Read the services of a release back from the log, together with their secrets. */
export async function readServices(
  application: Application,
  release: Release,
  context: OrderContext
): Promise<WantedService[]> {
  const services = servicesOf(application, release.number)
  const parts = await readPrivateParts(context, services)
  return Object.entries(release.services).map(([name, { replicas }], index) => {
    const service = services[index]
    const part = service?.name === name ? parts.get(service.secret) : undefined
    if (service !== undefined && part !== undefined)
      return { name, replicas, spec: service.spec, images: service.images, private: part }
    throw new Error(`cannot read service ${name} of release ${release.number}, or its secret: apply the file again`)
  })
}

export async function scale(
  { name, replicas: counts }: { readonly name: string; readonly replicas: Readonly<Record<string, number>> },
  context: OrderContext,
  now: number
): Promise<Plan> {
  const base = baseChange('scale', name, context, now)
  const { before, inventory, snapshot } = base
  const application = findApplication(name, inventory.applications)
  for (const service of Object.keys(counts)) expectRunning(findService(service, before.services, name), application)

  const countOf = (service: ScaledService): number => ownValue(counts, service.name) ?? service.replicas
  const services = before.services.map(one => ({ ...one, replicas: countOf(one) }))
  const after = { ...before, services, scale: { ...before.scale, ...counts } }
  const actions = before.services.map(one => scaleAction(one, countOf(one)))
  const changed = actions.some(({ action }) => action === 'scale')
  const endedRollout = rolloutEndedBy(new Map(Object.entries(counts)), application, snapshot, now)

  function revise(app: App): App {
    const scaled = { ...withNextVersion(app), scale: after.scale }
    // The release may have passed or failed since this order read the log.
    return endedRollout !== undefined && isUnderway(app) ? { ...scaled, rollout: endedRollout } : scaled
  }
  const change = { ...base, after, actions, changed, endedRollout }
  return await commitOrder(change, async () => await changeApp(application, revise, context))
}

function scaleAction(service: ScaledService, replicas: number): ServiceChange {
  if (replicas === service.replicas) return keepAction(service)
  return { service: service.name, action: 'scale', replicas, changes: [`replicas (${service.replicas} before)`] }
}

export async function promote({ name }: { readonly name: string }, context: OrderContext, now: number): Promise<Plan> {
  const base = baseChange('promote', name, context, now)
  const application = findApplication(name, base.inventory.applications)
  const { app } = application
  if (hasFailed(app)) throw new Error(`release ${app.wanted} has failed: hivemind app history ${name}`)
  if (currentRelease(app) !== app.wanted)
    throw new Error(
      `release ${app.wanted} is a shadow, not a canary; to roll it out, run hivemind apply without --shadow`
    )
  const hasCanary = isUnderway(app) && app.canaryPercent !== undefined
  const revise = ({ canaryPercent: _ended, ...others }: App): App => withNextVersion(others)
  return await commitOrder(
    { ...base, changed: hasCanary },
    async () => await changeApp(application, revise, context, { reason: 'its canary is promoted' })
  )
}

export async function removeApplication(
  { name }: { readonly name: string },
  context: OrderContext,
  now: number
): Promise<Plan> {
  const base = baseChange('remove', name, context, now)
  const application = findApplication(name, base.inventory.applications)
  const change = {
    ...base,
    after: { ...base.before, services: [] },
    actions: base.before.services.map(removeAction),
    changed: application.app.removing !== true
  }
  return await commitOrder(
    change,
    async () => await changeApp(application, app => ({ ...withNextVersion(app), removing: true }), context)
  )
}
