/**
 * Where a restore takes its data from: a recorded backup, the disks that the last restore has replaced, or nothing.
 * The deployer orders restores for applications, and `placement` for other volumes and for machines. Pure.
 */

import * as z from 'zod'
import { readRows } from '../kind.ts'
import { disksLine } from '../life-cycle/names.ts'
import { lifeOf } from '../life-cycle/record.ts'
import { hasDisks, wasEverPlaced } from '../life-cycle/state.ts'
import { returnToDisks } from '../life-cycle/transitions.ts'
import {
  BACKUP_RECORD,
  type BackupPart,
  type BackupRecord,
  isMisdated,
  newestBackupFirst,
  PROTECTED_VOLUMES
} from '../storage/backup.ts'
import { sizeWithMarginMiB } from '../storage/disk-space.ts'
import { SALVAGE } from '../storage/salvage.ts'
import { type GuestRow, type ReplacementDraft, replacedIn } from './replacement.ts'
import { volumeDefinition } from './replica.ts'

type Definition = GuestRow['definition']

/** The options that all restores have. */
export const restoreOptions = {
  at: z
    .string()
    .min(1)
    .max(200)
    .optional()
    .describe('Use the newest backup up to this time, such as "2 hours ago" or 2027-03-01T14:00 (UTC).'),
  undo: z.boolean().default(false).describe('Go back to the data that the last restore replaced.'),
  cancel: z.boolean().default(false).describe('Cancel a restore that has not taken effect yet.')
}

/** @throws for options that contradict each other, and while the hypervisor's stored manifest lacks them */
export function checkRestore(
  { undo = false, cancel = false, ...others }: Readonly<Record<string, unknown>>,
  capabilities: readonly string[] = []
): void {
  if (!capabilities.includes(PROTECTED_VOLUMES))
    throw new Error('no hypervisor can restore yet; enable that role, or after an upgrade run: hivemind upgrade finish')
  if (others['salvage'] === true && !capabilities.includes(SALVAGE))
    throw new Error('release 0.1.3 does not support --salvage; upgrade all nodes, and run: hivemind upgrade finish')
  const other =
    undo && cancel ? 'undo' : ['at', 'record', 'as', 'empty', 'salvage'].find(name => (others[name] ?? false) !== false)
  if ((undo || cancel) && other !== undefined)
    throw new Error(`--${cancel ? 'cancel' : 'undo'} cannot be combined with --${other}. Nothing was changed`)
}

export interface Backup extends BackupRecord {
  readonly name: string
}

export const partIn = (backup: Backup | undefined, name: string): BackupPart | undefined =>
  backup?.parts.find(part => part.name === name && (part.type === 'volume' || part.type === 'machine'))

export interface BackupQuery {
  readonly subject: string
  /** The names of volumes, or the name of a machine. */
  readonly names: readonly string[]
  /** A time, or the name of a record. */
  readonly at: string | undefined
  /** That time in milliseconds since 1970; NaN if it is none. */
  readonly atMs: number
  readonly now: number
  /** Whether to include the backups that an application's volumes got while no release mounted them. */
  readonly withUnmounted?: boolean
}

type BackupScope = Omit<BackupQuery, 'at' | 'atMs'>

/**
 * A volume that no release mounts is a subject of its own, whose backups are for admins only. Any other backup of that
 * subject is of an unrelated volume, which has had the same name.
 */
function recordsOf({ subject, names, withUnmounted = false }: BackupScope, rows: readonly GuestRow[]): Backup[] {
  const unmounted = new Set<unknown>(withUnmounted ? names.map(name => `volume/${name}`) : [])
  const isRelated = ({ definition }: GuestRow): boolean =>
    definition['subject'] === subject || (unmounted.has(definition['subject']) && definition['isAdminOnly'] === true)
  return readRows(BACKUP_RECORD, rows.filter(isRelated))
    .map(({ row, definition }) => ({ ...definition, name: row.name, changedIndex: row.changedIndex ?? 0 }))
    .filter(backup => names.some(name => partIn(backup, name) !== undefined))
    .sort(newestBackupFirst)
}

const withSafeDate = (backup: Backup, all: readonly Backup[], now: number): Backup => ({
  ...backup,
  at: all.slice(all.indexOf(backup)).find(one => !isMisdated(one.at, now))?.at ?? backup.at
})

/** The backups that have one of the names, the newest first, dated as `chooseBackup` dates them. */
export const backupsOf = (scope: BackupScope, rows: readonly GuestRow[]): readonly Backup[] =>
  recordsOf(scope, rows).map((backup, _, all) => withSafeDate(backup, all, scope.now))

/**
 * Of the backups that have one of the names, the one recorded last, or the one dated closest before a given time.
 * Its time tells users from when their writes are lost. So if that is in the future, it gets the time of the backup
 * before it, up to which it certainly has the data.
 *
 * @throws when there is none
 */
