/** The order `app restore`: new volumes for an application, or for a copy of it. */

import { randomBytes } from 'node:crypto'
import {
  cancelledReplacement,
  checkRestore,
  GUEST_KINDS,
  type Plan,
  partIn,
  type RestorePlan,
  replacementRows,
  type ServiceChange,
  type ServiceSpec
} from '@hivemind/contracts'
import { incomplete, notFound, requireApp } from '@hivemind/role'
import { hasSchedule, ownVolumeRow } from '../backups/default-schedule.ts'
import { gapsOf } from '../backups/reports.ts'
import type { ProposedRestore } from '../checks/change.ts'
import { APP } from '../kinds.ts'
import { withWarningsField } from '../previous.ts'
import { nextNumber } from '../releases/checks.ts'
import { findCopy, isCopyOf } from '../restores/copies.ts'
import { withDiscards } from '../restores/disposal.ts'
import {
  AppVolumes,
  backupAdminReasons,
  type Request,
  recordedVolumes,
  type Selection,
  usersOf
} from '../restores/volumes.ts'
import { cloneSpec } from '../rollout/shadows/clone.ts'
import { type Application, findApplication, ownValue, type ServiceVersion, servicesOf } from '../state/applications.ts'
import { type Inventory, inventoryOf } from '../state/inventory.ts'
import { volumeName } from '../state/names.ts'
import { adminReasons } from '../state/rights.ts'
import { Snapshot } from '../state/snapshot.ts'
import { isStopped } from '../state/stops.ts'
import { readServices } from './applications.ts'
import { orderRelease } from './new-release.ts'
import { baseChange, commitOrder, type OrderContext } from './order.ts'

interface Order {
  readonly request: Request
  /** The application that the order is about: with `--replace` the copy, and otherwise that of the request. */
  readonly name: string
  /** Undefined if it was removed, and has left volumes or backups. */
  readonly application: Application | undefined
  readonly inventory: Inventory
  readonly snapshot: Snapshot
  readonly context: OrderContext
  /** The ID that ties the new volumes of this restore together. */
  readonly set: string
  readonly now: number
}

export async function restore(request: Request, context: OrderContext, now: number): Promise<RestorePlan> {
  requireApp(context.caller, request.as ?? request.name)
  checkCopyOptions(request)
  checkRestore(request, context.view.capabilities)
  const inventory = inventoryOf(context.view)
  const snapshot = new Snapshot(context.view)
  const { as, replace = false } = request
  const name = replace && as !== undefined ? as : request.name
  const application = replace ? findCopy(name, request.name, inventory) : findRestorable(name, inventory, snapshot)
  const order = { request, name, application, inventory, snapshot, context, now, set: randomBytes(6).toString('hex') }
  if (request.cancel) return await cancel(order)
  if (as === undefined) return await restoreInPlace(order)
  const plan = replace ? await restoreInPlace(order) : await restoreCopy(as, order)
  return withWarningsField(plan)
}

function checkCopyOptions({ as, replace, temporary, undo, cancel }: Request): void {
  if (replace && (as === undefined || temporary))
    throw new Error('--replace needs --as with the name of a permanent copy. Nothing was changed')
  if (as === undefined || undo === cancel) return
  // Somebody who only left out --as would change the source.
  const option = undo ? '--undo' : '--cancel'
  throw new Error(`${option} cannot be combined with --as. For the copy, run: hivemind app restore ${as} ${option}`)
}

/** @returns undefined for an application that was removed, and has left volumes or backups */
function findRestorable(name: string, inventory: Inventory, snapshot: Snapshot): Application | undefined {
  const isRemoved = snapshot.find(APP.name, name) === undefined && recordedVolumes(name, snapshot).length > 0
  return isRemoved ? undefined : findApplication(name, inventory.applications)
}

/** Without a serving release, the one that was tried last tells which volumes there are, and where they may go. */
const restoredServices = (application: Application | undefined): readonly ServiceVersion[] =>
  application === undefined ? [] : servicesOf(application, application.app.serving || application.app.wanted)

/** The backup that a restore would choose. `app restore --path` takes its files from there. */
export function restoreSource(request: Request, { view }: OrderContext, now: number): RestorePlan['restore'] {
  const snapshot = new Snapshot(view)
  const services = restoredServices(findRestorable(request.name, inventoryOf(view), snapshot))
  return describeRestore(new AppVolumes(request.name, services, snapshot).fromBackup(request, now), '')
}

const answer = (
  plan: Plan,
  selection: Selection,
  id: string,
  more: Partial<RestorePlan['restore']> = {}
): RestorePlan => ({ ...plan, restore: { ...describeRestore(selection, id), ...more } })

function describeRestore({ backup, volumes }: Selection, id: string): RestorePlan['restore'] {
  const source = backup && { record: backup.name, at: new Date(backup.at).toISOString() }
  const shown = volumes.map(({ shown, backup: own }) =>
    own === undefined || own === backup ? shown : { ...shown, at: new Date(own.at).toISOString() }
  )
  return { id, ...source, volumes: shown, stranded: [] }
}

/** The volumes are written one after the other, because the head of a set must come first. */
async function writeVolumes({ volumes }: Selection, { context, set, now }: Order): Promise<void> {
  for (const body of replacementRows(
    volumes.map(({ draft }) => draft),
    set,
    now,
    context.view.resources
  ))
    await context.propose({ type: 'resource-created', body }, { reason: 'a restore needs it' })
}

async function cancel(order: Order): Promise<RestorePlan> {
  const { name, application, snapshot, context, now } = order
  const { id, head } = snapshot.restoresOf(name).at(-1) ?? {}
  if (id === undefined || head === undefined) throw notFound(`no restore of ${name} is underway`)
  const plan = await commitOrder(
    baseChange('cancel', name, context, now),
    async () => await context.resources.change(head.row, row => ({ definition: cancelledReplacement(row) }))
  )
  return answer({ ...plan, version: application?.app.version ?? 0 }, { volumes: [] }, id)
}

