/**
 * Log follower: members outside the Raft configuration pull committed entries from an upstream member all the time; a
 * voter that is too far behind fetches a snapshot once.
 *
 * Pure. An upstream member sends committed entries only, so they are applied at once. The runtime has checked their
 * hash chain and, if they came through a relay, a voter's signature (log-relay.ts). Raft 7 (snapshots).
 */
import { type ErrorDetails, type Index, type NodeId, type Term, TIMES, ticks, index as toIndex } from '@hivemind/base'
import { type ControlSnapshot, importState } from '@hivemind/control'
import { type Entry, status as raftStatus, termAt } from '@hivemind/raft'
import { recordUnknownGrants } from '../assignments/ended-grants.ts'
import { endDoubts, isDegraded } from '../consensus/known-leader.ts'
import { advanceRaft, restartRaft, rewriteTail } from '../consensus/raft-log.ts'
import { type Effects, note } from '../effect.ts'
import type { Input, Received } from '../input.ts'
import { checkAppliedState } from '../join/state-hash-check.ts'
import { fenceIfRemoved, fenceIfSuperseded } from '../membership/eviction.ts'
import { updatePeers } from '../membership/peers.ts'
import { forwardPending } from '../requests/request-forwarding.ts'
import type { ActivePull, Kernel } from '../state.ts'
import { isOutdatedPull, leaveRelay, signersFor } from '../upstream/log-relay.ts'
import {
  BACKOFF_TICKS,
  backOff,
  chooseUpstream,
  hasBetterUpstream,
  hasOtherUpstream,
  isNearlyCaughtUp,
  isOtherUpstream,
  isStillSilent,
  silenceTimeout
} from '../upstream/upstream-selection.ts'
import { applyEntries } from './applied-entries.ts'
import { checkRejectedHistory } from './divergence.ts'
import { inheritLag } from './lag.ts'

const RETRY_TICKS = 5
/** More entries than this are written at once, fewer may wait for later ones. An idle cluster writes fewer. */
const FEW_ENTRIES = 16

export function followTick(kernel: Kernel, effects: Effects): void {
  if (kernel.mode !== 'follow') return
  if (kernel.pull !== null) {
    leaveSilentUpstream(kernel, effects)
    return hasBetterUpstream(kernel) ? stopPull(kernel, effects) : undefined
  }
  if (kernel.tick < kernel.nextPullAt) return
  if (kernel.phase === 'joining' ? kernel.joining?.digest == null : !kernel.welcomed) return
  const from = chooseUpstream(kernel)
  if (from !== null) startPull(kernel, from, 'follow', toIndex(0), effects)
}

export function startPull(
  kernel: Kernel,
  from: NodeId,
  purpose: ActivePull['purpose'],
  through: Index,
  effects: Effects
): void {
  const id = kernel.nextPullId++
  const signers = signersFor(kernel, from)
  kernel.pull = { id, from, purpose, through, signers, heardAt: kernel.tick, answered: false }
  effects.push({
    type: 'pull',
    lane: 'log',
    pull: id,
    from,
    after: kernel.control.appliedIndex,
    wantState: true,
    through,
    little: purpose === 'follow' && isNearlyCaughtUp(kernel),
    signers
  })
}

export function stopPull(kernel: Kernel, effects: Effects): void {
  if (kernel.pull === null) return
  effects.push({ type: 'stop-pull', lane: 'early', pull: kernel.pull.id })
  kernel.pull = null
}

/** Back off from the upstream member and use another one. */
function abandonPull(kernel: Kernel, effects: Effects): void {
  const { pull } = kernel
  if (pull === null) return
  backOff(kernel, pull.from)
  if (pull.signers !== null) leaveRelay(kernel, pull.from, null, effects)
  stopPull(kernel, effects)
  completeFetch(kernel, pull, effects)
}

/** Fetch the log and, if that is shorter, a snapshot through an index. */
export function fetchSnapshot(kernel: Kernel, from: NodeId, through: Index, effects: Effects): void {
  if (kernel.pull !== null) return
  effects.push(
    note('info', 'too far behind; fetching the log or a snapshot', {
      from,
      after: kernel.control.appliedIndex,
      through
    })
  )
  startPull(kernel, from, 'snapshot', through, effects)
}

/** Raft must not append to the log during a fetch. */
export const isFetching = (kernel: Kernel): boolean => kernel.pull?.purpose === 'snapshot'

