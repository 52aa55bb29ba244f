/**
 * A leader's progress with one member: what the member has, and how much may be sent to it now. Raft 5.3; the states
 * are those of etcd/raft.
 *
 * Pure.
 */
import { type Index, index, LIMITS, ticks } from '@hivemind/base'
import type { Progress } from '../state.ts'

export const newProgress = (next: Index): Progress => ({
  match: index(0),
  next,
  state: 'probe',
  waiting: false,
  inFlight: [],
  offeredTicks: ticks(0),
  hasReplied: false,
  awaitingReply: true,
  silentTicks: ticks(0),
  stalledTicks: ticks(0),
  leaseGrantedAt: ticks(0),
  commitSent: index(0),
  commitSentAt: ticks(0)
})

/**
 * The member voted for this leader, so its log most likely ends where the leader's does. Stream without a probe, which
 * saves the first writes of a term a round trip. If the logs differ, the member rejects the append and a probe follows.
 */
export const assumeLogMatches = (progress: Progress): void => {
  progress.state = 'replicate'
}

/** Look for the last common entry from `next` on. Appends in flight count as lost. */
export function probe(progress: Progress, next: Index): void {
  progress.state = 'probe'
  progress.next = next
  progress.waiting = false
  progress.inFlight.length = 0
}

/** The logs are equal through `match`: stream from there. */
export function replicate(progress: Progress): void {
  progress.state = 'replicate'
  progress.next = index(progress.match + 1)
  progress.waiting = false
  progress.inFlight.length = 0
}

/** The member was told to fetch entries that are no longer in memory. */
export function awaitSnapshot(progress: Progress): void {
  progress.state = 'snapshot'
  progress.offeredTicks = ticks(0)
  progress.waiting = false
  progress.inFlight.length = 0
}

/** Whether another append may be sent now. */
export const maySend = (progress: Progress): boolean =>
  progress.state === 'probe'
    ? !progress.waiting
    : progress.state === 'replicate' && progress.inFlight.length < LIMITS.appendsInFlightMax

/** An append with entries through `last` was sent. */
export function recordSent(progress: Progress, last: Index): void {
  if (progress.state === 'probe') {
    progress.waiting = true
  } else if (last >= progress.next) {
    progress.next = index(last + 1)
    progress.inFlight.push(last)
  }
}

/** The member has everything through `at`. */
export function recordMatch(progress: Progress, at: Index): void {
  if (at > progress.match) {
    progress.match = at
    progress.stalledTicks = ticks(0)
  }
  if (progress.next <= progress.match) progress.next = index(progress.match + 1)
  let done = 0
  while (done < progress.inFlight.length && (progress.inFlight[done] ?? 0) <= at) done++
  if (done > 0) progress.inFlight.splice(0, done)
}

export function recordReply(progress: Progress): void {
  progress.hasReplied = true
  progress.awaitingReply = false
  progress.silentTicks = ticks(0)
}
