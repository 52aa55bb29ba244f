/**
 * Orders the snapshot before a release, and records what becomes of it. `release-snapshot.ts` in `@hivemind/contracts`
 * has the protocol. Pure.
 *
 * The resource stays for as long as its release is in the history. So an order that reaches the log twice or late
 * cannot bring a second snapshot, which would already have the changes of the release.
 */
import { isDeepStrictEqual } from 'node:util'
import {
  GUEST_KINDS,
  lifeOf,
  owesBackups,
  RELEASE_SNAPSHOT,
  RELEASE_SNAPSHOTS,
  type ReleaseSnapshot,
  releaseSnapshotFact,
  SNAPSHOT_REASON_MAX,
  volumeResourceName,
  whyRefused
} from '@hivemind/contracts'
import { RELEASES_KEPT, releaseState } from '../../state/history.ts'
import { TAGS } from '../../state/names.ts'
import { isAdminOnly } from '../../state/ownership.ts'
import type { RecordedSnapshot } from '../../state/snapshot.ts'
import { snapshotsProblem } from '../../stored.ts'
import { LIMITS_MS } from '../model/clock.ts'
import { create, type Operation, type Planned, patch, remove } from '../model/operations.ts'
import type { RolloutState } from '../model/rollout-state.ts'
import type { ServicePlan } from '../services/service-plan.ts'
import { isTooLate, volumesToSave } from '../services/snapshot-need.ts'
import { backupBefore } from './status.ts'

/** The volumes must fit into one definition. */
const VOLUMES_MAX = 64

type Part = ReleaseSnapshot['volumes'][number]
type Change = Partial<ReleaseSnapshot>

const ended = (state: 'skipped' | 'dropped', reason: string): Change => ({
  state,
  reason: reason.slice(0, SNAPSHOT_REASON_MAX).toWellFormed(),
  volumes: []
})

export function planSnapshots(services: readonly ServicePlan[], rollout: RolloutState): Planned {
  const all = rollout.snapshot.releaseSnapshotsOf(rollout.name)
  const next = all.map(one => ({ ...one, ...advance(one, rollout) }))
  const pinned = next.find(one => deservesPin(one, rollout))
  const operations = next.flatMap((one, index) => {
    const { row, ...fields } = { ...one, isPinned: one === pinned }
    const awaitsUpload = one.state === 'taken' && all.length - index <= RELEASES_KEPT
    if (one !== pinned && !awaitsUpload && rollout.application?.releases.has(one.release) !== true)
      return remove(row, 'its release has left the history')
    if (isDeepStrictEqual({ row, ...fields }, all[index])) return []
    const reason = `it is ${one.state}${fields.isPinned ? ' and pinned' : ''}${one.reason && `: ${one.reason}`}`
    return patch(row, fields, reason, null)
  })
  const isMissing = services.some(plan => plan.awaitsSnapshot) && !all.some(one => one.release === rollout.release)
  return { operations: isMissing ? [...operations, order(rollout)] : operations }
}

function order(rollout: RolloutState): Operation {
  const { name: app, release, clock } = rollout
  const volumes = volumesToSave(rollout).map(({ id, name, parent }) => ({
    id,
    name: name.replace(volumeResourceName(''), ''),
    node: parent,
    takenAt: 0
  }))
  const obstacle = obstacleTo(volumes, rollout)
  const definition = {
    app,
    release,
    state: 'wanted',
    at: Math.floor(clock.now),
    volumes,
    isAdminOnly: isAdminOnly(rollout),
    ...(obstacle !== null && ended('skipped', obstacle))
  }
  return create(RELEASE_SNAPSHOT.name, `${app}.before-${release}`, { definition }, `release ${release} may change data`)
}

/** Why there can be no snapshot; null if there can. It has all volumes or none, like every backup. */
function obstacleTo(volumes: readonly Part[], rollout: RolloutState): string | null {
  const { snapshot } = rollout
  if (isTooLate(rollout)) return 'the release had already begun'
  if (volumes.length > VOLUMES_MAX) return `the application has more than ${VOLUMES_MAX} volumes with backups`
  const [obstacle = null] = volumes.flatMap(part => {
    const row = volumeOf(part, rollout)
    if (row === undefined) return goneText(part)
    if (!snapshot.isReachable(part.node)) return `the node of the volume ${part.name} is unreachable`
    return whyRefused(lifeOf(row), 'backup') ?? []
  })
  return snapshotsProblem(snapshot.view) ?? obstacle
}

/** A snapshot is inside the file of its volume, and neither a move nor a standby takes it along. */
function volumeOf({ id, name, node }: Part, { snapshot, name: app }: RolloutState) {
  const row = snapshot.find(GUEST_KINDS.guest, volumeResourceName(name))
  const isSame = row?.id === id && row.parent === node && row.tags[TAGS.app] === app
  return isSame && owesBackups(lifeOf(row)) ? row : undefined
}

const goneText = ({ name }: Part): string => `the volume ${name} was moved, replaced or removed`

function factOf({ row }: RecordedSnapshot, { node }: Part, { snapshot: { view } }: RolloutState) {
  const { facts } = view.feeds.find(({ topic, origin }) => topic === RELEASE_SNAPSHOTS && origin === node) ?? {}
  return releaseSnapshotFact.safeParse(facts?.[row.id.toLowerCase()]).data
}

function advance(one: RecordedSnapshot, rollout: RolloutState): Change {
  if (one.state === 'wanted') return awaitNodes(one, rollout)
  if (backupBefore(one, rollout.snapshot) !== undefined) return { state: 'saved', reason: '' }
  if (one.state !== 'taken') return {}
  const [loss] = one.volumes.flatMap(part => {
    const fact = factOf(one, part, rollout)
    return volumeOf(part, rollout) === undefined ? goneText(part) : fact?.state === 'dropped' ? fact.reason : []
  })
  // The volumes stay listed, because an upload that is already complete is still checked against them.
  return loss === undefined ? {} : { ...ended('dropped', loss), volumes: one.volumes }
}

function awaitNodes(one: RecordedSnapshot, rollout: RolloutState): Change {
  const isOnTrial = rollout.isTrial && rollout.release === one.release
  const obstacle = isOnTrial ? obstacleTo(one.volumes, rollout) : 'its release ended first'
  if (obstacle !== null) return ended('skipped', obstacle)
  const volumes: Part[] = []
  for (const part of one.volumes) {
    const fact = factOf(one, part, rollout)
    if (fact?.state === 'taken') volumes.push({ ...part, takenAt: fact.takenAt })
    else if (fact !== undefined) return ended('skipped', fact.reason)
  }
  if (volumes.length === one.volumes.length) return { state: 'taken', volumes, orderIndex: one.row.changedIndex ?? 0 }
  const isLate = rollout.clock.hasLasted(`snapshot ${one.row.id}`, LIMITS_MS.snapshot)
  return isLate ? ended('skipped', `a node has not taken it within ${LIMITS_MS.snapshot / 1_000} s`) : {}
}

/** Whether its release has failed, and none has passed since. Rollbacks and restarts repair no data. */
function deservesPin(one: RecordedSnapshot, { application, snapshot }: RolloutState): boolean {
  if (one.state !== 'taken' && backupBefore(one, snapshot) === undefined) return false
  if (application === undefined) return one.isPinned
  const { app, releases } = application
  const hasFailed = one.isPinned || (releases.has(one.release) && releaseState(app, one.release) === 'failed')
  return (
    hasFailed &&
    ![...releases.values()].some(
      ({ number, origin }) =>
        number > one.release && origin === 'apply' && ['serving', 'retired'].includes(releaseState(app, number))
    )
  )
}
