/**
 * The one case where Raft needs an operator (packages/core/raft/README.md): a voter's disk lost entries that no other
 * voter has, and there is no quorum without its vote. These entries may have been committed, so only `hivemind recover`
 * may give them up.
 *
 * Pure.
 */
import type { NodeId } from '@hivemind/base'
import { hasQuorum, type RaftView, status } from '@hivemind/raft'
import type { KernelSimulation } from '../simulation.ts'

type Votes = (voter: RaftView, candidate: RaftView) => boolean

/** Whether no node can be elected now, but one could be if damaged voters voted for anybody. */
export function needsManualRecovery({ nodes }: KernelSimulation): boolean {
  const voters = new Map<NodeId, RaftView>()
  for (const { id, kernel } of nodes.values()) if (kernel?.mode === 'raft') voters.set(id, status(kernel.raft))
  const candidates = [...voters.values()].filter(({ repair }) => repair === null)
  const electable = (damaged: Votes): boolean =>
    candidates.some(candidate =>
      hasQuorum(candidate.configuration, id => {
        const voter = voters.get(id)
        return voter !== undefined && (voter.repair === null ? isAsFar : damaged)(voter, candidate)
      })
    )
  return !electable(holdsWhatWasLost) && electable(() => true)
}

/** Raft section 5.4.1. */
const isAsFar: Votes = (voter, { lastTerm, lastIndex }) =>
  lastTerm > voter.lastTerm || (lastTerm === voter.lastTerm && lastIndex >= voter.lastIndex)

const holdsWhatWasLost: Votes = ({ repair }, { lastTerm, lastIndex }) =>
  repair === null || lastTerm > repair.term || (lastTerm === repair.term && lastIndex >= repair.index)
