/** Routes of the agent itself: its status, state for checkers, and shutdown. */
import { type Handler, one } from '../service.ts'
import { debugStateOf, problemSummary, statusOf } from '../../status/status.ts'

export const showStatus: Handler<'status'> = async call => {
  const problems = await problemSummary(call)
  return one(call, 'Status', { ...statusOf(call), problems })
}

export const showDebugState: Handler<'debug-state'> = async call => one(call, 'DebugState', await debugStateOf(call))

export const stopAgent: Handler<'agent-stop'> = call => {
  const answer = one(call, 'AgentStopping', { pid: call.node.agentStatus().pid })
  // A graceful shutdown finishes calls in progress, including this one.
  call.node.stop(call.body.reason || `requested over the API by ${call.caller.name}`)
  return answer
}
