/**
 * Replacements: how a restore gives a volume or a guest other disks, without touching the old ones. Pure.
 *
 * A replacement is a new `vm` resource under a temporary name, which a node fills while the old one still works. Those
 * of one restore form a set. When all are complete, `placement` removes the old resources and gives their names to the
 * new ones. The old node, alive or returning, keeps its disks, because the log no longer describes them.
 *
 * The log changes one resource at a time. So only the head of a set has its phase, and the head is created first and
 * renamed last: one write decides whether a whole set takes effect or none of it does.
 */

import {
  type Discards,
  type Membership,
  membershipIn,
  type PromotionMode,
  type Replaced,
  replacedField
} from '../life-cycle/record.ts'
import { advanceSet, enterSet, firstInstallation, type SetHead } from '../life-cycle/transitions.ts'
import type { Salvaged } from '../storage/salvage.ts'
import type { ProblemCode } from './problem-code.ts'
import { GUEST_KINDS } from './replica.ts'

type Definition = Readonly<Record<string, unknown>>

/** A resource, as roles see it. */
export interface GuestRow {
  readonly id: string
  readonly kind: string
  readonly name: string
  readonly parent: string
  readonly tags: Readonly<Record<string, string>>
  readonly definition: Definition
  readonly changedIndex?: number | undefined
}

/** The stamp in `replaced` of a volume whose predecessors all had the same data. */
export const NO_RESTORE = { set: '', at: 0 } as const

export const replacedIn = (row: GuestRow | undefined): Replaced | undefined =>
  replacedField.optional().safeParse(row?.definition['replaced']).data

export interface Replacement<Row extends GuestRow = GuestRow> {
  readonly row: Row
  readonly membership: Membership
}

export interface ReplacementSet<Row extends GuestRow = GuestRow> {
  readonly id: string
  readonly at: number
  /** A set without a head counts as cancelled. */
  readonly phase: SetHead['phase']
  readonly promotion: PromotionMode | undefined
  readonly isTentative: boolean
  readonly head: Replacement<Row> | undefined
  /** The replacements that do not have their final names yet; the head comes last. */
  readonly members: ReadonlyArray<Replacement<Row>>
  /** The names that they take. */
  readonly names: ReadonlySet<string>
}

/** @returns the oldest first */
export function replacementSets<Row extends GuestRow>(rows: readonly Row[]): ReadonlyArray<ReplacementSet<Row>> {
  const all = rows
    .filter(({ kind }) => kind === GUEST_KINDS.guest)
    .flatMap(row => {
      const membership = membershipIn(row)
      return membership === undefined ? [] : [{ row, membership }]
    })
  return [...Map.groupBy(all, ({ membership }) => membership.set)]
    .map(([id, found]): ReplacementSet<Row> => {
      const head = found.find(({ membership }) => membership.head !== undefined)
      const { phase = 'cancelled', promotion, tentativeUntil } = head?.membership.head ?? {}
      return {
        id,
        head,
        at: head?.membership.at ?? 0,
        phase,
        promotion,
        isTentative: tentativeUntil !== undefined,
        members: found.toSorted((one, other) => Number(one === head) - Number(other === head)),
        names: new Set(found.map(({ membership }) => membership.name))
      }
    })
    .sort((one, other) => one.at - other.at || (one.id < other.id ? -1 : 1))
}

/**
 * The definition that cancels a set when it is written to the set's head.
 *
 * @throws if the switch has begun
 */
export function cancelledReplacement(row: GuestRow): Definition {
  const membership = membershipIn(row)
  if (membership?.head === undefined || membership.head.phase === 'switching')
    throw new Error('the restore is already taking effect; when it finishes, revert it with --undo')
  return { ...row.definition, ...advanceSet(membership, { phase: 'cancelled' }) }
}

/** A resource as it is to be after a restore. Without a parent, `placement` chooses its node. */
export interface ReplacementDraft extends Pick<GuestRow, 'name' | 'tags' | 'definition'> {
  /** Set only to go back to kept disks, which their node knows by this ID. */
  readonly id?: string
  readonly parent?: string
  /** Set only by the refresh of a copy: the kept disks that go when it has succeeded. */
  readonly discards?: Discards
}

/** The time for a new set. It is later than that of all other sets, even if the clocks of the nodes disagree. */
export function nextSetTime(now: number, present: readonly GuestRow[]): number {
  const earlier = [...replacementSets(present), ...present.flatMap(row => replacedIn(row) ?? [])]
  return Math.max(now, ...earlier.map(one => one.at + 1))
}

