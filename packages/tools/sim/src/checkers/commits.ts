/** Checkers of the commit index, and of the entries below it. Pure. */
import type { NodeId } from '@hivemind/base'
import type { Checker, Mark } from '../history.ts'
import { type Logs, updateLogs } from './logs.ts'

/**
 * The commit index of a node never falls while it runs, never passes the end of its log, and entries are applied in
 * order.
 *
 * After a restart a node may know an older commit index.
 */
export function commitNeverRegresses(): Checker {
  const logs: Logs = new Map()
  const commits = new Map<NodeId, number>()
  const applied = new Map<NodeId, number>()
  return {
    name: 'commit-never-regresses',
    check(seen) {
      updateLogs(logs, seen, 'wrote')
      if (seen.type === 'started') {
        commits.delete(seen.node)
        applied.delete(seen.node)
      } else if (seen.type === 'committed') {
        const { node, index } = seen
        const before = commits.get(node) ?? 0
        const end = logs.get(node)?.length ?? 0
        commits.set(node, index)
        if (index < before) return `a commit index never falls; ${node} fell from ${before} to ${index}`
        if (index > end) return `committed entries are in the log; ${node} commits ${index} and has ${end} entries`
      } else if (seen.type === 'installed') {
        applied.set(seen.node, seen.index)
      } else if (seen.type === 'applied') {
        const { node, mark } = seen
        const before = applied.get(node)
        applied.set(node, mark.index)
        if (before !== undefined && mark.index !== before + 1)
          return `entries are applied in order; ${node} applied ${mark.index} after ${before}`
      }
      return null
    }
  }
}

/**
 * A leader commits only what a quorum of its voters has had on disk. Raft sections 5.3 and 5.4.2; `CommittedIsDurable`
 * in CCF.
 *
 * A voter whose disk lost the entry later still counts: it may not vote until it has the entry again.
 */
export function committedIsDurable(): Checker {
  const logs: Logs = new Map()
  const held = new Map<string, Set<NodeId>>()

  function note(node: NodeId, marks: readonly Mark[]): void {
    for (const { index, term } of marks) {
      const key = `${index}:${term}`
      const nodes = held.get(key)
      if (nodes === undefined) held.set(key, new Set([node]))
      else nodes.add(node)
    }
  }

  return {
    name: 'committed-is-durable',
    check(seen) {
      updateLogs(logs, seen, 'wrote')
      if (seen.type === 'started') note(seen.node, seen.log)
      if (seen.type === 'synced') note(seen.node, seen.entries)
      if (seen.type !== 'committed' || !seen.leads) return null
      const mark = logs.get(seen.node)?.[seen.index - 1]
      const nodes = held.get(`${mark?.index}:${mark?.term}`)
      if (mark !== undefined && mark.term !== seen.term)
        return (
          `a leader only counts replicas of its own term; ${seen.node} in term ${seen.term} ` +
          `commits ${mark.index}:${mark.term}`
        )
      for (const voters of seen.outgoing.length === 0 ? [seen.voters] : [seen.voters, seen.outgoing]) {
        const count = voters.filter(voter => nodes?.has(voter)).length
        if (count * 2 > voters.length) continue
        return (
          `committed entries are on a quorum of disks; ${seen.node} commits ${seen.index}, which ${count} of ` +
          `${voters.length} voters have`
        )
      }
      return null
    }
  }
}

/**
 * No node truncates an entry that it knew to be committed, not even after a restart.
 *
 * After a restart only what was applied and stored counts. A node that follows the log may apply entries before its own
 * disk has them, and lose them in a power cut.
 */
export function noTruncationBelowCommit(): Checker {
  const commits = new Map<NodeId, number>()
  const applied = new Map<NodeId, number>()
  /** The end of the log on each disk. durability.ts checks that disks lose nothing. */
  const stored = new Map<NodeId, number>()
  const kept = (node: NodeId): number => Math.min(applied.get(node) ?? 0, stored.get(node) ?? 0)
  return {
    name: 'no-truncation-below-commit',
    check(seen) {
      if (seen.type === 'wiped') applied.delete(seen.node)
      if (seen.type === 'started') {
        stored.set(seen.node, seen.log.at(-1)?.index ?? 0)
        applied.set(seen.node, seen.lost ? 0 : kept(seen.node))
        commits.set(seen.node, kept(seen.node))
      }
      if (seen.type === 'committed') commits.set(seen.node, Math.max(seen.index, commits.get(seen.node) ?? 0))
      if (seen.type === 'applied') applied.set(seen.node, Math.max(seen.mark.index, applied.get(seen.node) ?? 0))
      if (seen.type === 'installed') {
        for (const known of [applied, stored]) known.set(seen.node, Math.max(seen.index, known.get(seen.node) ?? 0))
      }
      if (seen.type !== 'wrote' && seen.type !== 'synced') return null
      // The disk is behind the memory, so it only has to keep what was applied and stored.
      const commit = seen.type === 'wrote' ? (commits.get(seen.node) ?? 0) : kept(seen.node)
      const last = seen.entries.at(-1)?.index ?? 0
      if (seen.type === 'synced') {
        const left = Math.min(stored.get(seen.node) ?? 0, (seen.truncateFrom ?? Infinity) - 1)
        stored.set(seen.node, Math.max(left, last))
      }
      // A single write that truncates and appends is atomic; raft-safety.ts compares the entries.
      if (seen.truncateFrom === null || seen.truncateFrom > commit || last >= commit) return null
      return `committed entries are never truncated; ${seen.node} knows commit index ${commit} and truncates from ${seen.truncateFrom}`
    }
  }
}
