/**
 * Tells when the control group of the replicas that share memory is nearly full, and when it stalls. Pure.
 *
 * The kernel evicts the code of all programs before it kills one, so a stall can last for minutes.
 */
import { NEARLY_FULL_SHARE } from '@hivemind/contracts'
import type { Paging } from '../os/cgroups.ts'

/** Shares of the cap. `placement` fills a node to at most four fifths by the measured count. */
const SHARES = { relieved: 0.8, nearlyFull: NEARLY_FULL_SHARE, stalling: 0.9 } as const
/** A program that reads large files again also causes refaults, but no major faults. */
const STALL = { refaultsPerSecond: 500, majorFaultsPerSecond: 10, ms: 5_000 } as const

export interface Sample extends Paging {
  readonly atMs: number
  /** The unreclaimable memory, as a share of the cap. */
  readonly share: number
}

export interface Pressure extends Sample {
  readonly isNearlyFull: boolean
  /** How long the group has been thrashing without a break. */
  readonly thrashingMs: number
}

/** Pure. */
export function nextPressure(last: Pressure | undefined, sample: Sample): Pressure {
  const isNearlyFull = sample.share > (last?.isNearlyFull ? SHARES.relieved : SHARES.nearlyFull)
  if (last === undefined) return { ...sample, isNearlyFull, thrashingMs: 0 }
  const elapsedMs = sample.atMs - last.atMs
  const rateOf = (counter: keyof Paging): number => (1_000 * (sample[counter] - last[counter])) / elapsedMs
  const isThrashing =
    Math.min(last.share, sample.share) > SHARES.stalling &&
    rateOf('refaults') >= STALL.refaultsPerSecond &&
    rateOf('majorFaults') >= STALL.majorFaultsPerSecond
  return { ...sample, isNearlyFull, thrashingMs: isThrashing ? last.thrashingMs + elapsedMs : 0 }
}

export const isStalled = ({ thrashingMs }: Pressure): boolean => thrashingMs >= STALL.ms
