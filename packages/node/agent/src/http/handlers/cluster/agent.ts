/** The handlers for the agent process itself: stop it, and get the OpenAPI document of its API. */
import { openapiSteps } from '@hivemind/api/openapi'
import { runInSlices } from '../../../os/slices.ts'
import { type HandlersOf, one } from '../../call/call.ts'

/** The OpenAPI document by the agent's version. It is built on the first request. */
const documents = new Map<string, Promise<object>>()

export const handlers: HandlersOf<'agent'> = {
  'agent-stop'(call) {
    const answer = one(call, 'AgentStopping', { pid: call.node.agentStatus().pid })
    // A graceful shutdown finishes calls in progress, including this one.
    call.node.stop(call.body.reason || `requested over the API by ${call.caller.name}`)
    return answer
  },

  async openapi({ node }) {
    const { version } = node.agentStatus()
    return (await documents.getOrInsertComputed(version, () => runInSlices(openapiSteps(version)))) as {
      openapi: string
    }
  }
}
