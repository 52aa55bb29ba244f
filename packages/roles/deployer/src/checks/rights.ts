/** Checks whether the caller may order a change: what needs an admin, and what lies outside a token's scope. Pure. */

import type { Consequence } from '@hivemind/contracts'
import { listed } from '../lists.ts'
import { adoptionRefusals, closedVolumeReasons } from '../releases/admin-only.ts'
import { journalTagRefusals } from '../releases/journal-tags.ts'
import { scopeRefusals } from '../releases/scope/admission.ts'
import { SharedNetworks } from '../releases/shared-networks.ts'
import { backupAdminReasons, usersOf } from '../restores/volumes.ts'
import { isJobRun } from '../rollout/runs/history.ts'
import { isAdminOnly, reservedNameReasons } from '../state/ownership.ts'
import { adminReasons } from '../state/rights.ts'
import type { Change, ChangeWith } from './change.ts'
import { refuse, requireAdmin } from './check.ts'

export function adminOnlyServices({ application, inventory, after }: Change): Consequence[] {
  return requireAdmin(adminReasons(application, inventory.running, after.services))
}

export function reservedName({ app, application, origin, snapshot, caller }: Change): Consequence[] {
  const isAboutLeftVolumes = application === undefined && (origin === 'restore' || origin === 'cancel')
  return requireAdmin(isAboutLeftVolumes ? 'it was removed' : reservedNameReasons(app, snapshot, caller))
}

export function adminOnlyVolumes({ app, after, snapshot }: Change): Consequence[] {
  return requireAdmin(closedVolumeReasons(app, after.services, snapshot))
}

export function hostsAndGrantsOfToken({ app, after, release, snapshot, caller: { scope } }: Change): Consequence[] {
  if (scope === undefined) return []
  return refuse(scopeRefusals(scope, { app, shadow: release?.request.shadow }, after.services, snapshot))
}

export function partsPreparedByOperators({ app, after, release, snapshot }: Change): Consequence[] {
  const shadowNumber = release?.request.shadow === undefined ? undefined : release.record.number
  return refuse(adoptionRefusals(app, after.services, shadowNumber, snapshot))
}

export function adminOnlyRoutes({ release }: ChangeWith<'release'>): Consequence[] {
  return requireAdmin(release.takeover.needsAdmin)
}

/** Only a file can bring a new tag. */
export function systemJournalTags({ app, application, origin, release, caller }: ChangeWith<'release'>): Consequence[] {
  if (caller.isAdmin || origin !== 'apply') return []
  return refuse(journalTagRefusals(app, release.draft, application))
}

export function adminOnlyBackup({ restore: { selection, replaced, services } }: ChangeWith<'restore'>): Consequence[] {
  // Nothing tells any more with which rights the data of these volumes was written.
  const unmounted = replaced.filter(volume => usersOf([volume], services).length === 0)
  return requireAdmin([...backupAdminReasons(selection), ...listed('no release mounts these volumes', unmounted)])
}

export function adminOnlySource({ restore, snapshot }: ChangeWith<'restore'>): Consequence[] {
  const { name } = restore.request
  return isAdminOnly({ name, snapshot }) ? requireAdmin(`its source ${name} is admin-only`) : []
}

/** A detached job runs only what its file says, so it gives the caller no way into a shared network. */
export function networksOutsideToken({ app, run: { record }, snapshot, caller }: ChangeWith<'run'>): Consequence[] {
  if (isJobRun(record) && record.attachHash === undefined) return []
  return refuse(new SharedNetworks(app, snapshot, caller.scope).entryRefusals())
}
