/**
 * Recovery generation (`lineage` in the protocol): detects that the cluster was recovered or restored without this
 * node.
 *
 * Pure. Raft messages of another generation are ignored, so a voter of the old one learns of the new one here. It
 * pauses Raft and pulls from the peer that mentioned the new generation. If its applied entries are part of that log,
 * it continues with the role that the new configuration gives it; if not, it is fenced. It drops nothing before it has
 * received entries that contradict its log, so a false claim cannot make it lose data. A claim counts from a voter, or
 * from a second member (membership/raft-peers.ts).
 */
import { type NodeId, ticks } from '@hivemind/base'
import { type Effects, note } from '../effect.ts'
import { isAdmitted } from '../membership/peer-authorization.ts'
import { isLineageBelieved } from '../membership/raft-peers.ts'
import type { Stamp } from '../message.ts'
import type { Kernel } from '../state.ts'
import { switchToFollow, switchToRaft } from './replication-mode.ts'

/** Without an entry of the new generation after this time, the claim was false: 10 s by default. */
const SUSPEND_TICKS = 500
/** After a false claim, ignore all claims for this long, so that they cost at most a tenth of the time. */
const DISTRUST_TICKS = 5_000

/** Every frame has the sender's generation, also those that are rejected. */
export function checkLineage(kernel: Kernel, from: NodeId, stamp: Stamp, effects: Effects): void {
  const { control } = kernel
  if (stamp.lineage === control.lineage) return void kernel.otherLineages.delete(from)
  if (stamp.cluster !== control.cluster?.id || !isAdmitted(kernel, from)) return
  kernel.otherLineages.set(from, stamp.lineage)
  if (stamp.lineage < control.lineage) return
  kernel.highestLineage = Math.max(kernel.highestLineage, stamp.lineage)
  if (kernel.mode !== 'raft' || kernel.pull !== null || kernel.tick < kernel.lineageTrustedAt) return
  if (!isLineageBelieved(kernel, from, effects)) return
  kernel.suspended = { from, lineage: control.lineage, until: ticks(kernel.tick + SUSPEND_TICKS) }
  effects.push(
    note('warn', 'the cluster was recovered without this node; following its new log', {
      from,
      lineage: stamp.lineage,
      own: control.lineage
    })
  )
  switchToFollow(kernel, effects)
}

/** End the search when entries of the new generation have arrived, or when the time is over. */
export function lineageTick(kernel: Kernel, effects: Effects): void {
  const { suspended } = kernel
  if (suspended === null) return
  if (kernel.control.lineage > suspended.lineage) {
    kernel.suspended = null
    return
  }
  if (kernel.tick < suspended.until) return
  kernel.suspended = null
  kernel.lineageTrustedAt = ticks(kernel.tick + DISTRUST_TICKS)
  const { from } = suspended
  effects.push(note('warn', 'no entry of the claimed recovery has arrived; using the own log again', { from }))
  switchToRaft(kernel, effects)
}
