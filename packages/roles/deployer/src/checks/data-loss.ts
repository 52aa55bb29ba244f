/** Checks whether a change deletes data, ends its protection, or lets a service run on the wrong data. Pure. */

import { type Consequence, describeWrites, GUEST_KINDS, isAtOrBelow, isOpenRun, replacedIn } from '@hivemind/contracts'
import { listed, someOf } from '../lists.ts'
import { hiddenVolumeRefusals } from '../releases/checks.ts'
import { comesFromElsewhere, keptTraits, replacedProject, traitsOf } from '../releases/consequences/other-project.ts'
import { imageVolumeRefusals, sharedDatabaseRefusals } from '../releases/image-volumes.ts'
import { blankStartRefusals, dataFindings, emptyStartRefusals } from '../releases/lost-data.ts'
import { droppedMounts } from '../releases/mounts/dropped-mounts.ts'
import { WrittenFiles } from '../releases/mounts/written-files.ts'
import { ownMountsOf } from '../releases/protection.ts'
import { VolumeIdentity } from '../releases/volume-identity.ts'
import { isDown } from '../rollout/services/lifecycle.ts'
import { allowsSnapshot } from '../rollout/services/snapshot-need.ts'
import { type NamedSpec, ownValue, type ServiceVersion, scaleMaxOf, servicesOf } from '../state/applications.ts'
import { currentRelease, presentServices } from '../state/history.ts'
import { volumeName, volumeResource } from '../state/names.ts'
import { volumesAtRemoval } from '../state/preview-volumes.ts'
import { copiesInTheWay, describeCopy, incompleteCopies, isStopped, presentRelease } from '../state/stops.ts'
import { snapshotsProblem, supportsKeptWrites } from '../stored.ts'
import { warningOf } from '../warning-types.ts'
import { writersOf } from '../written-files/writers.ts'
import {
  asRunning,
  type Change,
  type ChangeWith,
  growingServices,
  guardsWrittenFiles,
  isChosen,
  isOnlyShadow,
  runningCounts,
  type Service,
  withCountInSpec
} from './change.ts'
import { announce, announceDeletion, refuse, requireConsent, warn } from './check.ts'

export function lostVolumes(change: Change): Consequence[] {
  const { app, after, release, snapshot, now } = change
  const services = release === undefined ? growingServices(change) : after.services
  const { refusals, warnings } = dataFindings(app, services.map(withCountInSpec), snapshot, now)
  // An unchanged file makes nothing worse, but whoever applies it expects its services to run.
  if (release?.draft.changed === false)
    return warn('warning', warningOf('data-unavailable', [...refusals, ...warnings]))
  return [...refuse([...refusals, ...emptyStarts(change)]), ...warn('warning', warningOf('data-unavailable', warnings))]
}

/** The volumes of a preview are disposable, and get no backups. */
function emptyStarts(change: Change): string[] {
  const { app, application, after, release, snapshot, now } = change
  if (release === undefined || isOnlyShadow(change)) return []
  if ((release.request.preview ?? application?.app.preview) !== undefined) return []
  const { added, wiped } = volumeIdentityOf(change).unconfirmedKeys(after.services, release.request.safeguards?.empty)
  return [...emptyStartRefusals(app, added, snapshot, now), ...blankStartRefusals(app, wiped, snapshot, now)]
}

/** The snapshot comes only with the rollout, and a newer database upgrades the files that it finds at once. */
export function startBeforeSnapshot(change: Change): Consequence[] {
  const { app, application, after, isForced, snapshot } = change
  if (application === undefined || !after.awaitsFirstStart || isForced) return []
  if (snapshotsProblem(snapshot.view) !== null) return []
  const { wanted, startedEarly = [] } = application.app
  const newcomers = growingServices(change).filter(({ name }) => !startedEarly.includes(name))
  const unsaved = writtenVolumesOf(newcomers).filter(name => {
    const row = snapshot.find(GUEST_KINDS.guest, volumeResource(app, { name }))
    return row !== undefined && allowsSnapshot(row, snapshot)
  })
  if (unsaved.length === 0) return []
  const names = someOf(unsaved.map(name => volumeName(app, name)))
  return refuse(
    `this could change the data in ${names} before the snapshot of release ${wanted}. Add --force if you ` +
      `have another copy of it, or start all services, which takes the snapshot first: hivemind app start ${app}`
  )
}

const writtenVolumesOf = (services: readonly NamedSpec[]): string[] => [
  ...new Set(
    ownMountsOf(services)
      .filter(({ readOnly }) => !readOnly)
      .map(({ name }) => name)
  )
]

