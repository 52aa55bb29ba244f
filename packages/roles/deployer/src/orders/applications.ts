/** The orders `apply`, `rollback`, `restart`, `scale`, `promote` and `remove`. Each runs alone, on a fresh view. */

import type { applyRequest, Plan, ServiceChange } from '@hivemind/contracts'
import { notFound } from '@hivemind/role'
import type * as z from 'zod'
import { clockLagMs } from '../clock-lag.ts'
import type { App, Release } from '../kinds.ts'
import { listed, someOf } from '../lists.ts'
import { hashesOf, imageRefusals, scaleRefusals } from '../releases/checks.ts'
import { clashesOf } from '../releases/clashes.ts'
import { stopInterruptions, switchInterruptions } from '../releases/consequences/interruptions.ts'
import { lostFiles } from '../releases/consequences/lost-files.ts'
import { scaleTunnelRefusals } from '../releases/consequences/missing-tunnels.ts'
import { rolloutEndedBy } from '../releases/consequences/untested.ts'
import type { WantedService } from '../releases/draft.ts'
import { dataFindings } from '../releases/lost-data.ts'
import { scaleNotes } from '../releases/notes.ts'
import { presentSchedules, repeatedSchedules, schedulesIn, schedulesOf } from '../releases/protection.ts'
import { scopedScaleRefusals } from '../releases/scope/admission.ts'
import { SharedNetworks } from '../releases/shared-networks.ts'
import { scaleDiskRefusals } from '../releases/space/fit.ts'
import { VolumeIdentity } from '../releases/volume-identity.ts'
import {
  type Application, findApplication, findService, type ServiceVersion, scaleMaxOf, servicesOf
} from '../state/applications.ts'
import {
  currentRelease, hasFailed, isUnderway, originalRelease, releaseState, rollbackTarget
} from '../state/history.ts'
import { inventoryOf } from '../state/inventory.ts'
import { volumesAtRemoval } from '../state/preview-volumes.ts'
import { Snapshot } from '../state/snapshot.ts'
import {
  copiesInTheWay, describeCopy, incompleteCopies, isStopped, isWhollyStopped, stoppedMessage
} from '../state/stops.ts'
import { namesIn, setsOf } from '../state/variable-sets.ts'
import { readTemplates } from '../variables/storage.ts'
import { announced, orderRelease, presentServices, type ReleaseRequest, withReplicas } from './new-release.ts'
import { changeApp, commitOrder, type OrderContext, planWithoutRelease } from './order.ts'
import { previewAfter } from './previews.ts'
import { readPrivateParts } from './private-parts.ts'

export async function apply (
  request: z.output<typeof applyRequest>, context: OrderContext, now: number
): Promise<Plan> {
  const { application: { name: app, services }, hashes = {}, expiresSeconds, ...terms } = request
  if (terms.version === undefined && !context.dryRun)
    throw new Error('version: expected that of the plan, which a dry run of this request gives')
  const inventory = inventoryOf(context.view)
  const application = inventory.applications.get(app)
  const { volumeAliases = {}, variables } = terms.safeguards ?? {}
  const volumes = new VolumeIdentity(app, presentServices(application), new Snapshot(context.view))
  const wanted = services.map(one => volumes.resolve(one, volumeAliases))
    .map(one => ({ ...one, replicas: one.spec.replicas, images: hashesOf(one.spec, hashes, inventory) }))
  const preview = previewAfter(application, expiresSeconds, now + clockLagMs(), context.view)
  const schedules = schedulesIn(preview === undefined ? wanted : [])
  const release: ReleaseRequest = {
    ...terms, app, origin: 'apply', at: now, services: wanted, schedules, preview, variables,
    ...terms.project && { places: terms.project.places }
  }
  const plan = await orderRelease(release, inventory, context)
  if (plan.changed || preview === undefined || application === undefined) return plan
  // An unchanged file extends a preview too. That needs the rights of an order, but leaves the version as it is.
  const { refusals } = await commitOrder({ ...plan, changed: true }, context, async () =>
    await changeApp(application, app => ({ ...app, preview }), context, { reason: 'the preview is extended' }))
  return { ...plan, refusals }
}

export async function rollBack (
  { name: app, release: number }: { readonly name: string, readonly release?: number | undefined },
  context: OrderContext, now: number
): Promise<Plan> {
  const inventory = inventoryOf(context.view)
  const application = findApplication(app, inventory.applications)
  const { wanted, serving } = application.app
  const advice = `hivemind app history ${app} shows those that are kept`
  if (number === undefined && hasFailed(application.app) && serving > 0)
    throw new Error(`release ${wanted} has failed, and ${serving} serves again. To go further back, name a release: ${advice}`)
  if (number === undefined && releaseState(application.app, wanted) === 'shadowed')
    throw new Error(`release ${wanted} was only a shadow, and ${serving} serves. To go further back, name a release: ${advice}`)
  const release = number === undefined ? rollbackTarget(application) : application.releases.get(number)
  const sought = number === undefined ? 'earlier release that has served other content' : `release ${number}`
  if (release === undefined) throw notFound(`${app} has no ${sought}; ${advice}`)
  const services = await readServices(application, release, context)
  const state = releaseState(application.app, release.number)
  const hasNotServed = ['failed', 'replaced', 'shadow', 'shadowed'].includes(state)
  if (hasNotServed && services.some(({ spec }) => spec.job && !spec.schedule))
    throw new Error(`release ${release.number} has never served, and a rollback runs no jobs: apply its file again`)
  const request: ReleaseRequest = { ...repeating(release, services, application), origin: 'rollback', at: now }
  return await orderRelease(await withTemplates(request, release, context), inventory, context)
}

