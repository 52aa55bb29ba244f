/**
 * Node accepts one connection in each iteration of its event loop. A busy node that begins many dials or handshakes in
 * each iteration therefore accepts only a few connections a second. The others wait in the kernel, oldest first, and
 * their clients have given up by the time that they are accepted.
 */
import { setImmediate as nextIteration } from 'node:timers/promises'
import { NET_LIMITS } from '../limits.ts'

/** Let the listener accept some connections. Call it between two dials or handshakes. It takes no time when idle. */
export async function yieldToListener(): Promise<void> {
  const endsAt = performance.now() + NET_LIMITS.yieldMsMax
  for (let count = 0; count < NET_LIMITS.yieldIterations && performance.now() < endsAt; count++) await nextIteration()
}
