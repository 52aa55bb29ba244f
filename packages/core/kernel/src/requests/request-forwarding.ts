/**
 * Request forwarding: sends requests to the leader and its answers back.
 *
 * Pure. Every request ends with a result, an error, or an unknown outcome when a leader received it but did not answer
 * in time. Every draft has a session, so it is never applied twice, even if it is sent to a second leader.
 */
import { type ErrorDetails, LIMITS, type NodeId, ticks } from '@hivemind/base'
import type { Draft } from '@hivemind/control'
import { lowVoters } from '../consensus/disk-space.ts'
import {
  answeringMajority,
  currentLeader,
  degradedReason,
  hasLostQuorum,
  isDegraded,
  shutOutReporter,
  unreachedLeader
} from '../consensus/known-leader.ts'
import type { Effects } from '../effect.ts'
import { errorOf } from '../errors.ts'
import type { Answer, AskMessage, Request } from '../message.ts'
import { answerLocally, answerRequester, changedOnFailure, endRequest } from '../proposals/answers.ts'
import { clearEventQueue, isAppend } from '../proposals/event-queue.ts'
import type { Kernel, PendingRequest, Requester } from '../state.ts'
import { withActors } from './actors.ts'
import { serveRequest } from './leader-requests.ts'

/** Send a request again when the answer takes longer: the frame may have been lost. */
const RESEND_TICKS = 50
/** Events may be waiting in the leader's queue, and each copy adds to the load that has filled it. */
const RESEND_EVENTS_TICKS = 150
/** Longest deadline of a request: five minutes by default. */
const DEADLINE_TICKS_MAX = 15_000
/** Pending requests are checked at this interval. */
export const SWEEP_TICKS = 5

/** Take a request from a local client or a joining node, and send it to the leader. */
export function submitRequest(
  kernel: Kernel,
  owner: PendingRequest['owner'],
  deadlineTicks: number,
  request: Request,
  effects: Effects
): void {
  const error = unavailableError(kernel) ?? sessionWindowError(kernel, request)
  const pending: PendingRequest = {
    id: kernel.nextRequestId++,
    owner,
    request: error === null ? withActors(kernel, kernel.self, withSessions(kernel, request)) : request,
    deadlineAt: ticks(kernel.tick + Math.min(deadlineTicks, DEADLINE_TICKS_MAX)),
    sentTo: null,
    sentAt: kernel.tick,
    sent: false,
    resent: false
  }
  if (error !== null) return endRequest(kernel, pending, { type: 'refused', error }, effects)
  kernel.pendingRequests.set(pending.id, pending)
  sendToLeader(kernel, pending, effects)
}

/** Why this node accepts no requests now; null when it does. */
function unavailableError(kernel: Kernel): ErrorDetails | null {
  if (kernel.phase === 'fenced') return errorOf('HIVE_NOT_MEMBER', `${kernel.name} is not a member any more`)
  if (kernel.phase !== 'member') return errorOf('HIVE_NOT_MEMBER', `${kernel.name} has not joined yet`)
  if (kernel.stopping !== null) return errorOf('HIVE_AGENT_STOPPING', `${kernel.name} is shutting down`)
  const { size } = kernel.pendingRequests
  return size < LIMITS.requestsPendingMax ? null : errorOf('HIVE_BUSY', `${size} requests are already pending`)
}

/**
 * The cluster keeps the latest answers of a session only (control/sessions.ts). So our own session may not
 * get too far ahead of its oldest pending command, or that command could not be repeated safely.
 */
function sessionWindowError(kernel: Kernel, request: Request): ErrorDetails | null {
  const more = ownDrafts(request, '').length
  if (more === 0) return null
  let oldest = kernel.sequence + 1
  for (const pending of kernel.pendingRequests.values()) {
    const [first] = ownDrafts(pending.request, kernel.session)
    if (first === undefined) continue
    oldest = first.sequence // Pending requests are in the order of their numbers.
    break
  }
  const window = kernel.sequence + more + 1 - oldest
  return window <= LIMITS.sessionAnswersMax
    ? null
    : errorOf('HIVE_BUSY', `${window - more} commands are pending or came after a pending one`)
}

const ownDrafts = (request: Request, session: string): readonly Draft[] =>
  request.type === 'propose' ? request.drafts.filter(draft => draft.session === session) : []

function withSessions(kernel: Kernel, request: Request): Request {
  if (request.type !== 'propose') return request
  const drafts = request.drafts.map(
    (draft): Draft =>
      draft.session !== '' ? draft : { ...draft, session: kernel.session, sequence: ++kernel.sequence }
  )
  return { type: 'propose', drafts }
}

function sendToLeader(kernel: Kernel, pending: PendingRequest, effects: Effects): void {
  const leader = currentLeader(kernel)
  if (leader === null || (leader !== kernel.self && !kernel.open.has(leader))) return
  pending.sentTo = leader
  pending.sentAt = kernel.tick
  pending.resent = pending.sent
  pending.sent = true
  const { id, request, deadlineAt } = pending
  if (leader === kernel.self)
    return serveRequest(kernel, { requester: { type: 'local', id }, request, deadlineAt }, effects)
  const message = { type: 'ask', id, deadlineTicks: Math.max(1, deadlineAt - kernel.tick), request } as const
  effects.push({ type: 'send', lane: 'early', to: leader, framed: { protocol: 'ask', message } })
}

/** Sending the request again would fail too, and until its deadline it would hold up the writes behind it. */
export function refuseUnsendable(kernel: Kernel, id: number, error: ErrorDetails, effects: Effects): void {
  const pending = kernel.pendingRequests.get(id)
  if (pending !== undefined) answerLocally(kernel, pending, { type: 'refused', error }, effects)
}

