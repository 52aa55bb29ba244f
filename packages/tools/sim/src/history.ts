/**
 * What happens in a simulation, as a list of observations; each is given to every checker.
 *
 * Pure. Checkers see nothing else, so tests can also give them a history written by hand.
 */
import type { Index, NodeId, Term } from '@hivemind/base'
import type { Entry, HardState, Message, RaftRole, Repair } from '@hivemind/raft'

/** An entry as checkers compare it: equal marks are equal entries. */
export interface Mark {
  readonly index: Index
  readonly term: Term
  readonly kind: Entry['kind']
  readonly content: string
  /** For a configuration: its voters, and the outgoing voters while it is joint. */
  readonly voters?: readonly [voters: readonly NodeId[], outgoing: readonly NodeId[]]
}

/** A removed member, and how many epochs ago it was removed. */
export interface RemovedMember {
  readonly member: NodeId
  readonly epochsAgo: number
}

export type Observation =
  /** A node started with this log, from index 1 on. `lost`: its disk was damaged before. */
  | {
      readonly type: 'started'
      readonly node: NodeId
      readonly hard: HardState
      readonly log: readonly Mark[]
      readonly lost: boolean
    }
  | { readonly type: 'crashed'; readonly node: NodeId }
  /** Somebody emptied the disk of a node: its term, vote and log are gone, and the node does not know. */
  | { readonly type: 'wiped'; readonly node: NodeId }
  | { readonly type: 'role-changed'; readonly node: NodeId; readonly role: RaftRole; readonly term: Term }
  /**
   * A log changed in memory. `leads`: the node was leader of the same term before and after. The term is 0 while a node
   * copies committed entries without obeying a leader.
   */
  | {
      readonly type: 'wrote'
      readonly node: NodeId
      readonly term: Term
      readonly leads: boolean
      readonly truncateFrom: Index | null
      readonly entries: readonly Mark[]
    }
  /** The same change, or a new term or vote, is on disk. */
  | {
      readonly type: 'synced'
      readonly node: NodeId
      readonly hard: HardState | null
      readonly truncateFrom: Index | null
      readonly entries: readonly Mark[]
    }
  /** Raft counts an entry as persisted. */
  | { readonly type: 'counted'; readonly node: NodeId; readonly index: Index; readonly term: Term }
  /**
   * A node whose disk had lost acknowledged entries votes again. No lost entry has a later index or term than `lost`.
   */
  | { readonly type: 'repaired'; readonly node: NodeId; readonly lost: Repair }
  /** A node sent a Raft message. */
  | { readonly type: 'sent'; readonly node: NodeId; readonly to: NodeId; readonly message: Message }
  /** A node learned a new commit index. `voters` and `outgoing` are those it counts. */
  | {
      readonly type: 'committed'
      readonly node: NodeId
      readonly index: Index
      readonly term: Term
      readonly leads: boolean
      readonly voters: readonly NodeId[]
      readonly outgoing: readonly NodeId[]
    }
  /** A node applied an entry; `state` is a hash of its applied state. */
  | { readonly type: 'applied'; readonly node: NodeId; readonly mark: Mark; readonly state: string }
  /** A node installed a whole state from another node. */
  | { readonly type: 'installed'; readonly node: NodeId; readonly index: Index; readonly state: string }
  /** A client's command changed the applied state. */
  | { readonly type: 'effect'; readonly node: NodeId; readonly command: string; readonly index: Index }
  /** An entry repeats the command of an earlier one: same session, same sequence number. */
  | { readonly type: 'repeated'; readonly node: NodeId; readonly command: string; readonly index: Index }
  /** A client was told that its command is at this index, or that it will never be applied. */
  | { readonly type: 'acknowledged'; readonly command: string; readonly index: Index }
  | { readonly type: 'refused'; readonly command: string }
  /** A linearizable read began; it may be served at this index. */
  | { readonly type: 'asked'; readonly read: number }
  | { readonly type: 'served'; readonly read: number; readonly index: Index }
  /** A client began to write (or to read, if `wrote` is null), and got its answer: all values in order. */
  | { readonly type: 'invoked'; readonly operation: number; readonly wrote: string | null }
  | { readonly type: 'returned'; readonly operation: number; readonly read: readonly string[] | null }
  /** A subscriber received an entry. */
  | { readonly type: 'notified'; readonly subscriber: string; readonly mark: Mark }
  /** A node applied an entry that admits or removes a member. */
  | { readonly type: 'joined'; readonly node: NodeId; readonly member: NodeId; readonly token: string }
  | { readonly type: 'member-removed'; readonly node: NodeId; readonly member: NodeId }
  /** A node took over a state; these members are removed in it, and no others. */
  | { readonly type: 'removed-members'; readonly node: NodeId; readonly members: readonly RemovedMember[] }
  /** A node applied an entry that raises the epoch. */
  | { readonly type: 'epoch-rose'; readonly node: NodeId }
  /** A member is shut out, and may have the log through an index; or an admin orders its approval. */
  | { readonly type: 'shut-out'; readonly member: NodeId; readonly through: Index }
  | { readonly type: 'readmitted'; readonly member: NodeId }
  /** The members that a node accepts as peers. */
  | { readonly type: 'admits'; readonly node: NodeId; readonly members: readonly NodeId[] }
  /** A node runs an attempt of a task. */
  | {
      readonly type: 'ran'
      readonly node: NodeId
      readonly task: string
      readonly target: string
      readonly attempt: number
    }
  /** A node applied the entry that grants a role with a single holder; `holders` are the holders after it. */
  | {
      readonly type: 'granted'
      readonly node: NodeId
      readonly role: string
      readonly member: NodeId
      readonly index: Index
      readonly holders: readonly NodeId[]
    }
  /** The holder of a role changed the applied state under this fencing token. */
  | {
      readonly type: 'acted'
      readonly node: NodeId
      readonly role: string
      readonly member: NodeId
      readonly fence: Index
      readonly index: Index
    }
  /** A cron job with this interval ticked, and skipped the times it had missed. */
  | {
      readonly type: 'ticked'
      readonly node: NodeId
      readonly job: string
      readonly everyMs: number
      readonly scheduled: number
      readonly after: number
      readonly missed: number
      readonly run: boolean
      readonly index: Index
    }
  /**
   * The faults are over: all tasks in the order they were added, their state at each target, and how many tasks each
   * job has added.
   */
  | {
      readonly type: 'accounted'
      readonly tasks: ReadonlyArray<{
        readonly id: string
        readonly queue: string
        readonly rows: ReadonlyArray<{ readonly target: string; readonly state: string; readonly attempt: number }>
      }>
      readonly jobs: ReadonlyArray<{ readonly id: string; readonly runs: number }>
    }
  /** The simulation is over: these are the members, and no request is pending. */
  | { readonly type: 'ended'; readonly members: readonly NodeId[] }

