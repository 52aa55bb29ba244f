/** Which volumes a restore of an application replaces, and with what. Pure. */

import {
  ADMIN_ONLY_MARK,
  adviceText,
  BACKUP_RECORD,
  type Backup,
  backupsOf,
  chooseBackup,
  type DataSources,
  type DisposableDisk,
  GUEST_KINDS,
  GUEST_TOPICS,
  isStranded,
  keptNamesIn,
  lifeOf,
  markOf,
  partIn,
  permits,
  type ReplacementDraft,
  type RestorePlan,
  readRows,
  recoveryAdvice,
  replacedIn,
  restoredFields,
  type restoreRequest,
  type UndoTerms,
  undoDraft,
  volumeLike,
  volumeResourceName,
  volumeToRestore
} from '@hivemind/contracts'
import { notFound, type ResourceRow } from '@hivemind/role'
import { parseMoment } from '@hivemind/system'
import type * as z from 'zod'
import { hasSchedule, ownVolumeRow } from '../backups/default-schedule.ts'
import { someOf } from '../lists.ts'
import { diskReportOf } from '../rollout/resources/restores.ts'
import type { ServiceVersion } from '../state/applications.ts'
import { sourcesOf, unmountedBackupAdvice } from '../state/data-sources.ts'
import { TAGS, volumeName, volumeResource } from '../state/names.ts'
import { isAdminOnly } from '../state/ownership.ts'
import { volumesOf } from '../state/preview-volumes.ts'
import type { Snapshot } from '../state/snapshot.ts'
import { isLegacySpec } from '../stored.ts'

export type Request = z.output<typeof restoreRequest>
type Service = Pick<ServiceVersion, 'name' | 'spec'>

export interface NewVolume {
  readonly draft: ReplacementDraft
  readonly backup?: Backup | undefined
  /** For `--undo`: the present volume, which records the owner of its kept disk. */
  readonly undone?: ResourceRow
  /** For a refresh: the kept disks that it deletes. */
  readonly discards?: readonly DisposableDisk[] | undefined
  readonly shown: RestorePlan['restore']['volumes'][number]
}

export interface Selection {
  readonly backup?: Backup | undefined
  readonly volumes: readonly NewVolume[]
}

const ownVolumes = ({ spec }: Service): readonly string[] =>
  spec.volumes.filter(({ external }) => !external).map(({ name }) => name)

export const usersOf = (volumes: readonly string[], services: readonly ServiceVersion[]): string[] =>
  services.filter(one => ownVolumes(one).some(volume => volumes.includes(volume))).map(one => one.name)

export function backupAdminReasons({ volumes }: Selection): readonly string[] {
  const subjects = volumes.flatMap(({ backup }) => (backup?.isAdminOnly === true ? backup.subject : []))
  return [
    ...new Set(
      subjects.map(subject =>
        subject.startsWith('app/')
          ? 'it was admin-only when that backup was made'
          : 'that backup was made while no release mounted the volume'
      )
    )
  ]
}

const newCopyIn = ({ as, replace }: Request): string | undefined => (replace ? undefined : as)

/** The volumes that an application has in the log, in backups or as kept disks, even if no release mounts them. */
export function recordedVolumes(app: string, snapshot: Snapshot): readonly string[] {
  const { resources, feeds } = snapshot.view
  const present = volumesOf(app, snapshot)
    .filter(row => permits(lifeOf(row), 'restore'))
    .map(({ name }) => name)
  const saved = readRows(
    BACKUP_RECORD,
    resources.filter(row => row.definition['subject'] === `app/${app}`)
  )
    .flatMap(({ definition }) => definition.parts)
    .flatMap(({ type, name }) => (type === 'volume' ? volumeResourceName(name) : []))
  const kept = feeds.flatMap(({ topic, facts }) => (topic === GUEST_TOPICS.guests ? keptNamesIn(facts) : []))
  const removed = [...saved, ...kept].filter(name => snapshot.find(GUEST_KINDS.guest, name) === undefined)
  const prefix = volumeResource(app, { name: '' })
  return [...new Set([...present, ...removed])].flatMap(name =>
    name.startsWith(prefix) ? name.slice(prefix.length) : []
  )
}