function proposeRestore({ request, name, application, snapshot, context, set, now }: Order): ProposedRestore {
  const services = restoredServices(application)
  const volumes = new AppVolumes(name, services, snapshot)
  const { isAdmin } = context.caller
  const running = application?.app.serving === 0 ? [] : services.filter(({ spec }) => !spec.job)
  const chosen = request.undo ? volumes.fromKeptDisks(request, { set, isAdmin }) : volumes.fromBackup(request, now)
  const started = running.filter(one => one.replicas > 0 && application && !isStopped(application.app, one.name))
  const terms = { shown: request.discards, isAdmin, services: started.map(one => one.name) }
  const selection = request.replace ? withDiscards(chosen, terms, snapshot) : chosen
  const replaced = selection.volumes.map(({ shown }) => shown.name)
  const others = volumes.names.filter(one => !replaced.includes(one))
  const { lost = [], left = [] } = Object.groupBy(others, one => (volumes.isLost(one) ? 'lost' : 'left'))
  return { request, services, volumes, selection, replaced, left, lost, restarted: usersOf(replaced, running) }
}

async function restoreInPlace(order: Order): Promise<RestorePlan> {
  const { name, application, context, set, now } = order
  const base = baseChange('restore', name, context, now)
  const proposed = proposeRestore(order)
  const { services, selection, replaced, lost, restarted } = proposed
  const actions = base.actions.map(
    (one): ServiceChange => (restarted.includes(one.service) ? { ...one, action: 'change', changes: ['data'] } : one)
  )
  const change = { ...base, actions, restore: proposed }
  const plan = await commitOrder(change, async () => await writeVolumes(selection, order))

  // A restore writes only volumes, so the version of the application stays.
  const { serving = 0, version = 0 } = application?.app ?? {}
  const isUnmounted = serving === 0 || usersOf(replaced, services).length === 0
  const discards = order.request.replace && selection.volumes.flatMap(({ draft }) => draft.discards?.ids ?? [])
  const disks = proposed.volumes
    .sourcesOf(replaced, now)
    .map(({ disk }) => disk.state)
    .filter(state => state !== 'blank' && state !== 'removed')
  const isFinal = disks.length === 0 || disks.some(state => state !== 'intact')
  const more = {
    stranded: usersOf(lost, services),
    ...(isUnmounted && { isUnmounted }),
    ...(discards && { discards }),
    ...(isFinal && { isFinal })
  }
  return answer({ ...plan, version }, selection, set, more)
}

/** A copy is isolated like the clone of a shadow, and has no routes. An external volume becomes an empty own one. */
function copySpec(spec: ServiceSpec): ServiceSpec {
  const clone = cloneSpec(spec)
  const volumes = spec.volumes.map((volume, index) =>
    volume.external ? (clone.volumes[index] as typeof volume) : volume
  )
  return { ...clone, routes: [], volumes }
}

/** The application is written first, so that removing it clears up after an order that was interrupted. */
async function restoreCopy(app: string, order: Order): Promise<RestorePlan> {
  const { request, application, inventory, snapshot, context, set, now } = order
  const release = application?.releases.get(application.app.serving)
  if (application === undefined || release === undefined) {
    throw new Error(
      `${request.name} has no serving release, which a copy needs. To preview a restore of its own volumes: hivemind ` +
        `app restore ${request.name} --dry-run`
    )
  }
  if (isCopyOf(application, inventory.applications.get(app)))
    throw new Error(`the copy ${app} already exists: to refresh its data, add --replace. Nothing was changed`)
  if (snapshot.find(APP.name, app) !== undefined || snapshot.ownedBy(app, GUEST_KINDS.guest).length > 0)
    throw new Error(`the application ${app} or its volumes already exist: choose another name. Nothing was changed`)
  const content = (await readServices(application, release, context)).map(one => ({ ...one, spec: copySpec(one.spec) }))
  const volumes = new AppVolumes(request.name, content, snapshot)
  const { pending, problem: unsaved } = gapsOf(application, snapshot)
  if (request.temporary && unsaved !== undefined && volumes.sourcesOf(volumes.names, now).every(one => !one.backup))
    throw incomplete(`there is nothing to verify: ${unsaved.cause}. ${unsaved.remedy}`, { isPartial: true })
  const selection = volumes.fromBackup(request, now)
  const isAdminOnly = [...backupAdminReasons(selection), ...adminReasons(application, inventory.running)].length > 0
  const copy = { of: request.name, isAdminOnly, isTemporary: request.temporary }
  const copyOf = request.temporary ? undefined : application.row.id
  const services = content.map(one => ({ ...one, spec: { ...one.spec, copy } }))
  // The data has been through the jobs already. A release with `restores` runs none, so this one names itself.
  const head = { app, origin: 'restore', restores: nextNumber(app, inventory), at: now, copyOf } as const
  const schedules = { backups: {}, standbys: {} }
  const plan = await orderRelease({ ...head, services, schedules, filling: { request, selection } }, context)
  if (!context.dryRun) await writeVolumes(selection, order)
  const isOwed = (name: string): boolean =>
    pending.includes(name) ||
    ownValue(release.backups ?? {}, name) !== undefined ||
    hasSchedule(ownVolumeRow(request.name, name, snapshot))
  const lacking = volumes.names.filter(
    name => isOwed(name) && partIn(selection.backup, volumeName(request.name, name)) === undefined
  )
  return answer(plan, selection, set, { lacking, ...(unsaved && { unsaved }) })
}
