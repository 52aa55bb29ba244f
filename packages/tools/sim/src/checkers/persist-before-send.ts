/**
 * Term and vote never regress on disk, and a node sends no message before the state that it promises is durable. Raft
 * sections 5.1 and 5.2, figure 2.
 *
 * Pure. A vote promises term and vote; a vote request promises the candidate's own vote; an append reply promises the
 * entries. Every message of a leader promises that some vote for it is durable, or the same term could have two
 * leaders. Entries that Raft counts as persisted must be on disk.
 */
import type { NodeId } from '@hivemind/base'
import type { HardState, Message } from '@hivemind/raft'
import type { Checker, Observation } from '../history.ts'
import { type Logs, updateLogs } from './logs.ts'

interface Known {
  readonly logs: Logs
  readonly hards: Map<NodeId, HardState>
  /** All votes that were ever durable: term and candidate. */
  readonly votes: Set<string>
}

export function persistBeforeSend (): Checker {
  const known: Known = { logs: new Map(), hards: new Map(), votes: new Set() }
  return { name: 'persist-before-send', check: seen => see(known, seen) }
}

function see (known: Known, seen: Observation): string | null {
  updateLogs(known.logs, seen, 'synced')
  switch (seen.type) {
    case 'started': return checkHardState(known, seen.node, seen.hard)
    case 'synced': return seen.hard === null ? null : checkHardState(known, seen.node, seen.hard)
    case 'wiped': known.hards.delete(seen.node); return null // liveness-checks.ts decides whether it may vote again.
    case 'counted': return checkPersisted(known, seen)
    case 'sent': return checkMessage(known, seen)
    default: return null
  }
}

function checkHardState ({ hards, votes }: Known, node: NodeId, next: HardState): string | null {
  const before = hards.get(node)
  hards.set(node, next)
  votes.add(`${next.term} ${next.votedFor}`)
  if (before === undefined) return null
  if (next.term < before.term) return `the term on disk never falls; ${node} had ${before.term} and has ${next.term}`
  if (next.term > before.term || before.votedFor === null || next.votedFor === before.votedFor) return null
  return `a node votes once in a term; in term ${next.term} ${node} voted for ${before.votedFor}, then for ${next.votedFor}`
}

function checkMessage (
  { logs, hards, votes }: Known,
  { node, to, message }: Observation & { type: 'sent' }
): string | null {
  const hard = hards.get(node)
  const holds = (vote: NodeId): boolean =>
    hard !== undefined && (hard.term > message.term || (hard.term === message.term && hard.votedFor === vote))
  if (message.type === 'vote-reply' && message.granted && !message.pre && !holds(to))
    return `a vote is durable before it is sent; ${node} votes for ${to} in term ${message.term}, its disk has ${shown(hard)}`
  if (message.type === 'vote-request' && !message.pre && !holds(node))
    return `a candidate's own vote is durable first; ${node} asks in term ${message.term}, its disk has ${shown(hard)}`
  if (LEADER_MESSAGES.has(message.type) && !votes.has(`${message.term} ${node}`))
    return `a leader needs a durable vote; ${node} leads term ${message.term}, and no disk has a vote for it`
  const end = logs.get(node)?.length ?? 0
  if (message.type === 'append-reply' && message.success && message.index > end)
    return `entries are durable before they are acknowledged; ${node} acknowledges ${message.index} and has ${end}`
  return null
}

function checkPersisted ({ logs }: Known, { node, index, term }: Observation & { type: 'counted' }): string | null {
  const held = logs.get(node)?.[index - 1]
  if (held?.term === term) return null
  return `persisted entries are on disk; ${node} counts ${index}:${term}, its disk has ${held?.index}:${held?.term}`
}

/** Messages that only a leader sends. */
const LEADER_MESSAGES: ReadonlySet<Message['type']> =
  new Set(['append-request', 'heartbeat', 'snapshot-offer', 'timeout-now'])

const shown = (hard: HardState | undefined): string =>
  hard === undefined ? 'nothing' : `term ${hard.term}, vote ${hard.votedFor}`
