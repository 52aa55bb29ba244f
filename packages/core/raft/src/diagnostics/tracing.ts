/**
 * Tracing: each step as rows for external checkers, with the state after it.
 *
 * Pure. docs/internals/checking.md specifies the format, so fields and event names must not change. Event names are
 * those of etcd's `state_trace.go`, with our own where etcd has none.
 */
import type { Index, NodeId, Term } from '@hivemind/base'
import type { Effect } from '../effect.ts'
import type { Input, Message } from '../input.ts'
import { configurationAt, configurationOf, lastIndexOf, lastTermOf } from '../log.ts'
import type { Configuration, Entry, Raft, RaftRole } from '../state.ts'

export type TraceEvent =
  | 'InitState'
  | 'BecomeFollower'
  | 'BecomePreCandidate'
  | 'BecomeCandidate'
  | 'BecomeLeader'
  | 'Replicate'
  | 'ChangeConf'
  | 'ApplyConfChange'
  | 'Commit'
  | 'Ready'
  | 'Persisted'
  | 'InstallSnapshot'
  | `${'Send' | 'Receive'}${MessageName}`

type MessageName =
  | 'RequestVoteRequest'
  | 'RequestVoteResponse'
  | 'RequestPreVoteRequest'
  | 'RequestPreVoteResponse'
  | 'AppendEntriesRequest'
  | 'AppendEntriesResponse'
  | 'HeartbeatRequest'
  | 'HeartbeatResponse'
  | 'Snapshot'
  | 'LogTail'
  | 'TimeoutNow'

/** The fields of a message, with its entries summarized. */
export type TraceMessage = Readonly<Record<string, unknown>> & {
  readonly type: Message['type']
  readonly from: NodeId
  readonly to: NodeId
  readonly term: Term
}

/** One event. All fields through `configuration` are the state after the step. */
export interface TraceRow {
  readonly event: TraceEvent
  readonly node: NodeId
  readonly term: Term
  readonly vote: NodeId | null
  readonly commit: Index
  /** Index of the last entry. */
  readonly log: Index
  readonly lastTerm: Term
  /** The role; docs/internals/checking.md fixes the name. */
  // biome-ignore format: the quotes exempt a fixed name from the glossary of `npm run tidy`.
  readonly 'standing': RaftRole
  readonly leader: NodeId | null
  /** In force, committed or not. */
  readonly configuration: Configuration
  readonly message?: TraceMessage
  /** Of Replicate and ChangeConf: the entries appended. Of Ready: the entries to write. */
  readonly entries?: TraceEntries
  /** Of Ready: entries at and after this index are dropped first. */
  readonly truncateFrom?: Index
  /** Of Persisted and InstallSnapshot: the last index. */
  readonly through?: Index
}

/** A summary: `terms` has index and term of the first entry and of each where the term changes. */
export interface TraceEntries {
  readonly count: number
  readonly terms: ReadonlyArray<readonly [Index, Term]>
  readonly configurations?: ReadonlyArray<{ readonly index: Index; readonly configuration: Configuration }>
}

/** The state before a step, as far as `traceRows` needs it. */
export interface TraceState {
  readonly role: RaftRole
  readonly term: Term
  readonly leader: NodeId | null
  readonly commit: Index
}

type More = Pick<TraceRow, 'message' | 'entries' | 'truncateFrom' | 'through'>

export const traceStateOf = ({ role, term, leader, commit }: Raft): TraceState => ({ role, term, leader, commit })

/** The first row after a start. */
export const initialRow = (raft: Raft): TraceRow => row(raft, 'InitState')

/** @returns rows for a step in the order input, role, log and messages; none if nothing visible happened */
export function traceRows(
  before: TraceState,
  raft: Raft,
  input: Input,
  effects: readonly Effect[]
): readonly TraceRow[] {
  const rows: TraceRow[] = []
  const add = (event: TraceEvent, more: More = {}): void => {
    rows.push(row(raft, event, more))
  }
  const { self } = raft
  if (input.type === 'message') addReceived(input.from, self, input.message, add)
  if (input.type === 'persisted') add('Persisted', { through: input.index })
  if (input.type === 'snapshot-installed') add('InstallSnapshot', { through: input.point.index })
  addRoleChange(before, raft, add)
  for (const effect of effects) addEffect(before, raft, effect, add)
  return rows
}

