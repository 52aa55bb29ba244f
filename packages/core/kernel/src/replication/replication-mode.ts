/** Switches between Raft and pulling the log, as the Raft configuration includes this node or not. Pure. */

import { index as toIndex } from '@hivemind/base'
import { isInRaftLog } from '../consensus/applied-configuration.ts'
import { stepRaft, traceStart } from '../consensus/consensus.ts'
import { restartRaft, rewriteTail } from '../consensus/raft-log.ts'
import { type Effects, note } from '../effect.ts'
import { stopWatchingJoins } from '../proposals/never-ready.ts'
import type { Kernel } from '../state.ts'
import { stopPull } from './log-follower.ts'

/** A leader has this node in its configuration: entries come by Raft from now on. */
export function switchToRaft(kernel: Kernel, effects: Effects): void {
  stopPull(kernel, effects)
  kernel.mode = 'raft'
  stopWatchingJoins(kernel)
  kernel.raft = restartRaft(kernel)
  kernel.inConfiguration = isInRaftLog(kernel)
  traceStart(kernel, effects)
  rewriteTail(kernel, effects)
  for (const peer of kernel.open) stepRaft(kernel, { type: 'peer-opened', peer }, effects)
  effects.push(note('info', 'entries now come by Raft', { after: kernel.control.appliedIndex }))
}

/**
 * The configuration does not include this node any more: it pulls the log from another member. It keeps its own entries
 * until the pulled ones contradict them: before the last restart it may have known that they are committed.
 */
export function switchToFollow(kernel: Kernel, effects: Effects): void {
  stopPull(kernel, effects)
  kernel.mode = 'follow'
  kernel.inConfiguration = false
  kernel.leadsFrom = toIndex(0)
  kernel.welcomed = true
  kernel.epochConfirmed = true
  effects.push(
    note('info', 'not in the Raft configuration any more; pulling the log', { after: kernel.control.appliedIndex })
  )
}

/** Check after each step whether the configuration still includes this node. */
export function updateMode(kernel: Kernel, effects: Effects): void {
  if (kernel.mode === 'follow') return
  const before = kernel.inConfiguration
  kernel.inConfiguration = isInRaftLog(kernel)
  if (before && !kernel.inConfiguration) switchToFollow(kernel, effects)
}
