/** A leader sends the commit index at once when writes are few, and with the next append when there are many. */
import { index, term, ticks } from '@hivemind/base'
import t from 'tap'
import { type Effect, type Raft, type RaftTimes, step } from '../src/index.ts'
import { acknowledge, B, electLeader, receive } from './fixtures/leader.ts'

function leader(commitTicks?: number, more: Partial<RaftTimes> = {}): Raft {
  const raft = electLeader({
    heartbeatTicks: ticks(4),
    electionTicksMin: ticks(20),
    ...more,
    ...(commitTicks === undefined ? {} : { commitTicks: ticks(commitTicks) })
  })
  while (heartbeatsToB(step(raft, { type: 'tick' })) === 0); // The next ticks have no regular heartbeat.
  return raft
}

const heartbeatsToB = (effects: readonly Effect[]): number =>
  effects.filter(effect => effect.type === 'send' && effect.to === B && effect.message.type === 'heartbeat').length

/** Commit an entry. @returns the number of heartbeats that its commit causes */
function write(raft: Raft, at: number): number {
  step(raft, { type: 'propose', id: at, proposals: [{ kind: 'command', payload: new Uint8Array(1) }] })
  const persisted = step(raft, { type: 'persisted', index: index(at), term: term(1) })
  return heartbeatsToB(persisted) + heartbeatsToB(acknowledge(raft, B, at))
}

t.test('without commitTicks each commit is sent at once', async t => {
  const raft = leader()
  t.same(
    [2, 3, 4].map(at => write(raft, at)),
    [1, 1, 1]
  )
})

t.test('with commitTicks the first commit of a tick is sent at once, and the last one with the next tick', async t => {
  const raft = leader(1)
  t.same(
    [2, 3, 4].map(at => write(raft, at)),
    [1, 0, 0]
  )
  t.equal(heartbeatsToB(step(raft, { type: 'tick' })), 1)
  t.equal(heartbeatsToB(step(raft, { type: 'tick' })), 0, 'only once')
})

/**
 * Commit so many entries in each tick, one by one.
 *
 * @param pauses - whether each write waits until the last announcement has been answered
 * @returns how many of each tick were announced at once
 */
function announced(entriesByTick: readonly number[], pauses = true): number[] {
  const raft = leader(1, { sparseEntriesPerTick: 4 })
  return entriesByTick.map(length => {
    const heartbeats = Array.from({ length }, () => {
      if (pauses) receive(raft, B, { type: 'heartbeat-reply', term: term(1), context: 0, lease: 0 })
      return write(raft, raft.commit + 1)
    })
    step(raft, { type: 'tick' })
    return heartbeats.filter(count => count > 0).length
  })
}

const repeated = (entries: number, length: number): number[] => Array.from({ length }, () => entries)

t.test('sparse writes and a short burst are all announced at once', async t => {
  const writes = [...repeated(4, 30), 12]
  t.strictSame(announced(writes), writes)
})

t.test('a stream is announced at most once in a tick, however long the leader was idle', async t => {
  const lastTicks = announced([...repeated(0, 12), ...repeated(8, 10)]).slice(-5)
  t.strictSame(
    lastTicks.filter(count => count > 1),
    []
  )
})

t.test('sparse writes are announced at once again soon after a long stream', async t => {
  t.equal(announced([...repeated(40, 20), ...repeated(0, 5), 4]).at(-1), 4)
})

t.test('writes that overtake their announcements are a stream, even at a low rate', async t => {
  const lastTicks = announced(repeated(4, 30), false).slice(-20)
  t.strictSame(
    lastTicks.filter(count => count > 1),
    []
  )
})
