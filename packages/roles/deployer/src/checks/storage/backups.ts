/** Checks whether a change ends the backups or the standby of a volume. Pure. */

import type { Consequence } from '@hivemind/contracts'
import {
  activeDefaultVolumes,
  type BackupTerms,
  backupTermsOf,
  DEFAULT_SCHEDULE,
  savedByDefault
} from '../../backups/default-schedule.ts'
import { endedSchedules, mergeSchedules, returningSchedules, withoutDefaults } from '../../releases/protection.ts'
import { type Change, isOnlyShadow } from '../change.ts'
import { requireConsent } from '../check.ts'

export function backupTermsAfter({ application, after, release }: Change): BackupTerms {
  const terms = backupTermsOf(application, after.schedules, after.services)
  return { ...terms, preview: release?.request.preview ?? terms.preview }
}

/** The default schedule counts like one in the file. So a first schedule for one volume would end it for the others. */
export function endedBackups(change: Change): Consequence[] {
  const { app, application, before, after, snapshot } = change
  if (isOnlyShadow(change)) return []
  const saved = savedByDefault(app, backupTermsOf(application, before.schedules, before.services), snapshot)
  const present = [
    { backups: Object.fromEntries(saved.map(name => [name, DEFAULT_SCHEDULE])), standbys: {} },
    before.schedules,
    returningSchedules(app, before.services, after.services, snapshot)
  ].reduce(mergeSchedules)
  const byDefault = activeDefaultVolumes(backupTermsAfter(change), snapshot)
  return requireConsent(endedSchedules(app, after.services, after.schedules, withoutDefaults(present, byDefault)))
}
