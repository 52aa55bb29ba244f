/**
 * The schedules of the backups and standbys of a release, and what its plan says about them. They belong to the release
 * and not to its revisions, so changing a schedule restarts nothing. Pure.
 */
import {
  addMemory,
  backupKeyOf,
  GUEST_KINDS,
  memoryOfSpec,
  NO_BACKUP,
  NO_MEMORY,
  type ServiceSpec
} from '@hivemind/contracts'
import type { Loss } from '@hivemind/role'
import { DEFAULT_SCHEDULE } from '../backups/default-schedule.ts'
import type { Release } from '../kinds.ts'
import { listed, someOf } from '../lists.ts'
import {
  type Application,
  isProtected,
  type NamedSpec,
  ownValue,
  type Protection,
  protectionOf
} from '../state/applications.ts'
import { colocatedGroups } from '../state/colocation.ts'
import { expectedUseMiB, nodesFor } from '../state/free-memory.ts'
import { currentRelease, type ScaledService } from '../state/history.ts'
import { TAGS, volumeResource } from '../state/names.ts'
import { Snapshot } from '../state/snapshot.ts'
import { supportsProtectedVolumes } from '../stored.ts'
import type { View } from '../view.ts'

/** Both records have the names of volumes in the Compose file as their keys. */
export interface Schedules {
  readonly backups: Readonly<Record<string, string>>
  /** In seconds. */
  readonly standbys: Readonly<Record<string, number>>
  /** The sorted keys of what says `backup: none`. Absent if nothing does. */
  readonly unsaved?: readonly string[]
}

export const ownMountsOf = (services: readonly NamedSpec[]): ServiceSpec['volumes'] =>
  services.flatMap(({ spec }) => spec.volumes).filter(({ external }) => !external)

export const schedulesIn = (services: readonly NamedSpec[]): Schedules => schedulesOfVolumes(ownMountsOf(services))

const unsavedField = (keys: readonly string[] = []): Pick<Schedules, 'unsaved'> =>
  keys.length === 0 ? {} : { unsaved: [...new Set(keys)].sort() }

/** Add what a file says about backups outside its specs, as far as its complete services mount that. */
export function withBackupChoices(
  schedules: Schedules,
  choices: Readonly<Record<string, string>>,
  services: readonly NamedSpec[]
): Schedules {
  const own = new Set(ownMountsOf(services).map(({ name }) => name))
  const mounted = new Set(
    services.flatMap(({ spec }) => [...spec.volumes, ...(spec.rights?.hostPaths ?? [])]).map(backupKeyOf)
  )
  const chosen = Object.entries(choices)
  const backups = {
    ...Object.fromEntries(chosen.filter(([key, schedule]) => schedule !== NO_BACKUP && own.has(key))),
    ...schedules.backups
  }
  const declined = chosen.flatMap(([key, schedule]) => (schedule === NO_BACKUP && mounted.has(key) ? key : []))
  return { ...schedules, backups, ...unsavedField(declined) }
}

function schedulesOfVolumes(volumes: ReadonlyArray<Protection & { readonly name: string }>): Schedules {
  return {
    backups: Object.fromEntries(volumes.flatMap(({ name, backup }) => (backup ? [[name, backup]] : []))),
    standbys: Object.fromEntries(volumes.flatMap(one => (one.standbySeconds ? [[one.name, one.standbySeconds]] : [])))
  }
}

export const schedulesOf = (release?: Release): Schedules => ({
  backups: release?.backups ?? {},
  standbys: release?.standbys ?? {},
  ...unsavedField(release?.unsaved)
})

export const presentSchedules = (application: Application | undefined): Schedules =>
  schedulesOf(application?.releases.get(currentRelease(application.app)))

/**
 * A volume keeps its schedules when it leaves the file, and when its application is removed. These are the schedules
 * of such volumes, as far as the next services mount them again.
 */
