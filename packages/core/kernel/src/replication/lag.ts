/**
 * The lag of a node: how long ago it heard the newest commit index of the leader that it has since applied. Hearing the
 * leader proves nothing about the state, because heartbeats need no disk and do not wait behind a backlog.
 *
 * Pure. Voters hear the commit index in heartbeats. Other members hear their upstream's, and inherit its lag. A sender
 * before release 0.1.8 says neither, so its contact counts as proof.
 */

import type { NodeId } from '@hivemind/base'
import { type Index, index, type Ticks, ticks } from '@hivemind/base'
import { hasStored, leaderOf, type Message as RaftMessage, status as raftStatus } from '@hivemind/raft'
import { isEstablishedLeader } from '../consensus/consensus.ts'
import type { Input } from '../input.ts'
import type { AwaitedCommit, Kernel, Lag } from '../state.ts'

/** A node that has not been current since its start has this lag, plus the time since its start. */
export const UNKNOWN_LAG_TICKS = 2 ** 40

/** The lag is measured in steps of 200 ms, for about a minute. A longer one is overestimated. */
const RESOLUTION_TICKS = 10
const AWAITED_MAX = 300

/**
 * After a pause of a second or more, messages from before it wait in the sockets, and a leader may have been replaced.
 * Within two seconds, those messages are read and that leader has stepped down.
 */
const PAUSE_TICKS_MIN = 50
const AFTER_PAUSE_TICKS = 100

export const startLag = (): Lag => ({
  currentAt: -UNKNOWN_LAG_TICKS,
  awaited: [],
  unwritten: 0,
  missedTicks: 0,
  pause: { ticks: 0, until: 0 }
})

const timeOf = ({ tick, lag }: Kernel): number => tick + lag.missedTicks

export const lagTicks = (kernel: Kernel): Ticks => ticks(timeOf(kernel) - kernel.lag.currentAt)

/** The earliest time at which a message that arrives now may have been sent. */
const sentAt = (kernel: Kernel): number =>
  timeOf(kernel) - (kernel.tick < kernel.lag.pause.until ? kernel.lag.pause.ticks : 0)

/** The state ages while the process is paused, although no ticks arrive. */
export function countMissedTicks({ lag, tick }: Kernel, missed: number): void {
  lag.missedTicks += missed
  if (missed < PAUSE_TICKS_MIN) return
  const longest = tick < lag.pause.until ? Math.max(lag.pause.ticks, missed) : missed
  lag.pause = { ticks: longest, until: tick + AFTER_PAUSE_TICKS }
}

/** Call it after Raft has handled the message, so that it counts only from the present leader. */
export function noteHeartbeat(kernel: Kernel, from: NodeId, heartbeat: RaftMessage & { type: 'heartbeat' }): void {
  const { raft } = kernel
  if (leaderOf(raft) !== from || heartbeat.term !== raft.term) return
  const { leaderCommit, stalled = [] } = heartbeat
  kernel.stalled = stalled
  if (leaderCommit === undefined) return awaitCommit(kernel, { commit: index(0), stored: 0, heardAt: sentAt(kernel) })
  const stored = Math.max(leaderCommit, raftStatus(raft).lastIndex)
  awaitCommit(kernel, { commit: leaderCommit, stored, heardAt: sentAt(kernel) })
}

/** @param status - of an upstream member that knows a leader */
export function inheritLag(kernel: Kernel, status: Input & { type: 'upstream-status' }): void {
  const { lagTicks: inherited, ageTicks, stalled = [] } = status
  const commit: Index = inherited === undefined ? index(0) : status.commit
  kernel.stalled = stalled
  if (inherited !== undefined && inherited >= UNKNOWN_LAG_TICKS) return
  awaitCommit(kernel, { commit, stored: commit, heardAt: sentAt(kernel) - (inherited ?? ageTicks) })
}

function awaitCommit(kernel: Kernel, next: AwaitedCommit): void {
  const { awaited } = kernel.lag
  const last = awaited.at(-1)
  if (hasApplied(kernel, next)) {
    awaited.length = 0
    becomeCurrent(kernel, next.heardAt)
  } else if (last === undefined || next.heardAt - last.heardAt >= RESOLUTION_TICKS) {
    if (awaited.length === AWAITED_MAX) awaited.pop()
    awaited.push(next)
  }
}

/** Call it after each step. */
export function updateLag(kernel: Kernel): void {
  if (isEstablishedLeader(kernel)) becomeCurrent(kernel, sentAt(kernel))
  const { awaited } = kernel.lag
  for (let first = awaited[0]; first !== undefined && hasApplied(kernel, first); first = awaited[0]) {
    awaited.shift()
    becomeCurrent(kernel, first.heardAt)
  }
}

const hasApplied = ({ control, mode, raft, lag }: Kernel, { commit, stored }: AwaitedCommit): boolean =>
  control.appliedIndex >= commit && (mode === 'follow' || (lag.unwritten === 0 && hasStored(raft, stored)))

function becomeCurrent({ lag }: Kernel, at: number): void {
  lag.currentAt = Math.max(lag.currentAt, at)
}
