/**
 * The entry point of a node: takes one input, changes the state, returns effects (docs/internals/architecture.md).
 *
 * Pure.
 */
import { invariant, LIMITS, type NodeId, ticks } from '@hivemind/base'
import { isLearner, leaderOf, type Message as RaftMessage } from '@hivemind/raft'
import { isReconcileDue, reconcile } from './assignments/reconcile-loop.ts'
import { isInRaftLog } from './consensus/applied-configuration.ts'
import { stepRaft, switchTrace } from './consensus/consensus.ts'
import { endDoubts } from './consensus/known-leader.ts'
import type { Effect, Effects } from './effect.ts'
import type { Input } from './input.ts'
import { handleJoinFailure, handleJoinReply, joinTick } from './join/join-client.ts'
import { linkFact, reportedMisses } from './links/broken-links.ts'
import { noteBehindNat, noteContact, updateContact } from './links/contacts.ts'
import { changeAddresses, handleAddresses, sendAddresses } from './membership/advertised-addresses.ts'
import { stepFailureDetector } from './membership/failure-detector.ts'
import { failureReportTick, handleReport, noteIncarnation } from './membership/failure-reports.ts'
import { HOST_FACTS, handleFeedMessage, publish, stepAllFeeds, stepFeed } from './membership/feeds.ts'
import { countRefusedFrame, frameError } from './membership/peer-authorization.ts'
import { dropLeftPeers } from './membership/peers.ts'
import { stepQuarantine } from './membership/quarantine.ts'
import { checkUnknownSender, isRaftPeer } from './membership/raft-peers.ts'
import { recordAcknowledged, stopIfRestored } from './membership/restored-disk.ts'
import type { AskMessage, SwimFrameMessage } from './message.ts'
import { advance, idleTicks } from './next-deadline.ts'
import { joinWatchTick } from './proposals/never-ready.ts'
import { followThroughVoter } from './replication/cut-off-voter.ts'
import { countMissedTicks, noteHeartbeat, updateLag } from './replication/lag.ts'
import {
  answerLeaderQuery,
  greetStranger,
  handleHelloReply,
  handleLeaderReply,
  handleVouched,
  helloTick,
  leaderQueryTick,
  noteLostPeer
} from './replication/leader-discovery.ts'
import {
  followTick,
  handlePullEnd,
  handlePulledEntries,
  handleUpstreamStatus,
  installState,
  isFetching,
  noteReceived
} from './replication/log-follower.ts'
import { carryOut } from './replication/raft-decisions.ts'
import { checkLineage, lineageTick } from './replication/recovery-generation.ts'
import { switchToRaft, updateMode } from './replication/replication-mode.ts'
import { snapshotTick } from './replication/snapshot-trigger.ts'
import { handleJoinMessage } from './requests/join-handling.ts'
import { serveHeldRequests, serveQueuedEvents } from './requests/leader-requests.ts'
import {
  handlePeerAnswer,
  handlePeerRequest,
  markUnsent,
  refuseUnsendable,
  retryPending,
  submitRequest
} from './requests/request-forwarding.ts'
import { shutdownTick, startShutdown } from './shutdown.ts'
import type { Kernel } from './state.ts'

/** One part of a step. */
type Part = (kernel: Kernel, effects: Effects) => void

/** Give the node an input. The runtime performs the effects in order, each in its lane. */
export function step(kernel: Kernel, input: Input): readonly Effect[] {
  if (kernel.quarantine !== null) return stepQuarantine(kernel, kernel.quarantine, input)
  if (kernel.phase === 'fenced' && !ANSWERED_WHEN_FENCED.has(input.type)) return []
  const done: Effect[] = []
  if (input.type === 'tick') tick(kernel, input, done)
  else run(kernel, [(_, effects) => dispatch(kernel, input, effects)], done)
  if (kernel.phase !== 'fenced') run(kernel, LAST_PARTS, done)
  return done
}

const LAST_PARTS: readonly Part[] = [updateMode, serveHeldRequests, serveQueuedEvents, updateLag]

/** Run parts one after another. What Raft decides in one is carried out before the next begins. */
function run(kernel: Kernel, parts: readonly Part[], done: Effect[]): void {
  for (const part of parts) {
    const effects: Effects = []
    part(kernel, effects)
    carryOut(kernel, effects, done)
  }
}

/** A fenced node ignores everything else, but it refuses requests instead of leaving them without an answer. */
const ANSWERED_WHEN_FENCED: ReadonlySet<Input['type']> = new Set(['request', 'join-asked'])