/** No service starts on a volume that `app cp` has filled only in part. */
export function incompleteFileCopies(change: Change): Consequence[] {
  const { app, origin, release, isForced, snapshot } = change
  const copies = copiesInTheWay(startingServices(change), snapshot.runsOf(app))
  if (isForced) return warn('warning', warningOf('confirmed-effect', copies.map(describeCopy)))
  return refuse(
    copies.map(run => {
      const found = describeCopy(run)
      if (origin !== 'start')
        return `${found}, and ${release ? 'this release' : 'this'} would start a service on its volume`
      const source = run.copy?.sourcePath === undefined ? 'the same source' : `"${run.copy.sourcePath}"`
      const repair = `repeat it from ${source}, replace its folder with app cp --archive --delete`
      return `${found}: ${isOpenRun(run) ? 'wait for it' : repair}, or add --force to start anyway`
    })
  )
}

/** The node checks this again before it deletes, and there also the containers of others count. */
export function deletionInUse({ app, application, run, snapshot }: ChangeWith<'run'>): Consequence[] {
  const {
    record: { copy },
    service
  } = run
  const volume = copy?.deletes ? innermostVolumeAt(copy.path, service.spec) : undefined
  if (application === undefined || volume === undefined) return []
  const running = new Set(
    snapshot
      .replicasOf(app)
      .filter(one => !isDown(one))
      .map(one => one.service)
  )
  const users = presentServices(application).filter(
    ({ name, spec }) => running.has(name) && spec.volumes.some(one => one.name === volume)
  )
  if (users.length === 0) return []
  const names = [...new Set(users.map(({ name }) => name))].join(' ')
  return refuse(
    `--delete needs an unused volume, but ${volume} is in use. Wait for any run or copy to finish, and stop its ` +
      `services: hivemind app stop ${app} ${names}`
  )
}

const innermostVolumeAt = (path: string, { volumes }: NamedSpec['spec']): string | undefined =>
  volumes.filter(one => isAtOrBelow(path, one.path)).sort((one, other) => other.path.length - one.path.length)[0]?.name

/** The services that get their first replica, or that a release changes or runs. */
function startingServices(change: Change): readonly Service[] {
  const { before, after, actions, release } = change
  if (release === undefined) {
    const counts = runningCounts(before)
    return growingServices(change).filter(({ name }) => counts.get(name) === 0)
  }
  const touched = new Set(actions.filter(({ action }) => action !== 'keep').map(({ service }) => service))
  return asRunning(after).filter(({ name, replicas }) => replicas > 0 && touched.has(name))
}

/**
 * `apply --no-start` is for filling volumes, and a service on a forgotten one looks healthy. Once one volume is filled,
 * the others need consent. A start of only some services needs none, because that is how a database gets its dump.
 */
export function unfilledVolumes(change: Change): Consequence[] {
  const { app, application, before, after, snapshot } = change
  const early = before.services.filter(({ name }) => application?.app.startedEarly?.includes(name))
  const filled = new Set([...writtenVolumesOf(early), ...copiedVolumes(change)])
  const served = application === undefined ? [] : writtenVolumesOf(servicesOf(application, application.app.serving))
  const unfilled = ownMountsOf(growingServices(change)).filter(({ name }) => {
    const row = snapshot.find(GUEST_KINDS.guest, volumeResource(app, { name }))
    const isRestored = row !== undefined && replacedIn(row) !== undefined
    return !filled.has(name) && !served.includes(name) && !isRestored
  })
  const names = [...new Set(unfilled.map(({ name }) => name))]
  if (filled.size === 0 || after.awaitsFirstStart)
    return warn(
      'unprotects',
      warningOf('intent-unknown', listed('app cp has not filled these volumes, so any new ones are empty', names))
    )
  return requireConsent(
    names.map(name => ({
      kind: 'skips',
      name: `${app}/${name}`,
      group: app,
      text: `starts ${app} on the volume ${name}, which has not been filled like the others`,
      remedy: 'If it has data elsewhere, first copy that with hivemind app cp.'
    }))
  )
}

/** A copy fills the innermost volume at its path. The incomplete ones count too, since they have their own check. */
function copiedVolumes({ app, before, snapshot }: Change): string[] {
  const runs = snapshot.runsOf(app)
  const copies = [...runs.filter(({ state }) => state === 'succeeded'), ...incompleteCopies(runs)]
  return copies.flatMap(({ service, copy }) => {
    if (copy === undefined || copy.volumes.length === 0) return []
    const spec = before.services.find(({ name }) => name === service)?.spec
    return (spec && innermostVolumeAt(copy.path, spec)) ?? []
  })
}

/** Two databases on one volume destroy it. Only a file may say that replicas can share one. */
export function severalWriters(change: Change): Consequence[] {
  const { application, release, inventory } = change
  if (release?.draft.changed) {
    const present = presentServices(application)
    return refuse([...imageVolumeRefusals(release.draft), ...sharedDatabaseRefusals(release.draft, present, inventory)])
  }
  const declared = application?.releases.get(currentRelease(application.app))?.services ?? {}
  return growingServices(change).flatMap(({ name, spec, replicas }) => {
    if (replicas <= scaleMaxOf({ spec, replicas: ownValue(declared, name)?.replicas ?? 0 })) return []
    if (spec.runtime?.global)
      return refuse(`${name} is global: 1 runs a replica on each eligible node, and 0 stops them all`)
    if (spec.runtime?.networkOf !== undefined)
      return refuse(`${name} shares a network namespace with another service, so it has one replica`)
    return refuse(
      `the replicas of ${name} would write to the same volume; to allow that, set more than one replica in the file`
    )
  })
}

