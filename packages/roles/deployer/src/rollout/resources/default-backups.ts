/**
 * Gives volumes the default backup schedule. A new volume gets it at once, and an existing one when it is its turn,
 * because its conversion stops its services. The default never keeps a replica from getting a node. Pure.
 */
import { GUEST_KINDS, lifeOf, PROTECTION_FEATURE, protectedFileMiB, wasEverPlaced } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { coverageOf, isConverted, possibleNodes, SCHEDULED_VOLUMES_MAX, spareMiB } from '../../backups/coverage.ts'
import {
  type BackupTerms,
  DEFAULT_SCHEDULE,
  defaultVolumes,
  hasDefault,
  hasSchedule,
  ownVolumeRow,
  termsOf
} from '../../backups/default-schedule.ts'
import { TAGS } from '../../state/names.ts'
import type { Replica, Snapshot } from '../../state/snapshot.ts'
import { supportsKeptWrites } from '../../stored.ts'
import { type Clock, LIMITS_MS } from '../model/clock.ts'
import { firstVolumeMiB } from '../model/first-sizes.ts'
import { type Operation, patch } from '../model/operations.ts'
import type { RolloutState } from '../model/rollout-state.ts'

const isUnplaced = (row: ResourceRow | undefined): boolean => row === undefined || !wasEverPlaced(lifeOf(row))

/** The names of the volumes that have the default schedule, or are created with it. */
export function defaultBackups({
  name: app,
  application,
  release,
  snapshot,
  isClone
}: RolloutState): readonly string[] {
  if (application === undefined || isClone || !hasDefault(snapshot)) return []
  const terms = termsOf(application, release)
  const kept = defaultVolumes(terms).filter(name => {
    const row = ownVolumeRow(app, name, snapshot)
    return row !== undefined && hasSchedule(row) && !keepsReplicaFromNode(row, app, snapshot)
  })
  return [...kept, ...newDefaultVolumes(app, terms, snapshot)]
}

/** The estimate for a new volume may be wrong. `placement` then names the volume that does not fit. */
const keepsReplicaFromNode = (row: ResourceRow, app: string, snapshot: Snapshot): boolean =>
  isUnplaced(row) &&
  snapshot.replicasOf(app).some(({ phase, problem }) => phase === 'placing' && problem.includes(`for ${row.name},`))

/** The volumes that begin with the default schedule, because one node has room for all new volumes with snapshots. */
export function newDefaultVolumes(app: string, terms: BackupTerms, snapshot: Snapshot): readonly string[] {
  if (!hasDefault(snapshot) || !supportsKeptWrites(snapshot.view)) return []
  const names = defaultVolumes(terms)
  const mounts = terms.services.flatMap(({ spec }) => spec.volumes)
  const sizeMiB = (name: string): number =>
    Math.max(0, ...mounts.map(one => (one.name === name ? (one.sizeMiB ?? 0) : 0))) ||
    firstVolumeMiB({ grows: true, backup: DEFAULT_SCHEDULE }, snapshot)
  const neededMiB = names
    .filter(name => isUnplaced(ownVolumeRow(app, name, snapshot)))
    .reduce((sum, name) => sum + protectedFileMiB(sizeMiB(name)), 0)
  const scheduled = names.filter(name => hasSchedule(ownVolumeRow(app, name, snapshot))).length
  return names
    .filter(name => ownVolumeRow(app, name, snapshot) === undefined)
    .filter(name => {
      const nodes = possibleNodes(name, terms, snapshot)
      return (
        nodes.every(node => snapshot.offers(node, PROTECTION_FEATURE)) &&
        nodes.some(({ id }) => spareMiB(id, 'local', snapshot) >= neededMiB)
      )
    })
    .slice(0, Math.max(0, SCHEDULED_VOLUMES_MAX - scheduled))
}

export interface Conversion {
  readonly app: string
  readonly operation: Operation
}

/** The one existing volume of the cluster that gets the default schedule next. */
export function planConversion(snapshot: Snapshot, clock: Clock): Conversion | undefined {
  if (!hasDefault(snapshot) || !supportsKeptWrites(snapshot.view)) return undefined
  const waiting = [...snapshot.applications].flatMap(([app, application]) =>
    coverageOf(application, snapshot).pending.map(volume => ({ app, ...volume }))
  )
  const next = waiting.find(({ pauses }) => pauses.length === 0) ?? waiting[0]
  if (next === undefined) return undefined
  const { app, row } = next
  if (!isConverted(row, snapshot)) {
    if (isConverting(snapshot, clock)) return undefined
    // The members of a database cluster must be back from one conversion before the next one stops another.
    if (!areUp(snapshot.replicasOf(app)) && !clock.hasLasted(`conversion ${row.id}`, LIMITS_MS.gate)) return undefined
  }
  return { app, operation: patch(row, { backup: DEFAULT_SCHEDULE }, 'it is backed up by default', null) }
}

const areUp = (replicas: readonly Replica[]): boolean =>
  replicas.every(({ isLive, phase, health }) => !isLive || (phase === 'running' && health !== 'starting'))

/** A conversion that stops no service for a while has failed, or waits for a job. It must not hold up the others. */
function isConverting(snapshot: Snapshot, clock: Clock): boolean {
  const unconverted = snapshot.view.resources.filter(
    row =>
      row.kind === GUEST_KINDS.guest &&
      row.tags[TAGS.app] !== undefined &&
      hasSchedule(row) &&
      snapshot.isReachable(row.parent) &&
      !isConverted(row, snapshot)
  )
  const { idle, most } = LIMITS_MS.conversion
  return unconverted
    .map(row =>
      clock.hasLasted(`converting ${row.id}`, areUp(snapshot.replicasOf(row.tags[TAGS.app] ?? '')) ? idle : most)
    )
    .includes(false)
}