export async function restart (
  { name: app, services: names }: { readonly name: string, readonly services: readonly string[] },
  context: OrderContext, now: number
): Promise<Plan> {
  const inventory = inventoryOf(context.view)
  const application = findApplication(app, inventory.applications)
  const release = application.releases.get(application.app.serving)
  if (isWhollyStopped(application)) throw new Error(`${app} is stopped: hivemind app start ${app}`)
  if (release === undefined || isUnderway(application.app))
    throw new Error(`${app} has ${release === undefined ? 'no release that serves' : 'a rollout underway'}: hivemind app show ${app}`)
  const all = await readServices(application, release, context)
  for (const name of names) expectRunning(findService(name, all, app), application)
  const chosen = new Set(names.length > 0
    ? names
    : all.flatMap(({ name }) => isStopped(application.app, name) ? [] : name))
  const services = all.map(one => ({ ...one, restarts: !one.spec.job && chosen.has(one.name) }))
  const request: ReleaseRequest = { ...repeating(release, services, application), origin: 'restart', at: now }
  return await orderRelease(await withTemplates(request, release, context), inventory, context)
}

/** The request for a release that repeats an earlier one. */
export function repeating (
  release: Release, services: readonly WantedService[], application: Application
): Pick<ReleaseRequest, 'app' | 'restores' | 'services' | 'schedules' | 'variables' | 'commit' | 'places'> {
  const present = servicesOf(application, currentRelease(application.app))
  const schedules = repeatedSchedules(schedulesOf(release), presentSchedules(application), present)
  const { app, variables, commit, places } = release
  return {
    app, restores: originalRelease(release), services, schedules, variables, ...commit && { commit },
    ...places && { places }
  }
}

/** A repeated release gets today's stored variables. */
async function withTemplates (
  request: ReleaseRequest,
  release: Release,
  context: OrderContext
): Promise<ReleaseRequest> {
  const templates = await readTemplates(release, context)
  return { ...request, templating: templates && { templates } }
}

function expectRunning ({ name, spec }: Pick<ServiceVersion, 'name' | 'spec'>, { row, app }: Application): void {
  if (spec.schedule) throw new Error(`${name} is a scheduled job: hivemind app trigger starts it, app stop pauses it`)
  if (spec.job) throw new Error(`${name} is a job: it runs once, when apply changes it or what waits for it`)
  if (isStopped(app, name)) throw new Error(stoppedMessage(row.name, name))
}

/** Read the services of a release back from the log, together with their secrets. */
export async function readServices (
  application: Application, release: Release, context: OrderContext
): Promise<WantedService[]> {
  const services = servicesOf(application, release.number)
  const parts = await readPrivateParts(context, services)
  return Object.entries(release.services).map(([name, { replicas }], index) => {
    const service = services[index]
    const part = service?.name === name ? parts.get(service.secret) : undefined
    if (service !== undefined && part !== undefined)
      return { name, replicas, spec: service.spec, images: service.images, private: part }
    throw new Error(`service ${name} of release ${release.number} cannot be read, or its secret: apply the file again`)
  })
}

const ordered = (app: App): App => ({ ...app, version: app.version + 1 })