export function volumesOfRemovedApplication({ app, snapshot }: Change): Consequence[] {
  const { deleted, kept } = volumesAtRemoval(app, snapshot)
  const copies = kept.length === 0 ? [] : incompleteCopies(snapshot.runsOf(app))
  const forgotten = copies.map(run => `forgets that ${describeCopy(run)}, so the next apply starts on incomplete data`)
  return [
    ...announceDeletion(warningOf('confirmed-effect', listed(`the volumes of the preview ${app}`, deleted))),
    ...announce('unprotects', warningOf('confirmed-effect', forgotten))
  ]
}

/** What replicas have written outside their volumes ends with them, unless it goes into a new volume. */
export function filesOutsideVolumes(change: Change): Consequence[] {
  const { application, release, snapshot } = change
  if (application === undefined || isOnlyShadow(change)) return []
  const isGuarded = release?.draft.changed === true && guardsWrittenFiles(change)
  const losses = isGuarded ? new WrittenFiles(application, release.draft.services, snapshot).losses() : []
  const shrinking = servicesLosingReplicas(change)
    .filter(
      ({ name, number }) => !isGuarded || release.draft.services.some(one => one.name === name && one.keeps === number)
    )
    .map(({ revision }) => revision)
  const saved = writersOf(application, snapshot)
    .filter(({ version }) => shrinking.includes(version.revision))
    .flatMap(({ version: { name, spec }, written }) => {
      const isSaved = supportsKeptWrites(snapshot.view) && spec.pool === undefined && !application.app.preview
      return written.map(mount => describeWrites(name, mount) + (isSaved ? '; its node keeps a copy for a time' : ''))
    })
  return [
    ...requireConsent(losses),
    ...announceDeletion(warningOf('files-set-aside', saved)).map(one => ({ ...one, isReported: true }) as const)
  ]
}

function servicesLosingReplicas(change: Change): ServiceVersion[] {
  const { application, actions } = change
  if (application === undefined || isOnlyShadow(change)) return []
  const touched = new Map(actions.filter(({ action }) => action !== 'keep').map(one => [one.service, one]))
  return servicesOf(application, application.app.serving).filter(({ name, replicas }) => {
    const next = touched.get(name)
    if (next === undefined || replicas === 0 || isStopped(application.app, name)) return false
    return next.action === 'change' || next.replicas < replicas
  })
}

export function hiddenVolumes({ application, after }: Change): Consequence[] {
  return refuse(hiddenVolumeRefusals(presentServices(application), after.services))
}

export const volumeIdentityOf = ({ app, application, snapshot }: Change): VolumeIdentity =>
  new VolumeIdentity(app, presentServices(application), snapshot)

export function emptyReplacements(change: ChangeWith<'release'>): Consequence[] {
  const { origin, after, release } = change
  const identity = volumeIdentityOf(change)
  const { safeguards } = release.request
  const renamed =
    origin === 'apply' && release.draft.changed ? identity.unusedRefusals(after.services, safeguards?.empty) : []
  return refuse([...identity.refusals(after.services, safeguards), ...renamed])
}

/** A rollback may move data back to the path that its code needs, but leaves data behind only with consent. */
export function movedVolumes(change: ChangeWith<'release'>): Consequence[] {
  const { app, application, origin, after, snapshot } = change
  if (isOnlyShadow(change)) return []
  return droppedMounts(app, presentServices(application), after.services, snapshot).flatMap(({ isMoved, ...loss }) =>
    origin === 'apply' || (isChosen(change) && !isMoved)
      ? requireConsent(loss)
      : announce('unprotects', warningOf('earlier-release', loss.text))
  )
}

export function otherProject(change: ChangeWith<'release'>): Consequence[] {
  const { app, application, after, release } = change
  if (application === undefined || isOnlyShadow(change) || !comesFromElsewhere(release.request.project, application))
    return []
  const present = servicesOf(application, presentRelease(application.app))
  const kept = keptTraits(traitsOf(present), traitsOf(after.services))
  if (kept === 'none') return requireConsent(replacedProject(app))
  return kept === 'hosts'
    ? []
    : announce(
        'unprotects',
        warningOf(
          'intent-unknown',
          `${replacedProject(app).text}; if that is another project, give this file its own "name:"`
        )
      )
}

export function routesWithoutData({ release }: ChangeWith<'release'>): Consequence[] {
  return requireConsent(release.takeover.losses)
}
