/**
 * The default schedule: in an application that names no schedule, each volume is backed up daily unless it says
 * `backup: none`. It is no part of a release, so turning it on changes no application. Pure.
 */
import { backupKeyOf, GUEST_KINDS, serviceMounts } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import type { App } from '../kinds.ts'
import { type Application, type NamedSpec, servicesOf } from '../state/applications.ts'
import { TAGS, volumeResource } from '../state/names.ts'
import type { Snapshot } from '../state/snapshot.ts'

export const DEFAULT_SCHEDULE = 'daily'

/** What decides about the backups of an application, before or after an order. */
export interface BackupTerms extends Pick<App, 'preview'> {
  /** Whether it is a copy that has not taken the place of its source, or of another application. */
  readonly isTestCopy: boolean
  readonly services: readonly NamedSpec[]
  readonly backups?: Readonly<Record<string, string>> | undefined
  readonly unsaved?: readonly string[] | undefined
}

export function backupTermsOf(
  application: Application | undefined,
  { backups, unsaved }: Pick<BackupTerms, 'backups' | 'unsaved'>,
  services: readonly NamedSpec[]
): BackupTerms {
  const isTestCopy = application?.hasSource === true && application.app.sourceHosts === undefined
  return { backups, unsaved, services, preview: application?.app.preview, isTestCopy }
}

export const termsOf = (application: Application, release: number): BackupTerms =>
  backupTermsOf(application, application.releases.get(release) ?? {}, servicesOf(application, release))

/** @param setting - `dailyBackups`. Without it, a cluster that had backups before release 0.1.9 has no default. */
export function isDefaultOn({ clusterRepository }: Snapshot, setting: boolean | undefined): boolean {
  return clusterRepository !== undefined && (setting ?? clusterRepository.definition['savesByDefault'] === true)
}

export const hasDefault = (snapshot: Snapshot): boolean => isDefaultOn(snapshot, snapshot.view.dailyBackups)

/** Previews, test copies, and copies that have got no file yet have no data of their own to lose. */
export const isExempt = ({ preview, isTestCopy, services }: BackupTerms): boolean =>
  preview !== undefined || isTestCopy || services.some(({ spec }) => spec.copy !== undefined)

export const takesDefault = (terms: BackupTerms): boolean =>
  !isExempt(terms) && Object.keys(terms.backups ?? {}).length === 0

/** The volumes that need a backup, each once. Even one that is only read may have been filled with `app cp`. */
export function volumesWithData({ services, unsaved = [] }: BackupTerms) {
  const volumes = services.flatMap(({ spec }) => {
    const scratch = serviceMounts(spec).flatMap(({ isScratch, path }) => (isScratch ? path : []))
    return spec.volumes.filter(volume => !scratch.includes(volume.path) && !unsaved.includes(backupKeyOf(volume)))
  })
  return [...new Map(volumes.map(volume => [backupKeyOf(volume), volume])).values()]
}

/** The names of the volumes to which the default schedule applies while it is on. */
export const defaultVolumes = (terms: BackupTerms): readonly string[] =>
  takesDefault(terms) ? volumesWithData(terms).flatMap(({ name, external }) => (external ? [] : name)) : []

export const activeDefaultVolumes = (terms: BackupTerms, snapshot: Snapshot): readonly string[] =>
  hasDefault(snapshot) ? defaultVolumes(terms) : []

export function ownVolumeRow(app: string, name: string, snapshot: Snapshot): ResourceRow | undefined {
  const row = snapshot.find(GUEST_KINDS.guest, volumeResource(app, { name }))
  return row?.tags[TAGS.app] === app ? row : undefined
}

export const hasSchedule = (row: ResourceRow | undefined): boolean => row?.definition['backup'] !== undefined

/** The volumes that are backed up now only because of the default. */
export const savedByDefault = (app: string, terms: BackupTerms, snapshot: Snapshot): readonly string[] =>
  activeDefaultVolumes(terms, snapshot).filter(name => hasSchedule(ownVolumeRow(app, name, snapshot)))
