/** The Raft configuration: as applied, and whether it includes this node. Pure. */
import type { Index, NodeId } from '@hivemind/base'
import type { Control } from '@hivemind/control'
import { type Configuration, configurationsAfter, membersOf, type SnapshotPoint, votersOf } from '@hivemind/raft'
import type { Kernel } from '../state.ts'

export const appliedConfiguration = ({ voters, learners, outgoing }: Control): Configuration =>
  outgoing.length === 0 ? { voters, learners } : { voters, learners, outgoing }

/** All nodes whose vote counts, in a joint configuration also the outgoing ones. */
export const appliedVoters = (control: Control): readonly NodeId[] => votersOf(appliedConfiguration(control))

export const includesNode = (configuration: Configuration, id: NodeId): boolean => membersOf(configuration).includes(id)

/** The applied state as the snapshot from which a Raft log starts. */
export const appliedPoint = (control: Control): SnapshotPoint => ({
  index: control.appliedIndex,
  term: control.appliedTerm,
  configuration: appliedConfiguration(control)
})

/**
 * Whether the applied configuration or a later one in the log includes this node. Raft uses the latest one in the log
 * (thesis 4.1), so entries acknowledged under it must stay, even if it is never applied.
 */
export const isInRaftLog = (kernel: Kernel): boolean =>
  includesNode(appliedConfiguration(kernel.control), kernel.self) || isNamedAfter(kernel, kernel.control.appliedIndex)

/** Whether a configuration after this index of the log includes this node. */
export const isNamedAfter = ({ raft, self }: Kernel, after: Index): boolean =>
  configurationsAfter(raft, after).some(configuration => includesNode(configuration, self))