/** The fields that a replacement gets only together with its final name. */
const DEFERRED = ['networks', 'aliases', 'services', 'ports', 'volumes', 'wanted']

/**
 * The resources to create for a set, in this order.
 *
 * @param present - all resources
 */
export function replacementRows(
  drafts: readonly ReplacementDraft[],
  set: string,
  now: number,
  present: readonly GuestRow[]
): ReadonlyArray<GuestRow & { readonly keys: string[] }> {
  const at = nextSetTime(now, present)
  return drafts.map(({ id, name, tags, definition, parent = '', discards }, index) => {
    const entries = Object.entries(definition).filter(([, value]) => value !== undefined)
    const { first = [], later = [] } = Object.groupBy(entries, ([field]) =>
      DEFERRED.includes(field) ? 'later' : 'first'
    )
    const membership: Membership = {
      set,
      at,
      name,
      fields: Object.fromEntries(later),
      ...(discards && { discards }),
      ...(index === 0 && { head: { count: drafts.length, phase: 'filling' } })
    }
    return {
      id: id ?? `R${set}${index.toString(16).padStart(4, '0')}`,
      kind: GUEST_KINDS.guest,
      parent,
      tags,
      keys: [],
      name: `${name.slice(0, 110)}.new-${set.slice(0, 6)}`,
      definition: { ...firstInstallation(parent), ...Object.fromEntries(first), ...enterSet(membership) }
    }
  })
}

/** How far the last restore of some volumes or guests is. */
export interface RestoreStatus {
  readonly id: string
  readonly phase: 'filling' | 'switching' | 'done'
  /** How far a node is with its download; empty if none says. */
  readonly progress: string
  /** What `placement` waits for, or why a node fails; empty for nothing. */
  readonly obstacle: string
  /** The kind of the obstacle, if there is one. */
  readonly obstacleCode?: ProblemCode
  /** When a restore with `--salvage` is done: what its volumes lack. */
  readonly salvaged?: readonly Salvaged[]
  /** When a refresh is done: the IDs of the kept disks that it has yet to delete. */
  readonly discarding?: readonly string[]
}

/** Damage does not go away, so it is useless to wait for such a restore. */
export const hasDamagedBackup = ({ obstacleCode }: RestoreStatus): boolean => obstacleCode === 'damaged-backup'

/**
 * Detects an obstacle that will not go away by itself. A node keeps retrying, so its failure comes and goes, and the
 * time is counted from when a text was first seen.
 *
 * @returns a function that tells whether an obstacle is older than the limit
 */
export function stallWatch(limitMs = 60_000): (obstacle: string, nowMs: number) => boolean {
  const firstSeenMs = new Map<string, number>()
  return (obstacle, nowMs) => {
    const sinceMs = firstSeenMs.get(obstacle) ?? nowMs
    firstSeenMs.set(obstacle, sinceMs)
    return obstacle !== '' && nowMs - sinceMs > limitMs
  }
}

interface NodeReport {
  readonly problem: string
  readonly problemCode?: ProblemCode | undefined
}

/** @param reportOf - what the node of a resource reports about it */
export function restoreStatus<Row extends GuestRow>(
  rows: readonly Row[],
  reportOf: (row: Row) => NodeReport | undefined
): RestoreStatus | undefined {
  const set = replacementSets(rows).findLast(({ phase }) => phase !== 'cancelled')
  if (set === undefined) {
    const [last] = rows
      .flatMap(row => replacedIn(row) ?? [])
      .filter(one => one.set !== NO_RESTORE.set)
      .sort((one, other) => other.at - one.at)
    return last && { id: last.set, phase: 'done', progress: '', obstacle: '' }
  }
  const reports = set.members.flatMap(({ row, membership }) => {
    const { problem = '', problemCode = 'other' } = reportOf(row) ?? {}
    return problem === '' ? [] : { text: `${membership.name}: ${problem}`, code: problemCode }
  })
  const awaited = String(set.head?.row.definition['problem'] || '')
  const obstacle =
    awaited === '' ? reports.find(({ code }) => code !== 'restoring') : { text: awaited, code: 'other' as const }
  return {
    id: set.id,
    phase: set.phase === 'filling' ? 'filling' : 'switching',
    progress: reports.find(({ code }) => code === 'restoring')?.text ?? '',
    obstacle: obstacle?.text ?? '',
    ...(obstacle && { obstacleCode: obstacle.code })
  }
}

/** A line of progress for a restore that is underway. */
export const restoreText = ({ phase, progress, obstacle }: RestoreStatus): string =>
  obstacle || progress || (phase === 'filling' ? 'preparing the data' : 'switching to it')
