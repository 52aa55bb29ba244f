/** Lets a call wait for the end of an election, if its answer depends on a leader although it sends that nothing. */
import { setTimeout as delay } from 'node:timers/promises'
import type { LocalNode } from './local-node.ts'

const POLL_MS = 20

/** Wait until this node knows a leader, has had none for `ticks`, or half of the call's deadline has passed. */
export async function awaitElection(node: LocalNode, ticks: number, deadlineMs: number): Promise<void> {
  const isElecting = (): boolean => {
    const { leader, ageTicks } = node.clusterStatus()
    return leader === null && ageTicks <= ticks && node.view().phase === 'member'
  }
  for (const endMs = performance.now() + deadlineMs / 2; isElecting() && performance.now() < endMs;)
    await delay(POLL_MS)
}
