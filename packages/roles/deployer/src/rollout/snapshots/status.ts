/** What people learn about the snapshots before releases, and which backup `--before-release` means. Pure. */
import { BACKUP_RECORD, type Backup, type ReleaseSnapshot, type ReleaseSnapshotStatus } from '@hivemind/contracts'
import { notFound, type Problem } from '@hivemind/role'
import { hasSchedule } from '../../backups/default-schedule.ts'
import { problem } from '../../problem-types.ts'
import { readRow } from '../../state/applications.ts'
import { unmountedBackupAdvice } from '../../state/data-sources.ts'
import { volumesOf } from '../../state/preview-volumes.ts'
import type { Snapshot } from '../../state/snapshot.ts'
import type { RolloutState } from '../model/rollout-state.ts'

type OfRelease = Pick<ReleaseSnapshot, 'app' | 'release'>

export const backupBefore = ({ app, release }: OfRelease, snapshot: Snapshot): string | undefined =>
  snapshot.backupRecordsOf(app).find(({ definition }) => definition['beforeRelease'] === release)?.name

const dataBackups = (app: string, snapshot: Snapshot): Array<Backup & { readonly changedIndex: number }> =>
  snapshot.backupRecordsOf(app).flatMap(row => {
    const record = readRow(BACKUP_RECORD, row)
    if (record?.parts.some(({ type }) => type === 'volume') !== true) return []
    return { ...record, name: row.name, changedIndex: row.changedIndex ?? 0 }
  })

/** The newest first. */
export const snapshotStatuses = (app: string, snapshot: Snapshot): ReleaseSnapshotStatus[] =>
  snapshot
    .releaseSnapshotsOf(app)
    .toReversed()
    .map(({ release, state, at, isPinned: pinned, reason }) => ({
      release,
      state: state === 'saved' && backupBefore({ app, release }, snapshot) === undefined ? 'expired' : state,
      at: new Date(at).toISOString(),
      pinned,
      reason
    }))

/**
 * @returns the name of the backup before a release; null while it waits for its upload
 * @throws if there will be none. Another backup is only named, because it lacks writes that the user expects.
 */
export function findBackupBefore({ app, release }: OfRelease, snapshot: Snapshot): string | null {
  const record = backupBefore({ app, release }, snapshot)
  const own = snapshot.releaseSnapshotsOf(app).find(one => one.release === release)
  if (record !== undefined || own?.state === 'taken') return record ?? null
  if (own?.state === 'wanted') throw new Error(`release ${release} of ${app} has not changed any data yet`)
  const { at } = own ?? snapshot.applications.get(app)?.releases.get(release) ?? {}
  const lack = `${app} has no backup from just before release ${release}`
  if (at === undefined) throw notFound(`${lack}, and no such release in its history; see hivemind backup list ${app}`)
  const why =
    own === undefined
      ? 'that release got no snapshot'
      : own.state === 'saved'
        ? 'it has expired'
        : `its snapshot was ${own.state} (${own.reason})`
  const [nearest] = dataBackups(app, snapshot)
    .filter(one => one.at <= at)
    .sort((one, other) => other.at - one.at)
  const unmounted = nearest && unmountedBackupAdvice(app, nearest.name, snapshot)
  // A whole command would lack the user's --as, --volume or --path, and so replace all data of the application.
  const advice =
    nearest === undefined
      ? 'There is no earlier backup either'
      : `The nearest earlier backup is from ${new Date(nearest.at).toISOString()}` +
        (unmounted === undefined ? `: replace --before-release with --at ${nearest.name}` : `, but ${unmounted}`)
  throw notFound(`${lack}, because ${why}. Nothing was changed. ${advice}`)
}

/** Nothing brings a dropped snapshot back, so its problem lasts until the data has a new regular backup. */
export function snapshotProblems({ name, application, snapshot, isRemoving }: RolloutState): readonly Problem[] {
  if (application === undefined || isRemoving || !volumesOf(name, snapshot).some(hasSchedule)) return []
  const dropped = snapshot
    .releaseSnapshotsOf(name)
    .find(
      ({ state, row: { changedIndex = 0 } }) =>
        state === 'dropped' &&
        !dataBackups(name, snapshot).some(one => one.beforeRelease === undefined && one.changedIndex > changedIndex)
    )
  if (dropped === undefined) return []
  return [problem('snapshot-dropped', `app/${name}`, { app: name, release: dropped.release, reason: dropped.reason })]
}