type Add = (event: TraceEvent, more?: More) => void

function row(raft: Raft, event: TraceEvent, more: More = {}): TraceRow {
  const { self: node, term, votedFor: vote, commit, log, role, leader } = raft
  return {
    event,
    node,
    term,
    vote,
    commit,
    log: lastIndexOf(log),
    lastTerm: lastTermOf(log),
    standing: role,
    leader,
    configuration: configurationOf(log),
    ...more
  }
}

function addReceived(from: NodeId, to: NodeId, message: Message, add: Add): void {
  add(`Receive${nameOf(message)}`, { message: traceMessage(from, to, message) })
}

/** A node that wins an election within one step was a candidate in between. */
function addRoleChange(before: TraceState, raft: Raft, add: Add): void {
  const { role, term, leader } = raft
  if (role === before.role && term === before.term && leader === before.leader) return
  if (role === 'leader') {
    if (term > before.term) add('BecomeCandidate')
    return add('BecomeLeader')
  }
  add(role === 'candidate' ? 'BecomeCandidate' : role === 'pre-candidate' ? 'BecomePreCandidate' : 'BecomeFollower')
}

function addEffect(before: TraceState, raft: Raft, effect: Effect, add: Add): void {
  switch (effect.type) {
    case 'persist': {
      const entries = summarizeEntries(effect.entries)
      if (raft.role === 'leader' && effect.entries.length > 0) {
        const changes = effect.entries.some(({ kind }) => kind === 'configuration')
        add(changes ? 'ChangeConf' : 'Replicate', { entries })
      }
      const { truncateFrom } = effect
      return add('Ready', truncateFrom === null ? { entries } : { entries, truncateFrom })
    }
    case 'commit': {
      add('Commit')
      const applied = configurationAt(raft.log, effect.index)
      if (applied !== configurationAt(raft.log, before.commit)) add('ApplyConfChange')
      return
    }
    case 'send': {
      const { to, message } = effect
      return add(`Send${nameOf(message)}`, { message: traceMessage(raft.self, to, message) })
    }
    default:
      return
  }
}

function nameOf(message: Message): MessageName {
  switch (message.type) {
    case 'vote-request':
      return message.pre ? 'RequestPreVoteRequest' : 'RequestVoteRequest'
    case 'vote-reply':
      return message.pre ? 'RequestPreVoteResponse' : 'RequestVoteResponse'
    case 'append-request':
      return 'AppendEntriesRequest'
    case 'append-reply':
      return 'AppendEntriesResponse'
    case 'heartbeat':
      return 'HeartbeatRequest'
    case 'heartbeat-reply':
      return 'HeartbeatResponse'
    case 'snapshot-offer':
      return 'Snapshot'
    case 'timeout-now':
      return 'TimeoutNow'
    case 'log-tail':
      return 'LogTail'
  }
}

const traceMessage = (from: NodeId, to: NodeId, message: Message): TraceMessage =>
  message.type === 'append-request' || message.type === 'log-tail'
    ? { ...message, from, to, entries: summarizeEntries(message.entries) }
    : { ...message, from, to }

function summarizeEntries(entries: readonly Entry[]): TraceEntries {
  const terms: Array<readonly [Index, Term]> = []
  const configurations: Array<{ readonly index: Index; readonly configuration: Configuration }> = []
  for (const { index, term, configuration } of entries) {
    if (terms.at(-1)?.[1] !== term) terms.push([index, term])
    if (configuration !== undefined) configurations.push({ index, configuration })
  }
  return { count: entries.length, terms, ...(configurations.length > 0 && { configurations }) }
}
