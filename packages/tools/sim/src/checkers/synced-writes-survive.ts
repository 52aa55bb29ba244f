/**
 * Acknowledged writes are there after a restart, unless the disk reports damage.
 *
 * Pure. Entries may be missing if a truncation was pending: it may have reached the disk without an acknowledgement.
 */
import type { NodeId } from '@hivemind/base'
import type { Checker, Mark, Observation } from '../history.ts'
import { type Logs, same, shown, updateLogs } from './logs.ts'

export function syncedWritesSurvive (): Checker {
  const logs: Logs = new Map()
  /** Pending truncations, oldest first. */
  const cuts = new Map<NodeId, number[]>()

  function forgotten (node: NodeId, found: readonly Mark[]): string | null {
    const safe = Math.min((logs.get(node)?.length ?? 0) + 1, ...cuts.get(node) ?? [])
    const lost = logs.get(node)?.slice(0, safe - 1).find((mark, at) => !same(mark, found[at]))
    if (lost === undefined) return null
    return `a disk keeps acknowledged writes; ${node} had ${shown(lost)} and ` +
      `restarts with ${shown(found[lost.index - 1])}`
  }

  function truncated (seen: Observation): void {
    if (seen.type === 'wrote' && seen.truncateFrom !== null)
      cuts.set(seen.node, [...cuts.get(seen.node) ?? [], seen.truncateFrom])
    if (seen.type === 'synced' && seen.truncateFrom !== null) cuts.get(seen.node)?.shift()
  }

  return {
    name: 'synced-writes-survive',
    check (seen) {
      const sentence = seen.type === 'started' && !seen.lost ? forgotten(seen.node, seen.log) : null
      if (seen.type === 'wiped') logs.delete(seen.node)
      if (seen.type === 'started') cuts.delete(seen.node)
      truncated(seen)
      updateLogs(logs, seen, 'synced')
      return sentence
    }
  }
}