export function returningSchedules(
  app: string,
  present: readonly NamedSpec[],
  next: readonly NamedSpec[],
  snapshot: Snapshot
): Schedules {
  const mounted = new Set(ownMountsOf(present).map(({ name }) => name))
  const volumes = ownMountsOf(next).flatMap(({ name }) => {
    const row = mounted.has(name) ? undefined : snapshot.find(GUEST_KINDS.guest, volumeResource(app, { name }))
    return row?.tags[TAGS.app] === app ? { ...(row.definition as Protection), name } : []
  })
  return schedulesOfVolumes(volumes)
}

/** Leave out the schedules that the default would give to these volumes anyway. */
export const withoutDefaults = (schedules: Schedules, byDefault: readonly string[]): Schedules => ({
  ...schedules,
  backups: Object.fromEntries(
    Object.entries(schedules.backups).filter(([name, text]) => text !== DEFAULT_SCHEDULE || !byDefault.includes(name))
  )
})

export const mergeSchedules = (base: Schedules, overrides: Schedules): Schedules => ({
  backups: { ...base.backups, ...overrides.backups },
  standbys: { ...base.standbys, ...overrides.standbys },
  ...unsavedField([...(base.unsaved ?? []), ...(overrides.unsaved ?? [])])
})

/**
 * A rollback or restart keeps today's schedules, because going back to old code must not end backups or standbys.
 *
 * @param present - the services of the current release
 */
export function repeatedSchedules(earlier: Schedules, today: Schedules, present: readonly NamedSpec[]): Schedules {
  const mounted = new Set(ownMountsOf(present).map(({ name }) => name))
  const unmounted = <Value>(all: Readonly<Record<string, Value>>): Record<string, Value> =>
    Object.fromEntries(Object.entries(all).filter(([name]) => !mounted.has(name)))
  const unsaved = unsavedField(earlier.unsaved?.filter(key => !mounted.has(key)))
  return mergeSchedules(
    { backups: unmounted(earlier.backups), standbys: unmounted(earlier.standbys), ...unsaved },
    today
  )
}

export const withSchedules = (spec: ServiceSpec, schedules: Schedules): ServiceSpec => ({
  ...spec,
  volumes: spec.volumes.map(({ backup: _backup, standbySeconds: _seconds, ...volume }) =>
    volume.external ? volume : { ...volume, ...protectionOf(volume.name, schedules) }
  )
})

export const scheduleRefusals = ({ backups, standbys }: Schedules, view: View): string[] =>
  Object.keys({ ...backups, ...standbys }).length === 0 || supportsProtectedVolumes(view)
    ? []
    : ['no hypervisor can protect volumes yet; enable that role, or after an upgrade run: hivemind upgrade finish']

/** @param byDefault - the volumes to which the default schedule applies */
export function backupNotes(
  services: readonly NamedSpec[],
  schedules: Schedules,
  present: readonly NamedSpec[],
  before: Schedules,
  byDefault: readonly string[]
): string[] {
  const { backups, unsaved: declined = [] } = schedules
  const names = [...new Set(ownMountsOf(services).map(({ name }) => name))]
  const unconverted = new Set(
    ownMountsOf(present)
      .filter(volume => !isProtected(volume))
      .map(({ name }) => name)
  )
  const { saved = [], unsaved = [] } = Object.groupBy(names, name =>
    ownValue(backups, name) ? 'saved' : [...declined, ...byDefault].includes(name) ? 'settled' : 'unsaved'
  )
  const changed = saved.filter(name => backups[name] !== ownValue(before.backups, name))
  const converted = names.filter(
    name =>
      unconverted.has(name) && isProtected(protectionOf(name, schedules)) && !isProtected(protectionOf(name, before))
  )
  const halved = services.filter(service => {
    const own = ownMountsOf([service]).map(({ name }) => name)
    return own.some(name => saved.includes(name)) && own.some(name => unsaved.includes(name))
  })
  const notes = {
    'these volumes have no backup; add "x-hivemind: { backup: daily }" to enable it': unsaved.join(', '),
    'these volumes get a new backup schedule': someOf(changed.map(name => `${name} (${backups[name]})`)),
    'these volumes are converted for snapshots, and their services stay stopped while the data is copied':
      someOf(converted),
    'only some volumes of these services are backed up, which may not be enough to start them after a restore': someOf(
      halved.map(({ name }) => name)
    )
  }
  return Object.entries(notes).flatMap(([text, list]) => (list === '' ? [] : [`${text}: ${list}`]))
}

