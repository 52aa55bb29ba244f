/**
 * Adaptive timeouts: a slow leader stays leader. After the local health of Lifeguard (Dadgar et al. 2018, IV-A).
 *
 * Pure. On a busy machine ticks and replies arrive late. Each node remembers by how much at the worst, and forgets it
 * within two minutes. Timeouts are then at least three times as long as that delay, up to `slackTicksMax` longer than
 * usual:
 *
 *  - A leader with late ticks announces its next heartbeat for later, and its followers wait longer for it.
 *  - A leader with late ticks or late replies waits longer for a quorum before it steps down.
 *  - A candidate with late ticks waits longer for votes before it asks again.
 *
 * Late ticks of a follower do not matter: they are not counted as silence of its leader in the first place.
 *
 * A node that was stopped is not slow, and must be replaced as fast the next time. On a busy machine many ticks are
 * late, after a stop only one. So a late tick is remembered only as far as another one just before it confirms it. By
 * itself it counts for some seconds, and only if it is at most two election timeouts late.
 */
import { type NodeId, type Ticks, ticks } from '@hivemind/base'
import { configurationOf } from './log.ts'
import { votersOf } from './membership/configuration.ts'
import { hasQuorum } from './membership/quorum.ts'
import type { Configuration, LeaderState, Progress, Raft } from './state.ts'

/** A delay fades by one tick in so many. A power of two, so that counting ticks one by one or at once is the same. */
const FADE_TICKS = 128
/** The same for a delay that nothing has confirmed. */
const RECENT_FADE_TICKS = 32
/** A recent delay confirms one that is up to so many times as long. */
const CONFIRM_FACTOR = 2
/** A timeout is at least so many times as long as the worst delay. */
export const DELAY_FACTOR = 3

const slackMax = ({ times }: Raft): number => times.slackTicksMax ?? 0

/** `count` ticks have passed. */
export function fadeDelays(raft: Raft, count: number): void {
  raft.tickDelay = Math.max(0, raft.tickDelay - count / FADE_TICKS)
  raft.recentDelay = Math.max(0, raft.recentDelay - count / RECENT_FADE_TICKS)
  const { leaderState } = raft
  if (leaderState === null) return
  leaderState.replyDelay = Math.max(0, leaderState.replyDelay - count / FADE_TICKS)
  leaderState.flushTicks = Math.max(0, leaderState.flushTicks - count / FADE_TICKS)
}

/** A tick came after `missed` others that were not delivered. */
export function recordLateTick(raft: Raft, missed: number): void {
  if (missed > slackMax(raft)) return
  raft.tickDelay = Math.max(raft.tickDelay, Math.min(missed, CONFIRM_FACTOR * raft.recentDelay))
  if (missed <= 2 * raft.times.electionTicksMin) raft.recentDelay = Math.max(raft.recentDelay, missed)
}

/** A member replies. Its delay matters only if no quorum has replied more recently: one member may just be back. */
export function recordLateReply(raft: Raft, leaderState: LeaderState, { silentTicks }: Progress): void {
  const { heartbeatInterval, progress, replyDelay } = leaderState
  if (silentTicks - heartbeatInterval <= replyDelay) return
  const delay = quorumSilence(configurationOf(raft.log), id => progress.get(id)?.silentTicks ?? 0) - heartbeatInterval
  if (delay <= slackMax(raft)) leaderState.replyDelay = Math.max(replyDelay, delay)
}

/** Within so many ticks a quorum has replied. */
function quorumSilence(configuration: Configuration, silentTicksOf: (id: NodeId) => number): number {
  const silences = votersOf(configuration)
    .map(silentTicksOf)
    .sort((one, other) => one - other)
  return silences.find(limit => hasQuorum(configuration, id => silentTicksOf(id) <= limit)) ?? 0
}

/** How much longer than usual others should wait for this node. */
export const ownSlack = (raft: Raft): Ticks => slackFor(raft, Math.max(raft.tickDelay, raft.recentDelay))

/** How much longer than usual a leader waits for replies, in `laterTicks` from now. */
export const replySlack = (raft: Raft, { replyDelay }: LeaderState, laterTicks = 0): Ticks =>
  slackFor(
    raft,
    Math.max(
      Math.max(raft.tickDelay, replyDelay) - laterTicks / FADE_TICKS,
      raft.recentDelay - laterTicks / RECENT_FADE_TICKS
    )
  )

const slackFor = (raft: Raft, delay: number): Ticks =>
  ticks(Math.max(0, Math.min(slackMax(raft), Math.floor(DELAY_FACTOR * delay) - raft.times.electionTicksMin)))