export function handlePulledEntries(kernel: Kernel, id: number, entries: readonly Entry[], effects: Effects): void {
  if (kernel.pull?.id !== id) return
  notePullProgress(kernel, id)
  if (kernel.mode === 'raft' && raftStatus(kernel.raft).role === 'leader') return abandonPull(kernel, effects)
  const { from } = kernel.pull
  const next = kernel.control.appliedIndex + 1
  const newEntries = entries.filter(entry => entry.index >= next)
  if (newEntries.length === 0) return
  if (newEntries[0]?.index !== next) return abandonPull(kernel, effects)
  kernel.rejectedBy.clear()
  persistMissing(kernel, newEntries, effects)
  applyEntries(kernel, newEntries, effects)
  if (kernel.mode !== 'raft') return stopOutdatedPull(kernel, effects)
  // Raft's log must always equal the log on disk. The leader is only told at the end of the fetch.
  const raftEffects: Effects = []
  advanceRaft(kernel, from, raftEffects)
  effects.push(...raftEffects.filter(({ type }) => type !== 'send'))
}

/** What was just applied may have taken the vote from the source. */
function stopOutdatedPull(kernel: Kernel, effects: Effects): void {
  if (kernel.pull !== null && isOutdatedPull(kernel, kernel.pull)) stopPull(kernel, effects)
}

/**
 * Write the entries that the log does not have yet. They replace everything else on disk from there on: entries of
 * other terms, and the log before a snapshot that never arrived because its source fell silent.
 */
function persistMissing(kernel: Kernel, entries: readonly Entry[], effects: Effects): void {
  const from = entries.findIndex(entry => termAt(kernel.raft, entry.index) !== entry.term)
  const missing = from === -1 ? [] : entries.slice(from)
  const first = missing[0]
  const last = missing.at(-1)
  if (first === undefined || last === undefined) return
  if (kernel.mode === 'raft') kernel.lag.unwritten = last.index
  // Everything is committed, so a restart may apply it at once and knows its epoch.
  effects.push({
    type: 'persist',
    lane: 'log',
    hard: null,
    truncateFrom: first.index,
    entries: missing,
    commit: last.index,
    // The sync can wait: a quorum has these entries, and the CPU time is needed to deliver them to other members first.
    // A joining node writes at once, because its first entries prove its membership.
    delayable: kernel.mode === 'follow' && kernel.phase === 'member' && missing.length <= FEW_ENTRIES
  })
}

/** Replace our state with a fetched snapshot. The log through its index is on disk. */
export function installState(
  kernel: Kernel,
  id: number,
  snapshot: ControlSnapshot,
  index: Index,
  term: Term,
  effects: Effects
): void {
  if (kernel.pull?.id !== id) return
  const state = importState(snapshot)
  if ('code' in state || state.appliedIndex !== index || state.appliedTerm !== term) {
    effects.push(
      note('error', 'the fetched snapshot is invalid and is not used', {
        index,
        reason: 'code' in state ? state.message : 'its index or term differs from the announced one'
      })
    )
    return abandonPull(kernel, effects)
  }
  const { from } = kernel.pull
  notePullProgress(kernel, id)
  kernel.control = state
  kernel.snapshotIndex = index
  kernel.bytesSinceSnapshot = 0
  recordUnknownGrants(kernel)
  if (kernel.mode === 'raft') advanceRaft(kernel, from, effects)
  else kernel.raft = restartRaft(kernel)
  rewriteTail(kernel, effects)
  for (const at of kernel.awaitedEntries.keys()) if (at <= index) kernel.awaitedEntries.delete(at)
  effects.push(note('info', 'snapshot installed', { index, epoch: state.epoch }))
  checkAppliedState(kernel, effects)
  updatePeers(kernel, effects)
  fenceIfRemoved(kernel, effects)
  stopOutdatedPull(kernel, effects)
}

export function handlePullEnd(kernel: Kernel, id: number, error: ErrorDetails | null, effects: Effects): void {
  const { pull } = kernel
  if (pull?.id !== id) return
  kernel.pull = null
  kernel.nextPullAt = ticks(kernel.tick + RETRY_TICKS)
  if (error !== null) {
    backOff(kernel, pull.from)
    fenceIfSuperseded(kernel, pull.from, error, effects)
    checkRejectedHistory(kernel, pull, error, effects)
    effects.push(
      note(error.code === 'HIVE_PULL_NO_VOTER' ? 'debug' : 'warn', 'log replication was interrupted', {
        from: pull.from,
        code: error.code,
        reason: error.message
      })
    )
  }
  if (pull.signers !== null) leaveRelay(kernel, pull.from, error, effects)
  completeFetch(kernel, pull, effects)
}

