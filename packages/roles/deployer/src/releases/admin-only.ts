/** What an order has to check and to say when volumes, networks or routes pass between operators and admins. Pure. */

import { GUEST_KINDS, isMarked } from '@hivemind/contracts'
import { type ResourceRow, shellLine } from '@hivemind/role'
import { listed } from '../lists.ts'
import { cloneSpec } from '../rollout/shadows/clone.ts'
import type { NamedSpec } from '../state/applications.ts'
import { cloneName, ingressesOf, TAGS } from '../state/names.ts'
import {
  admitCommand,
  handOverCommand,
  isAdminOnly,
  isAmong,
  isTrusted,
  isVouchedFor,
  labelOf,
  lenderOf,
  type Part,
  partsIn,
  partsOf,
  strangersIn
} from '../state/ownership.ts'
import { isRestricted } from '../state/rights.ts'
import type { Snapshot } from '../state/snapshot.ts'

const rowsOf = (parts: readonly Part[], snapshot: Snapshot): ResourceRow[] => [
  ...new Set(parts.flatMap(({ kind, name }) => snapshot.find(kind, name) ?? []))
]

const volumesAmong = (parts: readonly Part[], snapshot: Snapshot): ResourceRow[] =>
  rowsOf(
    parts.filter(({ kind }) => kind === GUEST_KINDS.guest),
    snapshot
  )

/** An application that was opened to operators may still have volumes from its time as an admin-only one. */
export function closedVolumeReasons(app: string, services: readonly NamedSpec[], snapshot: Snapshot): string[] {
  if (services.some(isRestricted)) return []
  const serving = partsIn(app, ['serving'], snapshot)
  const added = volumesAmong(
    partsOf(app, services).filter(part => !isAmong(serving, part)),
    snapshot
  )
  return listed('these volumes are admin-only', added.filter(isMarked).map(labelOf))
}

/** The parts that become admin-only with a release. Doubts about the others are problems, and hold up no release. */
function closingParts(app: string, services: readonly NamedSpec[], snapshot: Snapshot): Part[] {
  const closed = isAdminOnly({ name: app, snapshot }) ? partsIn(app, ['serving'], snapshot) : []
  return partsOf(app, services).filter(part => !isAmong(closed, part))
}

/** @param shadow - the number of the release, if it is tried as a shadow */
export function adoptionRefusals(
  app: string,
  services: readonly NamedSpec[],
  shadow: number | undefined,
  snapshot: Snapshot
): string[] {
  if (!services.some(isRestricted)) return []
  const parts = closingParts(app, services, snapshot)
  const cloned =
    shadow === undefined
      ? []
      : partsOf(
          cloneName(app, shadow),
          services.map(({ name, spec }) => ({ name, spec: cloneSpec(spec) }))
        )
  const routes = services.flatMap(one => ingressesOf(app, one)).flatMap(({ key }) => snapshot.routeWith(key) ?? [])
  // A volume that the application has used comes with its data. A network would come with an operator's name servers.
  const doubtful = [
    ...rowsOf(
      parts.filter(({ isExternal }) => !isExternal),
      snapshot
    ),
    ...routes
  ]
    .filter(row => row.tags[TAGS.app] === app)
    .filter(row => (row.kind === GUEST_KINDS.network ? !isVouchedFor(row) : !isTrusted(row, app, snapshot)))
  return [
    ...new Set([
      ...doubtful.map(
        row =>
          `${app} is admin-only, and an operator may have prepared ${labelOf(row)}. Remove it, or ` +
          `check it and hand it over: ${shellLine(handOverCommand(row, app))}`
      ),
      ...listed('the shadow needs the names of these resources, so remove them', rowsOf(cloned, snapshot).map(labelOf)),
      ...[...parts, ...cloned].flatMap(part =>
        strangersIn(part, snapshot).map(
          guest =>
            `${app} is admin-only, and the guest ${guest.name} would share ${labelOf(part)}. Remove that guest, or ` +
            `check it and make it admin-only: ${shellLine(admitCommand(guest))}`
        )
      )
    ])
  ]
}

/** The admin-only volumes that operators can read once these services serve. */
export const openedVolumes = (app: string, services: readonly NamedSpec[], snapshot: Snapshot): string[] =>
  services.some(isRestricted) ? [] : volumesAmong(partsOf(app, services), snapshot).filter(isMarked).map(labelOf)

export function accessWarnings(app: string, services: readonly NamedSpec[], snapshot: Snapshot): string[] {
  if (!services.some(isRestricted))
    return listed(
      'this release needs no admin, so operators will be able to read',
      openedVolumes(app, services, snapshot)
    )
  const taken = volumesAmong(closingParts(app, services, snapshot), snapshot).filter(row => !isVouchedFor(row))
  const lent = taken.filter(row => (lenderOf(row, snapshot) ?? app) !== app)
  return [
    ...listed(
      `${app} is admin-only, but operators could write to these volumes until now`,
      taken.filter(row => !lent.includes(row)).map(labelOf)
    ),
    ...listed('these external volumes stay open to operators, through their own applications', lent.map(labelOf))
  ]
}
