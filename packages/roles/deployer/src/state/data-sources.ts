/** What exists of the data of an application's volumes, as the advice of `@hivemind/contracts` needs it. Pure. */
import {
  applicationOfVolume,
  BACKUP_RECORD,
  type DataSources,
  dataSourcesOf,
  GUEST_KINDS,
  GUEST_TOPICS,
  readRows,
  type ServiceSpec,
  volumeResourceName
} from '@hivemind/contracts'
import { formatMoment } from '@hivemind/system'
import { someOf } from '../lists.ts'
import { servicesOf } from './applications.ts'
import { volumeName, volumeResource } from './names.ts'
import type { Snapshot } from './snapshot.ts'

type Mount = Pick<ServiceSpec['volumes'][number], 'name' | 'external'>

/** @returns one entry for each volume, however often it is mounted */
export function sourcesOf(app: string, mounts: readonly Mount[], snapshot: Snapshot, now: number): DataSources[] {
  const { resources, members, feeds } = snapshot.view
  const reports = new Map(
    feeds.filter(({ topic }) => topic === GUEST_TOPICS.guests).map(row => [row.origin, row.facts])
  )
  const nodes = members.map(member => ({ ...member, facts: reports.get(member.id) }))
  const cluster = { resources, nodes, now, formatMoment }
  return [...new Map(mounts.map(mount => [volumeResource(app, mount), mount]))].map(([resource, mount]) => {
    if (!mount.external) return dataSourcesOf({ name: volumeName(app, mount.name), app }, cluster)
    const row = snapshot.find(GUEST_KINDS.guest, resource)
    return dataSourcesOf({ name: mount.name, app: row && applicationOfVolume(row) }, cluster)
  })
}

/**
 * The way to the data of a backup whose volumes have all left the file, as after `apply --empty`. A restore alone would
 * change nothing that a service sees.
 *
 * @returns the end of a sentence about that backup; undefined if the serving release mounts one of its volumes
 */
export function unmountedBackupAdvice(app: string, record: string, snapshot: Snapshot): string | undefined {
  const application = snapshot.applications.get(app)
  const saved = readRows(
    BACKUP_RECORD,
    snapshot.backupRecordsOf(app).filter(({ name }) => name === record)
  )
    .flatMap(({ definition }) => definition.parts)
    .flatMap(({ type, name }) => (type === 'volume' ? name : []))
  if (application === undefined || application.app.serving === 0 || saved.length === 0) return undefined
  const mountsIn = (release: number): Mount[] =>
    servicesOf(application, release)
      .flatMap(({ spec }) => spec.volumes)
      .filter(({ name, external }) => !external && saved.includes(volumeName(app, name)))
  if (mountsIn(application.app.serving).length > 0) return undefined
  const last = application.app.past.find(({ release, outcome }) => outcome === 'served' && mountsIn(release).length > 0)
  const remount =
    last === undefined ? 'apply a file that mounts them' : `run: hivemind app rollback ${app} ${last.release}`
  const found = `has only volumes that ${app} no longer mounts (${someOf(saved)})`
  const removed = saved.filter(name => snapshot.find(GUEST_KINDS.guest, volumeResourceName(name)) === undefined)
  if (removed.length === 0) return `${found}. They still exist; to let ${app} itself use them again, ${remount}`
  const restore = `hivemind app restore ${app} --volume ${removed.join()} --at ${record}`
  return `${found}. Restore them into ${app} itself (${restore}), and ${remount}`
}
