/** The handlers for the epoch of the cluster: show its history, and increase it. */
import { type Epoch, epoch, HivemindError, type NodeId } from '@hivemind/base'
import { checkVoterOnly } from '@hivemind/control'
import { timeText } from '../../../os/time.ts'
import { type AnyCall, type HandlersOf, one } from '../../call/call.ts'
import { checkOne, draft, proposeOne } from '../../call/write-commands.ts'

export const handlers: HandlersOf<'epoch'> = {
  'epoch-show'(call) {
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
  async 'epoch-bump'(call) {
    const from = epoch(call.body.from ?? call.node.view().epoch)
    const { reason, requireApproval = false } = call.body
    const absent = requireApproval ? await findAbsent(call, from) : undefined
    const written = await proposeOne(call, draft(call, 'epoch-bumped', { from, ...(absent && { absent }) }, { reason }))
    const shutOut = [...call.node.control().members.values()]
      .filter(({ id, shutOutEpoch }) => shutOutEpoch !== undefined || absent?.includes(id))
      .map(({ name }) => name)
      .sort()
    return one(call, 'EpochBumped', { ...written, shutOut }, 'linearizable')
  }
}

/**
 * Hold the roll call, once this node knows all members. The entry is checked first, so that a bump that
 * would be refused calls nobody.
 *
 * @throws {HivemindError} HIVE_WRITE_DENIED, HIVE_UPGRADE_PENDING, HIVE_EPOCH_MISMATCH
 */
async function findAbsent(call: AnyCall, from: Epoch): Promise<readonly NodeId[]> {
  await checkOne(call, draft(call, 'epoch-bumped', { from, absent: [] }))
  const denied = checkVoterOnly(call.node.control(), call.node.view().self, 'shut out other nodes')
  if (denied !== null) throw new HivemindError(denied)
  return await call.node.absentMembers()
}
