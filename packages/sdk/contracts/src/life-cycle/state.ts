/**
 * The state of a volume, derived from its record. The disks of a guest have the same states. Pure.
 *
 * A move, a standby and a replacement each have a disk, which has a state of its own: a standby is filled and wiped
 * like any volume, and a node can leave the cluster during a move. So these states contain that of their disk.
 */
import type { Follows } from '../storage/standby.ts'
import { fieldsIn, type LifeRecord, type Membership } from './record.ts'

export type DiskState =
  /** It has no node, and needs no disk yet. */
  | { readonly name: 'empty' }
  /** It needs a new disk, and waits for a node. */
  | { readonly name: 'unplaced' }
  /** Its node makes the disk. The log learns of the end later, and in the data of release 0.1.1 it never has. */
  | { readonly name: 'filling' }
  /** Its disk was complete. If it is missing now, no empty one takes its place. */
  | { readonly name: 'ready' }
  /** Its disk is on a node that has left the cluster. */
  | { readonly name: 'lost' }
  /** Its node deletes the disk, or has done so. */
  | { readonly name: 'wiping' }

/** A move is ordered, and is neither complete nor cancelled. */
export interface Moving {
  readonly name: 'moving'
  /** Id of the next node. It may be the present one, if the move was ordered before there was a node. */
  readonly to: string
  readonly number: number
  /** Whether it moves because another member of its group does. */
  readonly isFollower: boolean
  readonly disk: DiskState
}

export type VolumeState =
  | DiskState
  | Moving
  /** The copy of a volume on another node. */
  | { readonly name: 'standby'; readonly of: Follows; readonly disk: DiskState | Moving }
  /** What a restore fills under a temporary name, while the old volume still works. */
  | { readonly name: 'replacement'; readonly set: Membership; readonly disk: DiskState | Moving }
  /** A standby that is about to take the name of its volume. */
  | { readonly name: 'promoting'; readonly of: Follows; readonly set: Membership; readonly disk: DiskState | Moving }

export function volumeStateOf(record: LifeRecord): VolumeState {
  const { follows: of, replaces: set } = fieldsIn(record)
  const disk = moveOf(record) ?? diskStateOf(record)
  if (of === undefined) return set === undefined ? disk : { name: 'replacement', set, disk }
  return set === undefined ? { name: 'standby', of, disk } : { name: 'promoting', of, set, disk }
}

export function moveOf(record: LifeRecord): Moving | undefined {
  const { moveTo, move, followed } = fieldsIn(record)
  if (moveTo === '') return undefined
  return { name: 'moving', to: moveTo, number: move, isFollower: followed === move, disk: diskStateOf(record) }
}

export function diskStateOf(record: LifeRecord): DiskState {
  if (!hasDisks(record)) return { name: record.parent === '' ? 'empty' : 'wiping' }
  if (record.parent === '') return { name: wasGivenToNode(record) ? 'lost' : 'unplaced' }
  return { name: wasCompleted(record) ? 'ready' : 'filling' }
}

/** Whether it has disks or is to get them: it is neither `empty` nor `wiping`. */
export const hasDisks = (record: LifeRecord): boolean => fieldsIn(record).installed
/** Whether its disk is `filling` or `ready`. */
export const isPlaced = (record: LifeRecord): boolean => record.parent !== '' && hasDisks(record)
export const isLost = (record: LifeRecord): boolean => diskStateOf(record).name === 'lost'

export const isMoving = (record: LifeRecord): boolean => moveOf(record) !== undefined
export const isFollowing = (record: LifeRecord): boolean => moveOf(record)?.isFollower === true
export const movesTo = (record: LifeRecord, node: string): boolean => moveOf(record)?.to === node
/** The node that has it once its move, if any, is complete. */
export const destinationOf = (record: LifeRecord): string => moveOf(record)?.to ?? record.parent
/** Its node, and the next one during a move. */
export const nodesOf = (record: LifeRecord): readonly string[] =>
  isMoving(record) ? [record.parent, destinationOf(record)] : [record.parent]

declare const linked: unique symbol
/** A record that is known to be `standby` or `promoting`. */
export interface StandbyRecord extends LifeRecord {
  readonly [linked]: true
}

/** What ties a standby to its volume. */
export function linkOf(record: StandbyRecord): Follows
export function linkOf(record: LifeRecord): Follows | undefined
export function linkOf(record: LifeRecord): Follows | undefined {
  const state = volumeStateOf(record)
  return 'of' in state ? state.of : undefined
}

/** Its part in a restore or promotion, if it is to take the name of another resource. */
export function membershipOf(record: LifeRecord): Membership | undefined {
  const state = volumeStateOf(record)
  return 'set' in state ? state.set : undefined
}

// What a record remembers across its states.

/** Whether a node was given the present installation, so that its disks may exist somewhere. */
export const wasGivenToNode = (record: LifeRecord): boolean => fieldsIn(record).placed === fieldsIn(record).install
export const wasEverPlaced = (record: LifeRecord): boolean => fieldsIn(record).placed > 0
/** Whether a node has reported the present installation as complete. */
export const wasCompleted = (record: LifeRecord): boolean => fieldsIn(record).made === fieldsIn(record).install
export const wasEverCompleted = (record: LifeRecord): boolean => fieldsIn(record).made !== undefined
/** Only the first installation comes from an archive or a backup. */
export const isFirstInstallation = (record: LifeRecord): boolean => fieldsIn(record).install === 1
export const wasEverToldToMove = (record: LifeRecord): boolean => fieldsIn(record).move > 0
export const hasEverMoved = (record: LifeRecord): boolean => fieldsIn(record).moved > 0
export const hasCompletedMove = (record: LifeRecord, { number }: Moving): boolean => fieldsIn(record).moved >= number
/** Whether its disks were kept before it got them, by `vm adopt` or `--undo`. */
export const wasAdopted = (record: LifeRecord): boolean => fieldsIn(record).adopted !== undefined
/** Whether a guest is stopped only until its volumes are switched. */
export const isSuspended = (record: LifeRecord): boolean => fieldsIn(record).resumes === true
/** Whether the removal of this version of the resource lets its disks expire. */
export const expiresWith = (record: LifeRecord, version: number): boolean => fieldsIn(record).removed === version
