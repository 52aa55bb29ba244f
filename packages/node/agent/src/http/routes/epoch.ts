/** Routes of the epoch: show its history, and raise it. */
import { epoch } from '@hivemind/base'
import { type Handler, one } from '../service.ts'
import { timeText } from '../../os/time.ts'
import { draft, proposeOne } from '../write-commands.ts'

export const showEpoch: Handler<'epoch-show'> = call => {
  const { epoch, lineage, epochs, tombstones } = call.node.view()
  const history = epochs.map(({ epoch, index, at, reason, actor }) => ({
    epoch,
    index,
    at: timeText(at),
    reason,
    actor
  }))
  return one(call, 'Epoch', { epoch, lineage, history, tombstones: tombstones.length })
}

/** The default of `from` is the epoch that this node knows, so two operators who do it at once raise it once. */
export const bumpEpoch: Handler<'epoch-bump'> = async call => {
  const from = epoch(call.body.from ?? call.node.view().epoch)
  const written = await proposeOne(call, draft(call, 'epoch-bumped', { from }, { reason: call.body.reason }))
  return one(call, 'EpochBumped', written, 'linearizable')
}
