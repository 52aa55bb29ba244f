/**
 * What a file says about backups outside the specs of its services: `backup: none`, and the schedules of volumes that
 * hivemind creates itself, such as `dir.data`. Keeping these out of the specs means that they restart no replica.
 */
import { posix } from 'node:path'
import { backupKeyOf, backupSchedule, NO_BACKUP, type ServiceDraft } from '@hivemind/contracts'
import { type Definitions, isExternal } from './definitions.ts'
import type { Value } from './value.ts'

type Choice = readonly [key: string, schedule: string]

const backupOf = (value: Value): Value => value.get('x-hivemind').get('backup')

export const scheduleIn = (backup: Value): string | undefined =>
  backup.text() === NO_BACKUP ? undefined : backup.checked(backupSchedule, backup.text())

/** The names that hivemind gives to volumes have a dot. No service has to mention such a volume. */
export function ownVolumeChoices(section: Value, definitions: Definitions): Choice[] {
  return section.entries().flatMap(([name, definition]): Choice[] => {
    if (!name.includes('.') || definitions.isUsed(name) || isExternal(definition)) return []
    const backup = backupOf(definition)
    if (!backup.isGiven) return []
    definitions.use(name, definition)
    return [[name, scheduleIn(backup) ?? NO_BACKUP]]
  })
}

/** The mounts of a service that say `backup: none`, themselves or in the definition of their volume. */
export function declinedMounts(service: Value, { volumes, rights }: ServiceDraft, section: Value): Choice[] {
  const definitions = new Map(section.entries())
  const items = new Map(
    service
      .get('volumes')
      .items()
      .map(item => [posix.resolve('/', item.get('target').text() ?? ''), item])
  )
  return [...volumes, ...(rights?.hostPaths ?? [])].flatMap((mount): Choice[] => {
    const item = items.get(mount.path)
    if (item === undefined) return []
    const own = backupOf(item)
    if (own.isGiven && own.text() !== NO_BACKUP)
      own.reject('expected none; the schedule of a volume belongs under "volumes" at the top of the file')
    const definition =
      item.get('type').text() === 'volume' ? definitions.get(item.get('source').text() ?? '') : undefined
    const defined = definition === undefined || isExternal(definition) ? undefined : backupOf(definition)
    if ('source' in mount && defined?.isGiven && defined.text() !== NO_BACKUP)
      defined.reject('a path on a node cannot be backed up; expected none')
    if (own.isGiven && 'backup' in mount) own.reject('its volume has a schedule; remove one of the two')
    return [own, defined].some(one => one?.text() === NO_BACKUP) ? [[backupKeyOf(mount), NO_BACKUP]] : []
  })
}
