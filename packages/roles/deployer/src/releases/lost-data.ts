/** What the plan of an order says about volumes whose data is out of reach, or is about to be passed over. Pure. */

import { adviceText, type DataSources, recoveryAdvice, restoreCommand } from '@hivemind/contracts'
import { remedyText, shellLine } from '@hivemind/role'
import { supportsProtectedVolumes } from '../compat.ts'
import { removalSteps } from '../problem-types.ts'
import { needsRestore } from '../rollout/resources/restores.ts'
import { type NamedSpec, servicesOf } from '../state/applications.ts'
import { sourcesOf } from '../state/data-sources.ts'
import { volumeName } from '../state/names.ts'
import type { Snapshot } from '../state/snapshot.ts'

export interface DataFindings {
  readonly refusals: readonly string[]
  readonly warnings: readonly string[]
}

const mountsOf = (services: readonly NamedSpec[]) => services.flatMap(({ spec }) => spec.volumes)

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
  const served = mountsOf(application === undefined ? [] : servicesOf(application, application.app.serving)).map(
    ({ name, external }) => (external ? name : volumeName(app, name))
  )
  const owed = mounts.filter(({ name }) => needsRestore(name, app, snapshot)).map(({ name }) => volumeName(app, name))
  const { added = [], awaited = [] } = Object.groupBy(sourcesOf(app, mounts, snapshot, now), ({ name, disk }) =>
    disk.state === 'blank' || (disk.state === 'removed' && !owed.includes(name)) ? 'added' : 'awaited'
  )
  const advice = recoveryAdvice(awaited)
  const texts = advice === undefined ? [] : [adviceText(advice)]
  const isRefused = awaited.some(
    ({ name, disk }) => disk.state === 'removed' || (disk.state !== 'intact' && !served.includes(name))
  )
  const warnings = added.filter(one => one.app === app).flatMap(emptyStartWarnings)
  return isRefused ? { refusals: texts, warnings } : { refusals: [], warnings: [...texts, ...warnings] }
}

/** The command names the backup, because the empty volume may be backed up at once. */
function emptyStartWarnings(volume: DataSources): readonly string[] {
  const { name, backup, kept } = volume
  const advice = kept.length === 0 ? undefined : recoveryAdvice([volume])
  const found = `the volume ${name} starts empty, although it has`
  if (advice !== undefined) return [`${found} a kept disk, which can only be recovered beforehand. ${advice.remedy}`]
  if (backup === undefined) return []
  return [`${found} a backup. To use that: ${shellLine(restoreCommand([volume]))} --at ${backup.name}`]
}

/** A replica with volumes is removed only when it has certainly stopped, so waiting does not end such a removal. */
export function removalObstacles(app: string, snapshot: Snapshot): readonly string[] {
  if (snapshot.applications.get(app)?.app.removing !== true) return []
  const node = snapshot.replicasOf(app).find(one => one.isPinned && one.node?.reachable === false)?.node?.name
  return node === undefined ? [] : [`its removal waits for ${node}. ${remedyText(removalSteps(app, node))}`]
}
