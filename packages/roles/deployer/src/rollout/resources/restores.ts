/**
 * What a restore means for a rollout. The role `placement` fills the new volumes and switches to them (see
 * `replacement.ts` in `@hivemind/contracts`). The deployer waits for that, never puts an empty volume in the place of
 * one that had data, and deletes the temporary copies that `app restore --as` makes. Pure.
 */
import {
  cancelledReplacement,
  type DisposableDisk,
  disposableDisk,
  GUEST_KINDS,
  hasDisks,
  isDiscardedBy,
  isSalvaged,
  lifeOf,
  problemCode,
  type RestoreStatus,
  replacedIn,
  restoreStatus,
  type ServiceSpec,
  unreadableFact,
  wipeDisks
} from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import * as z from 'zod'
import type { Failure } from '../../kinds.ts'
import { type Application, servicesOf } from '../../state/applications.ts'
import { volumeResource } from '../../state/names.ts'
import type { Snapshot } from '../../state/snapshot.ts'
import { supportsProtectedVolumes } from '../../stored.ts'
import type { DependentsPlan } from '../dependents/dependents-plan.ts'
import { LIMITS_MS } from '../model/clock.ts'
import { change, type Operation, type Planned, patch, remove } from '../model/operations.ts'
import type { RolloutState } from '../model/rollout-state.ts'
import type { ServicePlan } from '../services/service-plan.ts'

const diskFact = z.object({
  state: z.string(),
  install: z.int(),
  problem: z.string(),
  problemCode,
  kept: z.unknown().optional(),
  unreadable: unreadableFact.optional()
})

/** What the node of a volume reports about its disk; undefined while that node is unreachable. */
export const diskReportOf = (row: Pick<ResourceRow, 'id' | 'parent'>, snapshot: Snapshot) =>
  snapshot.isReachable(row.parent) ? diskFact.safeParse(snapshot.factOf(row)).data : undefined

export function restoreOf(app: string, snapshot: Snapshot): RestoreStatus | undefined {
  const rows = snapshot.ownedBy(app, GUEST_KINDS.guest)
  const status = restoreStatus(rows, row => diskReportOf(row, snapshot))
  if (status?.phase !== 'done') return status
  const restored = rows.filter(row => replacedIn(row)?.set === status.id)
  const discarding = restored.flatMap(row => pendingDiscardsOf(row, snapshot))
  const salvaged = restored.filter(isSalvaged).map(row => ({
    volume: row.name,
    node: snapshot.view.members.find(({ id }) => id === row.parent)?.name ?? 'its node',
    unreadable: diskReportOf(row, snapshot)?.unreadable
  }))
  return { ...status, ...(salvaged.length > 0 && { salvaged }), ...(discarding.length > 0 && { discarding }) }
}

/** The disks that refreshes of this volume have replaced, and that a reachable node could delete now. */
export function disposableDisksOf(row: ResourceRow | undefined, snapshot: Snapshot): DisposableDisk[] {
  if (row === undefined) return []
  const nodes = snapshot.view.members.filter(({ reachable }) => reachable)
  return (replacedIn(row)?.disposable ?? []).flatMap(id =>
    nodes
      .flatMap(node => disposableDisk(row, Object(snapshot.factOf({ id, parent: node.id })).kept) ?? [])
      .filter(disk => disk.id === id)
      .slice(0, 1)
  )
}

/** The IDs of those that the refresh which has made this volume has yet to delete. */
const pendingDiscardsOf = (row: ResourceRow, snapshot: Snapshot): string[] =>
  disposableDisksOf(row, snapshot)
    .filter(disk => isDiscardedBy(row, disk))
    .map(({ id }) => id)

/**
 * A refresh has succeeded when the services work with its data. Until then, an older disk may be the last good one. A
 * service that somebody has stopped or removed since the order has nothing left to do, but has not shown that it works.
 */
export function planDiscards(
  services: readonly ServicePlan[],
  { retests }: DependentsPlan,
  rollout: RolloutState
): Planned {
  const { application, snapshot, name, isTrial, isRemoving } = rollout
  if (application?.app.copyOf === undefined || isTrial || isRemoving || snapshot.restoresOf(name).length > 0)
    return { operations: [] }
  const works =
    services.every(({ isDone }) => isDone) && [...retests.values()].every(({ state }) => state === 'provisional')
  const isStarted = (wanted: string): boolean =>
    services.some(({ service, next }) => service.name === wanted && (next?.wanted ?? 0) > 0)
  const operations = (works ? snapshot.ownedBy(name, GUEST_KINDS.guest) : []).flatMap(row => {
    const replaced = replacedIn(row)
    if (replaced?.discards?.isDue !== false || !replaced.discards.services.every(isStarted)) return []
    const values = { replaced: { ...replaced, discards: { ...replaced.discards, isDue: true } } }
    return patch(row, values, 'its refresh has succeeded, so the disks of earlier ones go', row.changedIndex)
  })
  return { operations }
}

