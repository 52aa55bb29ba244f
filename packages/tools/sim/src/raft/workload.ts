/**
 * Settings of a Raft simulation other than faults: timeouts, clock drift, clients, small limits.
 *
 * Pure. Drawn from the seed.
 */
import { draw, LIMITS, type RandomSource, ticks } from '@hivemind/base'
import type { RaftTimes } from '@hivemind/raft'
import type { Limits } from '../limits.ts'
import { between, percent, pick } from '../random.ts'

export interface Workload {
  readonly voters: number
  readonly clients: number
  readonly times: RaftTimes
  /** Largest clock drift. No clock runs twice as fast as another, as leases require. */
  readonly driftPercent: number
  readonly pausePermille: number
  readonly pauseTicksMax: number
  /** Share of ticks in which a client reads. */
  readonly readPermille: number
  /** How often the operator repeats a request at once, after a refusal or when a new leader is elected. */
  readonly eagerPercent: number
  readonly limits: Limits
  /** What a healthy cluster must do at the end: make progress under a partial partition, or serve an operator. */
  readonly healthyPhase: 'none' | 'cuts' | 'peace'
}

/** The settings of tests that look at one fault only. */
export const PLAIN_WORKLOAD: Workload = {
  voters: 3,
  clients: 2,
  driftPercent: 0,
  pausePermille: 0,
  pauseTicksMax: 1,
  readPermille: 15,
  eagerPercent: 0,
  limits: {},
  healthyPhase: 'none',
  times: { heartbeatTicks: ticks(2), electionTicksMin: ticks(11), quorumTimeoutTicks: ticks(22), leaseTicks: ticks(0) }
}

/** @param lies - disks may lose acknowledged data: then there are at least three voters, so that one is outvoted */
export function drawWorkload(chance: RandomSource, lies: boolean): Workload {
  const maybe = (most: number): number => (draw(chance, 2) === 0 ? 0 : between(chance, 1, most))
  const leases = percent(chance, 40)
  return {
    voters: pick(chance, lies ? [3, 3, 5] : [1, 2, 3, 3, 3, 4, 5]),
    clients: between(chance, 1, 4),
    times: drawTimes(chance, leases),
    driftPercent: percent(chance, 40) ? 33 : 0,
    pausePermille: maybe(4),
    pauseTicksMax: between(chance, 5, 60),
    readPermille: leases ? 300 : pick(chance, [15, 15, 100]),
    eagerPercent: draw(chance, 3) * 30,
    limits: drawLimits(chance),
    healthyPhase: pick(chance, ['none', 'cuts', 'peace'])
  }
}

function drawTimes(chance: RandomSource, leases: boolean): RaftTimes {
  const [heartbeat, election, doubt, disk] = pick(chance, [
    [2, 11, 22, 75],
    [2, 11, 22, 22],
    [2, 11, 44, 44],
    [3, 24, 48, 100]
  ] as const)
  return {
    heartbeatTicks: ticks(heartbeat),
    electionTicksMin: ticks(election),
    quorumTimeoutTicks: ticks(doubt),
    diskTimeoutTicks: ticks(disk),
    idleHeartbeatTicks: ticks(heartbeat + 3),
    idleAfterTicks: ticks(25),
    leaseTicks: ticks(leases ? Math.floor(election / 2) : 0),
    commitTicks: ticks(leases ? 1 : 0)
  }
}

/** Small appends, few of them in flight. */
const drawLimits = (chance: RandomSource): Limits =>
  percent(chance, 50)
    ? {}
    : {
        appendEntriesMax: between(chance, 1, 4),
        appendsInFlightMax: between(chance, 1, 4),
        proposalsPendingMax: pick(chance, [LIMITS.proposalsPendingMax, 40])
      }
