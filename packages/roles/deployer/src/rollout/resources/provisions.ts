/** Plans the networks, volumes and pools that the services of an application need. Pure. */
import {
  ADMIN_ONLY_MARK,
  GUEST_KINDS,
  isHandedOver,
  isMarked,
  lifeOf,
  networkDefinition,
  POOL,
  volumeDefinition,
  wasEverPlaced
} from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { DEFAULT_SCHEDULE } from '../../backups/default-schedule.ts'
import { type Protection, protectionOf } from '../../state/applications.ts'
import { ingressesOf, networkName, TAGS, volumeResource } from '../../state/names.ts'
import { isAdminOnly } from '../../state/ownership.ts'
import { previewTags } from '../../state/preview-volumes.ts'
import { listOf } from '../../state/snapshot.ts'
import { isLegacySpec } from '../../stored.ts'
import { firstVolumeMiB } from '../model/first-sizes.ts'
import { change, create, type Operation, type Planned, remove } from '../model/operations.ts'
import type { RolloutState } from '../model/rollout-state.ts'
import type { ServicePlan } from '../services/service-plan.ts'
import { defaultBackups } from './default-backups.ts'
import { needsRestore } from './restores.ts'

export type NetworkDefinition = ResourceRow['definition']

export const networksCreatedBy = (operations: readonly Operation[]): readonly NetworkDefinition[] =>
  operations.flatMap(one =>
    one.type === 'create' && one.kind === GUEST_KINDS.network ? [one.fields.definition ?? {}] : []
  )

/** @param reserved - networks that are planned but not in the snapshot yet, whose subnets are taken too */
export function planNetworks(rollout: RolloutState, reserved: readonly NetworkDefinition[]): Planned {
  const { snapshot, name: app, target, fallback, isClone } = rollout
  const wanted = new Map(
    [...target.values(), ...fallback.values()].flatMap(({ spec }) =>
      spec.networks
        .filter(({ external }) => !external)
        .map(
          network =>
            [networkName(app, network, spec), { ...network, isSealed: isClone || spec.copy !== undefined }] as const
        )
    )
  )
  const awaitsApply = (row: ResourceRow): boolean => isHandedOver(row) && !isMarked(row)
  const removals = snapshot
    .ownedBy(app, GUEST_KINDS.network)
    .filter(row => !wanted.has(row.name) && !snapshot.isNetworkUsed(row.name) && !awaitsApply(row))
    .map(row => remove(row, 'nothing uses it'))
  const creations: Operation[] = []
  for (const [name, { internal, isSealed }] of wanted) {
    if (snapshot.find(GUEST_KINDS.network, name) !== undefined) continue
    const networks = [...snapshot.networks.map(row => row.definition), ...reserved, ...networksCreatedBy(creations)]
    const definition = networkDefinition({ ...snapshot.view, networks }, internal)
    if (definition === null) continue
    const fields = { definition: { ...definition, ...(isSealed && { sealed: true }) }, tags: ownerTags(rollout) }
    creations.push(create(GUEST_KINDS.network, name, fields, 'its services need it'))
  }
  return { operations: [...removals, ...creations] }
}

const ownerTags = (rollout: RolloutState): ResourceRow['tags'] => ({
  [TAGS.app]: rollout.name,
  ...(isAdminOnly(rollout) && ADMIN_ONLY_MARK)
})

