/** How many voters an agent reaches, and how many of them may fail. Pure. */
import type { Status } from '@hivemind/api'
import type { NodeId } from '@hivemind/base'
import { type BrokenLink, cutOffFrom, isReached, type NodeView } from '@hivemind/kernel'

export function quorumOf(
  { voters, members, stalled, answering }: Pick<NodeView, 'voters' | 'members' | 'stalled' | 'answering'>,
  links: readonly BrokenLink[] = []
): Status['quorum'] {
  // This agent does not reach a suspect now, although it may only be slow.
  const reached = new Set(
    members.filter(member => isReached(member) && member.condition !== 'suspect').map(({ id }) => id)
  )
  const needed = voters.length === 0 ? 0 : Math.floor(voters.length / 2) + 1
  // A voter that was replaced is not a member any more; its replacement does not vote yet.
  const reachable = voters.filter(id => reached.has(id))
  const storing = reachable.filter(id => !stalled.includes(id))
  const between = links.filter(({ voter, member }) => voters.includes(voter) && voters.includes(member))
  const named = members.filter(({ id }) => voters.includes(id))
  const brokenLinks = named.flatMap((one, at) =>
    named
      .slice(at + 1)
      .filter(({ id }) => cutOffFrom(between, one.id).includes(id))
      .map(to => [one.name, to.name])
  )
  const stalledNames = named.filter(({ id }) => reached.has(id) && stalled.includes(id)).map(({ name }) => name)
  return {
    voters: voters.length,
    needed,
    reachable: reachable.length,
    tolerates: Math.max(0, fewestFatalFailures(storing, needed, between) - 1),
    ...(stalledNames.length > 0 && { stalled: stalledNames }),
    ...(answering !== undefined && { answering: [...answering] }),
    ...(brokenLinks.length > 0 && { brokenLinks })
  }
}

/** How many voters must fail, at least, so that none reaches a majority. Seven voters have only 128 subsets. */
function fewestFatalFailures(voters: readonly NodeId[], needed: number, links: readonly BrokenLink[]): number {
  const subsets = Array.from({ length: 2 ** voters.length }, (_, bits) => voters.filter((_, at) => bits & (1 << at)))
  const hasQuorum = (left: readonly NodeId[]): boolean =>
    left.some(leader => left.filter(id => !cutOffFrom(links, leader).includes(id)).length >= needed)
  return voters.length - Math.max(...subsets.filter(left => !hasQuorum(left)).map(({ length }) => length))
}
