/** The handlers for the epoch of the cluster: show its history, and increase it. */
import { epoch } from '@hivemind/base'
import { timeText } from '../../../os/time.ts'
import { type HandlersOf, one } from '../../call/call.ts'
import { draft, proposeOne } from '../../call/write-commands.ts'

export const handlers: HandlersOf<'epoch'> = {
  'epoch-show' (call) {
    const { epoch, lineage, epochs, tombstones } = call.node.view()
    const history = epochs.map(({ epoch, index, at, reason, actor }) => ({
      epoch,
      index,
      at: timeText(at),
      reason,
      actor
    }))
    return one(call, 'Epoch', { epoch, lineage, history, tombstones: tombstones.length })
  },

  /** The default of `from` is the epoch that this node knows, so two operators who do it at once raise it once. */
  async 'epoch-bump' (call) {
    const from = epoch(call.body.from ?? call.node.view().epoch)
    const written = await proposeOne(call, draft(call, 'epoch-bumped', { from }, { reason: call.body.reason }))
    return one(call, 'EpochBumped', written, 'linearizable')
  }
}