export async function scale (
  { name, replicas: counts }: { readonly name: string, readonly replicas: Readonly<Record<string, number>> },
  context: OrderContext, now: number
): Promise<Plan> {
  const inventory = inventoryOf(context.view)
  const application = findApplication(name, inventory.applications)
  const present = servicesOf(application, currentRelease(application.app))
  const wanted = new Map(Object.entries(counts))
  const scaled = [...wanted.keys()].map(service => findService(service, present, name))
  for (const service of scaled) expectRunning(service, application)
  const services = present.map(({ name: service, replicas: before }): ServiceChange => {
    const replicas = wanted.get(service) ?? before
    return replicas === before
      ? { service, action: 'keep', replicas, changes: [] }
      : { service, action: 'scale', replicas, changes: [`replicas (${before} before)`] }
  })
  const plan = planWithoutRelease(application, inventory, services.some(({ action }) => action === 'scale'))
  const scale = { ...application.app.scale, ...counts }
  const growing = scaled.filter(one => (wanted.get(one.name) ?? 0) > one.replicas)
  const grown = growing.map(one => withReplicas(one, wanted.get(one.name) ?? 0))
  const snapshot = new Snapshot(context.view)
  const refusals = [
    ...plan.refusals, ...scaleRefusals(services, scale), ...imageRefusals(name, growing, inventory, false),
    ...scopedScaleRefusals(context.caller.scope, name, scale, context.view),
    ...growing.flatMap(one => sharingRefusal(one, wanted.get(one.name) ?? 0, application)),
    ...clashesOf(context.view, name, grown, application.app.ceded),
    ...dataFindings(name, grown, snapshot, now).refusals,
    ...copiesInTheWay(growing.filter(one => one.replicas === 0), snapshot.runsOf(name))
      .map(run => `${describeCopy(run)}, and this would start a service on its volume`),
    ...scaleTunnelRefusals(name, present, wanted, snapshot),
    ...scaleDiskRefusals(application, present, wanted, snapshot)
  ]
  const { serving } = application.app
  const after = present.map(one => ({ ...one, replicas: wanted.get(one.name) ?? one.replicas }))
  const ended = rolloutEndedBy(wanted, application, snapshot, now)
  const taken = announced(lostFiles(services, application, inventory, snapshot), [
    ...ended ? [
      `ends the rollout of release ${ended.release} of ${name}, so that release ${serving} serves again`,
      ...switchInterruptions({ ...application, app: { ...application.app, scale } }, ended.release, serving, snapshot)
    ] : [],
    ...stopInterruptions(name, present, after)
  ])
  // The release may have passed or failed since this order read the log.
  const revise = (app: App): App => ({ ...ordered(app), scale, ...ended && isUnderway(app) && { rollout: ended } })
  return await commitOrder(
    { ...plan, ...taken, ...ended && { release: serving }, services, refusals, notes: scaleNotes(present, wanted) },
    context, async () => await changeApp(application, revise, context))
}

function sharingRefusal ({ name, spec }: ServiceVersion, replicas: number, { app, releases }: Application): string[] {
  if (replicas > 1 && spec.runtime?.global)
    return [`${name} is global: 1 runs a replica on each eligible node, and 0 stops them all`]
  if (replicas > 1 && spec.runtime?.networkOf !== undefined)
    return [`${name} shares a network namespace with another service, so it has one replica`]
  return replicas > scaleMaxOf({ spec, replicas: releases.get(currentRelease(app))?.services[name]?.replicas ?? 0 })
    ? [`the replicas of ${name} would write to the same volume; if they may, give it more than one in the file`]
    : []
}

export async function promote ({ name }: { readonly name: string }, context: OrderContext): Promise<Plan> {
  const inventory = inventoryOf(context.view)
  const application = findApplication(name, inventory.applications)
  const { app } = application
  if (hasFailed(app)) throw new Error(`release ${app.wanted} has failed: hivemind app history ${name}`)
  if (currentRelease(app) !== app.wanted)
    throw new Error(`release ${app.wanted} is a shadow, and no canary; to roll it out, run hivemind apply without --shadow`)
  const hasCanary = isUnderway(app) && app.canaryPercent !== undefined
  const lines = hasCanary ? switchInterruptions(application, app.serving, app.wanted, new Snapshot(context.view)) : []
  const plan = { ...planWithoutRelease(application, inventory, hasCanary), ...announced([], lines) }
  return await commitOrder(plan, context,
    async () => await changeApp(application, ({ canaryPercent: _ended, ...app }) => ordered(app), context, {
      reason: 'its canary is promoted'
    }))
}

export async function removeApplication ({ name }: { readonly name: string }, context: OrderContext): Promise<Plan> {
  const inventory = inventoryOf(context.view)
  const application = findApplication(name, inventory.applications)
  const plan = planWithoutRelease(application, inventory, application.app.removing !== true)
  const snapshot = new Snapshot(context.view)
  const { deleted, kept: volumes } = volumesAtRemoval(name, snapshot)
  const refusals = new SharedNetworks(name, snapshot, context.caller.scope).refusals([], inventory.running)
  const kept = `these volumes keep their data, and the next apply of ${name} uses them again: ${someOf(volumes)}`
  const variables = namesIn(setsOf(name, application.app, context.view.resources).current)
  const fate = application.app.preview === undefined ? `stay until hivemind app env unset ${name} NAME` : 'end with it'
  const services =
    plan.services.map(({ service }): ServiceChange => ({ service, action: 'remove', replicas: 0, changes: [] }))
  const losses =
    [...listed(`the volumes of the preview ${name}`, deleted), ...lostFiles(services, application, inventory, snapshot)]
  const forgotten = incompleteCopies(volumes.length === 0 ? [] : snapshot.runsOf(name))
    .map(run => `forgets that ${describeCopy(run)}, so the next apply starts on incomplete data`)
  return await commitOrder({
    ...plan, exposed: [], refusals, services, ...announced(losses, forgotten),
    notes: [
      ...listed('it is a preview, so these volumes are deleted with it', deleted),
      ...volumes.length === 0 ? [] : [kept, 'to delete one: hivemind volume remove NAME'],
      ...listed(`these stored variables ${fate}`, variables)
    ]
  }, context, async () => await changeApp(application, app => ({ ...ordered(app), removing: true }), context))
}
