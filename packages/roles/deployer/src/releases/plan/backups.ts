/**
 * The schedules of the backups and standbys of a release, and what its plan says about backups. They are not a part of
 * its revisions, so another schedule restarts nothing. Pure.
 */

import { PROTECTED_VOLUMES, type ServiceSpec } from '@hivemind/contracts'
import { type Application, ownValue, protectionOf } from '../../applications.ts'
import type { Release } from '../../kinds.ts'
import type { View } from '../../view.ts'
import { currentOf } from '../history.ts'
import { isProtected, someOf } from './changes.ts'

/** By the name of a volume within its application. */
export interface Schedules {
  readonly backups: Readonly<Record<string, string>>
  /** In seconds. */
  readonly standbys: Readonly<Record<string, number>>
}

interface Service { readonly spec: ServiceSpec }

const volumesOf = (services: readonly Service[]): ServiceSpec['volumes'] =>
  services.flatMap(({ spec }) => spec.volumes).filter(({ external }) => !external)

export function schedulesIn (services: readonly Service[]): Schedules {
  const volumes = volumesOf(services)
  return {
    backups: Object.fromEntries(volumes.flatMap(({ name, backup }) => backup ? [[name, backup]] : [])),
    standbys: Object.fromEntries(volumes.flatMap(one => one.standbySeconds ? [[one.name, one.standbySeconds]] : []))
  }
}

export const schedulesOf = (release?: Release): Schedules =>
  ({ backups: release?.backups ?? {}, standbys: release?.standbys ?? {} })

export const presentSchedules = (application: Application | undefined): Schedules =>
  schedulesOf(application?.releases.get(currentOf(application.app)))

/**
 * A rollback or restart keeps today's schedules, because going back to old code must not end backups or standbys.
 *
 * @param present - the services of the current release
 */
export function repeatedSchedules (earlier: Schedules, today: Schedules, present: readonly Service[]): Schedules {
  const mounted = new Set(volumesOf(present).map(({ name }) => name))
  const unmounted = <Value>(all: Readonly<Record<string, Value>>): Record<string, Value> =>
    Object.fromEntries(Object.entries(all).filter(([name]) => !mounted.has(name)))
  return {
    backups: { ...unmounted(earlier.backups), ...today.backups },
    standbys: { ...unmounted(earlier.standbys), ...today.standbys }
  }
}

export const withSchedules = (spec: ServiceSpec, schedules: Schedules): ServiceSpec => ({
  ...spec,
  volumes: spec.volumes.map(({ backup: _backup, standbySeconds: _seconds, ...volume }) =>
    volume.external ? volume : { ...volume, ...protectionOf(volume.name, schedules) })
})

export const scheduleRefusals = ({ backups, standbys }: Schedules, { capabilities }: View): string[] =>
  Object.keys({ ...backups, ...standbys }).length === 0 || capabilities?.includes(PROTECTED_VOLUMES) === true
    ? []
    : ['no hypervisor can protect volumes yet; enable that role, or after an upgrade run: hivemind upgrade finish']

export function backupNotes (
  services: ReadonlyArray<Service & { readonly name: string }>, schedules: Schedules, present: readonly Service[],
  before: Schedules
): string[] {
  const { backups } = schedules
  const names = [...new Set(volumesOf(services).map(({ name }) => name))]
  const unconverted = new Set(volumesOf(present).filter(volume => !isProtected(volume)).map(({ name }) => name))
  const { saved = [], unsaved = [] } = Object.groupBy(names, name => ownValue(backups, name) ? 'saved' : 'unsaved')
  const changed = saved.filter(name => backups[name] !== ownValue(before.backups, name))
  const converted = names.filter(name =>
    unconverted.has(name) && isProtected(protectionOf(name, schedules)) && !isProtected(protectionOf(name, before)))
  const halved = services.filter(service => {
    const own = volumesOf([service]).map(({ name }) => name)
    return own.some(name => saved.includes(name)) && own.some(name => unsaved.includes(name))
  })
  const notes = {
    'these volumes have no backup, which "x-hivemind: { backup: daily }" would give them': unsaved.join(', '),
    'these volumes get a new backup schedule': someOf(changed.map(name => `${name} (${backups[name]})`)),
    'these volumes are converted for snapshots, and their services stay stopped while the data is copied':
      someOf(converted),
    'only some volumes of these services are backed up, which may be too few to start from':
      someOf(halved.map(({ name }) => name))
  }
  return Object.entries(notes).flatMap(([text, list]) => list === '' ? [] : [`${text}: ${list}`])
}
