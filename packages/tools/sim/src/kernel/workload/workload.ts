/**
 * Settings of a kernel simulation other than faults: limits, leases, clients.
 *
 * Pure. Drawn from the seed.
 */
import { LIMITS, type RandomSource } from '@hivemind/base'
import type { Limits } from '../../limits.ts'
import { between, percent, pick } from '../../random.ts'

export interface Workload {
  readonly limits: Limits
  /** Reads use leader leases; clock drift and pauses stay within what leases allow. */
  readonly leaseReads: boolean
  readonly clients: number
  /** Share of ticks in which a client reads. */
  readonly readPermille: number
  /** Empty the disk of a member once and restart it as if it were new. */
  readonly wipes: boolean
  /** The log rarely begins a new segment, as in a real cluster. */
  readonly largeSegments?: boolean
}

export function drawWorkload(chance: RandomSource): Workload {
  const leaseReads = percent(chance, 33)
  return {
    limits: drawLimits(chance),
    leaseReads,
    clients: between(chance, 1, 4),
    readPermille: leaseReads ? 80 : pick(chance, [8, 8, 60]),
    wipes: percent(chance, 25)
  }
}

/** Frequent snapshots and a short log in memory, so that slow nodes have to fetch history. */
function drawLimits(chance: RandomSource): Limits {
  if (percent(chance, 40)) return {}
  const limits = {
    snapshotPauseTicks: 0,
    snapshotEveryEntries: between(chance, 10, 40),
    logTrailingEntries: between(chance, 0, 10),
    eventWindowEntries: pick(chance, [LIMITS.eventWindowEntries, between(chance, 1, 3)]),
    appendEntriesMax: pick(chance, [LIMITS.appendEntriesMax, between(chance, 1, 5)]),
    sessionAnswersMax: pick(chance, [LIMITS.sessionAnswersMax, between(chance, 3, 8)])
  }
  const few = limits.sessionAnswersMax < LIMITS.sessionAnswersMax
  return { ...limits, answersReach: few ? limits.sessionAnswersMax * 15 : LIMITS.answersReach }
}
