/** Checkers of how a node becomes the leader: by an election or by a transfer. Pure. */
import type { NodeId } from '@hivemind/base'
import type { Checker, Mark, Observation } from '../history.ts'
import { type Logs, lastConfiguration, same, shown, updateLogs } from './logs.ts'

interface Known {
  readonly written: Logs
  /** The commit index of each node. */
  readonly commits: Map<NodeId, number>
  /** Votes and pre-votes by term and candidate. */
  readonly votes: Map<string, Set<NodeId>>
  readonly preVotes: Map<string, Set<NodeId>>
  /** Terms and nodes that were sent TimeoutNow. */
  readonly timeoutNow: Set<string>
}

/**
 * A leader has votes from a quorum of its voters, and a candidate increases its term only after a quorum granted its
 * pre-vote or after TimeoutNow. Raft section 5.2; thesis 4.3 for joint configurations, 9.6 for pre-votes.
 *
 * The leader must be a voter in its last committed configuration or a later one (thesis 4.2.2).
 */
export function electedByQuorum(): Checker {
  const known: Known = {
    written: new Map(),
    commits: new Map(),
    votes: new Map(),
    preVotes: new Map(),
    timeoutNow: new Set()
  }
  return { name: 'elected-by-quorum', check: seen => see(known, seen) }
}

function see(known: Known, seen: Observation): string | null {
  updateLogs(known.written, seen, 'wrote')
  switch (seen.type) {
    case 'started':
      known.commits.delete(seen.node)
      return null
    case 'applied':
      return commits(known, seen.node, seen.mark.index)
    case 'installed':
    case 'committed':
      return commits(known, seen.node, seen.index)
    case 'sent':
      return recordMessage(known, seen)
    case 'role-changed':
      return checkRole(known, seen)
    default:
      return null
  }
}

function commits({ commits }: Known, node: NodeId, index: number): null {
  commits.set(node, Math.max(index, commits.get(node) ?? 0))
  return null
}

function recordMessage(
  { votes, preVotes, timeoutNow }: Known,
  { node, to, message }: Observation & { type: 'sent' }
): null {
  if (message.type === 'timeout-now') timeoutNow.add(`${message.term + 1} ${to}`)
  if (message.type !== 'vote-reply' || !message.granted) return null
  const given = message.pre ? preVotes : votes
  const key = `${message.term} ${to}`
  given.set(key, (given.get(key) ?? new Set()).add(node))
  return null
}

function checkRole(known: Known, { node, role, term }: Observation & { type: 'role-changed' }): string | null {
  if (role === 'follower' || role === 'pre-candidate') return null
  const log = known.written.get(node) ?? []
  const key = `${term} ${node}`
  if (role === 'candidate' && known.timeoutNow.has(key)) return null
  const given = (role === 'leader' ? known.votes : known.preVotes).get(key)
  const counted = lastConfiguration(log)
  if (counted === null || !isElected(counted, id => id === node || given?.has(id) === true)) {
    const who = [...(given ?? [])].join(' ')
    return role === 'leader'
      ? `a leader has votes from a quorum; ${node} leads term ${term} with votes of ${node} ${who}`
      : `a new term needs pre-votes from a quorum; ${node} begins ${term} with those of ${node} ${who}`
  }
  return isVoter(log, known.commits.get(node) ?? 0, node)
    ? null
    : `only a voter is elected; ${node} is not, in term ${term}`
}

/** A majority of the voters, and of the outgoing voters while joint. */
const isElected = ({ voters = [[], []] }: Mark, gave: (id: NodeId) => boolean): boolean =>
  [voters[0], ...(voters[1].length > 0 ? [voters[1]] : [])].every(some => some.filter(gave).length * 2 > some.length)

/** Whether the last committed configuration or a later one has the node as a voter. */
function isVoter(log: readonly Mark[], commit: number, node: NodeId): boolean {
  for (let at = log.length - 1; at >= 0; at--) {
    const { index, kind, voters } = log[at] ?? {}
    if (kind !== 'configuration') continue
    if (voters?.some(some => some.includes(node))) return true
    if (index !== undefined && index <= commit) return false
  }
  return false
}

/**
 * Leadership is only transferred to a voter with the leader's whole log. Raft thesis 3.10.
 *
 * A leader that was removed may name any voter, because it is no longer leader when it does.
 */
export function transferTarget(): Checker {
  const written: Logs = new Map()
  const durable: Logs = new Map()
  const leaders = new Set<NodeId>()
  /** Nodes whose disks lost acknowledged entries. */
  const damaged = new Set<NodeId>()

  function unfit({ node, to }: Observation & { type: 'sent' }): string | null {
    const log = written.get(node) ?? []
    if (lastConfiguration(log)?.voters?.[0].includes(to) !== true)
      return `leadership goes to a voter; ${node} sends TimeoutNow to ${to}`
    const held = durable.get(to)?.[log.length - 1]
    if (same(held, log.at(-1)) || damaged.has(to)) return null
    return (
      `leadership goes to a voter with the whole log; ${node} sends TimeoutNow to ${to}, which has ${shown(held)} ` +
      `where ${node} has ${shown(log.at(-1))}`
    )
  }

  return {
    name: 'transfer-target',
    check(seen) {
      updateLogs(written, seen, 'wrote')
      updateLogs(durable, seen, 'synced')
      if (seen.type === 'started') leaders.delete(seen.node)
      if (seen.type === 'wiped' || (seen.type === 'started' && seen.lost)) damaged.add(seen.node)
      if (seen.type === 'role-changed' && seen.role === 'leader') leaders.add(seen.node)
      if (seen.type === 'role-changed' && seen.role !== 'leader') leaders.delete(seen.node)
      return seen.type === 'sent' && seen.message.type === 'timeout-now' && leaders.has(seen.node) ? unfit(seen) : null
    }
  }
}
