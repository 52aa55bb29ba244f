/**
 * The leader's reconcile loop: compares the desired state in the log with the actual one and proposes what is missing.
 *
 * Pure. Level-triggered: each part looks at the state only, so a new leader continues where the last one stopped.
 */
import { ticks } from '@hivemind/base'
import type { JoinRequest } from '@hivemind/control'
import { isIdleLeader } from '@hivemind/raft'
import { isEstablishedLeader } from '../consensus/consensus.ts'
import type { Effects } from '../effect.ts'
import { errorOf } from '../errors.ts'
import { removeAbandonedJoins } from '../join/abandoned-joins.ts'
import { answerOverdueJoins } from '../join/join-admission.ts'
import { tokenApproval, tokenError } from '../join/token-approval.ts'
import { endWaitingRequests } from '../join/waiting-requests.ts'
import { pingIdleHolders } from '../links/contacts.ts'
import { handOverIfCutOff } from '../links/leader-handover.ts'
import { proposeMovedMembers } from '../membership/advertised-addresses.ts'
import { removeFailedMembers } from '../membership/failed-member-removal.ts'
import { reconcileVoters } from '../membership/voter-changes.ts'
import { answerRequester } from '../proposals/answers.ts'
import { proposeAsLeader } from '../proposals/proposals.ts'
import type { Kernel } from '../state.ts'
import { restorePostponedJobs } from './postponed-jobs.ts'
import { reconcileRoles } from './role-assignment.ts'
import { proposeSuccession } from './role-succession.ts'
import { collectEndedTasks } from './task-collection.ts'

/** The interval is 100 ms by default, 200 ms on an idle leader. Join requests and new roles are handled at once. */
const RECONCILE_TICKS = 5
const IDLE_RECONCILE_TICKS = 10
const REPROPOSE_TICKS = 50

/** The loop runs in ticks that are multiples of this. */
export const reconcileInterval = ({ raft }: Kernel): number =>
  isIdleLeader(raft) ? IDLE_RECONCILE_TICKS : RECONCILE_TICKS

export const isReconcileDue = (kernel: Kernel): boolean =>
  kernel.tick % reconcileInterval(kernel) === 0 || kernel.reconcileSoon

export function reconcile(kernel: Kernel, effects: Effects): void {
  if (kernel.leadsFrom === 0) return
  answerOverdueJoins(kernel, effects)
  if (!isReconcileDue(kernel)) return
  kernel.reconcileSoon = false
  expireTransfers(kernel, effects)
  if (!isEstablishedLeader(kernel)) return
  for (const request of kernel.control.requests.values())
    if (request.status === 'waiting' && request.token !== null) decideJoinRequest(kernel, request, effects)
  endWaitingRequests(kernel, effects)
  reconcileVoters(kernel, effects)
  removeFailedMembers(kernel, effects)
  removeAbandonedJoins(kernel, effects)
  proposeMovedMembers(kernel, effects)
  proposeSuccession(kernel, effects)
  pingIdleHolders(kernel, effects)
  reconcileRoles(kernel, effects)
  collectEndedTasks(kernel, effects)
  restorePostponedJobs(kernel, effects)
  handOverIfCutOff(kernel, effects)
}

function expireTransfers(kernel: Kernel, effects: Effects): void {
  const late = kernel.transfers.filter(({ until }) => kernel.tick >= until)
  kernel.transfers = kernel.transfers.filter(({ until }) => kernel.tick < until)
  const error = errorOf('HIVE_TRANSFER_FAILED', `${kernel.name} is still the leader: the target did not take over`)
  for (const { work } of late) answerRequester(kernel, work.requester, { type: 'refused', error }, effects)
}

/** Approve or deny a request by its token. A request without one waits for an operator. */
function decideJoinRequest(kernel: Kernel, request: JoinRequest, effects: Effects): void {
  const again = kernel.joinRetryAt.get(request.id)
  if (again !== undefined && kernel.tick < again) return
  kernel.joinRetryAt.set(request.id, ticks(kernel.tick + REPROPOSE_TICKS))
  const error = tokenError(kernel, request)
  const cause = String(request.requestedIndex)
  if (error === null)
    return proposeAsLeader(kernel, 'join-approved', tokenApproval(kernel, request.id, request), cause, '', effects)
  proposeAsLeader(
    kernel,
    'join-denied',
    { request: request.id, code: error.code, message: error.message },
    cause,
    error.message,
    effects
  )
}
