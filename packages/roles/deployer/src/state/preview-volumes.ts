/**
 * Finds the volumes that are deleted together with a preview. Pure.
 *
 * `--expires` allows deleting only the volumes that the preview itself has created. They are tagged with the ID of its
 * resource, which differs from that of any earlier or later application of the same name.
 */
import { GUEST_KINDS, VOLUME_DRIVER, volumeResourceName } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { type Application, servicesOf } from './applications.ts'
import { originalOf, TAGS } from './names.ts'
import { listOf, type Snapshot } from './snapshot.ts'

const PREVIEW_TAG = 'hivemind-preview'

/** The tags for a volume that an application creates. */
export const previewTags = (application: Application | undefined): ResourceRow['tags'] =>
  application?.app.preview === undefined ? {} : { [PREVIEW_TAG]: application.row.id }

/** Resources of the volumes that other guests mount, or that other applications would mount when they start. */
function borrowedFrom(app: string, { view, applications }: Snapshot): ReadonlySet<string> {
  const mounted = view.resources
    .filter(({ kind, tags }) => kind === GUEST_KINDS.guest && originalOf(tags[TAGS.app] ?? '') !== app)
    .flatMap(({ definition }) => listOf<{ readonly name: string }>(definition['volumes']))
  const named = [...applications.values()]
    .filter(({ row }) => row.name !== app)
    .flatMap(other => [other.app.wanted, other.app.serving].flatMap(release => servicesOf(other, release)))
    .flatMap(({ spec }) => spec.volumes.filter(({ external }) => external))
  return new Set([...mounted, ...named].map(({ name }) => volumeResourceName(name)))
}

/** The volumes that a preview has created, except those that somebody else uses. Other applications have none. */
export function disposableVolumes(app: string, snapshot: Snapshot): readonly ResourceRow[] {
  const application = snapshot.applications.get(app)
  if (application?.app.preview === undefined) return []
  const borrowed = borrowedFrom(app, snapshot)
  return volumesOf(app, snapshot).filter(row => row.tags[PREVIEW_TAG] === application.row.id && !borrowed.has(row.name))
}

export const volumesOf = (app: string, snapshot: Snapshot): readonly ResourceRow[] =>
  snapshot.ownedBy(app, GUEST_KINDS.guest).filter(({ definition }) => definition['driver'] === VOLUME_DRIVER)

/** What the removal of an application does to its volumes, by their names in `volume list`. */
export function volumesAtRemoval(app: string, snapshot: Snapshot): Readonly<Record<'deleted' | 'kept', string[]>> {
  const disposable = disposableVolumes(app, snapshot)
  const nameOf = ({ name }: ResourceRow): string => name.slice(volumeResourceName('').length)
  const kept = volumesOf(app, snapshot).filter(row => !disposable.includes(row))
  return { deleted: disposable.map(nameOf), kept: kept.map(nameOf) }
}