/** Whether `--undo` would take back a refresh that is not known to have succeeded. */
export function hasUnprovenRefresh({ snapshot, name }: RolloutState): boolean {
  return snapshot.ownedBy(name, GUEST_KINDS.guest).some(row => {
    const { last, disposable = [], discards } = replacedIn(row) ?? {}
    return last !== undefined && disposable.includes(last.id) && discards?.isDue !== true
  })
}

/** An application counts as a copy from `app restore --as` until somebody applies a file to it. */
const copyOf = (application: Application | undefined): ServiceSpec['copy'] =>
  application && servicesOf(application, application.app.wanted)[0]?.spec.copy

/**
 * Whether a missing volume must be restored instead of being created empty: the release that serves mounts it, or a
 * copy waits for its data. Before an upgrade is finished no restore is possible, so the answer is no.
 */
export function needsRestore(volume: string, app: string, snapshot: Snapshot): boolean {
  const application = snapshot.applications.get(app)
  if (application === undefined || !supportsProtectedVolumes(snapshot.view)) return false
  const { serving, wanted } = application.app
  return servicesOf(application, copyOf(application) === undefined ? serving : wanted).some(({ spec }) =>
    spec.volumes.some(({ name, external }) => name === volume && !external)
  )
}

/** Whether a new copy still lacks its volumes. Its rollout, which has time limits, begins only when they are there. */
export function awaitsData({ application, snapshot, name, clock, isRemoving }: RolloutState): boolean {
  if (application === undefined || application.app.rollout !== undefined || isRemoving) return false
  if (copyOf(application) === undefined) return false
  if (snapshot.restoresOf(name).length > 0) return true
  const isLacking = servicesOf(application, application.app.wanted)
    .flatMap(({ spec }) => spec.volumes)
    .some(volume => snapshot.find(GUEST_KINDS.guest, volumeResource(name, volume)) === undefined)
  // A restore writes the application before its volumes, and may have been interrupted between the two.
  return isLacking && !clock.hasLasted(`data ${name}`, LIMITS_MS.placing)
}

/** A release on trial fails when its volumes are exchanged, because its migrations have run on the old data. */
export function failureBySwitch(rollout: RolloutState): Failure | undefined {
  const version = [...rollout.target.values()].find(one => rollout.awaitsSwitch(one))
  return version && { service: version.name, replica: '', reason: 'a restore or promotion has replaced its volume' }
}

export interface RestoresPlan extends Planned {
  /** Whether no restore and no volume of a temporary copy holds up the removal of the application. */
  readonly isDone: boolean
}

/** Cancel the restores of an application that is being removed, and delete a temporary copy with its volumes. */
export function planRestores({ application, snapshot, name, clock, record, isRemoving }: RolloutState): RestoresPlan {
  if (application === undefined) return { isDone: true, operations: [] }
  if (!isRemoving) {
    const hasExpired =
      isTemporaryCopy(application) &&
      record?.phase === 'done' &&
      clock.hasLasted(`temporary ${name}`, LIMITS_MS.temporary)
    const operations = hasExpired ? [patch(application.row, { removing: true }, 'it was temporary')] : []
    return { isDone: true, operations }
  }
  const restores = snapshot.restoresOf(name)
  if (restores.length > 0 || !isTemporaryCopy(application)) {
    const operations = restores
      .flatMap(({ phase, head }) => (phase === 'filling' ? (head?.row ?? []) : []))
      .map(row => change(row, { definition: cancelledReplacement(row) }, 'its application is removed'))
    return { isDone: restores.length === 0, operations }
  }
  const volumes = snapshot
    .ownedBy(name, GUEST_KINDS.guest)
    .filter(row => replacedIn(row) !== undefined && row.name.startsWith(volumeResource(name, { name: '' })))
  const unused = snapshot.replicasOf(name).length === 0 ? volumes : []
  const operations = unused.flatMap(row => deleteVolume(row, 'it was a temporary copy', snapshot))
  return { isDone: volumes.length === 0, operations }
}

/** After any later release, a copy may have data of its own, even if somebody has rolled that release back. */
const isTemporaryCopy = (application: Application): boolean =>
  application.releases.get(application.app.wanted)?.origin === 'restore' && copyOf(application)?.isTemporary === true

/** The next step in deleting a volume: its node wipes the data first, and then the resource is removed. */
export function deleteVolume(row: ResourceRow, reason: string, snapshot: Snapshot): readonly Operation[] {
  if (hasDisks(lifeOf(row))) return [patch(row, wipeDisks(), reason)]
  const { install = 0, state = 'stopped' } = diskReportOf(row, snapshot) ?? {}
  return install === 0 && state !== 'wiping' ? [remove(row, reason)] : []
}
