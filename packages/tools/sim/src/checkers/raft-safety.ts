/** Checkers of the five safety properties in figure 3 of the Raft paper. Pure. */
import type { Index, NodeId, Term } from '@hivemind/base'
import type { Checker, Mark, Observation } from '../history.ts'
import { type Logs, same, shown, updateLogs } from './logs.ts'

/** Election Safety, Raft figure 3: at most one leader can be elected in a given term. */
export function electionSafety(): Checker {
  const leaders = new Map<Term, NodeId>()
  return {
    name: 'election-safety',
    check(seen) {
      if (seen.type !== 'role-changed' || seen.role !== 'leader') return null
      const first = leaders.get(seen.term) ?? seen.node
      leaders.set(seen.term, first)
      return first === seen.node ? null : `a term has one leader; term ${seen.term} has ${first} and ${seen.node}`
    }
  }
}

/** Leader Append-Only, Raft figure 3: a leader never overwrites or deletes entries in its log. */
export function leaderAppendOnly(): Checker {
  const logs: Logs = new Map()
  return {
    name: 'leader-append-only',
    check(seen) {
      const end = seen.type === 'wrote' ? (logs.get(seen.node)?.length ?? 0) : 0
      updateLogs(logs, seen, 'wrote')
      if (seen.type !== 'wrote' || !seen.leads) return null
      const first = seen.truncateFrom ?? seen.entries[0]?.index ?? end + 1
      return first > end ? null : `a leader only appends; ${seen.node} leads, has ${end} entries and writes at ${first}`
    }
  }
}

interface First {
  readonly mark: Mark
  readonly before: number
  readonly node: NodeId
}

interface Known {
  readonly logs: Logs
  readonly firsts: Map<string, First>
  /** Entries that only one node knows, and that are not on its disk. */
  readonly memoryOnly: Map<NodeId, Set<string>>
}

/**
 * Log Matching, Raft figure 3: if two logs contain an entry with the same index and term, they are identical through
 * that index.
 *
 * The first node with an index and term fixes the content and the term before it; by induction, equal entries mean
 * equal prefixes. Entries that only existed in the memory of a crashed node do not count: a leader that only voted for
 * itself may lead the same term again after a restart.
 */
export function logMatching(): Checker {
  const known: Known = { logs: new Map(), firsts: new Map(), memoryOnly: new Map() }
  return { name: 'log-matching', check: seen => see(known, seen) }
}

function see(known: Known, seen: Observation): string | null {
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

function compare({ logs, firsts, memoryOnly }: Known, node: NodeId, mark: Mark): string | null {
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
  return (
    `logs with an equal entry are equal up to it; ${first.node} has ${shown(first.mark)} after term ${first.before}, ` +
    `${node} has ${shown(mark)} after term ${before}`
  )
}

function durable({ memoryOnly }: Known, node: NodeId, marks: readonly Mark[]): void {
  for (const mark of marks) memoryOnly.get(node)?.delete(keyOf(mark))
}

function dropMemoryOnly({ firsts, memoryOnly }: Known, node: NodeId): void {
  for (const key of memoryOnly.get(node) ?? []) firsts.delete(key)
  memoryOnly.delete(node)
}

/**
 * Leader Completeness, Raft figure 3: an entry committed in a term is in the logs of the leaders of all later terms.
 *
 * Checked when a leader is elected, and when an earlier leader learns late that it committed something.
 */
export function leaderCompleteness(): Checker {
  const logs: Logs = new Map()
  /** Committed entries, with the first term in which a node knew of the commit: `committed[i - 1]`. */
  const committed: Array<{ readonly mark: Mark; readonly term: Term }> = []
  const leaders = new Map<NodeId, Term>()

  function lacks(leader: NodeId, leads: Term, from: number): string | null {
    const log = logs.get(leader)
    for (let at = from; at < committed.length; at++) {
      const one = committed[at]
      if (one === undefined || one.term >= leads || same(log?.[at], one.mark)) continue
      return (
        `leaders have all committed entries; ${leader} leads term ${leads} and has ${shown(log?.[at])}, ` +
        `but ${shown(one.mark)} was committed in term ${one.term}`
      )
    }
    return null
  }

  return {
    name: 'leader-completeness',
    check(seen) {
      updateLogs(logs, seen, 'wrote')
      if (seen.type === 'crashed') leaders.delete(seen.node)
      if (seen.type === 'role-changed') {
        leaders.delete(seen.node)
        if (seen.role !== 'leader') return null
        leaders.set(seen.node, seen.term)
        return lacks(seen.node, seen.term, 0)
      }
      if (seen.type !== 'committed' || seen.index <= committed.length) return null
      const from = committed.length
      for (const mark of logs.get(seen.node)?.slice(from, seen.index) ?? []) committed.push({ mark, term: seen.term })
      for (const [leader, term] of leaders) {
        const sentence = lacks(leader, term, from)
        if (sentence !== null) return sentence
      }
      return null
    }
  }
}

/**
 * State Machine Safety, Raft figure 3: no two nodes apply different entries at one index. Applying is deterministic, so
 * equal indexes mean equal states.
 */
export function stateMachineSafety(): Checker {
  const entries = new Map<Index, { readonly mark: Mark; readonly node: NodeId }>()
  const states = new Map<Index, { readonly state: string; readonly node: NodeId }>()

  function stateDiffers(node: NodeId, index: Index, state: string): string | null {
    if (state === '') return null // No state was taken at this entry.
    const first = states.get(index)
    if (first === undefined) states.set(index, { state, node })
    if (first === undefined || first.state === state) return null
    return `equal indexes mean equal states; at ${index} ${first.node} has ${first.state} and ${node} has ${state}`
  }

  return {
    name: 'state-machine-safety',
    check(seen) {
      if (seen.type === 'installed') return stateDiffers(seen.node, seen.index, seen.state)
      if (seen.type !== 'applied') return null
      const { node, mark, state } = seen
      const first = entries.get(mark.index)
      if (first === undefined) entries.set(mark.index, { mark, node })
      else if (!same(first.mark, mark))
        return (
          `all nodes apply the same entries; ${first.node} applied ${shown(first.mark)}, ` +
          `${node} applied ${shown(mark)}`
        )
      return stateDiffers(node, mark.index, state)
    }
  }
}
