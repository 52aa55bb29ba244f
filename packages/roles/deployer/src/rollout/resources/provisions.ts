/**
 * The networks, volumes and pools of an application. No volume is ever removed or made smaller here. Pure.
 *
 * A pool that no service names any more loses its `--sizes`, and shrinks to its minimum.
 */
import { ADMIN_ONLY_TAG, GUEST_KINDS, networkDefinition, POOL, volumeDefinition } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { type Protection, protectionOf } from '../../applications.ts'
import { previewTags } from '../../previews/volumes.ts'
import { adminReasons } from '../../releases/rights.ts'
import { listOf } from '../cluster.ts'
import { entrancesOf, networkName, originalOf, TAGS, volumeResource } from '../names.ts'
import type { Outcome } from '../services/order.ts'
import type { Situation, Surroundings } from '../situation.ts'
import { hadData } from './restores.ts'

/** Balancers and ssh proxies keep operators and users out of its networks then. A clone has the same data. */
function isAdminOnly ({ cluster, name }: Situation): boolean {
  const app = originalOf(name)
  const running = new Set([app, ...cluster.clonesOf(app)].flatMap(one => cluster.ownedBy(one, GUEST_KINDS.guest))
    .flatMap(({ tags }) => tags[TAGS.revision] ?? []))
  return adminReasons(cluster.applications.get(app), running).length > 0
}

export function stepNetworks (at: Situation, { newNetworks }: Surroundings): void {
  const { cluster, name: app } = at
  const wanted = new Map([...at.target.values(), ...at.fallback.values()]
    .flatMap(({ spec }) => spec.networks.filter(({ external }) => !external).map(network =>
      [networkName(app, network, spec), { ...network, isSealed: at.isClone || spec.copy !== undefined }] as const)))
  const isClosed = isAdminOnly(at)
  const closing = isClosed ? { [ADMIN_ONLY_TAG]: 'true' } : {}
  for (const row of cluster.ownedBy(app, GUEST_KINDS.network)) {
    const { [ADMIN_ONLY_TAG]: closed, ...tags } = row.tags
    if (!wanted.has(row.name) && !cluster.isNetworkUsed(row.name)) at.write({ type: 'remove', row }, 'nothing uses it')
    else if (isClosed !== (closed !== undefined)) {
      at.write({ type: 'change', row, fields: { tags: { ...tags, ...closing } } },
        `its application is ${isClosed ? 'admin-only' : 'open to operators'}`)
    }
  }
  for (const [name, { internal, isSealed }] of wanted) {
    if (cluster.find(GUEST_KINDS.network, name) !== undefined) continue
    const networks = [...cluster.networks.map(({ definition }) => definition), ...newNetworks]
    const definition = networkDefinition({ ...cluster.view, networks }, internal)
    if (definition === null) continue
    newNetworks.push(definition)
    const tags = { [TAGS.app]: app, ...closing }
    const fields = { definition: { ...definition, ...isSealed && { sealed: true } }, tags }
    at.write({ type: 'create', kind: GUEST_KINDS.network, name, fields }, 'its services need it')
  }
}

/** A volume without a size grows by itself, once a revision with runtime options uses it. */
export function stepVolumes (at: Situation): void {
  const mounts = [...at.target.values()].flatMap(({ spec: { volumes, runtime } }) =>
    volumes.filter(({ external }) => !external).map(volume => ({ ...volume, mayGrow: runtime !== undefined })))
  const release = at.application?.releases.get(at.release)
  for (const [volume, uses] of Map.groupBy(mounts, ({ name }) => name)) {
    const name = volumeResource(at.name, { name: volume })
    const row = at.cluster.find(GUEST_KINDS.guest, name)
    const sizeMiB = Math.max(...uses.map(use => use.sizeMiB ?? 0))
    const grows = sizeMiB === 0 && (row?.definition['grows'] === true || uses.some(({ mayGrow }) => mayGrow))
    const settings = { ...grows && { grows }, ...protectionOf(volume, release) }
    if (row === undefined) {
      if (at.cluster.isRestoring(name) || hadData(volume, at.name, at.cluster)) continue
      const definition = { ...volumeDefinition(sizeMiB || undefined), ...settings }
      const fields = { definition, tags: { [TAGS.app]: at.name, ...previewTags(at.application) } }
      at.write({ type: 'create', kind: GUEST_KINDS.guest, name, fields }, 'its services need it')
    } else if (row.tags[TAGS.app] === at.name) updateVolume(row, sizeMiB, settings, at)
  }
}

interface VolumeSettings extends Protection { readonly grows?: true }

function updateVolume (row: ResourceRow, sizeMiB: number, settings: VolumeSettings, at: Situation): void {
  const { grows, backup, standbySeconds, ...present } = row.definition
  const [disk] = listOf<{ readonly sizeMiB: number }>(present['disks'])
  if (disk === undefined) return
  const why = [
    disk.sizeMiB < sizeMiB && 'it grows',
    Boolean(grows) !== Boolean(settings.grows) && (settings.grows ? 'it may grow' : 'it has a size now'),
    backup !== settings.backup && 'its backup schedule has changed',
    standbySeconds !== settings.standbySeconds && 'its standby has changed'
  ].find(reason => reason !== false)
  const definition = { ...present, disks: [{ ...disk, sizeMiB: Math.max(disk.sizeMiB, sizeMiB) }], ...settings }
  if (why !== undefined) at.write({ type: 'change', row, fields: { definition } }, why)
}

/**
 * A pool follows the response times of the service that names it. Afterwards it keeps its minimum. The fleet ignores a
 * pool that has both a service and a `scaleBy`, or `sizes` without a service.
 */
export function stepPools (outcomes: readonly Outcome[], at: Situation): void {
  const wanted = new Map<string, string>()
  for (const { current, service: { target, fallback } } of outcomes) {
    const version = current ?? fallback ?? target
    const [entrance] = version?.spec.pool === undefined ? [] : entrancesOf(at.name, version)
    if (entrance !== undefined) wanted.set(version?.spec.pool ?? '', entrance.offer)
  }
  for (const row of at.cluster.ownedBy(at.name, POOL.name)) {
    const { [TAGS.app]: _app, ...tags } = row.tags
    const { sizes: _sizes, ...definition } = row.definition
    const fields = { tags, definition: { ...definition, service: '', scaleBy: 'none' } }
    if (!wanted.has(row.name) && !at.isTrial) at.write({ type: 'change', row, fields }, 'no service names it')
  }
  for (const [pool, service] of wanted) {
    const row = at.cluster.find(POOL.name, pool)
    const [owner, followed = ''] = [row?.tags[TAGS.app], row?.definition['service']]
    const isOpen = owner === undefined
      ? followed === '' || followed === service
      : owner === at.name && followed !== service
    if (row === undefined || !isOpen) continue
    const { scaleBy: _scaleBy, ...definition } = row.definition
    const fields = { definition: { ...definition, service }, tags: { ...row.tags, [TAGS.app]: at.name } }
    at.write({ type: 'change', row, fields }, `it follows ${service}`)
  }
}