/** Another agent sent a request, because it takes this node for the leader. */
export function handlePeerRequest(
  kernel: Kernel,
  from: NodeId,
  message: AskMessage & { type: 'ask' },
  effects: Effects
): void {
  const requester: Requester = { type: 'peer', peer: from, id: message.id }
  if (kernel.leadsFrom === 0) {
    return answerRequester(
      kernel,
      requester,
      { type: 'refused', error: errorOf('HIVE_NOT_LEADER', `${kernel.name} is not the leader`) },
      effects
    )
  }
  const deadlineAt = ticks(kernel.tick + Math.min(message.deadlineTicks, DEADLINE_TICKS_MAX))
  serveRequest(kernel, { requester, request: withActors(kernel, from, message.request), deadlineAt }, effects)
}

export function handlePeerAnswer(
  kernel: Kernel,
  from: NodeId,
  message: AskMessage & { type: 'answer' },
  effects: Effects
): void {
  const pending = kernel.pendingRequests.get(message.id)
  // A rejection counts only from the leader asked last. A success counts from an earlier one too, even if it is late.
  if (pending === undefined || (pending.sentTo !== from && isRefused(message.answer))) return
  answerLocally(kernel, pending, message.answer, effects)
}

/** Whether an answer rejects a command that another leader may still accept or have accepted. */
const isRefused = (answer: Answer): boolean =>
  answer.type === 'refused' || (answer.type === 'proposed' && answer.results.some(({ type }) => type === 'refused'))

/** A leader was found: send it all pending requests. */
export function forwardPending(kernel: Kernel, leader: NodeId, effects: Effects): void {
  kernel.leaderSeenAt = kernel.tick
  for (const pending of [...kernel.pendingRequests.values()]) {
    if (pending.sentTo === leader) continue
    if (pending.request.type === 'transfer' && pending.sent)
      endRequest(kernel, pending, { type: 'transferred', leader }, effects)
    else sendToLeader(kernel, pending, effects)
  }
}

/** This node does not lead any more: the requests that it could not finish go back to their senders. */
export function returnLeaderRequests(kernel: Kernel, leader: NodeId | null, effects: Effects): void {
  const error = errorOf('HIVE_NOT_LEADER', `${kernel.name} is not the leader any more`)
  const lost: Answer = { type: 'refused', error }
  for (const { requester } of kernel.heldRequests.splice(0)) answerRequester(kernel, requester, lost, effects)
  for (const { requester } of clearEventQueue(kernel)) answerRequester(kernel, requester, lost, effects)
  for (const { work } of kernel.heldJoins.splice(0)) answerRequester(kernel, work.requester, lost, effects)
  for (const { requester } of kernel.pendingReads.values()) answerRequester(kernel, requester, lost, effects)
  kernel.pendingReads.clear()
  kernel.readsSeen.clear()
  kernel.inFlight.clear()
  kernel.joinRetryAt.clear()
  kernel.grantRetryAt.clear()
  if (leader === null) return
  for (const { work } of kernel.transfers.splice(0))
    answerRequester(kernel, work.requester, { type: 'transferred', leader }, effects)
}

/** A connection closed: requests sent over it may have been lost. */
export function markUnsent(kernel: Kernel, peer: NodeId): void {
  for (const pending of kernel.pendingRequests.values()) if (pending.sentTo === peer) pending.sentTo = null
}

/** Check the pending requests: send them, send them again, or end them with an error. */
export function retryPending(kernel: Kernel, effects: Effects): void {
  if (kernel.tick % SWEEP_TICKS !== 0) return
  for (const pending of [...kernel.pendingRequests.values()]) {
    const error = expiryError(kernel, pending)
    if (error !== null) endRequest(kernel, pending, { type: 'refused', error }, effects)
    else if (pending.sentTo === null) sendToLeader(kernel, pending, effects)
    else if (pending.sentTo !== kernel.self && kernel.tick - pending.sentAt > resendTicks(pending.request))
      sendToLeader(kernel, pending, effects)
  }
}

const resendTicks = (request: Request): number =>
  request.type === 'propose' && isAppend(request.drafts) ? RESEND_EVENTS_TICKS : RESEND_TICKS

/** A request waits through an election, even if the cluster counts as degraded meanwhile. */
function expiryError(kernel: Kernel, pending: PendingRequest): ErrorDetails | null {
  const { sent, deadlineAt } = pending
  const changed = changedOnFailure(pending)
  // A newcomer asks again by itself.
  const givesUp = pending.owner.type === 'client' ? hasLostQuorum(kernel) : isDegraded(kernel)
  if (kernel.tick < deadlineAt && !givesUp) return null
  if (isDegraded(kernel)) return errorOf('HIVE_DEGRADED', degradedReason(kernel), { changed, ...degradedHint(kernel) })
  if (sent) return errorOf('HIVE_TIMEOUT', 'the leader did not answer before the deadline', { changed })
  const leader = unreachedLeader(kernel)
  if (leader === null) return errorOf('HIVE_DEGRADED', 'no leader was found before the deadline', { changed })
  const hint = `Repair the network between ${kernel.name} and the voters, or run the command on another node.`
  return errorOf('HIVE_DEGRADED', `${kernel.name} does not reach the leader ${leader}`, { changed, hint })
}

/** The usual hint is to start the missing voters. */
function degradedHint(kernel: Kernel): { readonly hint?: string } {
  if (shutOutReporter(kernel) !== null) return { hint: 'Until then, run the command on another node.' }
  if (lowVoters(kernel).length > 0)
    return { hint: 'Free some space on those disks, and start any missing voters (hivemind cp peers). Then try again.' }
  if (answeringMajority(kernel) === undefined) return {}
  return { hint: 'Try again in a moment. If that fails too, check those disks with hivemind doctor on their nodes.' }
}
