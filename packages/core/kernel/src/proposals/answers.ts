/**
 * Answers to requests: to a local client, to a joining node, or to the agent that forwarded the request.
 *
 * Pure.
 */
import type { ErrorDetails } from '@hivemind/base'
import type { Outcome } from '@hivemind/control'
import type { Effects } from '../effect.ts'
import { errorOf } from '../errors.ts'
import type { Answer, JoinReply } from '../message.ts'
import type { Kernel, PendingRequest, Requester } from '../state.ts'

/** The answer does not wait for our own disk: the result is committed, so a quorum of disks has it. */
export function answerRequester(kernel: Kernel, requester: Requester, result: Answer, effects: Effects): void {
  if (requester.type === 'own') return
  if (requester.type === 'peer') {
    effects.push({
      type: 'send',
      lane: 'early',
      to: requester.peer,
      framed: { protocol: 'ask', message: { type: 'answer', id: requester.id, answer: result } }
    })
    return
  }
  const pending = kernel.pendingRequests.get(requester.id)
  if (pending !== undefined) answerLocally(kernel, pending, result, effects)
}

export function answerLocally(kernel: Kernel, pending: PendingRequest, result: Answer, effects: Effects): void {
  if (result.type === 'refused' && result.error.code === 'HIVE_NOT_LEADER') {
    pending.sentTo = null // Nothing happened there: `retryPending` sends it to the next leader.
    return
  }
  // An earlier leader may have written a part of it, and another copy may still be on its way.
  const isUnsure = result.type === 'refused' && pending.resent && pending.request.type === 'propose'
  endRequest(
    kernel,
    pending,
    isUnsure ? { ...result, error: { ...result.error, changed: 'unknown' } } : result,
    effects
  )
}

export function endRequest(kernel: Kernel, pending: PendingRequest, result: Answer, effects: Effects): void {
  kernel.pendingRequests.delete(pending.id)
  const { type, id } = pending.owner
  if (type === 'newcomer') return sendJoinReply(id, result, effects)
  effects.push({ type: 'answer', lane: 'early', id, answer: result })
}

/**
 * End all pending requests because this agent stops being a member. A joining node gets a neutral error: our removal
 * does not concern it, and another member can forward its request.
 */
export function failPendingRequests(kernel: Kernel, reason: ErrorDetails, effects: Effects): void {
  const notMember = errorOf('HIVE_NOT_MEMBER', `${kernel.name} is not a member any more`)
  for (const pending of [...kernel.pendingRequests.values()]) {
    const error = { ...(pending.owner.type === 'newcomer' ? notMember : reason), changed: changedOnFailure(pending) }
    endRequest(kernel, pending, { type: 'refused', error }, effects)
  }
}

/**
 * Answer a request from the applied entry, without the leader's answer. A node that leaves needs this: its own
 * departure is the last entry that it receives.
 */
export function answerFromLog(kernel: Kernel, txid: string, { index, term, epoch }: Outcome, effects: Effects): void {
  for (const pending of [...kernel.pendingRequests.values()]) {
    const { request } = pending
    if (request.type !== 'propose' || request.drafts.length !== 1 || request.drafts[0]?.txid !== txid) continue
    endRequest(kernel, pending, { type: 'proposed', results: [{ type: 'applied', index, term, epoch, txid }] }, effects)
  }
}

/** Whether a request without an answer may have changed something. */
export const changedOnFailure = ({ sent, request }: PendingRequest): ErrorDetails['changed'] =>
  sent && request.type !== 'read-index' ? 'unknown' : 'no'

/** Pass the leader's answer on to the joining node. */
function sendJoinReply(id: number, result: Answer, effects: Effects): void {
  const reply: JoinReply =
    result.type === 'admitted'
      ? result.reply
      : {
          type: 'refused',
          request: '',
          error:
            result.type === 'refused'
              ? result.error
              : errorOf('HIVE_TIMEOUT', 'the leader did not answer the join request')
        }
  effects.push({ type: 'join-reply', lane: 'early', id, reply })
}
