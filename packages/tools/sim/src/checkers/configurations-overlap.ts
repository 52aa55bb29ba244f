/**
 * Any two configurations that could both decide have overlapping quorums. Raft thesis 4.1 with its correction: a leader
 * starts a change only after the previous one and an entry of its own term are committed.
 *
 * Pure. Consecutive configurations of a log must overlap, and so must a leader's own with the last committed one. Nodes
 * with older configurations can no longer win an election.
 */
import type { NodeId, Term } from '@hivemind/base'
import type { Checker, Mark, Observation } from '../history.ts'
import { type Logs, lastConfiguration, shown, updateLogs } from './logs.ts'

interface Known {
  readonly logs: Logs
  readonly commits: Map<NodeId, number>
  readonly leads: Map<NodeId, Term>
  /** The last configuration known to be committed. */
  last: Mark | null
}

export function configurationsOverlap(): Checker {
  const known: Known = { logs: new Map(), commits: new Map(), leads: new Map(), last: null }
  return {
    name: 'configurations-overlap',
    check(seen) {
      updateLogs(known.logs, seen, 'wrote')
      switch (seen.type) {
        case 'started':
          known.commits.delete(seen.node)
          known.leads.delete(seen.node)
          return null
        case 'committed':
          return committed(known, seen)
        case 'wrote':
          return wrote(known, seen)
        case 'role-changed':
          known.leads.set(seen.node, seen.term)
          return seen.role === 'leader' ? checkLeader(known, seen.node) : null
        default:
          return null
      }
    }
  }
}

function committed(known: Known, { node, index }: Observation & { type: 'committed' }): null {
  known.commits.set(node, index)
  const found = lastConfiguration(known.logs.get(node) ?? [], index)
  if (found !== null && found.index > (known.last?.index ?? 0)) known.last = found
  return null
}

function wrote(known: Known, { node, leads, entries }: Observation & { type: 'wrote' }): string | null {
  for (const mark of entries) {
    if (mark.kind !== 'configuration') continue
    const before = lastConfiguration(known.logs.get(node) ?? [], mark.index - 1)
    if (before !== null && !overlap(before, mark)) return noOverlap(node, before, mark)
    if (leads && before !== null) return unfinishedChange(known, node, before) ?? checkLeader(known, node)
  }
  return null
}

function unfinishedChange({ logs, commits, leads }: Known, node: NodeId, before: Mark): string | null {
  const commit = commits.get(node) ?? 0
  const own = logs.get(node)?.[commit - 1]?.term === leads.get(node)
  if (before.index <= commit && own) return null
  return (
    `a leader finishes a change before the next; ${node} leads term ${leads.get(node)} with commit ${commit} and ` +
    `already replaces ${shown(before)}`
  )
}

/**
 * A leader of an older term than the last committed configuration decides nothing: a quorum of its voters has moved on
 * to a later term. It was paused during its election.
 */
function checkLeader({ logs, leads, last }: Known, node: NodeId): string | null {
  const mine = lastConfiguration(logs.get(node) ?? [])
  if (mine === null || last === null || (leads.get(node) ?? 0) < last.term) return null
  return overlap(mine, last) ? null : noOverlap(node, last, mine)
}

const noOverlap = (node: NodeId, one: Mark, other: Mark): string =>
  `quorums of current configurations overlap; on ${node} those of ` + `${shown(one)} and ${shown(other)} may not`

/** Whether each quorum of one meets each quorum of the other; a joint configuration needs two majorities. */
const overlap = (one: Mark, other: Mark): boolean =>
  (one.voters ?? []).some(voters => (other.voters ?? []).some(others => majoritiesOverlap(voters, others)))

/** Whether each majority of one meets each majority of the other. */
function majoritiesOverlap(one: readonly NodeId[], other: readonly NodeId[]): boolean {
  const both = one.filter(id => other.includes(id)).length
  // The fewest common voters in any majority.
  const must = (voters: readonly NodeId[]): number =>
    Math.max(0, Math.floor(voters.length / 2) + 1 - (voters.length - both))
  return one.length > 0 && other.length > 0 && must(one) + must(other) > both
}
