/**
 * Which volumes get a snapshot before a release, and what waits for it. A release has at most one, which is taken when
 * its first job is ready to start, or when the first service that brings another image to such a volume is due. Pure.
 */
import { lifeOf, owesBackups } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { isConverted } from '../../backups/coverage.ts'
import { hasSchedule, ownVolumeRow } from '../../backups/default-schedule.ts'
import { protectionOf, type ServiceVersion } from '../../state/applications.ts'
import type { Snapshot } from '../../state/snapshot.ts'
import { ordersSnapshots, snapshotsProblem } from '../../stored.ts'
import type { RolloutState } from '../model/rollout-state.ts'

/** Whether no release serves, as when an application is applied again on the volumes that it has left behind. */
const isFirst = ({ application }: RolloutState): boolean => application?.app.serving === 0

/** The serving release decides this, so that a release which also ends the schedule still gets its snapshot. */
const isBackedUp = (volume: string, { application }: RolloutState): boolean =>
  protectionOf(volume, application?.releases.get(application.app.serving)).backup !== undefined

/** A service that has started early has taken a dump, which the snapshot is to save from the jobs of the rollout. */
const guestsOfRelease = ({ snapshot, name, release, application }: RolloutState) =>
  snapshot
    .replicasOf(name)
    .filter(
      one => one.release === release && !one.isRun && application?.app.startedEarly?.includes(one.service) !== true
    )

/** Whether a volume has a schedule, and its node has it in the format that allows snapshots. */
export const allowsSnapshot = (row: ResourceRow, snapshot: Snapshot): boolean =>
  hasSchedule(row) && isConverted(row, snapshot)

export function volumesToSave(rollout: RolloutState): readonly ResourceRow[] {
  const { name: app, snapshot, target, fallback } = rollout
  const names = [...target.values(), ...fallback.values()]
    .flatMap(({ spec }) => spec.volumes)
    .flatMap(({ name, external }) => (external ? [] : name))
  return [...new Set(names)].flatMap(name => {
    const row = ownVolumeRow(app, name, snapshot)
    return row !== undefined && owesBackups(lifeOf(row)) && needsSnapshot(name, rollout) ? row : []
  })
}

/** A volume that only gets its schedule now must not cost the others their snapshot while it is converted. */
function needsSnapshot(volume: string, rollout: RolloutState): boolean {
  const row = ownVolumeRow(rollout.name, volume, rollout.snapshot)
  return isBackedUp(volume, rollout) || (row !== undefined && allowsSnapshot(row, rollout.snapshot))
}

/** Whether a service lets another image write to backed-up data, as a database does that upgrades its files. */
export function bringsNewImage({ name, spec }: ServiceVersion, rollout: RolloutState): boolean {
  if (isFirst(rollout)) return true
  return (
    !spec.job &&
    spec.image !== rollout.fallback.get(name)?.spec.image &&
    spec.volumes.some(({ name, external, readOnly }) => !external && !readOnly && needsSnapshot(name, rollout))
  )
}

/**
 * Why the release on trial must not change data, because its snapshot was skipped. It may go on if the cluster makes no
 * backups at all, or if it had already begun.
 */
export function whySnapshotFailed(rollout: RolloutState): string | undefined {
  const { name, snapshot, release } = rollout
  const own = snapshot.releaseSnapshotsOf(name).find(one => one.release === release)
  if (own?.state !== 'skipped' || snapshotsProblem(snapshot.view) !== null || isTooLate(rollout)) return undefined
  return `it was not started, because the snapshot of the volumes failed: ${own.reason}`
}

/** Whether the release on trial lacks the snapshot that it needs. */
export function isSnapshotDue(rollout: RolloutState): boolean {
  const { name, snapshot, application, release, isTrial, isClone, phase } = rollout
  if (!isTrial || isClone || phase === 'watching' || !ordersSnapshots(snapshot.view)) return false
  const own = snapshot.releaseSnapshotsOf(name).find(one => one.release === release)
  if (own !== undefined) return own.state === 'wanted' || whySnapshotFailed(rollout) !== undefined
  if (application?.releases.get(release)?.origin === 'restore' || volumesToSave(rollout).length === 0) return false
  // Volumes that the first release has made itself have nothing to go back to.
  return !isFirst(rollout) || guestsOfRelease(rollout).length === 0
}

export const hasRunJob = (rollout: RolloutState): boolean =>
  guestsOfRelease(rollout).some(({ isJob, hasRun }) => isJob && hasRun)

/** Whether something has run that should have waited, as when an upgrade is finished in the middle of a rollout. */
export const isTooLate = (rollout: RolloutState): boolean =>
  guestsOfRelease(rollout).some(guest => {
    const version = rollout.target.get(guest.service)
    return guest.hasRun && version?.revision === guest.revision && (guest.isJob || bringsNewImage(version, rollout))
  })