/**
 * However a fetch ended: Raft's log continues after the applied entries, which are committed. The log before a snapshot
 * that never arrived is replaced on disk by Raft's entries.
 */
function completeFetch(kernel: Kernel, { purpose, from }: ActivePull, effects: Effects): void {
  if (purpose !== 'snapshot') return
  advanceRaft(kernel, from, effects)
  rewriteTail(kernel, effects)
}

export function noteReceived(kernel: Kernel, id: number, received: Received): void {
  notePullProgress(kernel, id)
  if (kernel.pull?.id === id) kernel.pull.received = received
}

/** Part of a transfer arrived: the upstream member is not silent. */
function notePullProgress(kernel: Kernel, id: number): void {
  if (kernel.pull?.id !== id) return
  kernel.pull.heardAt = kernel.tick
  kernel.pull.answered = true
}

/** A silent upstream member may be paused, or the stream is broken: use another one. */
function leaveSilentUpstream(kernel: Kernel, effects: Effects): void {
  const { pull, tick } = kernel
  if (pull === null) return
  if (isStillSilent(kernel, pull) && hasOtherUpstream(kernel)) return abandonPull(kernel, effects)
  const timeoutTicks = silenceTimeout(kernel, pull)
  if (tick - pull.heardAt <= timeoutTicks) return
  const { from } = pull
  kernel.lastSilence = { from, at: tick, timeoutTicks }
  effects.push(note('warn', 'the upstream member is silent; using another one', { from, ticks: tick - pull.heardAt }))
  abandonPull(kernel, effects)
}

/** The upstream member reports whether there is a leader, and how old its entries are. */
export function handleUpstreamStatus(
  kernel: Kernel,
  status: Input & { type: 'upstream-status' },
  effects: Effects
): void {
  const { pull, commit, leader, ageTicks, degraded, lagTicks = 0 } = status
  if (kernel.pull?.id !== pull) return
  notePullProgress(kernel, pull)
  // A voter that is cut off from the leader also fetches entries, but stays cut off.
  if (kernel.mode === 'raft' && leader !== null && !kernel.open.has(leader)) return
  const before = kernel.upstream.degraded ? null : kernel.upstream.leader
  const leaderSeenAt = ticks(Math.max(kernel.leaderSeenAt, kernel.tick - ageTicks))
  kernel.upstream = { leader, commit, degraded }
  if (!degraded && leader !== null) {
    if (before !== leader) forwardPending(kernel, leader, effects)
    // Keep the age that was reported: two members that follow each other would keep an old leader alive otherwise.
    kernel.leaderSeenAt = leaderSeenAt
    inheritLag(kernel, status)
    if (endDoubts(kernel)) stopOutdatedPull(kernel, effects)
  }
  const leaderless = degraded || (leader === null && isDegraded(kernel))
  if (leaderless && commit <= kernel.control.appliedIndex) tryOtherUpstream(kernel, effects)
  else if (leader !== null && lagTicks > TIMES.behindTicks) leaveLaggingUpstream(kernel, effects)
}

/** If no other voter is connected, the member stays, and has the lag of its upstream. */
function leaveLaggingUpstream(kernel: Kernel, effects: Effects): void {
  if (kernel.pull?.purpose !== 'follow' || !hasOtherUpstream(kernel)) return
  effects.push(note('debug', 'the upstream member is behind; using another one', { from: kernel.pull.from }))
  abandonPull(kernel, effects)
}

/**
 * The upstream member has no leader and no new entries. It may be cut off from the others, so use another voter.
 * Without one, use any member, but seldom: the voters that we know may have been replaced.
 */
function tryOtherUpstream(kernel: Kernel, effects: Effects): void {
  if (kernel.pull?.purpose !== 'follow') return
  if (hasOtherUpstream(kernel)) return abandonPull(kernel, effects)
  if (![...kernel.open].some(id => isOtherUpstream(kernel, id))) return
  abandonPull(kernel, effects)
  kernel.nextPullAt = ticks(kernel.tick + BACKOFF_TICKS)
}
