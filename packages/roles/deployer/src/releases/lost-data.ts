/** What the plan of an order says about volumes whose data is out of reach, or is about to be passed over. Pure. */

import { adviceText, hasOtherSource, recoveryAdvice, restoreCommand } from '@hivemind/contracts'
import { remedyText, shellLine } from '@hivemind/role'
import { removalSteps } from '../problem-types.ts'
import { needsRestore } from '../rollout/resources/restores.ts'
import { type NamedSpec, servicesOf } from '../state/applications.ts'
import { sourcesOf } from '../state/data-sources.ts'
import { volumeName } from '../state/names.ts'
import type { Snapshot } from '../state/snapshot.ts'
import { supportsProtectedVolumes } from '../stored.ts'

export interface DataFindings {
  readonly refusals: readonly string[]
  readonly warnings: readonly string[]
}

const mountsOf = (services: readonly NamedSpec[]) => services.flatMap(({ spec }) => spec.volumes)

function servedVolumes(app: string, snapshot: Snapshot): string[] {
  const application = snapshot.applications.get(app)
  const services = application === undefined ? [] : servicesOf(application, application.app.serving)
  return mountsOf(services).map(({ name, external }) => (external ? name : volumeName(app, name)))
}

/**
 * An order that could only wait for a volume is refused. If the serving release waits for it already, that is a
 * warning, because other services must remain changeable while a node is away.
 *
 * @param services - with the numbers of replicas that they are to have
 */
export function dataFindings(
  app: string,
  services: readonly NamedSpec[],
  snapshot: Snapshot,
  now: number
): DataFindings {
  const application = snapshot.applications.get(app)
  if (application?.app.removing === true) return { refusals: [], warnings: [] }
  if (!supportsProtectedVolumes(snapshot.view)) return { refusals: [], warnings: [] }
  const mounts = mountsOf(services.filter(({ spec }) => spec.replicas > 0))
  const served = servedVolumes(app, snapshot)
  const owed = mounts.filter(({ name }) => needsRestore(name, app, snapshot)).map(({ name }) => volumeName(app, name))
  const awaited = sourcesOf(app, mounts, snapshot, now).filter(
    ({ name, disk }) => disk.state !== 'blank' && (disk.state !== 'removed' || owed.includes(name))
  )
  const advice = recoveryAdvice(awaited)
  const texts = advice === undefined ? [] : [adviceText(advice)]
  const isRefused = awaited.some(
    ({ name, disk }) => disk.state === 'removed' || (disk.state !== 'intact' && !served.includes(name))
  )
  return isRefused ? { refusals: texts, warnings: [] } : { refusals: [], warnings: texts }
}

/**
 * An empty volume would take the name that a kept disk needs, and its backups would displace those with the data.
 *
 * @param keys - of the volumes that a release would create without anybody having asked for empty ones
 */
export function emptyStartRefusals(app: string, keys: readonly string[], snapshot: Snapshot, now: number): string[] {
  if (!supportsProtectedVolumes(snapshot.view)) return []
  const mounts = keys.map(name => ({ name }))
  const recoverable = sourcesOf(app, mounts, snapshot, now).filter(
    one => one.disk.state === 'removed' && hasOtherSource(one)
  )
  const advice = recoveryAdvice(recoverable)
  if (advice === undefined) return []
  const options = keys.filter(key => recoverable.some(({ name }) => name === volumeName(app, key)))
  return [
    `${advice.cause}, and would start empty although the data still exists. ${advice.remedy.replace(/\.$/, '')}. ` +
      `To start without it: hivemind apply ${options.map(key => `--empty ${key}`).join(' ')}`
  ]
}

/**
 * The same for a volume that exists but was wiped. A release that serves it already goes on with it.
 *
 * @param keys - of the wiped volumes that a release mounts without anybody having asked for empty ones
 */
export function blankStartRefusals(app: string, keys: readonly string[], snapshot: Snapshot, now: number): string[] {
  if (!supportsProtectedVolumes(snapshot.view)) return []
  const served = servedVolumes(app, snapshot)
  return keys.flatMap(key =>
    sourcesOf(app, [{ name: key }], snapshot, now).flatMap(volume => {
      const { name, backup } = volume
      if (backup === undefined || served.includes(name)) return []
      return (
        `the volume ${name} would start empty, although it has a backup. To use that: ` +
        `${shellLine(restoreCommand([volume]))} --at ${backup.name}. To start without it: hivemind apply --empty ${key}`
      )
    })
  )
}

/** A replica with volumes is removed only when it has certainly stopped, so waiting does not end such a removal. */
export function removalObstacles(app: string, snapshot: Snapshot): readonly string[] {
  if (snapshot.applications.get(app)?.app.removing !== true) return []
  const node = snapshot.replicasOf(app).find(one => one.isPinned && one.node?.reachable === false)?.node?.name
  return node === undefined ? [] : [`its removal waits for ${node}. ${remedyText(removalSteps(app, node))}`]
}
