/**
 * Diverged histories: two logs differ although Raft says that they are equal.
 *
 * Pure. It happens when a disk went back in time and its node voted or acknowledged entries again as if it remembered
 * everything. A voter cannot know which history is right, so it stops and leaves its disk as it is. Any other member
 * has no vote to lose: once a majority of the voters has another history, it archives its own and joins again.
 */
import type { ErrorDetails, Index, NodeId } from '@hivemind/base'
import { appliedVoters } from '../consensus/applied-configuration.ts'
import type { Effects } from '../effect.ts'
import { errorOf } from '../errors.ts'
import { fence } from '../membership/eviction.ts'
import type { ActivePull, Kernel } from '../state.ts'

/** The leader has another history than this node. */
export function stopOnDivergence(kernel: Kernel, from: NodeId, index: Index, effects: Effects): void {
  const leader = kernel.control.members.get(from)?.name ?? from
  const why =
    `at entry ${index} the log of "${kernel.name}" differs from that of the leader "${leader}", ` +
    'although they have to be equal; one of them was restored from an older copy'
  fence(kernel, errorOf('HIVE_LOG_DIVERGED', why), effects)
}

/**
 * An upstream member did not send entries because its history differs from this node's. A relay may lie, so a voter
 * stops only when a second member says the same.
 */
export function checkRejectedHistory(
  kernel: Kernel,
  { from, signers }: ActivePull,
  { code, message }: ErrorDetails,
  effects: Effects
): void {
  const { control, mode, rejectedBy } = kernel
  if (code !== 'HIVE_PULL_DIVERGED') return
  rejectedBy.add(from)
  if (mode === 'raft') {
    if (signers === null || rejectedBy.size > 1) stopOnDivergence(kernel, from, control.appliedIndex, effects)
    return
  }
  const voters = appliedVoters(control)
  const rejections = voters.filter(id => rejectedBy.has(id)).length
  if (rejections * 2 <= voters.length) return
  const why = `the history of "${kernel.name}" differs from that of ${rejections} of ${voters.length} voters: ${message}`
  fence(kernel, errorOf('HIVE_LOG_DIVERGED', why), effects)
}
