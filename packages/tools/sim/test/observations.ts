/** Short ways to write observations, for histories by hand. */
import { index, nodeId, term } from '@hivemind/base'
import type { Mark, Observation } from '../src/index.ts'

export const A = nodeId('a')
export const B = nodeId('b')
export const C = nodeId('c')
export const D = nodeId('d')
export const E = nodeId('e')
export const VOTERS = [A, B, C]
export const VOTED = [A, B]

export const mark = (at: number, of: number, content = `x${at}`): Mark => ({
  index: index(at),
  term: term(of),
  kind: 'command',
  content
})
export const hard = (of: number, votedFor: typeof A | null) => ({ term: term(of), votedFor })
export const started = (node: typeof A, log: readonly Mark[] = []): Observation => ({
  type: 'started',
  node,
  hard: hard(0, null),
  log,
  lost: false
})
export const wrote = (
  node: typeof A,
  entries: readonly Mark[],
  from: number | null = null,
  leads = false
): Observation => ({
  type: 'wrote',
  node,
  term: term(1),
  leads,
  truncateFrom: from === null ? null : index(from),
  entries
})
export const synced = (
  node: typeof A,
  entries: readonly Mark[],
  vote: (Observation & { type: 'synced' }) | null = null
): Observation => ({ type: 'synced', node, hard: vote?.hard ?? null, truncateFrom: null, entries })
export const voted = (node: typeof A, of: number, votedFor: typeof A | null): Observation => ({
  type: 'synced',
  node,
  hard: hard(of, votedFor),
  truncateFrom: null,
  entries: []
})
export const voting = (
  at: number,
  of: number,
  voters: readonly (typeof A)[],
  outgoing: readonly (typeof A)[] = []
): Mark => ({
  index: index(at),
  term: term(of),
  kind: 'configuration',
  content: voters.join(),
  voters: [voters, outgoing]
})
export const notified = (subscriber: string, one: Mark): Observation => ({ type: 'notified', subscriber, mark: one })
export const invoked = (operation: number, wrote: string | null = null): Observation => ({
  type: 'invoked',
  operation,
  wrote
})
export const returned = (operation: number, read: readonly string[] | null = null): Observation => ({
  type: 'returned',
  operation,
  read
})
export const ended: Observation = { type: 'ended', members: [] }
export const leads = (node: typeof A, of: number): Observation => ({
  type: 'role-changed',
  node,
  role: 'leader',
  term: term(of)
})
export const committed = (node: typeof A, at: number, of: number, leader = false): Observation => ({
  type: 'committed',
  node,
  index: index(at),
  term: term(of),
  leads: leader,
  voters: VOTERS,
  outgoing: []
})
export const joint = (node: typeof A, at: number, outgoing: readonly (typeof A)[]): Observation => ({
  type: 'committed',
  node,
  index: index(at),
  term: term(1),
  leads: true,
  voters: VOTERS,
  outgoing
})
export const applied = (node: typeof A, one: Mark, state = ''): Observation => ({
  type: 'applied',
  node,
  mark: one,
  state
})
export const effect = (command: string, at: number): Observation => ({
  type: 'effect',
  node: A,
  command,
  index: index(at)
})
export const gone: Observation = { type: 'member-removed', node: A, member: B }
export const rose: Observation = { type: 'epoch-rose', node: A }
export const joins: Observation = { type: 'joined', node: A, member: B, token: 't' }
export const letsIn: Observation = { type: 'admits', node: A, members: [B] }
/** A state in which B was removed this many epochs ago, or in which no member is removed. */
export const stateSays = (...ago: readonly number[]): Observation => ({
  type: 'removed-members',
  node: A,
  members: ago.map(epochsAgo => ({ member: B, epochsAgo }))
})
export const granted = (node: typeof A, to: typeof A, of: number): Observation => ({
  type: 'sent',
  node,
  to,
  message: { type: 'vote-reply', term: term(of), granted: true, pre: false }
})
export const asks = (node: typeof A, to: typeof A, of: number): Observation => ({
  type: 'sent',
  node,
  to,
  message: {
    type: 'vote-request',
    term: term(of),
    lastIndex: index(0),
    lastTerm: term(0),
    pre: false,
    transfer: false,
    commit: index(0)
  }
})
export const holds = (node: typeof A, to: typeof A, at: number): Observation => ({
  type: 'sent',
  node,
  to,
  message: {
    type: 'append-reply',
    term: term(1),
    success: true,
    index: index(at),
    rejected: index(0),
    hintTerm: term(0)
  }
})

export const ran = (node: typeof A, task: string, attempt: number): Observation => ({
  type: 'ran',
  node,
  task,
  target: A,
  attempt
})
export const accounted = (state: string): Observation => ({
  type: 'accounted',
  jobs: [],
  tasks: ['T1', 'T2'].map(id => ({ id, queue: 'q', rows: id === 'T1' ? [{ target: A, state, attempt: 1 }] : [] }))
})
export const ticked = (
  at: number,
  scheduled: number,
  after: number,
  over: { missed?: number; run?: boolean } = {}
): Observation => ({
  type: 'ticked',
  node: A,
  job: 'j',
  everyMs: 1_000,
  scheduled,
  after,
  missed: 0,
  run: true,
  index: index(at),
  ...over
})
export const added = (runs: number, ...ids: string[]): Observation => ({
  type: 'accounted',
  jobs: [{ id: 'j', runs }],
  tasks: ids.map(id => ({ id, queue: '', rows: [] }))
})
export const given = (at: number, member: typeof A, ...holders: (typeof A)[]): Observation => ({
  type: 'granted',
  node: A,
  role: 'lead',
  member,
  index: index(at),
  holders
})
export const acted = (at: number, member: typeof A, fence: number): Observation => ({
  type: 'acted',
  node: A,
  role: 'lead',
  member,
  fence: index(fence),
  index: index(at)
})
export const foreseen = (node: typeof A, to: typeof A, of: number): Observation => ({
  type: 'sent',
  node,
  to,
  message: { type: 'vote-reply', term: term(of), granted: true, pre: true }
})
export const urged = (node: typeof A, to: typeof A, of: number): Observation => ({
  type: 'sent',
  node,
  to,
  message: { type: 'timeout-now', term: term(of), number: 1 }
})
export const beats = (node: typeof A, of: number): Observation => ({
  type: 'sent',
  node,
  to: B,
  message: { type: 'heartbeat', term: term(of), commit: index(0), context: 0, transfersOver: 0, lease: 0 }
})
export const stands = (node: typeof A, role: 'candidate', of: number): Observation => ({
  type: 'role-changed',
  node,
  role,
  term: term(of)
})
export const counted = (node: typeof A, at: number, of: number): Observation => ({
  type: 'counted',
  node,
  index: index(at),
  term: term(of)
})
export const repaired = (node: typeof A, lost: number): Observation => ({
  type: 'repaired',
  node,
  lost: { index: index(lost), term: term(1) }
})
