/** The order `app restore`: new volumes for an application, or for an isolated copy of it. */
import { randomBytes } from 'node:crypto'
import {
  BACKUP_RECORD, cancelledReplacement, checkRestore, GUEST_KINDS, newestBackupFirst, type Plan,
  type RestorePlan, readRows, replacementRows,type ServiceChange, type ServiceSpec
} from '@hivemind/contracts'
import { notFound, requireApp } from '@hivemind/role'
import { APP, type Release } from '../kinds.ts'
import { listed, someOf } from '../lists.ts'
import { nextNumber } from '../releases/checks.ts'
import { cloneSpec } from '../rollout/shadows/clone.ts'
import { type Application, findApplication, servicesOf } from '../state/applications.ts'
import { isUnderway } from '../state/history.ts'
import { type Inventory, inventoryOf } from '../state/inventory.ts'
import { adminReasons } from '../state/rights.ts'
import { Snapshot } from '../state/snapshot.ts'
import { readServices } from './applications.ts'
import { orderRelease } from './new-release.ts'
import { commitOrder, type OrderContext, planWithoutRelease } from './order.ts'
import { AppVolumes, ownVolumes, type Request, type Selection } from './restore-volumes.ts'

interface Order {
  readonly request: Request
  readonly application: Application
  readonly inventory: Inventory
  readonly snapshot: Snapshot
  readonly context: OrderContext
  /** The ID that ties the new volumes of this restore together. */
  readonly set: string
  readonly now: number
}

export async function restore (request: Request, context: OrderContext, now: number): Promise<RestorePlan> {
  requireApp(context.caller, request.as ?? request.name)
  checkRestore(request, context.view.capabilities)
  const inventory = inventoryOf(context.view)
  const snapshot = new Snapshot(context.view)
  if (snapshot.find(APP.name, request.name) === undefined) throwIfBackedUp(request.name, context)
  const application = findApplication(request.name, inventory.applications)
  const order = { request, application, inventory, snapshot, context, now, set: randomBytes(6).toString('hex') }
  if (request.cancel) return await cancel(order)
  const release = application.releases.get(application.app.serving)
  if (release === undefined) throw new Error(`${request.name} has no release that serves: apply its file first`)
  return request.as === undefined ? await restoreInPlace(order) : await restoreCopy(request.as, release, order)
}

/**
 * Explain how to restore an application that was removed. The advice names a record, because the empty volumes of the
 * next `apply` may become the newest backup.
 */
function throwIfBackedUp (app: string, { view }: OrderContext): void {
  const [last] = readRows(BACKUP_RECORD, view.resources)
    .map(({ row, definition }) => ({ ...definition, name: row.name, changedIndex: row.changedIndex ?? 0 }))
    .filter(({ subject, parts }) => subject === `app/${app}` && parts.some(({ type }) => type === 'volume'))
    .sort(newestBackupFirst)
  if (last === undefined) return
  throw notFound(`${app} was removed, but its volumes have backups. Apply its file again, and then run: ` +
    `hivemind app restore ${app} --at ${last.name}`)
}

function answer (
  plan: Plan, { backup, volumes }: Selection, id: string, stranded: readonly string[] = []
): RestorePlan {
  const source = backup && { record: backup.name, at: new Date(backup.at).toISOString() }
  return { ...plan, restore: { id, ...source, volumes: volumes.map(({ shown }) => shown), stranded } }
}

/** The volumes are written one after the other, because the head of a set must come first. */
async function writeVolumes ({ volumes }: Selection, { context, set, now }: Order): Promise<void> {
  for (const body of replacementRows(volumes.map(({ draft }) => draft), set, now, context.view.resources))
    await context.propose({ type: 'resource-created', body }, { reason: 'a restore needs it' })
}

async function cancel ({ request: { name }, application, inventory, snapshot, context }: Order): Promise<RestorePlan> {
  const { id, head } = snapshot.restoresOf(name).at(-1) ?? {}
  if (id === undefined || head === undefined) throw notFound(`no restore of ${name} is underway`)
  const plan = await commitOrder(planWithoutRelease(application, inventory, true), context, async () => {
    await context.resources.change(head.row, now => ({ definition: cancelledReplacement(now) }))
  })
  return answer({ ...plan, version: application.app.version }, { volumes: [] }, id)
}