/** Create and update the volumes of the target. No volume is ever removed or made smaller here. */
export function planVolumes(rollout: RolloutState): Planned {
  const { name: app, application, snapshot, target, release } = rollout
  const mounts = [...target.values()].flatMap(({ spec }) =>
    spec.volumes.filter(({ external }) => !external).map(volume => ({ ...volume, mayGrow: !isLegacySpec(spec) }))
  )
  const byDefault = defaultBackups(rollout)
  const operations = [...Map.groupBy(mounts, ({ name }) => name)].flatMap(([volume, uses]) => {
    const name = volumeResource(app, { name: volume })
    const row = snapshot.find(GUEST_KINDS.guest, name)
    const sizeMiB = Math.max(...uses.map(use => use.sizeMiB ?? 0))
    // A volume for which the file names no size grows by itself.
    const grows = sizeMiB === 0 && (row?.definition['grows'] === true || uses.some(({ mayGrow }) => mayGrow))
    const settings = {
      ...(grows && { grows }),
      ...(byDefault.includes(volume) && { backup: DEFAULT_SCHEDULE }),
      ...protectionOf(volume, application?.releases.get(release))
    }
    if (row !== undefined) {
      // Without snapshots a volume begins larger, which matters if it loses its schedule before it has a disk.
      const losesSchedule = row.definition['backup'] !== undefined && settings.backup === undefined
      const firstMiB = losesSchedule && !wasEverPlaced(lifeOf(row)) ? firstVolumeMiB(settings, snapshot) : 0
      return row.tags[TAGS.app] === app ? updateVolume(row, sizeMiB || firstMiB, settings) : []
    }
    if (snapshot.isRestoring(name) || needsRestore(volume, app, snapshot)) return []
    const definition = { ...volumeDefinition(sizeMiB || firstVolumeMiB(settings, snapshot)), ...settings }
    const tags = { ...ownerTags(rollout), ...previewTags(application) }
    return create(GUEST_KINDS.guest, name, { definition, tags }, 'its services need it')
  })
  return { operations }
}

interface VolumeSettings extends Protection {
  readonly grows?: true
}

function updateVolume(row: ResourceRow, sizeMiB: number, settings: VolumeSettings): readonly Operation[] {
  const { grows, backup, standbySeconds, ...present } = row.definition
  const [disk] = listOf<{ readonly sizeMiB: number }>(present['disks'])
  if (disk === undefined) return []
  const reason = [
    disk.sizeMiB < sizeMiB && 'it grows',
    Boolean(grows) !== Boolean(settings.grows) && (settings.grows ? 'it may grow' : 'it has a size now'),
    backup !== settings.backup && 'its backup schedule has changed',
    standbySeconds !== settings.standbySeconds && 'its standby has changed'
  ].find(reason => reason !== false)
  const definition = { ...present, disks: [{ ...disk, sizeMiB: Math.max(disk.sizeMiB, sizeMiB) }], ...settings }
  return reason === undefined ? [] : [change(row, { definition }, reason)]
}

/** Make each pool scale by the response times of the service that names it, and let go of the other pools. */
export function planPools(plans: readonly ServicePlan[], { name: app, snapshot, isTrial }: RolloutState): Planned {
  const wanted = new Map<string, string>()
  for (const {
    current,
    service: { target, fallback }
  } of plans) {
    const version = current ?? fallback ?? target
    const [ingress] = version?.spec.pool === undefined ? [] : ingressesOf(app, version)
    if (ingress !== undefined) wanted.set(version?.spec.pool ?? '', ingress.offer)
  }
  const unused = isTrial ? [] : snapshot.ownedBy(app, POOL.name).filter(({ name }) => !wanted.has(name))
  const claims = [...wanted].flatMap(([pool, service]) => claimPool(snapshot.find(POOL.name, pool), app, service))
  return { operations: [...unused.map(releasePool), ...claims] }
}

/** The pool shrinks to its minimum. It loses its `sizes`, since the fleet ignores a pool with them and no service. */
function releasePool(row: ResourceRow): Operation {
  const { [TAGS.app]: _app, ...tags } = row.tags
  const { sizes: _sizes, ...definition } = row.definition
  return change(row, { tags, definition: { ...definition, service: '', scaleBy: 'none' } }, 'no service names it')
}

/** The pool loses its `scaleBy`, since the fleet ignores a pool that has both that and a service. */
function claimPool(row: ResourceRow | undefined, app: string, service: string): readonly Operation[] {
  if (row === undefined) return []
  const [owner, followed = ''] = [row.tags[TAGS.app], row.definition['service']]
  const isFree = owner === undefined && (followed === '' || followed === service)
  const isOutdated = owner === app && followed !== service
  if (!isFree && !isOutdated) return []
  const { scaleBy: _scaleBy, ...definition } = row.definition
  const fields = { definition: { ...definition, service }, tags: { ...row.tags, [TAGS.app]: app } }
  return [change(row, fields, `it follows ${service}`)]
}
