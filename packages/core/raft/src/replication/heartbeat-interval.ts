/**
 * The heartbeat interval of a leader: `heartbeatTicks` while it has work, `idleHeartbeatTicks` while it is idle.
 *
 * Pure. An idle voter's CPU time is mostly wake-ups, and most of those are heartbeats. An idle leader sends fewer, and
 * each says when the next one comes. Followers extend their election timeout by the difference, so they tolerate as
 * long a stall of their leader as ever. The cost: a leader that falls silent while idle is missed that much later. Any
 * proposal, read or transfer ends the idle state in the same step. One wake-up takes 0.4 to 0.7 ms of CPU time.
 */
import { ticks } from '@hivemind/base'
import { ownSlack } from '../adaptive-timeout.ts'
import { configurationOf, lastIndexOf } from '../log.ts'
import { extendElectionTimeout } from '../role.ts'
import type { LeaderState, Progress, Raft } from '../state.ts'

/** The leader has work: the next heartbeat follows soon. */
export function endIdle({ times }: Raft, leaderState: LeaderState): void {
  leaderState.activeAt = leaderState.ticks
  leaderState.heartbeatInterval = times.heartbeatTicks
}

export const isIdleLeader = ({ leaderState, times }: Raft): boolean =>
  leaderState !== null && leaderState.heartbeatInterval > times.heartbeatTicks

/** Whether anything waits for the next heartbeat or for replies. The passing of time alone never causes this. */
export function hasPendingWork(raft: Raft, { reads, transfer, progress }: LeaderState): boolean {
  if (raft.commit < lastIndexOf(raft.log) || transfer !== null) return true
  if (reads.round !== null || reads.waiting.length > 0) return true
  if (configurationOf(raft.log).outgoing !== undefined) return true
  for (const one of progress.values()) if (isCatchingUp(raft, one)) return true
  return false
}

/** A silent member does not count: it may be gone for good. */
const isCatchingUp = ({ log, times }: Raft, { state, match, silentTicks }: Progress): boolean =>
  (state !== 'replicate' || match < lastIndexOf(log)) && silentTicks < times.electionTicksMin

/** An idle leader sends its heartbeats in ticks in which its node is `awake` for other work. */
export const isHeartbeatDue = (raft: Raft, leaderState: LeaderState, awake: boolean): boolean =>
  leaderState.heartbeatElapsed >= leaderState.heartbeatInterval || (awake && isIdleLeader(raft))

/** A heartbeat is about to be sent: choose when the next one follows. */
export function startHeartbeatInterval({ times }: Raft, leaderState: LeaderState): void {
  const { heartbeatTicks, idleHeartbeatTicks = heartbeatTicks, idleAfterTicks = 0 } = times
  const idle = leaderState.ticks - leaderState.activeAt >= idleAfterTicks
  leaderState.heartbeatInterval = idle ? idleHeartbeatTicks : heartbeatTicks
  leaderState.heartbeatElapsed = ticks(0)
}

/**
 * Whether a member's silence counts against it: while a reply is awaited. A leader with work sends heartbeats so often
 * that it always awaits one.
 */
export const isReplyExpected = (raft: Raft, { awaitingReply }: Progress): boolean =>
  awaitingReply || !isIdleLeader(raft)

export function countSilence(raft: Raft, { progress }: LeaderState, count: number): void {
  for (const one of progress.values()) if (isReplyExpected(raft, one)) one.silentTicks = ticks(one.silentTicks + count)
}

/** What a heartbeat says about the next one. A slow leader announces it for later; see adaptive-timeout.ts. */
export const nextHeartbeatTicks = (raft: Raft, { heartbeatInterval }: LeaderState): number =>
  heartbeatInterval + ownSlack(raft)

/** A follower learns when its leader's next heartbeat comes. What it adds is limited, whatever the leader says. */
export function awaitNextHeartbeat(raft: Raft, next: number): void {
  const { heartbeatTicks, electionTicksMin, slackTicksMax = 0 } = raft.times
  extendElectionTimeout(raft, Math.min(Math.max(0, next - heartbeatTicks), electionTicksMin + slackTicksMax))
}
