/** The handler that finishes an upgrade. Its entry starts the features that would prevent a rollback. */
import { VERSION } from '../../../version.ts'
import { type HandlersOf, one } from '../../call/call.ts'
import { draft, proposeOne, waitForApplied } from '../../call/write-commands.ts'

export const handlers: HandlersOf<'upgrade'> = {
  async 'upgrade-finish'(call) {
    const written = await proposeOne(call, draft(call, 'upgrade-finished', { release: VERSION }, call.body))
    await waitForApplied(call, written.index)
    return one(call, 'UpgradeRecorded', written, 'linearizable')
  }
}
