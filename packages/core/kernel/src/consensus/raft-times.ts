/** Timeouts and intervals for Raft. Pure. */
import { TIMES, ticks } from '@hivemind/base'
import type { RaftTimes } from '@hivemind/raft'

const IDLE_HEARTBEATS = {
  idleHeartbeatTicks: TIMES.idleHeartbeatTicks,
  idleAfterTicks: TIMES.idleAfterTicks
} as const

/** 250 entries a second at the default tick. Above that, the next append brings the commit index within 4 ms. */
const SPARSE_ENTRIES_PER_TICK = 5

/** A leader lease lasts half as long as followers refuse other candidates, so one clock may run twice as fast. */
export const raftTimes = (leaseReads: boolean): RaftTimes => ({
  heartbeatTicks: TIMES.heartbeatTicks,
  electionTicksMin: TIMES.electionTicksMin,
  backoff: { firstTicks: TIMES.backoffTicks, ticksMax: TIMES.backoffTicksMax },
  quorumTimeoutTicks: TIMES.quorumTimeoutTicks,
  diskTimeoutTicks: TIMES.diskTimeoutTicks,
  diskTimeoutTicksMax: TIMES.diskTimeoutTicksMax,
  stallTicks: TIMES.behindTicks,
  commitTicks: TIMES.commitTicks,
  sparseEntriesPerTick: SPARSE_ENTRIES_PER_TICK,
  slackTicksMax: TIMES.slackTicksMax,
  // An idle leader gets too few answers for a lease.
  ...(leaseReads ? {} : IDLE_HEARTBEATS),
  leaseTicks: ticks(leaseReads ? Math.floor(TIMES.electionTicksMin / 2) : 0)
})
