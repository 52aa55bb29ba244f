/** What `apply` says about the data after a release: whether a job may have changed it, and the way back. Pure. */
import { warningLine } from '@hivemind/base'
import type { AppStatus, ReleaseSnapshotStatus } from '@hivemind/contracts'
import { warningOf } from '../../warning-types.ts'

export interface DataChanges {
  /** Set if the release has failed after one of its jobs had begun. */
  readonly mayHaveChangedData?: true
  /** The snapshot before the release, if it needed one. */
  readonly snapshot?: ReleaseSnapshotStatus
  /** The snapshot before an earlier release that has failed too. A retry's own snapshot already has that damage. */
  readonly firstSnapshot?: ReleaseSnapshotStatus
}

export function dataChangesOf(release: number, { snapshots = [], failedAfterJob }: AppStatus): DataChanges {
  const snapshot = snapshots.find(one => one.release === release)
  if (failedAfterJob !== release) return { ...(snapshot && { snapshot }) }
  const firstSnapshot = snapshots.find(one => one.pinned && one.release < release)
  return { mayHaveChangedData: true, ...(snapshot && { snapshot }), ...(firstSnapshot && { firstSnapshot }) }
}

export function dataChangeLines(app: string, { mayHaveChangedData, snapshot, firstSnapshot }: DataChanges): string[] {
  const warnings =
    snapshot?.state === 'skipped' || snapshot?.state === 'dropped'
      ? [
          warningLine(
            warningOf(
              'data-unavailable',
              `the snapshot before release ${snapshot.release} was ${snapshot.state}: ${snapshot.reason}`
            )
          )
        ]
      : []
  if (mayHaveChangedData !== true) return warnings
  const ways = [firstSnapshot, snapshot].flatMap(one => {
    if (one?.state !== 'taken' && one?.state !== 'saved') return []
    const moment = one === firstSnapshot ? `release ${one.release}, the first that failed` : 'this release'
    return [
      `To go back to the data before ${moment}, losing what was written since ${one.at}:`,
      `  hivemind app restore ${app} --before-release ${one.release}`
    ]
  })
  return [
    ...warnings,
    'A job of this release had started, so the data may have changed. Data is never rolled back automatically.',
    ...(ways.length > 0
      ? ways
      : [`No snapshot was taken before this release. To look for backups, run: hivemind backup list ${app}`])
  ]
}
