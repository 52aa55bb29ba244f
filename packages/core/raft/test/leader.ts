/** A leader in term 1 of the voters a, b and c, for tests that play the other two by hand. Pure. */
import { index, type NodeId, nodeId, prng, term, ticks } from '@hivemind/base'
import { type Effect, type Message, type Raft, type RaftTimes, start, step } from '../src/index.ts'

export const [A, B, C] = [nodeId('a'), nodeId('b'), nodeId('c')] as const

const TIMES: RaftTimes = { heartbeatTicks: ticks(2), electionTicksMin: ticks(10) }

export const newNode = (self: NodeId, times: RaftTimes = TIMES): Raft => start({
  self, seed: prng(1), times, hard: { term: term(0), votedFor: null },
  snapshot: { index: index(0), term: term(0), configuration: { voters: [A, B, C], learners: [] } },
  entries: [], commit: index(0), repair: null
})

export const receive = (raft: Raft, from: NodeId, message: Message): Effect[] =>
  step(raft, { type: 'message', from, message })

/** A member reports that it has the log through an index. */
export const acknowledge = (raft: Raft, from: NodeId, through: number): Effect[] => receive(raft, from, {
  type: 'append-reply', term: term(1), success: true, index: index(through), rejected: index(0), hintTerm: term(0)
})

/** Elect a with the vote of b. Its first entry is committed, and all have it. */
export function electLeader (times?: RaftTimes): Raft {
  const raft = newNode(A, times)
  while (raft.role === 'follower') step(raft, { type: 'tick' })
  receive(raft, B, { type: 'vote-reply', term: term(1), granted: true, pre: true })
  receive(raft, B, { type: 'vote-reply', term: term(1), granted: true, pre: false })
  step(raft, { type: 'persisted', index: index(1), term: term(1) })
  for (const from of [B, C]) acknowledge(raft, from, 1)
  return raft
}
