/** Completes services with what their file leaves open: volumes for images, standbys, limits and networks. Pure. */

import type { Caller } from '@hivemind/role'
import type { App, Release } from '../kinds.ts'
import { withSharedDisks } from '../state/disk-groups.ts'
import { presentServices } from '../state/history.ts'
import type { Inventory } from '../state/inventory.ts'
import type { Snapshot } from '../state/snapshot.ts'
import { supportsSharedDisks, withAppArmor } from '../stored.ts'
import type { WantedService } from './draft.ts'
import { withImageVolumes } from './image-volumes.ts'
import { type Schedules, spreadStandbys, withBackupChoices, withSchedules } from './protection.ts'
import { limitNotes, withDefaultLimits } from './scope/quota.ts'
import { SharedNetworks } from './shared-networks.ts'

interface Declared extends Pick<Release, 'app' | 'origin'>, Pick<App, 'preview'> {
  readonly services: readonly WantedService[]
  readonly schedules: Schedules
  readonly backupChoices?: Readonly<Record<string, string>> | undefined
}

export interface Completion {
  readonly services: readonly WantedService[]
  readonly schedules: Schedules
  /** Whether the application counts against a quota, and so gets default limits. */
  readonly isLimited: boolean
  /** Sentences about what differs from the file. */
  readonly addedLimits: readonly string[]
  readonly ignoredOptions: readonly string[]
}

export function completeServices(
  declared: Declared,
  { scope, isAdmin }: Caller,
  inventory: Inventory,
  snapshot: Snapshot
): Completion {
  const { app, origin, preview } = declared
  const application = inventory.applications.get(app)
  const present = presentServices(application)

  // The other orders repeat a release, whose services have their profiles and their volumes already.
  const confined = origin === 'apply' ? withAppArmor(declared.services, present, isAdmin, snapshot.view) : undefined
  const mounted = confined?.services.map(one => withImageVolumes(one, present, snapshot)) ?? declared.services
  const chosen = withBackupChoices(declared.schedules, declared.backupChoices ?? {}, mounted)
  const schedules = { ...chosen, standbys: spreadStandbys(chosen.standbys, mounted) }

  // `app env` adds no limits, because they would also replace the services that do not use the variable.
  const isLimited = origin !== 'env' && (scope !== undefined || application?.app.limited === true)
  const sharesDisks = (preview ?? application?.app.preview) !== undefined && supportsSharedDisks(snapshot.view)
  const marked = sharesDisks ? withSharedDisks(mounted, present) : mounted
  const limited = isLimited ? withDefaultLimits(app, marked, present, snapshot) : mounted

  const networks = new SharedNetworks(app, snapshot, scope)
  return {
    services: limited.map(one => networks.resolve({ ...one, spec: withSchedules(one.spec, schedules) })),
    schedules,
    isLimited,
    addedLimits: limitNotes(mounted, limited),
    ignoredOptions: confined?.warnings ?? []
  }
}
