/**
 * Compares a record with the disks that a node has or reports. Pure.
 *
 * A node labels its disks with the installation that they belong to, and with the move that brought them. Each new
 * installation and each completed move makes all disks with other labels invalid.
 */
import { fieldsIn, type LifeRecord } from './record.ts'
import { hasDisks } from './state.ts'

export interface DiskLabel {
  /** Number of the installation; 0 while the disks are incomplete. */
  readonly install: number
  /** Number of the move that brought the disks. */
  readonly origin: number
}
type Installation = Pick<DiskLabel, 'install'>

/** The label of the valid disks, for a node to write down. */
export const diskLabelOf = (record: LifeRecord): DiskLabel => ({
  install: fieldsIn(record).install,
  origin: fieldsIn(record).moved
})

/** The number with which nodes mark their messages and files for the last move that was ordered. */
export const moveLabelOf = (record: LifeRecord): number => fieldsIn(record).move

/** Random names that tell disks apart when a restored log gives out the same numbers again; empty for none. */
export function identityOfDisks(record: LifeRecord): { readonly stamp: string; readonly adoption: string } {
  const { stamp = '', adopted = '' } = fieldsIn(record)
  return { stamp, adoption: adopted }
}

/** Whether these are complete disks of the present installation, though perhaps a copy that a move has left. */
export const matchesInstallation = (record: LifeRecord, found: Installation | null | undefined): boolean =>
  found?.install === fieldsIn(record).install

/** Whether they are the one copy that counts. */
export const isValidDisk = (record: LifeRecord, found: DiskLabel | null | undefined): boolean =>
  hasDisks(record) && matchesInstallation(record, found) && found?.origin === fieldsIn(record).moved

/** Whether a wipe, a later installation or a move has made them useless. So is a copy for a move that was given up. */
export const isObsoleteDisk = (record: LifeRecord, { install, origin }: DiskLabel): boolean =>
  !hasDisks(record) || install < fieldsIn(record).install || origin !== fieldsIn(record).moved

/** Whether they are a complete copy for the move that is underway. */
export const isCopyForMove = (record: LifeRecord, found: DiskLabel): boolean =>
  matchesInstallation(record, found) && found.origin === fieldsIn(record).move

/** Whether a node has carried out the last installation or wipe. */
export const hasOrderedDisks = (record: LifeRecord, found: Installation): boolean =>
  hasDisks(record) ? matchesInstallation(record, found) : found.install === 0

/** Disks can be ahead of their record only if the log has gone back. */
export const isOfLaterInstallation = (record: LifeRecord, { install }: Installation): boolean =>
  install > fieldsIn(record).install
export const isOfLaterMove = (record: LifeRecord, { origin }: DiskLabel): boolean => origin > fieldsIn(record).move

/** Whether the move with this number is the one that brought it to its node. */
export const hasArrivedBy = (record: LifeRecord, move: number): boolean => move === fieldsIn(record).moved

/** Whether it was neither removed, wiped nor installed afresh in between. */
export const keepsDisks = (before: LifeRecord, now: LifeRecord | null): boolean =>
  now !== null && hasDisks(now) && matchesInstallation(now, diskLabelOf(before))