function dispatch(kernel: Kernel, input: Exclude<Input, { type: 'tick' }>, effects: Effects): void {
  switch (input.type) {
    case 'idle':
      return advanceIdle(kernel, input)
    case 'clock-jumped':
      return stepRaft(kernel, input, effects)
    case 'frame':
      return handleFrame(kernel, input, effects)
    case 'opened':
      return handleOpened(kernel, input.peer, effects)
    case 'closed':
      return handleClosed(kernel, input.peer, effects)
    case 'gone':
      return handleUnreachable(kernel, input.peer, effects)
    case 'vouched':
      return handleVouched(kernel, input.peer, effects)
    case 'vouched-stranger':
      return greetStranger(kernel, input.address, effects)
    case 'behind-nat':
      return noteBehindNat(kernel, input.members)
    case 'request':
      return submitRequest(kernel, { type: 'client', id: input.id }, input.deadlineTicks, input.request, effects)
    case 'ask-unsendable':
      return refuseUnsendable(kernel, input.id, input.error, effects)
    case 'join-asked':
      return handleJoinMessage(kernel, input.id, input.from, input.message, effects)
    case 'join-answered':
      return kernel.phase === 'joining'
        ? handleJoinReply(kernel, input.from, input.reply, effects)
        : handleHelloReply(kernel, input, effects)
    case 'join-failed':
      return kernel.phase === 'joining' ? handleJoinFailure(kernel, input.error, effects) : undefined
    case 'persisted':
      if (input.index >= kernel.lag.unwritten) kernel.lag.unwritten = 0
      return kernel.mode === 'raft' ? stepRaft(kernel, input, effects) : undefined
    case 'flushed':
      return kernel.mode === 'raft' ? stepRaft(kernel, input, effects) : undefined
    case 'pulled':
      return handlePulledEntries(kernel, input.pull, input.entries, effects)
    case 'upstream-status':
      return handleUpstreamStatus(kernel, input, effects)
    case 'state-installed':
      return installState(kernel, input.pull, input.snapshot, input.index, input.term, effects)
    case 'pull-heard':
      return noteReceived(kernel, input.pull, input.received)
    case 'pull-ended':
      return handlePullEnd(kernel, input.pull, input.error, effects)
    case 'snapshot-taken':
      return handleSnapshotTaken(kernel, input, effects)
    case 'publish':
      return publish(kernel, input.topic ?? HOST_FACTS, input.facts, effects)
    case 'fetch-facts':
      return stepFeed(kernel, kernel.feed, { type: 'look', origin: input.member }, effects)
    case 'addresses-changed':
      return changeAddresses(kernel, input, effects)
    case 'tracing':
      return switchTrace(kernel, input.on, effects)
    case 'stopping':
      return startShutdown(kernel, effects)
  }
}

/** More missed ticks than this mean that the process was stalled; every timer is a little late. */
const STALLED_TICKS = 5

function tick(kernel: Kernel, { now, missed = 0 }: Input & { type: 'tick' }, done: Effect[]): void {
  kernel.tick = ticks(kernel.tick + 1)
  kernel.now = now
  countMissedTicks(kernel, missed)
  joinWatchTick(kernel, missed)
  run(
    kernel,
    [
      lineageTick,
      (_, effects) => {
        if (kernel.mode === 'raft') stepRaft(kernel, { type: 'tick', missed, awake: isReconcileDue(kernel) }, effects)
      },
      (_, effects) => {
        if (missed >= STALLED_TICKS) stepFailureDetector(kernel, { type: 'stalled', ticks: missed }, effects)
        stepFailureDetector(kernel, { type: 'tick' }, effects)
      },
      ...TICK_PARTS
    ],
    done
  )
}

const TICK_PARTS: readonly Part[] = [
  joinTick,
  helloTick,
  followTick,
  leaderQueryTick,
  reconcile,
  failureReportTick,
  (kernel, effects) => stepAllFeeds(kernel, { type: 'tick' }, effects),
  dropLeftPeers,
  retryPending,
  shutdownTick,
  snapshotTick
]

function advanceIdle(kernel: Kernel, { ticks: count, now }: Input & { type: 'idle' }): void {
  invariant(count > 0 && count <= idleTicks(kernel), `${count} ticks went by at once only where nothing was due`)
  advance(kernel, count, now)
}

function handleFrame(kernel: Kernel, input: Input & { type: 'frame' }, effects: Effects): void {
  const { from, stamp, framed } = input
  checkLineage(kernel, from, stamp, effects)
  const refused = frameError(kernel, from, stamp, framed.protocol)
  // The sender does not know the new epoch yet, so its message does not count, but it is alive.
  if (refused === 'old-epoch') stepFailureDetector(kernel, { type: 'heard', peer: from }, effects)
  if (refused !== null) return countRefusedFrame(kernel, refused)
  noteContact(kernel, from)
  stepFailureDetector(kernel, { type: 'heard', peer: from }, effects)
  handleMessage(kernel, input, effects)
}

function handleMessage(kernel: Kernel, { from, framed, ownHash }: Input & { type: 'frame' }, effects: Effects): void {
  switch (framed.protocol) {
    case 'raft':
      return handleRaftMessage(kernel, from, framed.message, ownHash, effects)
    case 'swim':
      return handleSwimMessage(kernel, from, framed.message, effects)
    case 'ask':
      return handleAskMessage(kernel, from, framed.message, effects)
    case 'feed':
      return handleFeedMessage(kernel, from, framed.topic, framed.message, effects)
  }
}

