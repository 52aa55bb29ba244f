/** The handler for the status of an agent and its cluster. */
import { problemSummary, statusOf } from '../../../status/status.ts'
import { type HandlersOf, one } from '../../call/call.ts'

export const handlers: HandlersOf<'status'> = {
  async 'status' (call) {
    const problems = await problemSummary(call)
    return one(call, 'Status', { ...statusOf(call), problems })
  }
}