async function restoreInPlace (order: Order): Promise<RestorePlan> {
  const { request, application, inventory, snapshot, context, set, now } = order
  const { row: { name }, app } = application
  const services = servicesOf(application, app.serving)
  const volumes = new AppVolumes(name, services, snapshot)
  const selection = request.undo
    ? volumes.fromKeptDisks(request, { set, isAdmin: context.caller.isAdmin })
    : volumes.fromBackup(request, now)
  const replaced = selection.volumes.map(({ shown }) => shown.name)
  const { lost = [], left = [] } =
    Object.groupBy(volumes.names.filter(one => !replaced.includes(one)), one => volumes.isLost(one) ? 'lost' : 'left')
  const usersOf = (names: readonly string[]): string[] =>
    services.filter(one => ownVolumes(one).some(volume => names.includes(volume))).map(one => one.name)
  const restarted = usersOf(replaced).filter(user => services.some(one => one.name === user && !one.spec.job))
  const followers = services.filter(one => !restarted.includes(one.name) &&
    one.spec.dependsOn.some(({ service, restart }) => restart && restarted.includes(service)))
  const base = planWithoutRelease(application, inventory, true)
  const plan = await commitOrder({
    ...base,
    services: base.services.map((one): ServiceChange =>
      restarted.includes(one.service) ? { ...one, action: 'change', changes: ['data'] } : one),
    needsAdmin: [...base.needsAdmin, ...selection.backup?.isAdminOnly ? ['it was admin-only at that backup'] : []],
    refusals: [
      ...base.refusals,
      ...isUnderway(app) ? [`release ${app.wanted} is being rolled out: wait, or run hivemind app rollback ${name}`] : [],
      ...lost.filter(volume => usersOf([volume]).some(user => usersOf(replaced).includes(user))).map(volume =>
        `${someOf(usersOf([volume]))} also needs the volume ${volume}, which is lost and not part of this restore; ` +
        `to go on without its data, add --empty ${volume}`)
    ],
    notes: [
      ...listed('these volumes keep their present data', left),
      ...listed('these volumes are lost and not restored, so their services stay down unless you add --empty', lost),
      ...listed('these may keep an old address, so restart them afterwards', followers.map(one => one.name))
    ]
  }, context, async () => await writeVolumes(selection, order))
  return answer({ ...plan, version: app.version }, selection, set, usersOf(lost))
}

/** A copy is isolated like the clone of a shadow, and has no routes. An external volume becomes an empty own one. */
function copySpec (spec: ServiceSpec): ServiceSpec {
  const clone = cloneSpec(spec)
  const volumes = spec.volumes.map((volume, index) => volume.external ? clone.volumes[index] as typeof volume : volume)
  return { ...clone, routes: [], volumes }
}

/** The application is written first, so that removing it clears up after an order that was interrupted. */
async function restoreCopy (app: string, release: Release, order: Order): Promise<RestorePlan> {
  const { request, application, inventory, snapshot, context, set, now } = order
  if (snapshot.find(APP.name, app) !== undefined || snapshot.ownedBy(app, GUEST_KINDS.guest).length > 0)
    throw new Error(`the application ${app} exists already, or its volumes do: choose another name. Nothing was changed`)
  const content = (await readServices(application, release, context)).map(one => ({ ...one, spec: copySpec(one.spec) }))
  const selection = new AppVolumes(request.name, content, snapshot).fromBackup(request, now)
  const isAdminOnly = selection.backup?.isAdminOnly === true || adminReasons(application, inventory.running).length > 0
  const copy = { of: request.name, isAdminOnly, isTemporary: request.temporary }
  const services = content.map(one => ({ ...one, spec: { ...one.spec, copy } }))
  // The data has been through the jobs already. A release with `restores` runs none, so this one names itself.
  const head = { app, origin: 'restore', restores: nextNumber(app, inventory), at: now } as const
  const plan = await orderRelease({ ...head, services, schedules: { backups: {}, standbys: {} } }, inventory, context)
  if (!context.dryRun) await writeVolumes(selection, order)
  const notes = [`${app} has no routes, no backups and no way out until a file is applied to it`]
  return answer({ ...plan, notes }, selection, set)
}
