/**
 * The snapshots from before releases that are not uploaded yet. Neither a move nor a standby takes such a snapshot
 * along, so a drain waits for its upload. Pure.
 */

import { RELEASE_SNAPSHOT, readRows } from '@hivemind/contracts'
import type { Loss } from '@hivemind/role'
import { isVolume, type Vm } from '../../shared/vm.ts'
import type { PlacementView } from '../view.ts'
import { groupOf } from './groups.ts'

type View = Pick<PlacementView, 'rows' | 'vms' | 'hosts'>

const partsByVolume = (rows: View['rows']) =>
  Map.groupBy(
    readRows(RELEASE_SNAPSHOT, [...rows.values()]).flatMap(({ definition: { app, release, state, volumes } }) =>
      state === 'wanted' || state === 'taken' ? volumes.map(({ id, node }) => ({ id, node, app, release })) : []
    ),
    ({ id }) => id
  )

const cache = new WeakMap<View['rows'], ReturnType<typeof partsByVolume>>()

export interface UnsavedSnapshot {
  readonly app: string
  readonly title: string
}

/** The snapshots that only these volumes have. */
export function unsavedSnapshots(vms: readonly Vm[], { rows }: View): readonly UnsavedSnapshot[] {
  const parts = cache.get(rows) ?? partsByVolume(rows)
  cache.set(rows, parts)
  const own = vms.flatMap(({ id, parent }) => parts.get(id)?.filter(({ node }) => node === parent) ?? [])
  const apps = new Map(own.map(({ app, release }) => [`the snapshot of ${app} from before release ${release}`, app]))
  return Array.from(apps, ([title, app]) => ({ app, title }))
}

export const snapshotLoss = ({ app, title }: UnsavedSnapshot): Loss => ({
  kind: 'deletes',
  name: `snapshots/${app}`,
  text: `drops ${title}, which is not uploaded yet`,
  remedy: 'Wait until the snapshot is uploaded.'
})

/** Why a drain does not begin to move a guest with its group; undefined if no snapshot holds it back. */
export function uploadDelay(vm: Vm, view: View): string | undefined {
  const group = groupOf(vm, view)
  const [snapshot] = unsavedSnapshots([vm, ...group], view)
  const volume = [vm, ...group].find(isVolume)
  return (
    snapshot &&
    volume &&
    `it waits for the upload of ${snapshot.title}; to move without that: hivemind volume migrate ${volume.volumeName} ` +
      `--accept deletes:${snapshotLoss(snapshot).name}`
  )
}
