/**
 * Flow control of events at the leader. Only a window of entries may be uncommitted when further events are appended,
 * and the others wait here in the order of their arrival. All other requests pass them, so leases and the writes of
 * admins wait for one window at most, and no voter gets more work at once than it can do between two heartbeats.
 *
 * Events also wait while a declaration of their types may be on its way, because they are checked against it.
 *
 * Pure. Each agent also limits what it sends (agent/src/events/append-queue.ts), so this queue fills only when many
 * nodes append at once.
 */
import { type ErrorDetails, LIMITS } from '@hivemind/base'
import { type Draft, errorFromCode } from '@hivemind/control'
import { uncommitted } from '@hivemind/raft'
import { isKnownCommand } from '../consensus/in-flight-commands.ts'
import type { EventQueue, Kernel, LeaderRequest, Requester } from '../state.ts'

export const emptyEventQueue = (): EventQueue => ({ requests: new Map(), events: 0, bytes: 0 })

export const isAppend = (drafts: readonly Draft[]): boolean => drafts.some(({ type }) => type === 'event-appended')

function hasOpenWindow({ raft }: Kernel): boolean {
  const { entries, bytes } = uncommitted(raft)
  return entries < LIMITS.eventWindowEntries && bytes < LIMITS.eventWindowBytes
}

const awaitsDeclaration = ({ control, declarationIndex }: Kernel): boolean => control.appliedIndex < declarationIndex

/** @param draft - it may be malformed */
const isEventOfRole = ({ type, body }: Draft): boolean =>
  type === 'role-wrote' && Object(body).fact?.type === 'event-appended'

function mustWait(kernel: Kernel, drafts: readonly Draft[]): boolean {
  if (awaitsDeclaration(kernel)) return isAppend(drafts) || drafts.some(isEventOfRole)
  const { requests } = kernel.eventQueue
  if (isAppend(drafts)) return requests.size > 0 || !hasOpenWindow(kernel)
  // The events of roles pass those of clients, but not each other.
  return requests.size > 0 && drafts.some(isEventOfRole) && [...requests.values()].some(one => !isAppend(one.drafts))
}

/** A repetition passes, because it needs no entry, and a refusal would wrongly say that nothing was written. */
export const mustQueue = (kernel: Kernel, drafts: readonly Draft[]): boolean =>
  mustWait(kernel, drafts) && !drafts.every(draft => isKnownCommand(kernel, draft))

const keyOf = (requester: Requester): string =>
  requester.type === 'own' ? '' : `${requester.type === 'peer' ? requester.peer : ''} ${requester.id}`

/** A request that its sender repeats keeps its place. @returns an error if the queue is full */
export function queueEvents(kernel: Kernel, work: LeaderRequest, drafts: readonly Draft[]): ErrorDetails | null {
  const queue = kernel.eventQueue
  const key = keyOf(work.requester)
  if (queue.requests.has(key)) return null
  const bytes = drafts.reduce((sum, { body }) => sum + (JSON.stringify(body)?.length ?? 0), 0)
  if (queue.events + drafts.length > LIMITS.proposalsPendingMax || queue.bytes + bytes > LIMITS.proposalBytesPendingMax)
    return errorFromCode('HIVE_BUSY', `${queue.events} events with ${queue.bytes} bytes are waiting at the leader`)
  queue.requests.set(key, { work, drafts, bytes })
  queue.events += drafts.length
  queue.bytes += bytes
  return null
}

/** Take requests from the queue while the window is open. Those whose senders have given up are dropped. */
export function* takeQueuedEvents(
  kernel: Kernel
): Generator<{ readonly work: LeaderRequest; readonly drafts: readonly Draft[] }, void, void> {
  const queue = kernel.eventQueue
  for (const [key, queued] of queue.requests) {
    if (!hasOpenWindow(kernel) || awaitsDeclaration(kernel)) return
    queue.requests.delete(key)
    queue.events -= queued.drafts.length
    queue.bytes -= queued.bytes
    if (kernel.tick < queued.work.deadlineAt) yield queued
  }
}

/** Empty the queue. @returns the requests that were in it */
export function clearEventQueue(kernel: Kernel): readonly LeaderRequest[] {
  const { requests } = kernel.eventQueue
  kernel.eventQueue = emptyEventQueue()
  return [...requests.values()].map(({ work }) => work)
}
