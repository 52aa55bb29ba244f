/**
 * Quorums. Raft 5.2, 5.3; thesis 4.1 for why they overlap after the change of one voter, 4.3 for joint configurations.
 *
 * Pure.
 */
import { type Index, index, type NodeId } from '@hivemind/base'
import type { Configuration } from '../state.ts'

type Voters = Pick<Configuration, 'voters' | 'outgoing'>

/** The size of a majority; 1 for no voters, so that an empty set never is one. */
export const quorumSize = (voters: readonly NodeId[]): number => Math.floor(voters.length / 2) + 1

/** Whether a majority of the voters agrees, and in a joint configuration a majority of the outgoing ones as well. */
export const hasQuorum = ({ voters, outgoing }: Voters, agrees: (id: NodeId) => boolean): boolean =>
  hasMajority(voters, agrees) && (outgoing === undefined || hasMajority(outgoing, agrees))

function hasMajority(voters: readonly NodeId[], agrees: (id: NodeId) => boolean): boolean {
  let count = 0
  for (const id of voters) if (agrees(id)) count++
  return count >= quorumSize(voters)
}

/** The highest index that a quorum has; 0 without voters. */
export function quorumIndex({ voters, outgoing }: Voters, matchOf: (id: NodeId) => Index): Index {
  const held = majorityIndex(voters, matchOf)
  return outgoing === undefined ? held : index(Math.min(held, majorityIndex(outgoing, matchOf)))
}

function majorityIndex(voters: readonly NodeId[], matchOf: (id: NodeId) => Index): Index {
  const held = voters.map(matchOf).sort((a, b) => b - a)
  return held[quorumSize(voters) - 1] ?? index(0)
}
