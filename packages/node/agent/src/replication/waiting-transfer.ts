/**
 * A transfer of the log begins only when the disk has taken all earlier entries, and it is the transfer that tells a
 * member about the leader. So while the disk hangs or is full, the member asks its voter for the status instead. It
 * then knows that it is behind, and does not believe that the cluster has lost its quorum.
 */
import { setTimeout as delay } from 'node:timers/promises'
import type { Effect, Input } from '@hivemind/kernel'
import type { PeerCalls } from '../calls/peer-calls.ts'

/** As often as a transfer has a status. Nearly all transfers have begun by then. */
const ASK_MS = 250
const ANSWER_MS = 2_000

interface WaitingTransfer {
  readonly calls: Pick<PeerCalls, 'ask'>
  readonly feed: (input: Input) => void
  readonly epoch: () => number
  /** Whether the transfer has neither begun nor been cancelled. */
  readonly isWaiting: () => boolean
}

/** Never rejects. Without answers, the kernel takes the voter for silent. */
export async function followStatus({ pull, from }: Effect & { type: 'pull' }, options: WaitingTransfer): Promise<void> {
  const { calls, feed, isWaiting } = options
  for (;;) {
    await delay(ASK_MS, undefined, { ref: false })
    if (!isWaiting()) return
    const answer = await calls.ask(from, 'log-status', null, AbortSignal.timeout(ANSWER_MS)).catch(() => null)
    if (answer === null || !isWaiting()) continue
    const { epoch, ...status } = answer
    if (epoch === options.epoch()) feed({ type: 'upstream-status', pull, ...status })
  }
}
