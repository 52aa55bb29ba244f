/**
 * Log Matching, Raft figure 3: if two logs contain an entry with the same index and term, they are identical through
 * that index.
 *
 * Pure. The first node with an index and term fixes the content and the term before it; by induction, equal entries
 * mean equal prefixes. Entries that only existed in the memory of a crashed node do not count: a leader that only voted
 * for itself may lead the same term again after a restart.
 */
import type { NodeId } from '@hivemind/base'
import type { Checker, Mark, Observation } from '../history.ts'
import { type Logs, same, shown, updateLogs } from './logs.ts'

interface First { readonly mark: Mark, readonly before: number, readonly node: NodeId }

interface Known {
  readonly logs: Logs
  readonly firsts: Map<string, First>
  /** Entries that only one node knows, and that are not on its disk. */
  readonly memoryOnly: Map<NodeId, Set<string>>
}

export function logMatching (): Checker {
  const known: Known = { logs: new Map(), firsts: new Map(), memoryOnly: new Map() }
  return { name: 'log-matching', check: seen => see(known, seen) }
}

function see (known: Known, seen: Observation): string | null {
  updateLogs(known.logs, seen, 'wrote')
  if (seen.type === 'synced') durable(known, seen.node, seen.entries)
  if (seen.type === 'started') dropMemoryOnly(known, seen.node)
  if (seen.type !== 'wrote' && seen.type !== 'started') return null
  for (const mark of seen.type === 'wrote' ? seen.entries : seen.log) {
    const sentence = compare(known, seen.node, mark)
    if (sentence !== null) return sentence
  }
  return null
}

const keyOf = ({ index, term }: Mark): string => `${index}:${term}`

function compare ({ logs, firsts, memoryOnly }: Known, node: NodeId, mark: Mark): string | null {
  const before = logs.get(node)?.[mark.index - 2]?.term ?? 0
  const key = keyOf(mark)
  const first = firsts.get(key)
  if (first === undefined) {
    firsts.set(key, { mark, before, node })
    memoryOnly.set(node, (memoryOnly.get(node) ?? new Set()).add(key))
    return null
  }
  if (first.node !== node) memoryOnly.get(first.node)?.delete(key)
  if (same(first.mark, mark) && first.before === before) return null
  return `logs with an equal entry are equal up to it; ${first.node} has ${shown(first.mark)} after term ${first.before}, ` +
    `${node} has ${shown(mark)} after term ${before}`
}

function durable ({ memoryOnly }: Known, node: NodeId, marks: readonly Mark[]): void {
  for (const mark of marks) memoryOnly.get(node)?.delete(keyOf(mark))
}

function dropMemoryOnly ({ firsts, memoryOnly }: Known, node: NodeId): void {
  for (const key of memoryOnly.get(node) ?? []) firsts.delete(key)
  memoryOnly.delete(node)
}
