/** Checks whether services have the images, values and schedules that they need, and whether they get tested. Pure. */

import type { Consequence } from '@hivemind/contracts'
import { listed } from '../lists.ts'
import { imageRefusals, shadowRefusals } from '../releases/checks.ts'
import { untestedWarnings } from '../releases/consequences/untested.ts'
import { scheduleRefusals } from '../releases/protection.ts'
import { unsetVariableRefusals } from '../releases/unset-variables.ts'
import { jobRefusals } from '../rollout/runs/schedules.ts'
import { warningOf } from '../warning-types.ts'
import { type Change, type ChangeWith, demandingServices } from './change.ts'
import { refuse, requireConsent, warn } from './check.ts'
import { adminOnlyRoutes, adminOnlyServices, adminOnlyVolumes, reservedName } from './rights.ts'

export function missingImages(change: Change): Consequence[] {
  const { app, origin, isDryRun, inventory } = change
  const awaitsUploads = isDryRun && origin === 'apply'
  return refuse(imageRefusals(app, demandingServices(change), inventory, awaitsUploads))
}

export function lostValues(change: ChangeWith<'release'>): Consequence[] {
  const {
    application,
    release: { request, draft, variables, parts }
  } = change
  const isClosed = [adminOnlyServices, reservedName, adminOnlyVolumes, adminOnlyRoutes].some(
    check => check(change).length > 0
  )
  const refusals = refuse([
    ...variables.refusals(parts, isClosed),
    ...unsetVariableRefusals(request.safeguards?.unset ?? [], draft.services, application, parts)
  ])
  return refusals.length > 0 ? refusals : requireConsent(variables.losses(draft, parts))
}

export function invalidSchedules({ after, snapshot: { view } }: Change): Consequence[] {
  return refuse([...scheduleRefusals(after.schedules, view), ...jobRefusals(after.services, view)])
}

export function impossibleShadow({ application, release, snapshot, caller }: ChangeWith<'release'>): Consequence[] {
  const { shadow } = release.request
  if (shadow === undefined) return []
  return refuse(shadowRefusals(shadow, release.draft, application, { view: snapshot.view, caller }))
}

export function untestedVersions({ release: { draft, stops } }: ChangeWith<'release'>): Consequence[] {
  const changed = draft.services.filter(({ change }) => change.action !== 'keep').map(({ name }) => name)
  const stopped = stops.isFirst ? [] : changed.filter(name => stops.stopped.includes(name))
  return warn(
    'warning',
    warningOf('not-tested', [
      ...untestedWarnings(draft),
      ...listed('these stay stopped, so the release passes without testing their new version', stopped)
    ])
  )
}

export function ineffectiveSettings({ release: { completion, variables } }: ChangeWith<'release'>): Consequence[] {
  return warn('warning', [
    ...warningOf('token-restricted', completion.ignoredOptions),
    ...warningOf('intent-unknown', variables.warnings)
  ])
}