/** The volumes of one application, by their names in its file. */
export class AppVolumes {
  /** Those that a restore takes by default: the volumes of the services, or all if the application was removed. */
  readonly names: readonly string[]
  /** With those that the file no longer names. */
  readonly #known: readonly string[]
  readonly #app: string
  readonly #services: readonly Service[]
  readonly #cluster: Snapshot

  constructor(app: string, services: readonly Service[], snapshot: Snapshot) {
    const mounted = new Set(services.flatMap(ownVolumes))
    this.#known = [...new Set([...mounted, ...recordedVolumes(app, snapshot)])]
    this.names = snapshot.applications.has(app) ? [...mounted] : this.#known
    this.#app = app
    this.#services = services
    this.#cluster = snapshot
  }

  /** @throws for a volume that an admin has taken out of the application */
  #rowOf(name: string): ResourceRow | undefined {
    const row = this.#cluster.find(GUEST_KINDS.guest, volumeResource(this.#app, { name }))
    if (row === undefined || row.tags[TAGS.app] === this.#app) return row
    throw new Error(`${row.name} exists, and is not part of ${this.#app}. Nothing was changed`)
  }

  #find(given: readonly string[] = [], among = this.#known): readonly string[] {
    return given.map(text => {
      const found = among.includes(text) ? text : among.find(name => volumeName(this.#app, name) === text)
      if (found !== undefined) return found
      throw notFound(`${this.#app} has no volume "${text}"; its volumes are: ${someOf(among) || 'none'}`)
    })
  }

  /** Whether a volume is gone, or is on a node that does not answer. */
  isLost(name: string): boolean {
    const row = this.#rowOf(name)
    return row === undefined || isStranded(row, node => this.#cluster.isReachable(node))
  }

  sourcesOf(names: readonly string[], now: number): readonly DataSources[] {
    return sourcesOf(
      this.#app,
      names.map(name => ({ name })),
      this.#cluster,
      now
    )
  }

  /**
   * The backups are those of the application in the request, which with `--replace` is the source of this one. A new
   * copy gets all volumes of its services, and those that are not restored are empty.
   */
  fromBackup(request: Request, now: number): Selection {
    const { name: source, volumes, empty, as } = request
    const among = as === undefined ? this.#known : this.names
    const named = this.#find(volumes, among)
    const emptied = this.#find(empty, among)
    const wanted = (named.length > 0 ? named : this.names).filter(name => !emptied.includes(name))
    const backups = wanted.length === 0 && emptied.length > 0 ? [] : this.#backupsFor(wanted, request, now)
    const [backup] = backups
    // A backup lacks the volumes whose node was down. The earlier backups of a volume without a schedule may be old.
    const mayBeOlder = (name: string): boolean =>
      named.length > 0 || backup?.subject !== `app/${source}` || hasSchedule(ownVolumeRow(source, name, this.#cluster))
    const backupOf = (name: string): Backup | undefined =>
      wanted.includes(name)
        ? backups.slice(0, mayBeOlder(name) ? undefined : 1).find(one => partIn(one, volumeName(source, name)))
        : undefined
    const absent = named.find(name => wanted.includes(name) && backupOf(name) === undefined)
    if (absent !== undefined)
      throw notFound(`the backup ${backup?.name} does not include the volume ${absent}; restore that volume separately`)
    const isNew = newCopyIn(request) !== undefined
    const chosen = among.filter(name => isNew || backupOf(name) !== undefined || emptied.includes(name))
    return { backup, volumes: chosen.map(name => this.#newVolume(name, backupOf(name), request)) }
  }

  /** The chosen backup, and after it the earlier ones, which may supply the volumes that it lacks. */
  #backupsFor(wanted: readonly string[], request: Request, now: number): Backup[] {
    const { name: source, volumes = [], record, at = record, as } = request
    const { resources } = this.#cluster.view
    const names = wanted.map(name => volumeName(source, name))
    const scope = { subject: `app/${source}`, names, now, withUnmounted: as === undefined }
    const all = backupsOf(scope, resources)
    const isPassedOver = at !== undefined && volumes.length === 0 && !all.some(({ name }) => name === at)
    const unused = isPassedOver && as === undefined ? unmountedBackupAdvice(source, at, this.#cluster) : undefined
    if (unused !== undefined) throw new Error(`that backup ${unused}`)
    const advice = all.length === 0 && as === undefined ? recoveryAdvice(this.sourcesOf(wanted, now)) : undefined
    if (advice !== undefined) throw new Error(`there is no backup of ${someOf(names)}, and ${adviceText(advice)}`)
    const chosen = chooseBackup({ ...scope, at, atMs: parseMoment(at ?? '', now) }, resources)
    return [chosen, ...all.slice(all.findIndex(({ name }) => name === chosen.name) + 1)]
  }

  #newVolume(name: string, backup: Backup | undefined, request: Request): NewVolume {
    const copy = newCopyIn(request)
    const part = partIn(backup, volumeName(request.name, name))
    const specs = this.#services.filter(one => ownVolumes(one).includes(name)).map(({ spec }) => spec)
    const sizes = specs.flatMap(({ volumes }) => volumes).map(one => (one.name === name ? (one.sizeMiB ?? 0) : 0))
    const old = this.#rowOf(name)
    // A removed volume that no service mounts grows, until the next file that names it states a size.
    const mayGrow = specs.length === 0 || !specs.every(isLegacySpec)
    const grows = old === undefined ? mayGrow : old.definition['grows'] === true
    const definition = {
      ...volumeToRestore(old, part, Math.max(0, ...sizes), grows),
      ...(backup && part && restoredFields(backup, part, request.salvage)),
      ...(copy !== undefined && { backup: undefined, standbySeconds: undefined }),
      // The volume must get a node on which its replicas, which may not exist yet, can run.
      nodeTags: specs.map(({ container }) => container.nodeTags).find(Boolean),
      architecture: specs.map(({ image }) => this.#cluster.imageArchitecture(image)).find(Boolean)
    }
    const app = copy ?? this.#app
    // An application that is open to operators stays so, even if an admin gives it data of its admin-only past.
    const isClosed =
      isAdminOnly({ name: this.#app, snapshot: this.#cluster }) ||
      (backup?.isAdminOnly === true && (copy !== undefined || specs.length === 0))
    const tags = { [TAGS.app]: app, ...(isClosed && ADMIN_ONLY_MARK), ...(copy === undefined && markOf(old)) }
    return {
      draft: { name: volumeResource(app, { name }), tags, definition },
      backup,
      shown:
        part === undefined ? { name, from: 'nothing' } : { name, from: 'backup', files: part.files, bytes: part.bytes }
    }
  }

  /** For `--undo`: go back to the disks that a restore has replaced, by default those of the last restore. */
  fromKeptDisks({ volumes }: Request, terms: Omit<UndoTerms, 'keepersOf'>): Selection {
    const named = this.#find(volumes)
    const all = this.#known.flatMap(name => {
      const row = this.#cluster.find(GUEST_KINDS.guest, volumeResource(this.#app, { name }))
      return row?.tags[TAGS.app] !== this.#app ? [] : [{ name, row, replaced: replacedIn(row) }]
    })
    const lastAt = Math.max(...all.map(({ replaced }) => replaced?.at ?? 0))
    const chosen = all.filter(({ name, replaced }) =>
      named.length > 0 ? named.includes(name) : replaced?.at === lastAt && replaced.last !== undefined
    )
    if (chosen.length === 0) throw notFound(`no restore has replaced data of ${this.#app}`)
    const keepersOf = (id: string): string[] =>
      this.#cluster.view.members
        .map(member => member.id)
        .filter(parent => diskReportOf({ id, parent }, this.#cluster)?.kept !== undefined)
    return {
      volumes: chosen.map(({ name, row }) => ({
        draft: undoDraft(row, volumeLike(row), { ...terms, keepersOf }),
        undone: row,
        shown: { name, from: 'kept disk' }
      }))
    }
  }
}
