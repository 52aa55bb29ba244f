/**
 * Split clusters: voters that a recovery gave up may return together, and are a quorum in their own log. The members of
 * the recovered cluster ignore their frames, so these voters have to ask (docs/how-to/recovery.md).
 *
 * Pure. Two members that answer stop such a voter (eviction.ts). Where only one does, both sides report it.
 */
import type { NodeId } from '@hivemind/base'
import { isUnreachable } from '@hivemind/control'
import type { Kernel } from '../state.ts'

/** A voter repeats its greeting every five seconds. One that is older than 8 s says nothing about the present. */
const RECENT_TICKS = 400

/** Whether a voter does not hear a member. A connection proves little: the other end may ignore it. */
export const isOutOfTouch = ({ open, control }: Kernel, id: NodeId): boolean =>
  !open.has(id) || isUnreachable(control, id)

/**
 * The member that keeps telling this voter that it was removed, and takes no part in its cluster. A leader does not
 * refute that: it may have been removed as well.
 */
export function dissentingMember(kernel: Kernel): NodeId | null {
  const { evictionNotice: notice, mode, tick } = kernel
  if (notice === null || mode !== 'raft') return null
  return tick - notice.at < RECENT_TICKS && isOutOfTouch(kernel, notice.from) ? notice.from : null
}

/** Names of the nodes that a recovery removed, and that still run with the old log. */
export const returnedNodes = ({ returnedAt, tick, control }: Kernel): readonly string[] =>
  [...returnedAt].flatMap(([id, at]) => (tick - at < RECENT_TICKS ? (control.tombstones.get(id)?.name ?? []) : []))
