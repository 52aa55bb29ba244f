/** Checks whether a change fits: into disks and memory, the quota of a token, and the limits of the log. Pure. */

import { APPLICATION_LIMITS, type Consequence, exposuresOf, partIn, VARIABLE_LIMITS } from '@hivemind/contracts'
import { coversApp } from '@hivemind/role'
import { VARIABLE_SET } from '../kinds.ts'
import { exposureRefusals, fitsDefinition, scaleRefusals, sizeRefusals } from '../releases/checks.ts'
import { releaseQuotaRefusals, runRefusals, scopedScaleRefusals } from '../releases/scope/admission.ts'
import { quotaRefusals, withDefaultLimits } from '../releases/scope/quota.ts'
import { APPLICATIONS_MAX, budgetRefusals, networkShareRefusals } from '../releases/scope/shares.ts'
import { diskRefusals, scaleDiskRefusals } from '../releases/space/fit.ts'
import { memoryRefusals, overlapRefusals } from '../releases/space/memory.ts'
import { type RestoredVolume, restoreRefusals } from '../releases/space/restores.ts'
import { stopsToUpdate } from '../rollout/services/volumes.ts'
import { servicesOf } from '../state/applications.ts'
import type { ScaledService } from '../state/history.ts'
import { volumeName } from '../state/names.ts'
import { namesIn, setsIn } from '../state/variable-sets.ts'
import {
  asRunning,
  type Change,
  type ChangeWith,
  type Filling,
  fillingOf,
  growingServices,
  isOnlyShadow,
  runningCounts,
  type Service,
  writesRelease
} from './change.ts'
import { refuse } from './check.ts'

/** Names with variables that were never applied. A deployer's token counts only those that it covers. */
const UNDEPLOYED_MAX = { scoped: 32, others: APPLICATIONS_MAX } as const

export function replicaLimits({ after }: Change): Consequence[] {
  return refuse(scaleRefusals(after.services, after.scale))
}

export function quotaOfToken(change: Change): Consequence[] {
  const {
    app,
    origin,
    after,
    run,
    restore,
    snapshot,
    caller: { scope }
  } = change
  if (scope === undefined) return []
  if (run !== undefined) return refuse(runRefusals(scope, run.record, run.service, snapshot))
  if (restore?.request.replace)
    return refuse(quotaRefusals(scope, app, [restore.services, withSizesOfSource(restore.services, restore)], snapshot))
  if (origin === 'env') {
    // This order adds no limits, so it is judged by those that the same file would get from `apply`.
    const services = withDefaultLimits(app, after.services, after.services, snapshot)
    return refuse(releaseQuotaRefusals(scope, app, services, after.scale, snapshot))
  }
  if (writesRelease(change)) {
    const filling = fillingOf(change)
    const services = filling === undefined ? after.services : withSizesOfSource(after.services, filling)
    return refuse(releaseQuotaRefusals(scope, app, services, after.scale, snapshot))
  }
  return refuse(scopedScaleRefusals(scope, app, after.scale, snapshot))
}

/** A new volume is at least as large as that of the source, whatever the file of the copy says. */
function withSizesOfSource(services: readonly ScaledService[], { request, selection }: Filling): ScaledService[] {
  const sizes = new Map(
    selection.volumes.map(({ shown: { name }, backup }) => [
      name,
      partIn(backup, volumeName(request.name, name))?.sizeMiB
    ])
  )
  return services.map(one => {
    const volumes = one.spec.volumes.map(mount => {
      const sizeMiB = sizes.get(mount.name) ?? 0
      return sizeMiB > (mount.sizeMiB ?? 0) ? { ...mount, sizeMiB } : mount
    })
    return { ...one, spec: { ...one.spec, volumes } }
  })
}

export function freeDisk(change: Change): Consequence[] {
  const { app, application, after, release, snapshot, caller } = change
  const filling = fillingOf(change)
  if (filling !== undefined) {
    const restore = { app, volumes: newVolumesOf(filling), services: asRunning(after), isCopy: release !== undefined }
    return refuse(restoreRefusals(restore, snapshot))
  }
  if (release !== undefined) return refuse(diskRefusals(release.request, release.draft, caller.scope, snapshot))
  if (application === undefined || growingServices(change).length === 0) return []
  return refuse(scaleDiskRefusals(application, servicesWithDisks(change), runningCounts(after), snapshot))
}

/** A kept disk that returns has its space already. */
const newVolumesOf = ({ selection }: Filling): RestoredVolume[] =>
  selection.volumes
    .filter(({ shown }) => shown.from !== 'kept disk')
    .map(({ shown, draft }) => ({ name: shown.name, draft }))

/** A stopped service has only the disks of the replicas that have not been removed yet. */
function servicesWithDisks({ app, before, snapshot }: Change): Service[] {
  const left = Map.groupBy(
    snapshot.replicasOf(app).filter(one => !one.isRun),
    one => one.service
  )
  return before.services.map(one => (one.isStopped ? { ...one, replicas: left.get(one.name)?.length ?? 0 } : one))
}

export function statedMemory(change: Change): Consequence[] {
  const { app, before, after, snapshot } = change
  const refusals = memoryRefusals(app, asRunning(before), asRunning(after), snapshot)
  return refuse(refusals.length > 0 ? refusals : overlapRefusals(app, overlappingUpdates(change), snapshot))
}

/** The running services that get a new revision without stopping first. */
function overlappingUpdates(change: Change): Service[] {
  const { application, after } = change
  if (application === undefined || isOnlyShadow(change)) return []
  const serving = servicesOf(application, application.app.serving)
  return asRunning(after).filter(
    ({ name, spec, keeps }) =>
      keeps === undefined && !spec.job && serving.some(old => old.name === name && !stopsToUpdate(old.spec, spec))
  )
}

export function releaseLimits(change: ChangeWith<'release'>): Consequence[] {
  const { app, after, release, inventory, snapshot, caller } = change
  return refuse([
    ...networkShareRefusals(app, after.services, release.request.shadow !== undefined, snapshot, caller),
    ...exposureRefusals(exposuresOf(after.services)),
    ...sizeRefusals(release.record, release.revisions, inventory, caller)
  ])
}

export function variableLimits({ app, variables, inventory, caller }: ChangeWith<'variables'>): Consequence[] {
  const { privateBytesMax } = APPLICATION_LIMITS
  if (variables.secretBytes > privateBytesMax)
    return refuse(`its stored variables would exceed ${privateBytesMax} bytes`)
  const fits = fitsDefinition({ ...variables, release: Number.MAX_SAFE_INTEGER })
  if (!fits || namesIn(variables).length > VARIABLE_LIMITS.countMax)
    return refuse('it would have too many stored variables: unset some')

  const undeployed = [...setsIn(inventory.rows(VARIABLE_SET.name)).keys()].filter(
    name => !inventory.applications.has(name) && coversApp(caller.scope, name)
  )
  const isOneMore = !inventory.applications.has(app) && !undeployed.includes(app)
  if (isOneMore && undeployed.length >= UNDEPLOYED_MAX[caller.scope === undefined ? 'others' : 'scoped']) {
    return refuse(
      `${undeployed.length} names have variables but no application: apply ${app} first, or unset the variables of ` +
        `another name; an operator can list them with hivemind resource list ${VARIABLE_SET.name}`
    )
  }
  return refuse(budgetRefusals([], [variables], inventory, caller))
}
