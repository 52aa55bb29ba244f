/**
 * Configurations: their voters and members, validation, and the next step toward another one. Thesis 4.1, 4.3.
 *
 * Pure. membership-change.ts decides whether a leader may propose one now.
 */
import { LIMITS, type NodeId } from '@hivemind/base'
import type { Configuration } from '../state.ts'
import { hasQuorum } from './quorum.ts'

/** Whether a node is a voter, also an outgoing one. */
export const votesIn = ({ voters, outgoing }: Configuration, id: NodeId): boolean =>
  voters.includes(id) || outgoing?.includes(id) === true

/** All voters, also outgoing ones, each once. */
export const votersOf = ({ voters, outgoing }: Configuration): readonly NodeId[] =>
  outgoing === undefined ? voters : [...new Set([...voters, ...outgoing])]

/** All voters and learners, each once. */
export const membersOf = (configuration: Configuration): readonly NodeId[] => [
  ...new Set([...votersOf(configuration), ...configuration.learners])
]

/** Whether a node is a quorum by itself. */
export const isSoleVoter = (configuration: Configuration, id: NodeId): boolean =>
  hasQuorum(configuration, voter => voter === id)

/**
 * Whether a configuration is valid: ids are sorted, distinct and not empty, no voter is a learner, and there is a
 * voter. An outgoing voter may be a learner already: it votes until the joint configuration is left.
 */
export function isConfiguration(configuration: Configuration): boolean {
  const { voters, learners, outgoing } = configuration
  if (!isVoters(voters) || (outgoing !== undefined && !isVoters(outgoing))) return false
  if (membersOf(configuration).length > LIMITS.membersMax) return false
  return isSorted(learners) && !learners.some(id => voters.includes(id))
}

const isVoters = (ids: readonly NodeId[]): boolean => ids.length > 0 && ids.length <= LIMITS.votersMax && isSorted(ids)

const isSorted = (ids: readonly NodeId[]): boolean =>
  ids.every((id, at) => id !== '' && (at === 0 || (ids[at - 1] ?? '') < id))

/** How many voters differ between two configurations; a voter that becomes a learner counts once. */
export const votersChanged = (before: Configuration, after: Configuration): number =>
  before.voters.filter(id => !after.voters.includes(id)).length +
  after.voters.filter(id => !before.voters.includes(id)).length

/**
 * The next step toward a configuration: itself if at most one voter changes, otherwise the joint configuration in which
 * the previous voters count as well. Thesis 4.3.
 */
export function stepToward(before: Configuration, wanted: Configuration): Configuration {
  const after = withoutOutgoing(wanted)
  return votersChanged(before, after) <= 1 ? after : { ...after, outgoing: before.voters }
}

/** The configuration after a joint one is left. */
export const withoutOutgoing = ({ voters, learners }: Configuration): Configuration => ({ voters, learners })

export const sameIds = (one: readonly NodeId[], other: readonly NodeId[]): boolean =>
  one.length === other.length && one.every((id, at) => id === other[at])

export function formatConfiguration({ voters, learners, outgoing }: Configuration): string {
  const before = outgoing === undefined ? '' : ` outgoing [${outgoing.join(' ')}]`
  return `voters [${voters.join(' ')}]${before} learners [${learners.slice(0, 10).join(' ')}]`
}
