/**
 * An idle leader sends fewer heartbeats, and its followers wait longer for them.
 *
 * Each test drives a single node tick by tick and plays the other two.
 */
import { index, type NodeId, term, ticks } from '@hivemind/base'
import t from 'tap'
import { type Effect, type Message, type Raft, type RaftTimes, status, step } from '../src/index.ts'
import { A, acknowledge, B, C, electLeader, newNode, receive } from './fixtures/leader.ts'

const TIMES: RaftTimes = {
  heartbeatTicks: ticks(2),
  electionTicksMin: ticks(11),
  quorumTimeoutTicks: ticks(22),
  idleHeartbeatTicks: ticks(5),
  idleAfterTicks: ticks(25)
}
const leader = (): Raft => electLeader(TIMES)

type Heartbeat = Message & { type: 'heartbeat' }
const heartbeatsToB = (effects: readonly Effect[]): readonly Heartbeat[] =>
  effects.flatMap(effect =>
    effect.type === 'send' && effect.to === B && effect.message.type === 'heartbeat' ? [effect.message] : []
  )

/** Let ticks pass while some members reply. @returns for each tick its heartbeat to b, or null */
function run(
  raft: Raft,
  count: number,
  replying: readonly NodeId[] = [B, C],
  awake?: (tick: number) => boolean
): ReadonlyArray<Heartbeat | null> {
  return Array.from({ length: count }, (_, tick) => {
    const [heartbeat = null] = heartbeatsToB(step(raft, { type: 'tick', awake: awake?.(tick) ?? false }))
    if (heartbeat !== null && raft.leaderState !== null)
      for (const from of replying) receive(raft, from, { type: 'heartbeat-reply', term: term(1), context: 0, lease: 0 })
    return heartbeat
  })
}

/** Ticks between heartbeats. */
function intervals(heartbeats: ReadonlyArray<Heartbeat | null>): readonly number[] {
  const at = heartbeats.flatMap((heartbeat, tick) => (heartbeat === null ? [] : [tick]))
  return at.slice(1).map((tick, place) => tick - (at[place] ?? 0))
}

t.test('an idle leader sends fewer heartbeats, and each says when the next one comes', async t => {
  const heartbeats = run(leader(), 100)
  const found = intervals(heartbeats)
  t.same(new Set(found.slice(0, 8)), new Set([2]))
  t.same(new Set(found.slice(-8)), new Set([5]))
  const announced = heartbeats.filter(heartbeat => heartbeat !== null).map(({ next = 2 }) => next)
  t.same(announced.slice(0, -1), found)
})

t.test('a proposal or a read ends the idle state at once', async t => {
  const raft = leader()
  run(raft, 60)
  step(raft, { type: 'propose', id: 1, proposals: [{ kind: 'command', payload: new Uint8Array(1) }] })
  t.equal(run(raft, 2).filter(heartbeat => heartbeat !== null).length, 1)
  t.same(new Set(intervals(run(raft, 12))), new Set([2]), 'until the entry is committed')
  step(raft, { type: 'persisted', index: index(2), term: term(1) })
  for (const one of [B, C]) acknowledge(raft, one, 2)
  run(raft, 60)
  const [heartbeat] = heartbeatsToB(step(raft, { type: 'read', id: 2 }))
  t.match(heartbeat, { context: 1, next: undefined })
})

t.test('an idle leader steps down without a quorum, and not while one replies', async t => {
  const raft = leader()
  run(raft, 200)
  for (let tick = 0; tick < 5; tick++) {
    run(raft, 1)
    t.same(
      status(raft).progress.map(({ silentTicks }) => silentTicks),
      [0, 0],
      'no reply is due between heartbeats'
    )
  }
  run(raft, 20, [])
  t.equal(raft.role, 'leader')
  run(raft, 10, [])
  t.equal(raft.role, 'follower')
})

t.test('a member that is gone does not keep the leader busy', async t => {
  const raft = leader()
  run(raft, 60, [B])
  t.same(new Set(intervals(run(raft, 60, [B]))), new Set([5]))
})

t.test('a follower extends its election timeout as its leader announces', async t => {
  const timeout = (next: object): number => {
    const raft = newNode(B, TIMES)
    receive(raft, A, {
      type: 'heartbeat',
      term: term(1),
      commit: index(0),
      context: 0,
      transfersOver: 0,
      lease: 0,
      ...next
    })
    let count = 0
    for (; raft.role === 'follower'; count++) step(raft, { type: 'tick' })
    return count
  }
  const usual = timeout({})
  t.equal(timeout({ next: 5 }), usual + 3)
  t.equal(timeout({ next: 1_000_000 }), usual + 11, 'but by no more than one election timeout')
})

t.test('an idle leader sends heartbeats in ticks in which its node is awake anyway', async t => {
  const raft = leader()
  const awake = (tick: number): boolean => tick % 5 === 3
  run(raft, 100, [B, C], awake)
  const ticksWithHeartbeat = run(raft, 20, [B, C], awake).flatMap((heartbeat, tick) =>
    heartbeat === null ? [] : [tick]
  )
  t.same(ticksWithHeartbeat, [3, 8, 13, 18])
})
