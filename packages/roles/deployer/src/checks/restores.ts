/** Checks whether a restore passes over better data, or leaves a service with only a part of its volumes. Pure. */

import { adviceText, type Consequence, hasOtherSource, newerDataWarnings, recoveryAdvice } from '@hivemind/contracts'
import { listed, someOf } from '../lists.ts'
import { usersOf } from '../restores/volumes.ts'
import { warningOf } from '../warning-types.ts'
import { type Change, type ChangeWith, fillingOf } from './change.ts'
import { note, refuse, warn } from './check.ts'

/** Somebody who wants a removed application back may not know that its volumes have stayed. */
export function intactVolumes({ app, application, restore, now }: ChangeWith<'restore'>): Consequence[] {
  const { volumes, at, record, undo } = restore.request
  if (application !== undefined || undo || (volumes ?? at ?? record) !== undefined) return []
  const sources = restore.volumes.sourcesOf(restore.replaced, now)
  const intact = sources.filter(({ disk }) => disk.state === 'intact').map(({ name }) => name)
  if (intact.length === 0) return []
  const advice = recoveryAdvice(sources)
  const alternative = advice ? `However, ${adviceText(advice)}` : 'To use it: hivemind apply'
  return refuse(
    `${app} was removed, but these volumes still have newer data than their backups: ${someOf(intact)}. To ` +
      `overwrite that data, add --volume or --at. ${alternative}`
  )
}

export function incompleteSet({ restore, now }: ChangeWith<'restore'>): Consequence[] {
  const { services, volumes, replaced, lost } = restore
  const users = usersOf(replaced, services)
  const needed = lost.filter(volume => usersOf([volume], services).some(user => users.includes(user)))
  if (needed.length === 0) return []
  const found =
    `${someOf(usersOf(needed, services))} also needs the volume ${someOf(needed)}, which is lost and not ` +
    'part of this restore'
  const isRecoverable = volumes.sourcesOf(needed, now).some(hasOtherSource)
  const advice = isRecoverable ? recoveryAdvice(volumes.sourcesOf(volumes.names, now)) : undefined
  if (advice !== undefined) return refuse(`${found}. ${advice.remedy}`)
  return refuse(`${found}; to continue without its data, add --empty ${needed.join()}`)
}

/** Somebody who has lost one volume may not expect the others to go back in time with it. */
export function healthyVolumes({
  restore: { request, selection, volumes },
  now
}: ChangeWith<'restore'>): Consequence[] {
  const { volumes: named = [] } = request
  if (named.length > 0 || request.replace) return []
  const restored = selection.volumes.filter(({ backup }) => backup !== undefined).map(({ shown }) => shown.name)
  const { healthy, lost } = Object.groupBy(restored, name =>
    volumes.sourcesOf([name], now)[0]?.disk.state === 'intact' ? 'healthy' : 'lost'
  )
  if (healthy === undefined || lost === undefined) return []
  return warn(
    'unprotects',
    warningOf(
      'confirmed-effect',
      `this also rolls back volumes that are not lost: ${someOf(healthy)}. To keep them, add --volume ${lost.join()}`
    )
  )
}

/** `--undo` and `--replace` name the data that they want, whatever else there is. */
export function newerData({ application, restore, now }: ChangeWith<'restore'>): Consequence[] {
  const { request, selection, volumes } = restore
  if (request.undo || request.replace) return []
  const isInUse = application !== undefined
  return warn(
    'warning',
    warningOf(
      'confirmed-effect',
      selection.volumes.flatMap(({ shown, backup }) =>
        volumes.sourcesOf([shown.name], now).flatMap(sources => newerDataWarnings(sources, backup?.at, isInUse))
      )
    )
  )
}

export function mixedBackups(change: Change): Consequence[] {
  const { selection } = fillingOf(change) ?? {}
  if (selection === undefined) return []
  const older = selection.volumes.filter(({ backup }) => backup !== undefined && backup !== selection.backup)
  const names = older.map(({ shown }) => shown.name)
  return warn(
    'warning',
    warningOf('confirmed-effect', listed('these volumes come from earlier backups than the others', names))
  )
}

export function untouchedParts({ restore: { services, restarted, left, lost } }: ChangeWith<'restore'>): Consequence[] {
  const followers = services
    .filter(({ name }) => !restarted.includes(name))
    .filter(({ spec }) => spec.dependsOn.some(one => one.restart && restarted.includes(one.service)))
  return note([
    ...listed('these volumes keep their current data', left),
    ...listed('these volumes are lost and not restored, so their services stay down unless you add --empty', lost),
    ...listed(
      'these may keep an old address, so restart them afterwards',
      followers.map(({ name }) => name)
    )
  ])
}
