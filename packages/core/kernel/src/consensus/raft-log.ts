/** Keeps Raft's log in line with entries and snapshots that did not come through Raft. Pure. */

import { type NodeId, index as toIndex } from '@hivemind/base'
import { type Raft, status as raftStatus, start as startRaft, tailAfter, termAt } from '@hivemind/raft'
import type { Effects } from '../effect.ts'
import type { Kernel } from '../state.ts'
import { appliedPoint } from './applied-configuration.ts'
import { stepRaft } from './consensus.ts'
import { raftTimes } from './raft-times.ts'

/** Raft's log continues after the applied entries, with its later entries if it has the same one there. */
export function advanceRaft(kernel: Kernel, from: NodeId, effects: Effects): void {
  stepRaft(kernel, { type: 'snapshot-installed', from, point: appliedPoint(kernel.control) }, effects)
}

/** Replace everything on disk after the committed entries with Raft's entries. */
export function rewriteTail({ raft }: Kernel, effects: Effects): void {
  const { commit } = raftStatus(raft)
  effects.push({
    type: 'persist',
    lane: 'log',
    hard: null,
    truncateFrom: toIndex(commit + 1),
    entries: tailAfter(raft, commit),
    commit
  })
}

/**
 * A new Raft instance that starts after the applied entries, with the same term, vote and repair state. It keeps later
 * entries if they follow: before the last restart this node may have known that they are committed.
 */
export function restartRaft(kernel: Kernel): Raft {
  const { self, prng: seed, control } = kernel
  const continues = termAt(kernel.raft, control.appliedIndex) === control.appliedTerm
  const entries = continues ? tailAfter(kernel.raft, control.appliedIndex) : []
  const { term, votedFor, repair } = raftStatus(kernel.raft)
  return startRaft({
    self,
    seed,
    times: raftTimes(kernel.leaseReads),
    hard: { term, votedFor },
    commit: control.appliedIndex,
    entries: [...entries],
    repair,
    leaderExpected: true,
    snapshot: control.appliedIndex === 0 ? null : appliedPoint(control)
  })
}
