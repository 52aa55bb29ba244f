/**
 * The status that is reported about a member, and which of two reports wins: the later incarnation, then the worse
 * status.
 *
 * Pure. Source: SWIM 4.2. Divergence: the order is total, which makes `mergeStatus` the join of a semilattice: members
 * that received the same reports agree, whatever the order and however often.
 */

/**
 * From the best to the worst. `stopped` comes from the member itself, so it outranks what others suspect. `left` is
 * final: the identity does not come back, whatever its incarnation.
 */
export const STATUSES = ['alive', 'suspect', 'dead', 'stopped', 'left'] as const
export type Status = (typeof STATUSES)[number]

export interface ReportedStatus {
  readonly status: Status
  readonly incarnation: number
}

/** @returns a positive number when `one` overrides `other`, 0 when they are the same */
export function compareStatus(one: ReportedStatus, other: ReportedStatus): number {
  const gone = Number(one.status === 'left') - Number(other.status === 'left')
  if (gone !== 0) return gone
  return one.incarnation - other.incarnation || STATUSES.indexOf(one.status) - STATUSES.indexOf(other.status)
}

/** The report that wins; the first one when they are equal, so that `===` tells that nothing changed. */
export const mergeStatus = (one: ReportedStatus, other: ReportedStatus): ReportedStatus =>
  compareStatus(other, one) > 0 ? other : one
