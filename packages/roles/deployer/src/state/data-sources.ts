/** What exists of the data of an application's volumes, as the advice of `@hivemind/contracts` needs it. Pure. */
import {
  applicationOfVolume, type DataSources, dataSourcesOf, GUEST_KINDS, GUEST_TOPICS, type ServiceSpec
} from '@hivemind/contracts'
import { formatMoment } from '@hivemind/system'
import { volumeName, volumeResource } from './names.ts'
import type { Snapshot } from './snapshot.ts'

type Mount = Pick<ServiceSpec['volumes'][number], 'name' | 'external'>

/** @returns one entry for each volume, however often it is mounted */
export function sourcesOf (app: string, mounts: readonly Mount[], snapshot: Snapshot, now: number): DataSources[] {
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
