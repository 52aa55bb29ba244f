/**
 * Chooses who is killed when the shared memory runs out. Pure.
 *
 * Left alone, the kernel chooses the largest process, which is usually a database. What a command has just started goes
 * first here, so that no command harms a bystander, and after that the replica that is leaking.
 */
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

/** The IDs of those whom the kernel should prefer, if the memory runs out before a stall has lasted. */
export function firstVictimsAmong(consumers: readonly Consumer[], isNearlyFull: boolean): ReadonlySet<string> {
  const victim = isNearlyFull ? victimAmong(consumers) : undefined
  const isStarting = (one: Consumer): boolean => one.admittedMiB !== undefined && (!one.isSettled || isGrowing(one))
  const isFirst = (one: Consumer): boolean =>
    one.isTransient || (victim === undefined ? isStarting(one) : one === victim)
  return new Set(consumers.filter(isFirst).map(({ id }) => id))
}
