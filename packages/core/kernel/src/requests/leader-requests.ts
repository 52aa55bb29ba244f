/**
 * Requests that the leader serves: proposals, joins, ReadIndex, leadership transfers.
 *
 * Pure. Thesis 6.4 (ReadIndex), 3.10 (transfer). A new leader rejects nothing before it has applied its own first
 * entry: until then it does not know every result of its predecessors.
 */
import type { ErrorCode, ErrorDetails, Index, NodeId } from '@hivemind/base'
import { checkVoterOnly, type Draft, errorFromCode } from '@hivemind/control'
import { isEstablishedLeader, stepRaft } from '../consensus/consensus.ts'
import { spaceError } from '../consensus/disk-space.ts'
import { knowsInheritedCommands } from '../consensus/in-flight-commands.ts'
import type { Effects } from '../effect.ts'
import { errorOf } from '../errors.ts'
import { handleJoinRequest } from '../join/join-admission.ts'
import type { Request } from '../message.ts'
import { answerRequester } from '../proposals/answers.ts'
import { mustQueue, queueEvents, takeQueuedEvents } from '../proposals/event-queue.ts'
import { holdRequest, propose, resultWithoutEntry } from '../proposals/proposals.ts'
import type { Kernel, LeaderRequest } from '../state.ts'

export function serveRequest(kernel: Kernel, work: LeaderRequest, effects: Effects): void {
  const { request } = work
  if (!isEstablishedLeader(kernel) && mustHold(kernel, work)) return holdRequest(kernel, work, effects)
  switch (request.type) {
    case 'propose':
      return proposeInTurn(kernel, work, request.drafts, effects)
    case 'admit':
      return handleJoinRequest(kernel, work, request, effects)
    case 'read-index':
      return startRead(kernel, work, request, effects)
    case 'transfer':
      return transferLeadership(kernel, work, request, effects)
  }
}

function proposeInTurn(kernel: Kernel, work: LeaderRequest, drafts: readonly Draft[], effects: Effects): void {
  if (!mustQueue(kernel, drafts)) return proposeIfSpace(kernel, work, drafts, effects)
  const error = queueEvents(kernel, work, drafts)
  if (error !== null) answerRequester(kernel, work.requester, { type: 'refused', error }, effects)
}

function proposeIfSpace(kernel: Kernel, work: LeaderRequest, drafts: readonly Draft[], effects: Effects): void {
  const error = spaceError(kernel, work.requester, drafts)
  if (error === null) propose(kernel, work, drafts, effects)
  else answerRequester(kernel, work.requester, { type: 'refused', error }, effects)
}

/** Append the events whose turn has come. */
export function serveQueuedEvents(kernel: Kernel, effects: Effects): void {
  if (kernel.eventQueue.requests.size === 0) return
  for (const { work, drafts } of takeQueuedEvents(kernel)) proposeIfSpace(kernel, work, drafts, effects)
}

/**
 * Whether only the state after the whole log can decide this request. That includes every draft that may be rejected.
 */
function mustHold(kernel: Kernel, work: LeaderRequest): boolean {
  const { request, requester } = work
  if (request.type === 'transfer' || request.type === 'read-index') return false
  if (request.type !== 'propose' || requester.type === 'own' || !knowsInheritedCommands(kernel)) return true
  const { drafts } = request
  return (
    mustQueue(kernel, drafts) ||
    spaceError(kernel, requester, drafts) !== null ||
    drafts.some(draft => resultWithoutEntry(kernel, work, draft)?.type === 'refused')
  )
}

/** Serve the requests that waited for the term's first entry. */
export function serveHeldRequests(kernel: Kernel, effects: Effects): void {
  if (kernel.heldRequests.length === 0 || !isEstablishedLeader(kernel)) return
  for (const work of kernel.heldRequests.splice(0)) serveRequest(kernel, work, effects)
}

/** Raft rejected a proposal, a read or a transfer: nothing of it is in the log. */
export function failRaftRequest(kernel: Kernel, id: number, code: ErrorCode, message: string, effects: Effects): void {
  const error = code === 'HIVE_RAFT_NOT_LEADER' ? errorOf('HIVE_NOT_LEADER', message) : errorFromCode(code, message)
  const other = kernel.pendingReads.get(id) ?? kernel.transfers.find(transfer => transfer.id === id)?.work
  if (other !== undefined) {
    kernel.pendingReads.delete(id)
    kernel.transfers = kernel.transfers.filter(transfer => transfer.id !== id)
    return answerRequester(kernel, other.requester, { type: 'refused', error }, effects)
  }
  const entries = kernel.pendingProposals.get(id)
  kernel.pendingProposals.delete(id)
  const pending = entries?.[0]?.waiters[0]?.pending
  if (pending === undefined) return
  answerRequester(kernel, pending.work.requester, { type: 'refused', error }, effects)
}

function startRead(
  kernel: Kernel,
  work: LeaderRequest,
  { lastReadOf }: Request & { type: 'read-index' },
  effects: Effects
): void {
  const id = kernel.nextRaftId++
  const { requester } = work
  const reader = requester.type === 'peer' ? requester.peer : kernel.self
  const lastReadTicks = lastReadOf === undefined ? null : ticksSinceRead(kernel, lastReadOf)
  kernel.readsSeen.set(reader, kernel.tick)
  kernel.pendingReads.set(id, { ...work, lastReadTicks })
  stepRaft(kernel, { type: 'read', id }, effects)
}

/**
 * How long ago a member sent its last successful read, at least. An earlier leader served only reads that were sent
 * before this one led.
 */
function ticksSinceRead({ tick, readsSeen, observing: { followedAt } }: Kernel, member: NodeId): number {
  const last = Math.max(readsSeen.get(member) ?? 0, followedAt + 1)
  return Math.max(0, tick - last - 1) // Both were rounded to whole ticks.
}

export function completeRead(kernel: Kernel, id: number, index: Index, effects: Effects): void {
  const read = kernel.pendingReads.get(id)
  kernel.pendingReads.delete(id)
  if (read === undefined) return
  const { requester, lastReadTicks } = read
  const more = lastReadTicks === null ? {} : { lastReadTicks }
  answerRequester(kernel, requester, { type: 'read-index', index, ...more }, effects)
}

function transferLeadership(
  kernel: Kernel,
  work: LeaderRequest,
  request: Request & { type: 'transfer' },
  effects: Effects
): void {
  const { requester } = work
  const from = requester.type === 'peer' ? requester.peer : kernel.self
  const error = checkVoterOnly(kernel.control, from, 'choose the leader') ?? transferError(kernel, request)
  if (error !== null) return answerRequester(kernel, work.requester, { type: 'refused', error }, effects)
  const id = kernel.nextRaftId++
  kernel.transfers.push({ id, work, until: work.deadlineAt })
  stepRaft(kernel, { type: 'transfer', to: request.to, id }, effects)
}

function transferError(kernel: Kernel, { to }: Request & { type: 'transfer' }): ErrorDetails | null {
  const { voters } = kernel.control
  if (to === kernel.self) return errorOf('HIVE_TRANSFER_FAILED', `${kernel.name} is already the leader`)
  if (to !== null && !voters.includes(to)) {
    const names = voters.map(id => nameOf(kernel, id)).join(', ')
    return errorOf('HIVE_TRANSFER_FAILED', `${nameOf(kernel, to)} is not a voter; the voters are ${names}`)
  }
  return voters.length > 1 ? null : errorOf('HIVE_TRANSFER_FAILED', 'there is no other voter')
}

const nameOf = ({ control }: Kernel, id: NodeId): string => control.members.get(id)?.name ?? id
