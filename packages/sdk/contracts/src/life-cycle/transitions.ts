/**
 * The transitions between the states of `state.ts`. Each returns the fields to write, of which an undefined one is
 * removed. The caller decides when one is due, and writes the node of the resource along with it. Pure.
 */
import type { Follows } from '../storage/standby.ts'
import { fieldsIn, type LifeRecord, type Membership, type StateFields } from './record.ts'
import type { DiskLabel } from './reports.ts'
import type { Moving } from './state.ts'

type Definition = Readonly<Record<string, unknown>>
export type SetHead = NonNullable<Membership['head']>

declare const hidden: unique symbol
/** Its type hides the fields, so no other file can read or make up a change of state. */
export type StateChange = { readonly [hidden]?: true }

const write = (fields: Partial<StateFields>): StateChange => fields as StateChange

/** A new resource begins as `filling` on a node, and as `unplaced` without one. */
export const firstInstallation = (node?: string, stamp?: string): StateChange =>
  write({
    installed: true,
    install: 1,
    ...(node !== undefined && { placed: Number(node !== '') }),
    ...(stamp && { stamp })
  })

/** Any disk → `filling` with a node, and `unplaced` without one. This gives up the present data. */
export function nextInstallation(record: LifeRecord, stamp: string): StateChange {
  const { install: last, placed } = fieldsIn(record)
  const install = last + 1
  return write({ installed: true, install, placed: record.parent === '' ? placed : install, stamp })
}

/** `unplaced` → `filling`. */
export const assignNode = (record: LifeRecord): StateChange => write({ placed: fieldsIn(record).install })
/** `filling` → `unplaced`, to start over on another node. */
export const unassignNode = (): StateChange => write({ placed: 0 })
/** `filling` → `ready`. */
export const completeDisks = (record: LifeRecord): StateChange => write({ made: fieldsIn(record).install })
/** Any disk → `wiping` with a node, and `empty` without one. */
export const wipeDisks = (): StateChange => write({ installed: false })

/** `filling` or `ready` → `moving`. */
export const beginMove = (record: LifeRecord, to: string): StateChange =>
  write({ moveTo: to, move: fieldsIn(record).move + 1 })
/** The same for a member of a group that follows its leader. */
export const beginFollowing = (record: LifeRecord, to: string): StateChange =>
  write({ ...beginMove(record, to), followed: fieldsIn(record).move + 1 })
/** A move of its own becomes a part of that of its group. */
export const joinMove = ({ number }: Moving): StateChange => write({ followed: number })
/** `moving` → `ready` on the next node, whose copy is the only valid one from now on. */
export const completeMove = (record: LifeRecord): StateChange =>
  write({ moveTo: '', moved: fieldsIn(record).move, ...completeDisks(record) })
/** `moving` → the state of its disk. */
export const dropMove = (): StateChange => write({ moveTo: '' })

export const beginsMove = (change: StateChange): boolean => Boolean((change as Partial<StateFields>).moveTo)
/** Whether a change does nothing but begin or drop a move. */
export const onlyMoves = (change: StateChange): boolean =>
  Object.keys(change).every(field => field === 'moveTo' || field === 'move')

/** A new resource → `standby`; or a standby gets another group, generation or handover. */
export const linkStandby = (link: Follows): StateChange => write({ follows: link })
/** A new resource → `replacement`, and `standby` → `promoting`. */
export const enterSet = (membership: Membership): StateChange => write({ replaces: membership })
/** `promoting` → `standby`. */
export const leaveSet = (): StateChange => write({ replaces: undefined })
/** `replacement` or `promoting` → the state of its disk. */
export const takeOver = (): StateChange => write({ replaces: undefined, follows: undefined })

/** Change the phase of a set, which its head records. It stays tentative only if the change says so. */
export function advanceSet(membership: Membership, change: Partial<SetHead>): StateChange {
  if (membership.head === undefined) throw new Error(`${membership.name} is not the head of its set`)
  const { tentativeUntil: _until, ...head } = membership.head
  return write({ replaces: { ...membership, head: { ...head, ...change } } })
}

/** A guest is to start again after the switch of its volumes. */
export const suspendGuest = (): StateChange => write({ resumes: true })
export const endSuspension = (): StateChange => write({ resumes: undefined })
/** A user wants it to stay stopped after the switch. */
export const revokeSuspension = (): StateChange => write({ resumes: false })

/** Let the disks expire if the resource is removed right after this write. @param version - the one before it */
export const allowExpiry = (version: number): StateChange => write({ removed: version + 1 })

/** Kept disks of a guest that runs without a resource → `filling`, which the next report of its node ends. */
export const adoptRunning = ({ install, origin }: DiskLabel): StateChange =>
  write({ install, installed: true, placed: install, move: origin, moved: origin })

/** Kept disks → `ready`. @param earlier - records of them, whose move numbers must not be used again */
export const adoptDisks = (label: DiskLabel, earlier: readonly LifeRecord[], adoption: string): StateChange =>
  write({
    ...adoptRunning(label),
    made: label.install,
    moveTo: '',
    adopted: adoption,
    removed: 0,
    move: Math.max(label.origin, ...earlier.map(record => fieldsIn(record).move))
  })

/** The fields by which a node recognises its disks. They are saved so that `--undo` can return to them. */
export function saveDisks(record: LifeRecord): StateChange {
  const { install, move, moved, stamp } = fieldsIn(record)
  return write({ install, move, moved, ...(stamp !== undefined && { stamp }) })
}

/** Kept disks → the `ready` disk of a replacement. @param saved - contains the result of `saveDisks` */
export function returnToDisks(saved: Definition, set: string): StateChange {
  const { install } = saved as StateFields
  return write({ ...saved, placed: install, made: install, adopted: `undo/${set}` })
}

/** Drop the fields of restores and standbys. A node could forge them to replace, stop or read another guest. */
export function withoutRelations(saved: Definition): Definition {
  const { replaces, replaced: _replaced, resumes: _resumes, follows: _follows, ...definition } = saved
  const { secret: _secret, ...withoutSecret } = definition
  return replaces === undefined ? definition : withoutSecret
}
