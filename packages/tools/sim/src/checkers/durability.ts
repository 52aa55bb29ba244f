/** Checkers that a node keeps on disk what it has promised to keep. Pure. */
import type { NodeId, Term } from '@hivemind/base'
import type { HardState, Message } from '@hivemind/raft'
import type { Checker, Mark, Observation } from '../history.ts'
import { type Logs, same, shown, updateLogs } from './logs.ts'

interface Known {
  readonly logs: Logs
  readonly hards: Map<NodeId, HardState>
  /** All votes that were ever durable: term and candidate. */
  readonly votes: Set<string>
}

/**
 * Term and vote never regress on disk, and a node sends no message before the state that it promises is durable. Raft
 * sections 5.1 and 5.2, figure 2.
 *
 * A vote promises term and vote; a vote request promises the candidate's own vote; an append reply promises the
 * entries. Every message of a leader promises that some vote for it is durable, or the same term could have two
 * leaders. Entries that Raft counts as persisted must be on disk.
 */
export function persistBeforeSend(): Checker {
  const known: Known = { logs: new Map(), hards: new Map(), votes: new Set() }
  return { name: 'persist-before-send', check: seen => see(known, seen) }
}

function see(known: Known, seen: Observation): string | null {
  updateLogs(known.logs, seen, 'synced')
  switch (seen.type) {
    case 'started':
      return checkHardState(known, seen.node, seen.hard)
    case 'synced':
      return seen.hard === null ? null : checkHardState(known, seen.node, seen.hard)
    case 'wiped':
      known.hards.delete(seen.node)
      return null // node-checks.ts decides whether it may vote again.
    case 'counted':
      return checkPersisted(known, seen)
    case 'sent':
      return checkMessage(known, seen)
    default:
      return null
  }
}

function checkHardState({ hards, votes }: Known, node: NodeId, next: HardState): string | null {
  const before = hards.get(node)
  hards.set(node, next)
  votes.add(`${next.term} ${next.votedFor}`)
  if (before === undefined) return null
  if (next.term < before.term) return `the term on disk never falls; ${node} had ${before.term} and has ${next.term}`
  if (next.term > before.term || before.votedFor === null || next.votedFor === before.votedFor) return null
  return `a node votes once in a term; in term ${next.term} ${node} voted for ${before.votedFor}, then for ${next.votedFor}`
}

function checkMessage(
  { logs, hards, votes }: Known,
  { node, to, message }: Observation & { type: 'sent' }
): string | null {
  const hard = hards.get(node)
  const holds = (vote: NodeId): boolean =>
    hard !== undefined && (hard.term > message.term || (hard.term === message.term && hard.votedFor === vote))
  if (message.type === 'vote-reply' && message.granted && !message.pre && !holds(to))
    return `a vote is durable before it is sent; ${node} votes for ${to} in term ${message.term}, its disk has ${hardStateText(hard)}`
  if (message.type === 'vote-request' && !message.pre && !holds(node))
    return `a candidate's own vote is durable first; ${node} asks in term ${message.term}, its disk has ${hardStateText(hard)}`
  if (LEADER_MESSAGES.has(message.type) && !votes.has(`${message.term} ${node}`))
    return `a leader needs a durable vote; ${node} leads term ${message.term}, and no disk has a vote for it`
  const end = logs.get(node)?.length ?? 0
  if (message.type === 'append-reply' && message.success && message.index > end)
    return `entries are durable before they are acknowledged; ${node} acknowledges ${message.index} and has ${end}`
  return null
}

function checkPersisted({ logs }: Known, { node, index, term }: Observation & { type: 'counted' }): string | null {
  const held = logs.get(node)?.[index - 1]
  if (held?.term === term) return null
  return `persisted entries are on disk; ${node} counts ${index}:${term}, its disk has ${held?.index}:${held?.term}`
}

/** Messages that only a leader sends. */
const LEADER_MESSAGES: ReadonlySet<Message['type']> = new Set([
  'append-request',
  'heartbeat',
  'snapshot-offer',
  'timeout-now'
])

const hardStateText = (hard: HardState | undefined): string =>
  hard === undefined ? 'nothing' : `term ${hard.term}, vote ${hard.votedFor}`

interface Acknowledged {
  readonly term: Term
  readonly index: number
}

