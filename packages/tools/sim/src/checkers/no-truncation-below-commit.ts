/**
 * No node truncates an entry that it knew to be committed, not even after a restart.
 *
 * Pure. After a restart only what was applied and stored counts. A node that follows the log may apply entries before
 * its own disk has them, and lose them in a power cut.
 */
import type { NodeId } from '@hivemind/base'
import type { Checker } from '../history.ts'

export function noTruncationBelowCommit (): Checker {
  const commits = new Map<NodeId, number>()
  const applied = new Map<NodeId, number>()
  /** The end of the log on each disk. synced-writes-survive.ts checks that disks lose nothing. */
  const stored = new Map<NodeId, number>()
  const kept = (node: NodeId): number => Math.min(applied.get(node) ?? 0, stored.get(node) ?? 0)
  return {
    name: 'no-truncation-below-commit',
    check (seen) {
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
      const commit = seen.type === 'wrote' ? commits.get(seen.node) ?? 0 : kept(seen.node)
      const last = seen.entries.at(-1)?.index ?? 0
      if (seen.type === 'synced') {
        const left = Math.min(stored.get(seen.node) ?? 0, (seen.truncateFrom ?? Infinity) - 1)
        stored.set(seen.node, Math.max(left, last))
      }
      // A single write that truncates and appends is atomic; log-matching.ts compares the entries.
      if (seen.truncateFrom === null || seen.truncateFrom > commit || last >= commit) return null
      return `committed entries are never truncated; ${seen.node} knows commit index ${commit} and truncates from ${seen.truncateFrom}`
    }
  }
}
