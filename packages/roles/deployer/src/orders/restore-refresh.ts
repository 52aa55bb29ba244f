/**
 * The checks of `app restore --as --replace`, which refreshes a copy with the data of its source. A file may have been
 * applied to that copy, so it need not be isolated or admin-only any more. Pure.
 */
import {
  audienceOf, type Exposure, GUEST_KINDS, matchText, type Plan, partIn, ROUTE, routeEntryOf, volumeResourceName
} from '@hivemind/contracts'
import { notFound, type TokenScope } from '@hivemind/role'
import { listed } from '../lists.ts'
import { withRoutesIn } from '../releases/consequences/access.ts'
import { quotaRefusals } from '../releases/scope/quota.ts'
import { fileMiBOf } from '../releases/space/demands.ts'
import { sizeText } from '../releases/space/fit.ts'
import { type Application, findApplication, type ServiceVersion } from '../state/applications.ts'
import { sourcesOf } from '../state/data-sources.ts'
import type { Inventory } from '../state/inventory.ts'
import { ingressesOf, volumeName } from '../state/names.ts'
import { isAdminOnly } from '../state/ownership.ts'
import { isRestricted } from '../state/rights.ts'
import { listOf, type Snapshot } from '../state/snapshot.ts'
import { REFUSALS_MAX } from './order.ts'
import type { Selection } from './restore-volumes.ts'

/** It compares IDs, because another application may have got the name of the source. */
export const isCopyOf = (source: Application, copy: Application | undefined): boolean =>
  copy?.app.copyOf === source.row.id

/** @throws unless `app restore SOURCE --as NAME` has made that application */
export function findCopy (name: string, source: string, { applications }: Inventory): Application {
  const [original, copy] = [findApplication(source, applications), applications.get(name)]
  if (copy === undefined) throw notFound(`there is no application "${name}"; to make that copy, leave out --replace`)
  if (isCopyOf(original, copy)) return copy
  throw new Error(`${name} is not recorded as a copy of ${source}, so --replace does not overwrite it. To make a ` +
    'copy, give --as a new name and leave out --replace. Nothing was changed')
}

export interface Refresh {
  readonly source: string
  /** The services of the copy. */
  readonly services: readonly ServiceVersion[]
  readonly selection: Selection
  readonly snapshot: Snapshot
  readonly scope: TokenScope | undefined
  readonly now: number
}

/** Complete the plan for the volumes of a copy with what follows from the origin of their data. */
export function withRefreshChecks (plan: Plan, refresh: Refresh): Plan {
  const { source, services, selection, snapshot } = refresh
  const isSourceClosed = isAdminOnly({ name: source, snapshot })
  const isDataClosed = isSourceClosed || selection.volumes.some(({ backup }) => backup?.isAdminOnly === true)
  // Only its release counts: a copy that is admin-only for a leftover replica opens when that replica ends.
  const isCopyClosed = services.some(isRestricted)
  const leak = `the data of ${source} is admin-only, but operators could read it in ${plan.app}. Apply a file to ` +
    `${plan.app} that needs an admin too, or make a new copy`
  const doubt = `${plan.app} is admin-only, but operators could write the data of ${source}`
  const kept = keptDiskTexts(plan.app, refresh)
  return {
    ...plan,
    needsAdmin: [...plan.needsAdmin, ...isSourceClosed ? [`its source ${source} is admin-only`] : []],
    refusals: [...plan.refusals, ...isDataClosed && !isCopyClosed ? [leak] : [], ...sizeRefusals(plan.app, refresh)],
    warnings: [
      ...reachWarnings(plan, refresh), ...isCopyClosed && !isDataClosed ? [doubt] : [], ...plan.warnings ?? [],
      ...kept.warnings
    ],
    notes: [
      ...plan.notes, `${plan.app} keeps its release and its variables, and its migrations do not run again`,
      ...kept.notes
    ]
  }
}

/**
 * The disks that a restore replaces never expire, so a nightly refresh would fill its node. Nodes do not report the
 * size of a kept disk, so that of the present volume stands in for it.
 */
function keptDiskTexts (app: string, { selection, snapshot, now }: Refresh): Record<'notes' | 'warnings', string[]> {
  const volumes = sourcesOf(app, selection.volumes.map(({ shown }) => shown), snapshot, now).map(({ name, kept }) => {
    const row = snapshot.find(GUEST_KINDS.guest, volumeResourceName(name))
    return { name, ids: kept.map(({ id }) => id), mib: row === undefined ? 0 : fileMiBOf(row, snapshot) }
  })
  return {
    notes: listed('the present data stays for --undo, and takes its space until you run hivemind volume discard',
      volumes.filter(({ mib }) => mib > 0).map(({ name, mib }) => `${name} (${sizeText(mib)})`)),
    warnings: volumes.flatMap(({ name, ids, mib }) => listed(
      `${name} has ${ids.length} kept ${ids.length === 1 ? 'disk' : 'disks'} already` +
      `${mib > 0 ? `, with about ${sizeText(ids.length * mib)}` : ''}. To delete that earlier data, run ` +
      'hivemind volume discard ID for each of these', ids)).slice(0, REFUSALS_MAX)
  }
}

/** A new volume is at least as large as that of the source, whatever the file of the copy says. */
function sizeRefusals (app: string, { source, services, selection, snapshot, scope }: Refresh): string[] {
  if (scope === undefined) return []
  const sizes = new Map(selection.volumes.map(({ shown: { name }, backup }) =>
    [name, partIn(backup, volumeName(source, name))?.sizeMiB]))
  const resized = services.map(one => {
    const volumes = one.spec.volumes.map(mount => ({ ...mount, sizeMiB: sizes.get(mount.name) ?? mount.sizeMiB }))
    return { ...one, spec: { ...one.spec, volumes } }
  })
  return quotaRefusals(scope, app, [services, resized], snapshot)
}

function reachWarnings ({ app, exposed }: Plan, refresh: Refresh): string[] {
  const { source, services } = refresh
  const open = [...exposed, ...routesTo(app, refresh)].filter(({ to }) => to.startsWith('everybody'))
  const outgoing = services.filter(({ spec }) => spec.runtime?.hostNetwork || spec.networks.some(one => !one.internal))
  const joined = services.flatMap(({ spec }) => spec.networks).flatMap(({ external }) => external?.name ?? [])
  return [
    ...listed(`everybody reaches the data of ${source} at these open routes`, [...new Set(open.map(({ at }) => at))]),
    ...listed(`these services have egress, so they can send mail or call APIs with the data of ${source}`,
      outgoing.map(({ name }) => name)),
    ...listed(`${app} also reaches other applications through these networks`, [...new Set(joined)])
  ]
}

/** `route add` can lead further routes to the services of an application. */
function routesTo (app: string, { services, snapshot, scope }: Refresh): Array<Pick<Exposure, 'at' | 'to'>> {
  const targets = new Set(services.flatMap(one => ingressesOf(app, one)).map(({ offer }) => `service:${offer}`))
  return withRoutesIn(scope, snapshot.view).resources
    .filter(({ kind }) => kind === ROUTE.name)
    .filter(({ definition }) => listOf<string>(definition['to']).some(to => targets.has(to)))
    .map(({ definition }) => routeEntryOf(definition))
    .map(entry => ({ at: matchText(entry), to: audienceOf(entry.access) }))
}
