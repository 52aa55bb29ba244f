/**
 * Within a term, a follower keeps the entries that it acknowledged to the leader. Raft section 5.3: only a conflict
 * removes entries, and a leader never conflicts with what it has sent.
 *
 * Pure. The leader counts these entries, so a follower may not drop them even for a moment. Committed entries of a
 * later term may replace them, since a quorum has left the old leader by then.
 */
import type { NodeId, Term } from '@hivemind/base'
import type { Checker, Observation } from '../history.ts'
import { type Logs, same, shown, updateLogs } from './logs.ts'

interface Acknowledged { readonly term: Term, readonly index: number }

export function acknowledgedEntriesKept (): Checker {
  const logs: Logs = new Map()
  const told = new Map<NodeId, Acknowledged>()

  function dropped ({ node, term, truncateFrom, entries }: Observation & { type: 'wrote' }): string | null {
    const promise = told.get(node)
    if (truncateFrom === null || promise === undefined || promise.term !== term) return null
    if (entries.some(entry => entry.term > term)) return null
    const log = logs.get(node) ?? []
    for (let index: number = truncateFrom; index <= promise.index && index <= log.length; index++) {
      const mark = log[index - 1]
      if (same(mark, entries.find(entry => entry.index === index))) continue
      return `acknowledged entries are kept; in term ${term} ${node} acknowledged ${promise.index} and drops ${shown(mark)}`
    }
    return null
  }

  return {
    name: 'acknowledged-entries-kept',
    check (seen) {
      const sentence = seen.type === 'wrote' ? dropped(seen) : null
      updateLogs(logs, seen, 'wrote')
      if (seen.type === 'wiped' || (seen.type === 'started' && seen.lost)) told.delete(seen.node)
      if (seen.type !== 'sent' || seen.message.type !== 'append-reply' || !seen.message.success) return sentence
      const { node, message: { term, index } } = seen
      const before = told.get(node)
      if (before === undefined || term > before.term || (term === before.term && index > before.index))
        told.set(node, { term, index })
      return sentence
    }
  }
}
