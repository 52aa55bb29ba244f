/**
 * The roll call of `epoch bump --require-approval`: a member is present only if it answers now. The log is not enough,
 * because it declares a failure only after some seconds.
 */
import { setTimeout as delay } from 'node:timers/promises'
import type { NodeId } from '@hivemind/base'
import { isShutOut, isUnreachable } from '@hivemind/control'
import type { Kernel } from '@hivemind/kernel'
import type { PeerCalls } from '../calls/peer-calls.ts'

/** Longer than a dial may take (5 s), and short enough to write the entry within the timeout of a command (10 s). */
const ANSWER_MS = 7_000
/** A call also fails at once if its connection is being replaced, or has too many other calls. */
const RETRY_MS = 250

/** Hold a roll call. @returns the members that do not answer */
export async function findAbsent(
  kernel: Pick<Kernel, 'self' | 'control'>,
  calls: Pick<PeerCalls, 'ask'>
): Promise<readonly NodeId[]> {
  const isKnownAbsent = (id: NodeId): boolean => isUnreachable(kernel.control, id) || isShutOut(kernel.control, id)

  async function isPresent(id: NodeId): Promise<boolean> {
    if (isKnownAbsent(id)) return false
    const ended = new AbortController()
    const deadlineMs = performance.now() + ANSWER_MS
    // The log may declare the failure while a call still waits.
    const timer = setInterval(() => {
      if (isKnownAbsent(id) || performance.now() >= deadlineMs) ended.abort()
    }, RETRY_MS)
    try {
      while (!ended.signal.aborted) {
        if (
          await calls.ask(id, 'roll-call', null, ended.signal).then(
            () => true,
            () => false
          )
        )
          return true
        await delay(RETRY_MS)
      }
      return false
    } finally {
      clearInterval(timer)
    }
  }

  const others = [...kernel.control.members.keys()].filter(id => id !== kernel.self)
  const present = await Promise.all(others.map(isPresent))
  return others.filter((_, at) => !present[at])
}