export const endedBackup = (app: string, volume: string): Loss => ({
  kind: 'unprotects',
  name: `${app}/${volume}`,
  text: `ends the backups of the volume ${volume}`,
  remedy: 'If a file is missing, add it with -f. The volume needs "backup" under "x-hivemind".'
})

export const endedStandby = (app: string, volume: string): Loss => ({
  kind: 'unprotects',
  name: `${app}/${volume}/standby`,
  text: `deletes the standby of the volume ${volume}`,
  remedy: 'If a file is missing, add it with -f. The volume needs "standby" under "x-hivemind".'
})

/** A volume that leaves the file keeps its schedules, so only those that stay are concerned. */
export function endedSchedules(
  app: string,
  services: readonly NamedSpec[],
  after: Schedules,
  before: Schedules
): Loss[] {
  const ended = (field: 'backups' | 'standbys'): string[] =>
    [...new Set(ownMountsOf(services).map(({ name }) => name))].filter(
      name => Object.hasOwn(before[field], name) && !Object.hasOwn(after[field], name)
    )
  return [
    ...ended('backups').map(name => endedBackup(app, name)),
    ...ended('standbys').map(name => endedStandby(app, name))
  ]
}

type Standbys = Schedules['standbys']

const volumeNamesOf = (group: readonly ScaledService[]): readonly string[] => [
  ...new Set(
    group
      .flatMap(({ spec }) => spec.volumes)
      .filter(({ external }) => !external)
      .map(({ name }) => name)
  )
]

/** A service cannot fail over with a part of its volumes, so all that run together get their shortest interval. */
export const spreadStandbys = (standbys: Standbys, services: readonly ScaledService[]): Standbys => ({
  ...standbys,
  ...Object.fromEntries(
    colocatedGroups(services)
      .map(volumeNamesOf)
      .flatMap(names => {
        const intervals = names.flatMap(name => ownValue(standbys, name) ?? [])
        return intervals.length === 0 ? [] : names.map(name => [name, Math.min(...intervals)])
      })
  )
})

/** How many nodes have the memory and the tags for a group. `placement` checks the rest, and reports it in `status`. */
function countFittingNodes(app: string, group: readonly ScaledService[], snapshot: Snapshot): number {
  const needed = group
    .filter(({ spec }) => !spec.job)
    .flatMap(({ name, spec, replicas }) =>
      new Array(replicas).fill(memoryOfSpec(spec, expectedUseMiB(snapshot, app, name)))
    )
    .reduce(addMemory, NO_MEMORY)
  const own = snapshot
    .ownedBy(app, GUEST_KINDS.guest)
    .filter(({ tags }) => group.some(({ name }) => name === tags[TAGS.service]))
  return nodesFor(
    snapshot,
    group.map(({ spec }) => spec),
    needed,
    own
  ).length
}

/** @param asked - the standbys that the file names */
export function standbyNotes(
  app: string,
  services: readonly ScaledService[],
  asked: Standbys,
  before: Standbys,
  view: View
): string[] {
  const standbys = spreadStandbys(asked, services)
  const kept = volumeNamesOf(services).filter(name => ownValue(standbys, name))
  const changed = kept.filter(name => standbys[name] !== ownValue(before, name))
  const crowded = colocatedGroups(services).filter(
    group =>
      volumeNamesOf(group).some(name => kept.includes(name)) && countFittingNodes(app, group, new Snapshot(view)) < 2
  )
  return [
    ...listed(
      'these volumes get a standby on another node',
      changed.map(name => `${name} (every ${standbys[name]}s)`)
    ),
    ...listed(
      'these volumes need a standby because they are used together with a volume that has one',
      changed.filter(name => ownValue(asked, name) === undefined)
    ),
    ...listed(
      'no second node has room for these services, so they could not fail over to their standbys',
      crowded.flat().map(({ name }) => name)
    )
  ]
}
