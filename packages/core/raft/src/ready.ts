/**
 * A `Ready` collects the outputs of one step: messages, the write to disk, and what the caller should know.
 *
 * Pure. A step writes to disk at most once, and its write is the first effect. So everything that the step sends in the
 * log lane leaves after everything it decided is durable, in whatever order it was decided.
 */
import { type ErrorCode, type Index, index, type NodeId, type Term } from '@hivemind/base'
import type { Effect } from './effect.ts'
import type { Message } from './input.ts'
import { append, lastIndexOf, sliceOf, truncateFrom } from './log.ts'
import type { Entry, Raft, RaftRole } from './state.ts'

export interface Ready {
  readonly effects: Effect[]
  readonly before: {
    readonly term: Term
    readonly votedFor: NodeId | null
    readonly role: RaftRole
    readonly leader: NodeId | null
  }
  /** First index to drop from the disk in this step. */
  dropFrom: Index | null
  /** First new index in this step. Everything from there to the end of the log is written. */
  newFrom: Index | null
}

/** Why a request is refused. */
export interface Reason {
  readonly code: ErrorCode
  readonly message: string
}

export const newReady = ({ term, votedFor, role, leader }: Raft): Ready => ({
  effects: [],
  before: { term, votedFor, role, leader },
  dropFrom: null,
  newFrom: null
})

export function send(ready: Ready, lane: 'log' | 'early', to: NodeId, message: Message): void {
  ready.effects.push({ type: 'send', lane, to, message })
}

export function reportError(ready: Ready, id: number, code: ErrorCode, message: string): void {
  ready.effects.push({ type: 'refused', lane: 'early', id, code, message })
}

/** Refuse a request that only a leader can serve. */
export const reportNotLeader = ({ self, role, term }: Raft, ready: Ready, id: number): void =>
  reportError(ready, id, 'HIVE_RAFT_NOT_LEADER', `${self} is not the leader but a ${role} in term ${term}`)

/** Append entries to the log in memory and, with this step's write, on disk. */
export function appendEntries(raft: Raft, ready: Ready, entries: readonly Entry[]): void {
  ready.newFrom ??= index(lastIndexOf(raft.log) + 1)
  append(raft.log, entries)
}

/** Drop a conflicting tail in memory and, with this step's write, on disk. Raft 5.3. */
export function truncateEntries(raft: Raft, ready: Ready, from: Index): void {
  ready.dropFrom = from
  truncateFrom(raft.log, from)
  if (raft.persisted >= from) raft.persisted = index(from - 1)
}

/** @returns the effects of the step: its write first, a change of role last */
export function finishReady(raft: Raft, ready: Ready): Effect[] {
  const { before, effects, dropFrom, newFrom } = ready
  const hard = raft.term !== before.term || raft.votedFor !== before.votedFor
  if (hard || dropFrom !== null || newFrom !== null) {
    const entries = newFrom === null ? [] : sliceOf(raft.log, index(newFrom - 1), lastIndexOf(raft.log))
    effects.unshift({
      type: 'persist',
      lane: 'log',
      hard: hard ? { term: raft.term, votedFor: raft.votedFor } : null,
      truncateFrom: dropFrom,
      entries
    })
  }
  if (raft.role !== before.role || raft.term !== before.term || raft.leader !== before.leader) {
    effects.push({ type: 'role-changed', lane: 'early', role: raft.role, term: raft.term, leader: raft.leader })
  }
  return effects
}
