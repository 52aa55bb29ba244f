/**
 * Peer authorization: which nodes are admitted, and which frames are accepted (docs/internals/architecture.md).
 *
 * Pure.
 */
import type { NodeId } from '@hivemind/base'
import { isShutOut } from '@hivemind/control'
import type { Framed, PeerAddress, Stamp } from '../message.ts'
import type { Kernel } from '../state.ts'

export const stamp = (kernel: Kernel): Stamp => ({
  cluster:
    kernel.control.cluster?.id ??
    kernel.joining?.digest?.cluster ??
    kernel.knownPeers?.cluster ??
    ('' as Stamp['cluster']),
  lineage: kernel.control.lineage,
  epoch: kernel.control.epoch
})

/**
 * Whether a joining node has not reached the state in which it was approved. For one that joins again, that is long
 * after the entry that made it a member.
 */
export const isBeforeApproval = ({ joining, control }: Kernel): boolean =>
  control.appliedIndex < (joining?.digest?.state?.index ?? joining?.digest?.index ?? 0)

/** The member through which a node joins, once that may relay the log. The approval names only voters. */
export function joinRelay({ phase, joining, tick }: Kernel): PeerAddress | null {
  const relay = phase === 'joining' ? joining?.relay : null
  return relay != null && tick >= relay.usedFrom ? relay.peer : null
}

/**
 * Whether to treat a member as a stranger, because it is shut out. The network then closes its connections, and lets it
 * reach the join protocol only. A joining node replays old entries, so it goes by its approval, which is newer.
 */
export function isKeptOut(kernel: Kernel, id: NodeId): boolean {
  if (!isShutOut(kernel.control, id)) return false
  const isNamed = joinRelay(kernel)?.id === id || kernel.joining?.digest?.peers.some(peer => peer.id === id) === true
  return !(isNamed && isBeforeApproval(kernel))
}

export function isAdmitted(kernel: Kernel, id: NodeId): boolean {
  if (kernel.control.members.has(id)) return !isKeptOut(kernel, id)
  if (kernel.control.tombstones.has(id)) return false
  if (kernel.vouchedStrangers.has(id)) return true
  if (kernel.knownPeers?.peers.some(peer => peer.id === id) || joinRelay(kernel)?.id === id) return true
  const digest = kernel.joining?.digest
  return digest != null && isBeforeApproval(kernel) && digest.peers.some(peer => peer.id === id)
}

/**
 * Whether to accept a frame: from an admitted peer of this cluster, and for Raft of the same lineage, for gossip and
 * feeds of this epoch or a later one.
 *
 * @returns null, or the reason for the counter of rejected frames
 */
export function frameError(
  kernel: Kernel,
  from: NodeId,
  stamped: Stamp,
  protocol: Framed['protocol'] | 'broadcast'
): string | null {
  const own = stamp(kernel)
  if (!isAdmitted(kernel, from)) return 'not-member'
  if (stamped.cluster !== own.cluster) return 'wrong-cluster'
  if (protocol === 'raft') return stamped.lineage === own.lineage ? null : 'wrong-lineage'
  return protocol !== 'ask' && stamped.epoch < own.epoch ? 'old-epoch' : null
}

export function countRefusedFrame(kernel: Kernel, reason: string): void {
  kernel.refusedFrames[reason] = (kernel.refusedFrames[reason] ?? 0) + 1
}
