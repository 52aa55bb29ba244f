/**
 * The volumes that end with a preview. `--expires` is the order to delete those that the preview itself creates, so
 * they carry the id of its resource: an earlier or later application of the same name has another id. Pure.
 */
import { GUEST_KINDS, VOLUME_DRIVER, volumeResourceName } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { type Application, servicesOf } from '../applications.ts'
import { type Cluster, listOf } from '../rollout/cluster.ts'
import { originalOf, TAGS } from '../rollout/names.ts'

const PREVIEW_TAG = 'hivemind-preview'

/** For a volume that an application creates. */
export const previewTags = (application: Application | undefined): ResourceRow['tags'] =>
  application?.app.preview === undefined ? {} : { [PREVIEW_TAG]: application.row.id }

/** Resources of the volumes that other guests mount, or that other applications would mount when they start. */
function borrowedFrom (app: string, { view, applications }: Cluster): ReadonlySet<string> {
  const mounted = view.resources
    .filter(({ kind, tags }) => kind === GUEST_KINDS.guest && originalOf(tags[TAGS.app] ?? '') !== app)
    .flatMap(({ definition }) => listOf<{ readonly name: string }>(definition['volumes']))
  const named = [...applications.values()].filter(({ row }) => row.name !== app)
    .flatMap(other => [other.app.wanted, other.app.serving].flatMap(release => servicesOf(other, release)))
    .flatMap(({ spec }) => spec.volumes.filter(({ external }) => external))
  return new Set([...mounted, ...named].map(({ name }) => volumeResourceName(name)))
}

/** None for an application that is no preview. A volume on which somebody else relies stays. */
export function disposableVolumes (app: string, cluster: Cluster): readonly ResourceRow[] {
  const application = cluster.applications.get(app)
  if (application?.app.preview === undefined) return []
  const borrowed = borrowedFrom(app, cluster)
  return volumesOf(app, cluster).filter(row => row.tags[PREVIEW_TAG] === application.row.id && !borrowed.has(row.name))
}

const volumesOf = (app: string, cluster: Cluster): readonly ResourceRow[] =>
  cluster.ownedBy(app, GUEST_KINDS.guest).filter(({ definition }) => definition['driver'] === VOLUME_DRIVER)

/** What the removal of an application does to its volumes, by their names in `volume list`. */
export function volumesAtRemoval (app: string, cluster: Cluster): Readonly<Record<'deleted' | 'kept', string[]>> {
  const disposable = disposableVolumes(app, cluster)
  const nameOf = ({ name }: ResourceRow): string => name.slice(volumeResourceName('').length)
  const kept = volumesOf(app, cluster).filter(row => !disposable.includes(row))
  return { deleted: disposable.map(nameOf), kept: kept.map(nameOf) }
}
