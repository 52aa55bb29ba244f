/** What people are told about data without a backup: as a problem, by commands, and before a new setting. Pure. */

import { type BackupCoverage, type BackupGaps, conversionPauses, type DeclaredImpact } from '@hivemind/contracts'
import type { Problem } from '@hivemind/role'
import type { Config } from '../config.ts'
import { problem } from '../problem-types.ts'
import type { Application } from '../state/applications.ts'
import { currentRelease } from '../state/history.ts'
import type { Snapshot } from '../state/snapshot.ts'
import { warningOf } from '../warning-types.ts'
import { type Coverage, coverageOf } from './coverage.ts'
import { hasDefault, isDefaultOn, savedByDefault, termsOf } from './default-schedule.ts'

const problemOf = (app: string, { unsaved }: Coverage): Problem | undefined =>
  unsaved.length === 0 ? undefined : problem('data-not-backed-up', `app/${app}`, { unsaved })

export function backupProblems(application: Application | undefined, snapshot: Snapshot): readonly Problem[] {
  if (application === undefined || snapshot.clusterRepository === undefined) return []
  return [problemOf(application.row.name, coverageOf(application, snapshot)) ?? []].flat()
}

export function gapsOf(application: Application, snapshot: Snapshot, isOn = hasDefault(snapshot)): BackupGaps {
  const { name: app } = application.row
  const coverage = coverageOf(application, snapshot, isOn)
  const { takesDefault, hasSchedules, pending } = coverage
  const found = problemOf(app, coverage)
  return {
    app,
    takesDefault,
    hasSchedules,
    pending: pending.map(({ name }) => name),
    pauses: [...new Set(pending.flatMap(({ pauses }) => pauses))],
    ...(found && { problem: { cause: found.cause, remedy: found.remedy } })
  }
}

/** @param name - of one application; undefined for all */
export function backupCoverage(name: string | undefined, snapshot: Snapshot): BackupCoverage {
  const hasRepository = snapshot.clusterRepository !== undefined
  const isOn = hasRepository ? hasDefault(snapshot) : snapshot.view.dailyBackups !== false
  const applications = [...snapshot.applications.values()].filter(({ row }) => name === undefined || row.name === name)
  return { hasRepository, applications: applications.map(one => gapsOf(one, snapshot, isOn)) }
}

/** What a new value of `dailyBackups` interrupts or takes away. */
export function settingImpacts({ dailyBackups }: Config, snapshot: Snapshot): readonly DeclaredImpact[] {
  const isOn = isDefaultOn(snapshot, dailyBackups)
  if (isOn === hasDefault(snapshot)) return []
  const applications = [...snapshot.applications.values()]
  if (isOn) return warningOf('service-stops', conversionPauses(applications.map(one => gapsOf(one, snapshot, true))))
  return applications.flatMap(application => {
    const { name: app } = application.row
    return savedByDefault(app, termsOf(application, currentRelease(application.app)), snapshot).map(name => ({
      kind: 'unprotects' as const,
      name: `${app}/${name}`,
      group: 'backups',
      text: `ends the daily backups of the volume ${name} of ${app}`,
      remedy: 'To keep them, first give the volume a schedule in its Compose file.'
    }))
  })
}
