/** How many voters an agent reaches. Pure. */
import type { Status } from '@hivemind/api'
import { isReached, type NodeView } from '@hivemind/kernel'

export function quorumOf ({ voters, members }: NodeView): Status['quorum'] {
  // This agent does not reach a suspect now, although it may only be slow.
  const reached = new Set(
    members.filter(member => isReached(member) && member.condition !== 'suspect').map(({ id }) => id)
  )
  const needed = voters.length === 0 ? 0 : Math.floor(voters.length / 2) + 1
  // A voter that was replaced is not a member any more; its replacement does not vote yet.
  const reachable = voters.filter(id => reached.has(id)).length
  return { voters: voters.length, needed, reachable, tolerates: Math.max(0, reachable - needed) }
}
