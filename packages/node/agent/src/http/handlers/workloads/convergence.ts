/** The handler that waits until nodes and roles have followed recent changes. */
import { API_TIMES } from '@hivemind/api/internal'
import { TIMES } from '@hivemind/base'
import { awaitElection } from '../../../status/election.ts'
import { type HandlersOf, list } from '../../call/call.ts'

/** The rest of the deadline is for the answer, which must arrive also when a node lags. */
const WAIT_SHARE = 0.95

export const handlers: HandlersOf<'convergence'> = {
  async 'convergence-wait'(call) {
    const {
      node,
      readIndex,
      query: { sinceMs }
    } = call
    const nowMs = performance.now()
    const endMs = nowMs + Math.min(call.deadlineMs, API_TIMES.convergenceMs) * WAIT_SHARE
    await awaitElection(node, TIMES.electionWaitTicks, call.deadlineMs)
    // Some changes need no quorum, such as a new service. Without one, nobody decides which nodes are dead.
    if (node.clusterStatus().degraded) return list(call, 'LaggingNodeList', [])
    const committed = async (deadlineMs: number): Promise<number> => await readIndex.read(deadlineMs)
    const convergence = await node.convergence()
    return list(call, 'LaggingNodeList', await convergence.wait({ beganMs: nowMs - sinceMs, endMs, committed }))
  }
}
