/**
 * How long to wait between dials of one peer.
 *
 * Where connections are refused or nothing responds, the pause is at most two seconds, so that a returning peer is
 * found soon. A peer that accepts connections but does not finish the handshake is busy, and each dial makes it
 * busier: there the pause grows to 40 seconds.
 */

import { backoffMs } from '@hivemind/base'
import { NET_LIMITS } from '../limits.ts'

export interface DialBackoff {
  /** The mean pause before the next dial. */
  pauseMs: number
  /** Dials in a row that timed out. From the second on, the peer is known to accept connections. */
  timeouts: number
}

export const isBusy = ({ timeouts }: DialBackoff): boolean => timeouts >= 2

/** A dial begins: the next pause is twice as long. */
export function recordAttempt(backoff: DialBackoff): void {
  const { dialBackoffMsMin, dialBackoffMsMax } = NET_LIMITS
  backoff.pauseMs = Math.min(Math.max(backoff.pauseMs * 2, dialBackoffMsMin), dialBackoffMsMax)
}

export function recordFailure(backoff: DialBackoff, tookMs: number): void {
  backoff.timeouts = tookMs < NET_LIMITS.dialTimedOutMs ? 0 : backoff.timeouts + 1
  if (!isBusy(backoff)) return
  backoff.pauseMs = backoffMs(backoff.timeouts, NET_LIMITS.dialTimeoutMs, NET_LIMITS.busyBackoffMsMax)
}

/** A connect probe got no response either: the peer is unreachable, not busy. */
export function recordUnreachable(backoff: DialBackoff): void {
  backoff.timeouts = Math.min(backoff.timeouts, 1)
}
