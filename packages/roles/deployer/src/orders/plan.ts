/** Derives the `Plan`, which an order answers, from its change and from what the checks have found. Pure. */

import { type Consequence, type Exposure, heaviestFirst, type Plan, ROUTE } from '@hivemind/contracts'
import type { Change } from '../checks/change.ts'
import { type Judgement, textsIn } from '../checks/check.ts'
import { forecastAccess, presentExposures, withoutRoutes, withRoutesIn } from '../releases/consequences/access.ts'
import { plannedDiskMiB } from '../releases/space/fit.ts'
import { currentRelease } from '../state/history.ts'

/** The most lines in each list, so that the answer stays small. */
const LINES_MAX = 50

export function planOf(change: Change, { consequences, mayChange, isRefused }: Judgement): Plan {
  const linesIn = (field: Consequence['field']): string[] => textsIn(field, consequences).slice(0, LINES_MAX)
  const optionalLists = (['losses', 'announcements', 'warnings'] as const)
    .map(field => [field, linesIn(field)] as const)
    .filter(([, lines]) => lines.length > 0)
  const weighed = heaviestFirst(consequences).slice(0, LINES_MAX)
  const diskMiB = mayChange ? diskMiBOf(change) : 0
  return {
    app: change.app,
    version: change.application?.app.version ?? 0,
    release: releaseAfter(change),
    changed: change.changed,
    services: change.actions,
    exposed: exposuresAfter(change, isRefused),
    needsAdmin: linesIn('needsAdmin'),
    refusals: linesIn('refusals'),
    notes: textsIn('notes', consequences),
    ...Object.fromEntries(optionalLists),
    ...(weighed.length > 0 && { consequences: weighed }),
    ...(change.isDryRun && { refusesLosses: true }),
    ...(diskMiB > 0 && { diskMiB })
  }
}

function releaseAfter({ application, release, endedRollout }: Change): number {
  if (release !== undefined) return release.record.number
  if (application === undefined) return 0
  return endedRollout === undefined ? currentRelease(application.app) : application.app.serving
}

function exposuresAfter(change: Change, isRefused: boolean): readonly Exposure[] {
  const { application, after, release, inventory, snapshot, caller } = change
  if (release === undefined)
    return presentExposures(withoutRoutes(after.services, application?.app.ceded), inventory.rows(ROUTE.name))
  const view = isRefused ? withRoutesIn(caller.scope, snapshot.view) : snapshot.view
  return forecastAccess(release.record, release.takeover.routed, view).exposed
}

/** Only the dry run of a file tells this, because a line in every `apply` would teach people to skip its output. */
function diskMiBOf({ origin, release, isDryRun, caller, snapshot }: Change): number {
  if (!isDryRun || origin !== 'apply' || release === undefined) return 0
  return plannedDiskMiB(release.request, release.draft, caller.scope, snapshot)
}
