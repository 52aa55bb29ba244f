/** Tells the roles of any node whether the voters are short of space. Only voters have the host facts that say so. */
import { votersShortOfSpace } from '@hivemind/kernel'
import type { SpaceSource } from '../admission/reserves.ts'
import type { AgentContext } from '../runtime/runtime.ts'

/** While its roles ask, a node that does not vote fetches the facts this often. The leader covers the delay. */
const FETCH_MS = 500

export function spaceReader({
  kernel,
  runtime
}: Pick<AgentContext, 'kernel' | 'runtime'>): SpaceSource['votersShortOfSpace'] {
  let fetchedAtMs = -Infinity
  return level => {
    const { voters } = kernel.control
    if (!voters.includes(kernel.self) && performance.now() - fetchedAtMs >= FETCH_MS) {
      fetchedAtMs = performance.now()
      for (const member of voters) runtime.feed({ type: 'fetch-facts', member })
    }
    return votersShortOfSpace(kernel, level)
  }
}
