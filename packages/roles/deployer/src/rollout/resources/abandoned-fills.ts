/** Finds the volumes that a failed release has filled, and that no service mounts now. Pure. */
import { GUEST_KINDS, hasDisks, lifeOf } from '@hivemind/contracts'
import { type Application, servicesOf } from '../../state/applications.ts'
import { presentServices } from '../../state/history.ts'
import { volumeName, volumeResource } from '../../state/names.ts'
import type { Snapshot } from '../../state/snapshot.ts'

/** The replicas of that release may have written to them. */
export function abandonedFills(application: Application, snapshot: Snapshot) {
  const { row, app, releases } = application
  const hasFailed = (number: number): boolean =>
    number > app.serving || app.past.some(one => one.release === number && one.outcome !== 'served')
  const failed = [...releases.values()].filter(({ fills, number }) => fills !== undefined && hasFailed(number))
  if (failed.length === 0) return []
  const mounted = new Set(presentServices(application).flatMap(({ spec }) => spec.volumes.map(({ name }) => name)))
  return failed.flatMap(({ number, fills = {} }) =>
    servicesOf(application, number)
      .filter(({ name }) => Object.hasOwn(fills, name))
      .flatMap(({ name, spec }) => spec.volumes.map(volume => ({ ...volume, service: name })))
      .filter(({ name, external }) => !external && !mounted.has(name))
      .filter(volume => {
        const found = snapshot.find(GUEST_KINDS.guest, volumeResource(row.name, volume))
        return found !== undefined && hasDisks(lifeOf(found))
      })
      .map(({ service, name, path }) => ({ service, path, volume: volumeName(row.name, name), release: number }))
  )
}