export function chooseBackup(query: BackupQuery, rows: readonly GuestRow[]): Backup {
  const { subject, names, at, atMs, now } = query
  const all = recordsOf(query, rows)
  const dated = (backup: Backup): Backup => withSafeDate(backup, all, now)
  const named = all.find(({ name }) => name === at)
  if (named !== undefined) return dated(named)
  if (at !== undefined && Number.isNaN(atMs))
    throw new Error(`"${at}" is not a backup of ${subject}; expected a time such as "2 hours ago" or 2027-03-01T14:00`)
  const found = at === undefined ? all[0] : all.toSorted((one, other) => other.at - one.at).find(one => one.at <= atMs)
  if (found !== undefined) return dated(found)
  const sought = `${names.slice(0, 8).join(' or ') || subject}${at === undefined ? '' : ` from before ${at}`}`
  throw new Error(`there is no backup of ${sought}; hivemind backup list shows all`)
}

/** The fields with which a node fills a new resource from a backup. */
export const restoredFields = (
  { subject, at, secret }: Backup,
  { snapshot, hostNames }: BackupPart,
  salvage = false
): Definition => ({
  restored: { subject, snapshot, at, ...(salvage && { salvage }) },
  secret,
  ...(hostNames && { hostNames })
})

/** A new volume with the settings of another one, and with at least that size. */
export function volumeLike(old: GuestRow | undefined, leastMiB = 0): Definition {
  const { disks = [], storage = 'local', grows, backup, standbySeconds, hostNames } = old?.definition ?? {}
  const sizeMiB = Math.max(leastMiB, ...(disks as ReadonlyArray<{ sizeMiB?: number }>).map(one => one.sizeMiB ?? 0))
  return { ...volumeDefinition(sizeMiB || undefined, String(storage)), grows, backup, standbySeconds, hostNames }
}

/** For a backup that has not recorded its need: the inode of each file, and the rest of its last block. */
const FILE_OVERHEAD_BYTES = 5_120

/**
 * The new volume for a part of a backup, or an empty one without a part. If it can grow, it gets the size of its data
 * with the margin for growth, because a volume never shrinks, and a node may have to hold both.
 */
export function volumeToRestore(
  old: GuestRow | undefined,
  part: BackupPart | undefined,
  statedMiB = 0,
  grows = old?.definition['grows'] === true
): Definition {
  const volume = volumeLike(old, Math.max(part?.sizeMiB ?? 0, statedMiB))
  if (part === undefined || !grows || statedMiB > 0) return volume
  const { bytes, files, sizeMiB = 0, neededMiB = (bytes + files * FILE_OVERHEAD_BYTES) / 1_048_576 } = part
  // Filled holes and shared blocks can make the restored files larger than their volume was.
  const mostMiB = (part.neededMiB ?? 0) < sizeMiB ? sizeMiB : Infinity
  const { disks } = volumeDefinition(Math.min(sizeWithMarginMiB(neededMiB), mostMiB))
  return { ...volume, disks, grows }
}

/** Whether the disks of a volume or machine are on a node that is gone or unreachable. */
export const isStranded = (row: GuestRow | undefined, isReachable: (node: string) => boolean): boolean =>
  row !== undefined && hasDisks(lifeOf(row)) && wasEverPlaced(lifeOf(row)) && !isReachable(row.parent)

export interface UndoTerms {
  /** Ids of the reachable nodes that say that they keep the disks of a resource. */
  readonly keepersOf: (id: string) => readonly string[]
  readonly isAdmin: boolean
  /** The id of the new set. */
  readonly set: string
}

/**
 * The resource that had a name before the last restore, with its kept disks.
 *
 * @param settings - what it takes over from the present one
 * @throws when no node has those disks
 */
export function undoDraft(
  row: GuestRow,
  settings: Definition,
  { keepersOf, isAdmin, set }: UndoTerms
): ReplacementDraft {
  const { name, tags } = row
  const { last } = replacedIn(row) ?? {}
  if (last === undefined) throw new Error(`no restore has replaced data of ${name}. Nothing was changed`)
  const keepers = keepersOf(last.id)
  // A node that has left and joined again has another ID. Only an admin may trust its claim to have the disks.
  const parent = last.node === '' && isAdmin && keepers.length === 1 ? keepers[0] : keepers.find(id => id === last.node)
  if (parent === undefined) {
    throw new Error(
      `the earlier data of ${name} was discarded, or its node is unavailable; ${disksLine(name)} lists the kept ` +
        'disks. Nothing was changed'
    )
  }
  return { id: last.id, name, tags, parent, definition: { ...settings, ...returnToDisks(last.fields, set) } }
}
