/** Checkers that forgers, removed members and those that are shut out achieve nothing. Pure. */

import type { Index, NodeId } from '@hivemind/base'
import type { Checker } from '../history.ts'

/** The payload of every such entry. */
export const FORGED_PAYLOAD = '{"type":"forged"}'

/** No node applies an entry that a member with a changed program made up, whether it came by Raft or a relay. */
export const forgedNeverApplied = (): Checker => ({
  name: 'forged-never-applied',
  check: seen =>
    seen.type === 'applied' && seen.mark.content === FORGED_PAYLOAD
      ? `no node applies a forged entry; ${seen.node} did at ${seen.mark.index}`
      : null
})

/** Prefix of token names that no cluster ever issued. */
export const FORGED = 'forged'

/**
 * A node that knows of a removal never admits the removed member again, and no node joins with a forged token.
 *
 * Tombstones are dropped at the second epoch after their own; then the removed node may join like any other.
 */
export function removedCannotRejoin(): Checker {
  /** Removed members by the node that knows of them, with the number of epochs since. */
  const gone = new Map<NodeId, Map<NodeId, number>>()
  return {
    name: 'removed-cannot-rejoin',
    check(seen) {
      switch (seen.type) {
        case 'started':
          gone.delete(seen.node)
          return null
        case 'member-removed': {
          const members = gone.get(seen.node) ?? new Map<NodeId, number>()
          gone.set(seen.node, members.set(seen.member, 0))
          return null
        }
        case 'removed-members':
          gone.set(seen.node, new Map(seen.members.map(({ member, epochsAgo }) => [member, epochsAgo])))
          return null
        case 'epoch-rose':
          for (const [member, times] of gone.get(seen.node) ?? [])
            if (times === 1) gone.get(seen.node)?.delete(member)
            else gone.get(seen.node)?.set(member, times + 1)
          return null
        case 'joined':
          if (seen.token.startsWith(FORGED))
            return `a join needs a valid token; ${seen.member} joined with ${seen.token}`
          if (!gone.get(seen.node)?.has(seen.member)) return null
          return `a removed member stays out; ${seen.node} applied the removal of ${seen.member}, and then its join`
        case 'admits': {
          const back = seen.members.find(member => gone.get(seen.node)?.has(member))
          return back === undefined ? null : `a removed member stays out; ${seen.node} admits ${back}`
        }
        default:
          return null
      }
    }
  }
}

/** A member that is shut out gets no later entry or snapshot, from anybody, until an admin approves it. */
export function shutOutGetsNothing(): Checker {
  const limits = new Map<NodeId, Index>()
  return {
    name: 'shut-out-gets-nothing',
    check(seen) {
      if (seen.type === 'shut-out') limits.set(seen.member, seen.through)
      if (seen.type === 'readmitted') limits.delete(seen.member)
      if (seen.type !== 'applied' && seen.type !== 'installed') return null
      const got = seen.type === 'applied' ? seen.mark.index : seen.index
      const limit = limits.get(seen.node)
      if (limit === undefined || got <= limit) return null
      return `a member that is shut out gets no log; ${seen.node} is shut out after entry ${limit}, and has ${got}`
    }
  }
}