/**
 * Within a term, a follower keeps the entries that it acknowledged to the leader. Raft section 5.3: only a conflict
 * removes entries, and a leader never conflicts with what it has sent.
 *
 * The leader counts these entries, so a follower may not drop them even for a moment. Committed entries of a later term
 * may replace them, since a quorum has left the old leader by then.
 */
export function acknowledgedEntriesKept(): Checker {
  const logs: Logs = new Map()
  const told = new Map<NodeId, Acknowledged>()

  function dropped({ node, term, truncateFrom, entries }: Observation & { type: 'wrote' }): string | null {
    const promise = told.get(node)
    if (truncateFrom === null || promise === undefined || promise.term !== term) return null
    if (entries.some(entry => entry.term > term)) return null
    const log = logs.get(node) ?? []
    for (let index: number = truncateFrom; index <= promise.index && index <= log.length; index++) {
      const mark = log[index - 1]
      if (
        same(
          mark,
          entries.find(entry => entry.index === index)
        )
      )
        continue
      return `acknowledged entries are kept; in term ${term} ${node} acknowledged ${promise.index} and drops ${shown(mark)}`
    }
    return null
  }

  return {
    name: 'acknowledged-entries-kept',
    check(seen) {
      const sentence = seen.type === 'wrote' ? dropped(seen) : null
      updateLogs(logs, seen, 'wrote')
      if (seen.type === 'wiped' || (seen.type === 'started' && seen.lost)) told.delete(seen.node)
      if (seen.type !== 'sent' || seen.message.type !== 'append-reply' || !seen.message.success) return sentence
      const {
        node,
        message: { term, index }
      } = seen
      const before = told.get(node)
      if (before === undefined || term > before.term || (term === before.term && index > before.index))
        told.set(node, { term, index })
      return sentence
    }
  }
}

/**
 * Acknowledged writes are there after a restart, unless the disk reports damage.
 *
 * Entries may be missing if a truncation was pending: it may have reached the disk without an acknowledgement.
 */
export function syncedWritesSurvive(): Checker {
  const logs: Logs = new Map()
  /** Pending truncations, oldest first. */
  const cuts = new Map<NodeId, number[]>()

  function forgotten(node: NodeId, found: readonly Mark[]): string | null {
    const safe = Math.min((logs.get(node)?.length ?? 0) + 1, ...(cuts.get(node) ?? []))
    const lost = logs
      .get(node)
      ?.slice(0, safe - 1)
      .find((mark, at) => !same(mark, found[at]))
    if (lost === undefined) return null
    return (
      `a disk keeps acknowledged writes; ${node} had ${shown(lost)} and ` +
      `restarts with ${shown(found[lost.index - 1])}`
    )
  }

  function truncated(seen: Observation): void {
    if (seen.type === 'wrote' && seen.truncateFrom !== null)
      cuts.set(seen.node, [...(cuts.get(seen.node) ?? []), seen.truncateFrom])
    if (seen.type === 'synced' && seen.truncateFrom !== null) cuts.get(seen.node)?.shift()
  }

  return {
    name: 'synced-writes-survive',
    check(seen) {
      const sentence = seen.type === 'started' && !seen.lost ? forgotten(seen.node, seen.log) : null
      if (seen.type === 'wiped') logs.delete(seen.node)
      if (seen.type === 'started') cuts.delete(seen.node)
      truncated(seen)
      updateLogs(logs, seen, 'synced')
      return sentence
    }
  }
}

/**
 * A damaged log counts as repaired only when its disk has all committed entries that it had lost. Protocol-aware
 * recovery, Alagappan et al. 2018.
 */
export function repairsComplete(): Checker {
  const written: Logs = new Map()
  const durable: Logs = new Map()
  const committed: Mark[] = []
  return {
    name: 'repairs-complete',
    check(seen) {
      updateLogs(written, seen, 'wrote')
      updateLogs(durable, seen, 'synced')
      if (seen.type === 'committed')
        for (const mark of written.get(seen.node)?.slice(committed.length, seen.index) ?? []) committed.push(mark)
      if (seen.type !== 'repaired') return null
      const { node, lost } = seen
      const lacks = committed
        .slice(0, lost.index)
        .find((mark, at) => mark.term <= lost.term && !same(mark, durable.get(node)?.[at]))
      if (lacks === undefined) return null
      return (
        `a repair restores all committed entries; ${node} had lost entries up to ${lost.index}:${lost.term} ` +
        `and lacks ${shown(lacks)}`
      )
    }
  }
}
