/**
 * Restored disks: notices that this node's disk went back in time, because a peer remembers more of it.
 *
 * Pure. Every node remembers the last term and entry that each peer had on disk, as the peer's Raft messages prove
 * them, and tells it when they connect. A disk keeps what it acknowledged. So if this node started with less than
 * that, its disk was put back to an older copy, and it may have forgotten a vote as well.
 *
 * This memory ends with the peer's process. A copy and its original that were restarted equally often have the same
 * number of starts, so only their histories tell them apart (replication/divergence.ts).
 */
import type { NodeId } from '@hivemind/base'
import { type Message, status } from '@hivemind/raft'
import { isLater, provenEntry } from '../consensus/proven-entry.ts'
import type { Effects } from '../effect.ts'
import { errorOf } from '../errors.ts'
import type { Acknowledged } from '../message.ts'
import type { Kernel, StartPosition } from '../state.ts'
import { fence } from './eviction.ts'

/** A Raft message proves what its sender has on disk. */
export function recordAcknowledged(kernel: Kernel, from: NodeId, message: Message): void {
  const boot = kernel.advertised.get(from)?.advertised.boot
  const proven = provenEntry(message)
  if (boot === undefined || proven === null) return
  const known = kernel.acknowledged.get(from)
  const continues = known?.boot === boot && known.term === proven.term
  if (!continues || proven.index > known.index) kernel.acknowledged.set(from, { boot, ...proven })
}

/**
 * A peer told what this node had on disk in an earlier start. The peer may not know of the last start yet: what this
 * process has proven itself says nothing about the disk with which it started.
 */
export function stopIfRestored(
  kernel: Kernel,
  from: NodeId,
  { boot, term, index }: Acknowledged,
  effects: Effects
): void {
  const { startPosition: start, proven, self, name } = kernel
  if (start === null || boot >= start.boot || !isLater({ term, index }, start)) return
  if (proven !== null && !isLater({ term, index }, proven)) return
  const peer = kernel.control.members.get(from)?.name ?? from
  const why =
    `"${name}" started with entry ${start.index} of term ${start.term}, but "${peer}" knows that ${self} had ` +
    `entry ${index} of term ${term} on disk`
  fence(kernel, errorOf('HIVE_DISK_RESTORED', why), effects)
}

/** Only a voter whose disk reports no damage can be compared: a damaged log has a mark of its own. */
export function startPositionOf({ raft, mode, boot }: Kernel): StartPosition | null {
  const { term, lastIndex, repair } = status(raft)
  return mode === 'raft' && repair === null ? { boot, term, index: lastIndex } : null
}
