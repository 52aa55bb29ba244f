/** The handler for the status of an agent and its cluster. */
import { TIMES } from '@hivemind/base'
import { awaitElection } from '../../../status/election.ts'
import { problemSummary, statusOf } from '../../../status/status.ts'
import { askerOf } from '../../auth/authorisation.ts'
import { stepMarker } from '../../auth/step-rights.ts'
import { type HandlersOf, one } from '../../call/call.ts'

export const handlers: HandlersOf<'status'> = {
  async 'status' (call) {
    const problems = await problemSummary(call, stepMarker(askerOf(call), call.node.control()))
    await awaitElection(call.node, TIMES.degradedTicks, call.deadlineMs) // The verdict DEGRADED is never delayed.
    await call.node.whenNatChecked()
    return one(call, 'Status', { ...statusOf(call), problems })
  }
}
