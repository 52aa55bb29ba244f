/**
 * What rollouts do for restores. `placement` fills and switches the volumes (`contracts/src/replacement.ts`). Here
 * their replicas make way for that, and no empty volume takes the place of one that had data. Pure.
 */
import {
  cancelledReplacement, GUEST_KINDS, PROTECTED_VOLUMES, type RestoreStatus, replacedIn, restoreStatus,
  type ServiceSpec, volumeResourceName
} from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import * as z from 'zod'
import { type Application, servicesOf } from '../../applications.ts'
import { type Cluster, listOf, type Replica } from '../cluster.ts'
import { volumeResource } from '../names.ts'
import { isSilent, retire } from '../services/replicas.ts'
import type { Situation } from '../situation.ts'
import type { Failure } from '../state.ts'
import { LIMITS_MS } from '../timers.ts'

const diskFact = z.object({ state: z.string(), install: z.int(), problem: z.string(), kept: z.unknown().optional() })

export const disksOf = (
  row: Pick<ResourceRow, 'id' | 'parent'>,
  cluster: Cluster
): z.output<typeof diskFact> | undefined =>
  cluster.isReachable(row.parent) ? diskFact.safeParse(cluster.factOf(row)).data : undefined

export const restoreOf = (app: string, cluster: Cluster): RestoreStatus | undefined =>
  restoreStatus(cluster.ownedBy(app, GUEST_KINDS.guest), row => disksOf(row, cluster)?.problem ?? '')

/** Set from `app restore --as` until somebody applies a file. */
const copyOf = (application: Application | undefined): ServiceSpec['copy'] =>
  application && servicesOf(application, application.app.wanted)[0]?.spec.copy

/**
 * Whether only a restore may make a volume that is missing: the release that serves has it, or a copy waits for it.
 * Until an upgrade is finished, no restore could.
 */
export function hadData (volume: string, app: string, cluster: Cluster): boolean {
  const application = cluster.applications.get(app)
  if (application === undefined || cluster.view.capabilities?.includes(PROTECTED_VOLUMES) !== true) return false
  const { serving, wanted } = application.app
  return servicesOf(application, copyOf(application) === undefined ? serving : wanted)
    .some(({ spec }) => spec.volumes.some(({ name, external }) => name === volume && !external))
}

/** Whether a new copy still lacks its volumes. Its rollout, which has time limits, begins only when they are there. */
export function awaitsData ({ application, cluster, name, timers, isRemoving }: Situation): boolean {
  if (application === undefined || application.app.rollout !== undefined || isRemoving) return false
  if (copyOf(application) === undefined) return false
  if (cluster.restoresOf(name).length > 0) return true
  const isLacking = servicesOf(application, application.app.wanted).flatMap(({ spec }) => spec.volumes)
    .some(volume => cluster.find(GUEST_KINDS.guest, volumeResource(name, volume)) === undefined)
  // Its order writes the application first, and may have been interrupted.
  return isLacking && !timers.hasLasted(`data ${name}`, LIMITS_MS.placing)
}

/** The jobs of a release on trial have worked on the data that a switch takes away. */
export function failureBySwitch (at: Situation): Failure | undefined {
  const version = [...at.target.values()].find(one => at.awaitsSwitch(one))
  return version && { service: version.name, replica: '', reason: 'a restore or promotion has replaced its volume' }
}

const mountedBy = ({ row }: Replica): readonly string[] =>
  listOf<{ name: string }>(row.definition['volumes']).map(({ name }) => volumeResourceName(name))

/** End and remove the replicas whose volumes are being switched. `placement` waits for that. @returns the others */
export function makeWay (replicas: readonly Replica[], at: Situation): readonly Replica[] {
  const { users = [], partners = [], others = [] } = Object.groupBy(replicas, replica => {
    if (mountedBy(replica).some(name => at.cluster.isRestoring(name, 'switching'))) return 'users'
    const version = replica.isPinned ? at.versionOf(replica.revision, 0) : undefined
    return version !== undefined && at.awaitsSwitch(version) ? 'partners' : 'others'
  })
  // Those that only share a network namespace go first, because `placement` does not wait for them.
  for (const replica of partners.length > 0 ? partners : users) {
    // It may still run there. Its node lets no successor mount a volume that it has, but a switchover would lose
    // what it writes after the last transfer.
    const isAway = replica.node?.reachable === false || isSilent(replica, at)
    if (isAway && !mountedBy(replica).some(name => at.cluster.awaitsLastTransfer(name)))
      at.write({ type: 'remove', row: replica.row }, 'its node is away, and its volumes are replaced')
    else retire(replica, 'nothing', at)
  }
  return others
}

/**
 * Give up the restores of an application that is being removed, and delete a temporary copy with its volumes.
 *
 * @returns whether nothing of that is left to do
 */
export function endRestores (at: Situation): boolean {
  const { application, cluster, name, timers } = at
  if (application === undefined) return true
  const { row, app, releases } = application
  // After any other release it may have data of its own, also if somebody has rolled that back.
  const isTemporary = releases.get(app.wanted)?.origin === 'restore' && copyOf(application)?.isTemporary === true
  if (!at.isRemoving) {
    if (isTemporary && app.rollout?.phase === 'done' && timers.hasLasted(`temporary ${name}`, LIMITS_MS.temporary))
      at.write(
        { type: 'change', row, fields: { definition: { ...row.definition, removing: true } } },
        'it was temporary'
      )
    return true
  }
  const restores = cluster.restoresOf(name)
  for (const row of restores.flatMap(({ phase, head }) => phase === 'filling' ? head?.row ?? [] : []))
    at.write({ type: 'change', row, fields: { definition: cancelledReplacement(row) } }, 'its application is removed')
  if (restores.length > 0 || !isTemporary) return restores.length === 0
  const volumes = cluster.ownedBy(name, GUEST_KINDS.guest)
    .filter(row => replacedIn(row) !== undefined && row.name.startsWith(volumeResource(name, { name: '' })))
  if (cluster.replicasOf(name).length === 0) for (const row of volumes) wipe(row, 'it was a temporary copy', at)
  return volumes.length === 0
}

/** Delete the data of a volume, and then its resource. */
export function wipe (row: ResourceRow, why: string, at: Situation): void {
  const { install = 0, state = 'stopped' } = disksOf(row, at.cluster) ?? {}
  if (row.definition['installed'] === true)
    at.write({ type: 'change', row, fields: { definition: { ...row.definition, installed: false } } }, why)
  else if (install === 0 && state !== 'wiping') at.write({ type: 'remove', row }, why)
}
