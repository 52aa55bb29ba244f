/** The handler for the status of an agent and its cluster. */
import { TIMES } from '@hivemind/base'
import { awaitElection } from '../../../status/election.ts'
import { problemSummary, statusOf } from '../../../status/status.ts'
import { askerOf } from '../../auth/authorisation.ts'
import { stepMarker } from '../../auth/step-rights.ts'
import { type HandlersOf, one } from '../../call/call.ts'
import { clusterLinks } from '../../call/link-checks.ts'

export const handlers: HandlersOf<'status'> = {
  async status(call) {
    const problems = await problemSummary(call, stepMarker(askerOf(call), call.node.control()))
    // A broken link is a problem too, so a healthy node asks for none.
    const links = problems.complete && problems.worst.length > 0 ? await clusterLinks(call) : undefined
    await awaitElection(call.node, TIMES.degradedTicks, call.deadlineMs) // The verdict DEGRADED is never delayed.
    await call.node.whenNatChecked()
    return one(call, 'Status', { ...statusOf(call, links), problems })
  }
}
