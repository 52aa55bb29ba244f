/**
 * Join requests without a token, which wait for an operator. Anybody can send them, so the leader limits their number
 * and ends them after a day. One with a valid token always gets in.
 *
 * Pure. A node that still waits when its request ends makes a new one.
 */
import { type ErrorDetails, LIMITS, ticks } from '@hivemind/base'
import { errorFromCode, type JoinRequest } from '@hivemind/control'
import type { Effects } from '../effect.ts'
import { proposeBatch } from '../proposals/proposals.ts'
import type { Kernel } from '../state.ts'

const WAITING_MAX = 1_000
const WAITING_MS_MAX = 24 * 3_600_000
/** At most so many end in one append. */
const ENDED_MAX = 500
/** A proposal that was not applied by then is made again. */
const REPROPOSE_TICKS = 50

/** Oldest first. */
const waitingRequests = ({ control }: Kernel): readonly JoinRequest[] =>
  [...control.requests.values()].filter(({ status, token }) => status === 'waiting' && token === null)

/** Why no further request without a token can wait; null when it can. */
export function waitingError(kernel: Kernel): ErrorDetails | null {
  const { length } = waitingRequests(kernel)
  return length < WAITING_MAX
    ? null
    : errorFromCode('HIVE_JOIN_LIMIT', `${length} join requests without a token are waiting, the maximum`)
}

/**
 * End requests that wait for too long. A leader of release 0.1.0 let them fill the whole table: then the oldest go as
 * well, so that there is room for nodes with a token.
 */
export function endWaitingRequests(kernel: Kernel, effects: Effects): void {
  const { control, now, joinRetryAt, tick } = kernel
  if (control.requests.size === 0) return
  const waiting = waitingRequests(kernel)
  const surplus = control.requests.size < LIMITS.joinRequestsMax ? 0 : waiting.length - WAITING_MAX
  const ended = waiting
    .filter(
      ({ id, requestedAt }, at) =>
        (at < surplus || now - requestedAt >= WAITING_MS_MAX) && tick >= (joinRetryAt.get(id) ?? 0)
    )
    .slice(0, ENDED_MAX)
  for (const { id } of ended) joinRetryAt.set(id, ticks(tick + REPROPOSE_TICKS))
  const message = 'nobody approved the join request in time'
  const facts = ended.map(({ id: request }) => ({
    type: 'join-denied',
    body: { request, code: 'HIVE_JOIN_EXPIRED', message }
  }))
  if (facts.length > 0) proposeBatch(kernel, facts, effects)
}
