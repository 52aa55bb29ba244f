/**
 * A leader limits the uncommitted entries, the size of an append, and the appends in flight, so that no member and no
 * client can make it keep or send too much.
 */
import { LIMITS, term } from '@hivemind/base'
import t from 'tap'
import { type Effect, type Raft, status, step } from '../src/index.ts'
import { acknowledge, B, electLeader } from './fixtures/leader.ts'

function propose(raft: Raft, count: number, bytes: number): Effect[] {
  const proposals = Array.from({ length: count }, () => ({ kind: 'command', payload: new Uint8Array(bytes) }) as const)
  return step(raft, { type: 'propose', id: 1, proposals })
}
const codes = (effects: readonly Effect[]): string[] =>
  effects.flatMap(effect => (effect.type === 'refused' ? [effect.code] : []))
const appendsToB = (effects: readonly Effect[]) =>
  effects.flatMap(effect =>
    effect.type === 'send' && effect.to === B && effect.message.type === 'append-request' ? [effect.message] : []
  )

t.test('a leader refuses proposals beyond the limit of uncommitted entries, until some are committed', async t => {
  const raft = electLeader()
  t.equal(status(raft).commit, 1)
  t.same(codes(propose(raft, LIMITS.proposalsPendingMax, 1)), [])
  t.same(codes(propose(raft, 1, 1)), ['HIVE_BUSY'])
  t.equal(status(raft).lastIndex, LIMITS.proposalsPendingMax + 1)
  step(raft, { type: 'persisted', index: status(raft).lastIndex, term: term(1) })
  acknowledge(raft, B, 3)
  t.same(codes(propose(raft, 3, 1)), ['HIVE_BUSY'])
  t.same(codes(propose(raft, 2, 1)), [])
})

t.test('a leader refuses proposals beyond the limit of uncommitted bytes, until some are committed', async t => {
  const raft = electLeader()
  const large = 1024 * 1024
  const fit = LIMITS.proposalBytesPendingMax / large
  t.same(codes(propose(raft, fit, large)), [])
  t.same(codes(propose(raft, 1, 1)), ['HIVE_BUSY'])
  step(raft, { type: 'persisted', index: status(raft).lastIndex, term: term(1) })
  acknowledge(raft, B, 2)
  t.same(codes(propose(raft, 2, large)), ['HIVE_BUSY'])
  t.same(codes(propose(raft, 1, large)), [])
})

t.test('a leader refuses an entry that is too large', async t => {
  t.same(codes(propose(electLeader(), 1, LIMITS.entryBytesMax + 1)), ['HIVE_RAFT_ENTRY_TOO_LARGE'])
  t.same(codes(propose(electLeader(), 1, LIMITS.entryBytesMax)), [])
})

t.test('an append has a limited number of entries', async t => {
  const appends = appendsToB(propose(electLeader(), LIMITS.appendEntriesMax + 5, 1))
  t.same(
    appends.map(({ entries }) => entries.length),
    [LIMITS.appendEntriesMax, 5]
  )
})

t.test('an append has a limited number of bytes, but at least one entry', async t => {
  const half = LIMITS.appendBytesMax / 2
  t.same(
    appendsToB(propose(electLeader(), 5, half)).map(({ entries }) => entries.length),
    [2, 2, 1]
  )
  t.same(
    appendsToB(propose(electLeader(), 2, LIMITS.entryBytesMax)).map(({ entries }) => entries.length),
    [1, 1]
  )
})

t.test('a limited number of appends is in flight, and the rest follows in one', async t => {
  const raft = electLeader()
  const sent = Array.from({ length: LIMITS.appendsInFlightMax + 10 }, () => appendsToB(propose(raft, 1, 1)).length)
  t.equal(
    sent.reduce((sum, count) => sum + count, 0),
    LIMITS.appendsInFlightMax
  )
  t.same(
    appendsToB(acknowledge(raft, B, 2)).map(({ entries }) => entries.length),
    [10]
  )
})