/** These messages write to our log or make us leader, and a leader only appends to its log (Raft 5.3). */
const IGNORED_DURING_FETCH: ReadonlySet<RaftMessage['type']> = new Set([
  'append-request',
  'log-tail',
  'snapshot-offer',
  'vote-reply'
])

function handleRaftMessage(
  kernel: Kernel,
  from: NodeId,
  message: RaftMessage,
  ownHash: number | undefined,
  effects: Effects
): void {
  if (!isRaftPeer(kernel, from)) {
    countRefusedFrame(kernel, 'not-voter')
    return checkUnknownSender(kernel, from, effects)
  }
  if (kernel.mode === 'follow') {
    // A joining node first gets the complete state: no quorum needs it yet.
    if (!impliesMembership(kernel, message) || kernel.phase === 'joining' || kernel.suspended !== null)
      return countRefusedFrame(kernel, 'not-counted')
    switchToRaft(kernel, effects)
  }
  // Only the fetch writes to the log now. Heartbeats of the leader still count.
  if (isFetching(kernel) && IGNORED_DURING_FETCH.has(message.type)) return
  stepRaft(kernel, { type: 'message', from, message, ...(ownHash !== undefined && { ownHash }) }, effects)
  recordAcknowledged(kernel, from, message)
  if (message.type === 'heartbeat') noteHeartbeat(kernel, from, message)
  endDoubts(kernel)
  // The learner may have caught up: the leader may now make it a voter.
  if (message.type === 'append-reply' && leaderOf(kernel.raft) === kernel.self && isLearner(kernel.raft, from))
    kernel.reconcileSoon = true
}

/**
 * Whether this message means that the Raft configuration includes this node. A leader only sends to nodes in its
 * configuration. A candidate may have an old one, so its request counts only if our log agrees, as it does on a damaged
 * voter that has its log back and whose vote may be needed.
 */
function impliesMembership(kernel: Kernel, { type }: RaftMessage): boolean {
  if (type === 'vote-request') return isInRaftLog(kernel)
  return type === 'append-request' || type === 'heartbeat' || type === 'snapshot-offer'
}

function handleSwimMessage(kernel: Kernel, from: NodeId, message: SwimFrameMessage, effects: Effects): void {
  noteIncarnation(kernel, from, message.incarnation)
  if (message.type === 'report') return handleReport(kernel, from, message)
  if (message.type === 'whereabouts') {
    if (message.acknowledged !== undefined && isRaftPeer(kernel, from))
      stopIfRestored(kernel, from, message.acknowledged, effects)
    return handleAddresses(kernel, from, message.signed, effects)
  }
  stepFailureDetector(kernel, { type: 'message', from, message }, effects)
}

function handleAskMessage(kernel: Kernel, from: NodeId, message: AskMessage, effects: Effects): void {
  switch (message.type) {
    case 'ask':
      return handlePeerRequest(kernel, from, message, effects)
    case 'answer':
      return handlePeerAnswer(kernel, from, message, effects)
    case 'where':
      return answerLeaderQuery(kernel, from, effects)
    case 'here':
      handleLeaderReply(kernel, from, message, effects)
      return followThroughVoter(kernel, from, message, effects)
  }
}

function handleOpened(kernel: Kernel, peer: NodeId, effects: Effects): void {
  kernel.open.add(peer)
  noteContact(kernel, peer)
  updateContact(kernel, peer)
  // A voter that was only down must not seem to have broken links until the monitor's next check.
  if (reportedMisses(kernel, kernel.self).includes(peer)) publish(kernel, HOST_FACTS, [linkFact(kernel)], effects)
  stepFailureDetector(kernel, { type: 'opened', peer }, effects)
  stepAllFeeds(kernel, { type: 'opened', peer }, effects)
  sendAddresses(kernel, peer, effects)
  if (kernel.mode === 'raft') stepRaft(kernel, { type: 'peer-opened', peer }, effects)
}

function handleClosed(kernel: Kernel, peer: NodeId, effects: Effects): void {
  kernel.open.delete(peer)
  updateContact(kernel, peer)
  noteLostPeer(kernel)
  markUnsent(kernel, peer)
  stepFailureDetector(kernel, { type: 'closed', peer }, effects)
  stepAllFeeds(kernel, { type: 'closed', peer }, effects)
  if (kernel.mode === 'raft') stepRaft(kernel, { type: 'peer-closed', peer }, effects)
}

function handleUnreachable(kernel: Kernel, peer: NodeId, effects: Effects): void {
  stepFailureDetector(kernel, { type: 'gone', peer }, effects)
  if (kernel.mode === 'raft') stepRaft(kernel, { type: 'peer-gone', peer }, effects)
}

function handleSnapshotTaken(kernel: Kernel, { index }: Input & { type: 'snapshot-taken' }, effects: Effects): void {
  kernel.snapshotting = false
  if (index <= kernel.snapshotIndex) return // A newer snapshot came from a peer in the meantime.
  kernel.snapshotIndex = index
  if (kernel.mode === 'raft') stepRaft(kernel, { type: 'compact', index, trailing: LIMITS.logTrailingEntries }, effects)
}