/** Checks one property of the system. */
export interface Checker {
  readonly name: string
  /** @returns the violated property as a sentence, or null */
  readonly check: (seen: Observation) => string | null
}

export interface Failure {
  readonly tick: number
  readonly checker: string
  readonly sentence: string
}

export interface History {
  readonly checkers: readonly Checker[]
  /** Lines of the trace; null without --trace. */
  readonly lines: string[] | null
  /** The first violation. */
  failure: Failure | null
}

export const history = (checkers: readonly Checker[], traced: boolean): History => ({
  checkers,
  lines: traced ? [] : null,
  failure: null
})

/** Give an observation to every checker. */
export function recordObservation(history: History, tick: number, seen: Observation): void {
  history.lines?.push(`${tick} ${describe(seen)}`)
  for (const { name, check: see } of history.checkers) {
    const sentence = see(seen)
    if (sentence !== null) recordFailure(history, tick, name, sentence)
  }
}

export function recordFailure(history: History, tick: number, checker: string, sentence: string): void {
  if (history.failure !== null) return
  history.failure = { tick, checker, sentence }
  history.lines?.push(`${tick} VIOLATED ${checker}: ${sentence}`)
}

/** Add a line to the trace that no checker sees. */
export function recordNote(history: History, tick: number, words: string): void {
  history.lines?.push(`${tick} -- ${words}`)
}

const describeEntries = (entries: readonly Mark[]): string =>
  entries.length > 3
    ? `${describeEntries(entries.slice(0, 1))} .. ${describeEntries(entries.slice(-1))}`
    : entries.map(({ index, term, kind, content }) => `${index}:${term}:${kind} ${content.slice(0, 60)}`).join(', ')

function describe(seen: Observation): string {
  switch (seen.type) {
    case 'started':
      return (
        `${seen.node} starts in term ${seen.hard.term} with ${seen.log.length} entries` +
        (seen.lost ? ', some lost' : '')
      )
    case 'crashed':
      return `${seen.node} crashes`
    case 'role-changed':
      return `${seen.node} is ${seen.role} in term ${seen.term}`
    case 'wrote':
    case 'synced': {
      const cut = seen.truncateFrom === null ? '' : ` truncated from ${seen.truncateFrom}`
      const hard = seen.type === 'synced' ? seen.hard : null
      const promised = hard === null ? '' : ` term ${hard.term} vote ${hard.votedFor}`
      return `${seen.node} ${seen.type}${promised}${cut} ${describeEntries(seen.entries)}`
    }
    case 'sent':
      return `${seen.node} > ${seen.to} ${describeMessage(seen.message)}`
    case 'committed':
      return `${seen.node} commits ${seen.index}`
    case 'applied':
      return `${seen.node} applies ${describeEntries([seen.mark])} (${seen.state})`
    case 'notified':
      return `${seen.subscriber} gets ${describeEntries([seen.mark])}`
    case 'returned':
      return (
        `returned ${seen.operation}` +
        (seen.read === null ? '' : ` ${seen.read.length} values, last ${seen.read.at(-1)}`)
      )
    default: {
      const { type, ...rest } = seen
      return `${type} ${JSON.stringify(rest)}`
    }
  }
}

function describeMessage(message: Message): string {
  const { type, ...rest } = message
  if (message.type !== 'append-request') return `${type} ${JSON.stringify(rest)}`
  const { term, prevIndex, prevTerm, commit, entries } = message
  return `${type} term ${term} after ${prevIndex}:${prevTerm} commit ${commit} entries ${entries.length}`
}
