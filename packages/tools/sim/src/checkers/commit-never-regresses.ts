/**
 * The commit index of a node never falls while it runs, never passes the end of its log, and entries are applied in
 * order.
 *
 * Pure. After a restart a node may know an older commit index.
 */
import type { NodeId } from '@hivemind/base'
import type { Checker } from '../history.ts'
import { type Logs, updateLogs } from './logs.ts'

export function commitNeverRegresses (): Checker {
  const logs: Logs = new Map()
  const commits = new Map<NodeId, number>()
  const applied = new Map<NodeId, number>()
  return {
    name: 'commit-never-regresses',
    check (seen) {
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
