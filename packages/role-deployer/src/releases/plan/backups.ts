/**
 * The backup schedules of a release, and what its plan says about them. They are not a part of its revisions, so
 * another schedule restarts nothing. Pure.
 */
import { PROTECTED_VOLUMES, type ServiceSpec } from '@hivemind/contracts'
import { type Application, ownValue } from '../../applications.ts'
import type { View } from '../../view.ts'
import { currentOf } from '../history.ts'
import { someOf } from './changes.ts'

/** By the name of a volume within its application. */
export type Schedules = Readonly<Record<string, string>>

interface Service { readonly spec: ServiceSpec }

const volumesOf = (services: readonly Service[]): ServiceSpec['volumes'] =>
  services.flatMap(({ spec }) => spec.volumes).filter(({ external }) => !external)

export const schedulesIn = (services: readonly Service[]): Schedules =>
  Object.fromEntries(volumesOf(services).flatMap(({ name, backup }) => backup === undefined ? [] : [[name, backup]]))

export const presentSchedules = (application: Application | undefined): Schedules =>
  application?.releases.get(currentOf(application.app))?.backups ?? {}

/**
 * A rollback or restart keeps today's schedules, because going back to old code must not end the backups.
 *
 * @param present - the services of the current release
 */
export function repeatedSchedules (earlier: Schedules, today: Schedules, present: readonly Service[]): Schedules {
  const mounted = new Set(volumesOf(present).map(({ name }) => name))
  return { ...Object.fromEntries(Object.entries(earlier).filter(([name]) => !mounted.has(name))), ...today }
}

export const withSchedules = (spec: ServiceSpec, schedules: Schedules): ServiceSpec => ({
  ...spec,
  volumes: spec.volumes.map(({ backup: _backup, ...volume }) => {
    const backup = volume.external ? undefined : ownValue(schedules, volume.name)
    return backup === undefined ? volume : { ...volume, backup }
  })
})

export const backupRefusals = (schedules: Schedules, { capabilities }: View): string[] =>
  Object.keys(schedules).length === 0 || capabilities?.includes(PROTECTED_VOLUMES) === true
    ? []
    : ['no hypervisor can back up volumes yet; enable that role, or after an upgrade run: hivemind upgrade finish']

export function backupNotes (
  services: readonly Service[], schedules: Schedules, present: readonly Service[], before: Schedules
): string[] {
  const names = [...new Set(volumesOf(services).map(({ name }) => name))]
  const unconverted = new Set(volumesOf(present).flatMap(({ name, backup }) => backup === undefined ? [name] : []))
  const { saved = [], unsaved = [] } = Object.groupBy(names, name => ownValue(schedules, name) ? 'saved' : 'unsaved')
  const changed = saved.filter(name => schedules[name] !== ownValue(before, name))
  const notes = {
    'these volumes have no backup, which "x-hivemind: { backup: daily }" would give them': unsaved.join(', '),
    'these volumes get a new backup schedule': someOf(changed.map(name => `${name} (${schedules[name]})`)),
    'these volumes are converted for snapshots, and their services stay stopped while the data is copied':
      someOf(changed.filter(name => unconverted.has(name)))
  }
  return Object.entries(notes).flatMap(([text, list]) => list === '' ? [] : [`${text}: ${list}`])
}
