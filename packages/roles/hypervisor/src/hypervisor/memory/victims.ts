/**
 * Chooses who is killed when the shared memory runs out. Pure.
 *
 * Left alone, the kernel chooses the largest process, which is usually a database. What a command has just started goes
 * first here, so that no command harms a bystander, and after that the replica that is leaking.
 */
import { FIRST_VICTIM, lesserKillScore } from '../os/cgroups.ts'
import type { Consumer } from './growth.ts'

/** A suspect has grown by at least this much in the last minute, and in the last hour. */
const GROWTH_MIB = { minute: 4, hour: 64 } as const
/** The death of a smaller run would end no shortage. */
const TRANSIENT_LEAST_MIB = 16

function largest(
  consumers: readonly Consumer[],
  mibOf: (one: Consumer) => number,
  leastMiB: number
): Consumer | undefined {
  return consumers.filter(one => mibOf(one) >= leastMiB).sort((one, other) => mibOf(other) - mibOf(one))[0]
}

const isGrowing = ({ recentMiB }: Consumer): boolean => recentMiB >= GROWTH_MIB.minute

/** How far a new replica is beyond the use with which it got its node. */
const excessMiB = ({ usedMiB, admittedMiB = Infinity }: Consumer): number => usedMiB - admittedMiB

/** The replica that has grown most in the last hour, whether or not it still grows. */
export const mostGrownAmong = (consumers: readonly Consumer[]): Consumer | undefined =>
  largest(consumers, ({ grownMiB }) => grownMiB, GROWTH_MIB.hour)

export const suspectAmong = (consumers: readonly Consumer[]): Consumer | undefined =>
  mostGrownAmong(consumers.filter(isGrowing))

/** Whom the node kills if the group stalls. Undefined leaves the choice to the kernel. */
export const victimAmong = (consumers: readonly Consumer[]): Consumer | undefined =>
  largest(consumers, ({ isTransient, usedMiB }) => (isTransient ? usedMiB : 0), TRANSIENT_LEAST_MIB) ??
  largest(consumers.filter(isGrowing), excessMiB, GROWTH_MIB.minute) ??
  suspectAmong(consumers)

/**
 * By ID, the scores of those whom the kernel should prefer if the memory runs out before a stall has lasted. It kills
 * the largest of those with equal scores, so only the first rank that has a member gets the full score.
 *
 * @param consumers - also the replicas whose programs are about to start, which may take all memory in an instant
 */
export function killScoresOf(consumers: readonly Consumer[], isNearlyFull: boolean): ReadonlyMap<string, number> {
  const victim = isNearlyFull ? victimAmong(consumers) : undefined
  const ranks: ReadonlyArray<(one: Consumer) => boolean> = [
    one => one.isTransient || (!one.isSettled && excessMiB(one) >= 0),
    one => one === victim,
    one => one.admittedMiB !== undefined && (!one.isSettled || isGrowing(one))
  ]
  const first = ranks.map(isMember => consumers.filter(isMember)).find(members => members.length > 0) ?? []
  // The death of a small run may free too little, and the kernel then kills again at once. With the share of all other
  // replicas as its score, each process of a culprit counts as larger than theirs, and as smaller than the first rank.
  const next = consumers.filter(one => one === victim || (isGrowing(one) && excessMiB(one) >= GROWTH_MIB.minute))
  const totalMiB = consumers.reduce((sum, { usedMiB }) => sum + usedMiB, 0)
  return new Map([
    ...next.map(({ id, usedMiB }) => [id, lesserKillScore(1 - usedMiB / totalMiB)] as const),
    ...first.map(({ id }) => [id, FIRST_VICTIM] as const)
  ])
}
