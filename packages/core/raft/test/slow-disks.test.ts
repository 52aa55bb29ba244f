/** The timeouts that follow slow disks, and the members that hold up a write. The test plays the voters b and c. */
import { index, term, ticks } from '@hivemind/base'
import t from 'tap'
import { checkInvariants, type Message, type Raft, type RaftTimes, stalledMembers, status, step } from '../src/index.ts'
import { A, acknowledge, B, C, electLeader, newNode, receive } from './fixtures/leader.ts'

const TIMES: RaftTimes = {
  heartbeatTicks: ticks(2),
  electionTicksMin: ticks(10),
  diskTimeoutTicks: ticks(75),
  diskTimeoutTicksMax: ticks(250),
  stallTicks: ticks(250),
  backoff: { firstTicks: ticks(75), ticksMax: ticks(400) }
}

/** @returns the ticks until the node has another role or term, at most 1,000 */
function ticksToChange(raft: Raft, eachTick = (): unknown => null): number {
  const { role, term } = raft
  let count = 0
  for (; raft.role === role && raft.term === term && count < 1_000; count++) {
    eachTick()
    step(raft, { type: 'tick' })
    checkInvariants(raft)
  }
  return count
}

const preVote = (raft: Raft): Message => ({ type: 'vote-reply', term: term(raft.term + 1), granted: true, pre: true })

/** Let a follower or pre-candidate campaign without an answer. @returns how long it waits for votes */
function failElection(raft: Raft): number | 'usual' {
  if (raft.role === 'follower') ticksToChange(raft)
  receive(raft, B, preVote(raft))
  const waited = ticksToChange(raft)
  return waited <= 15 ? 'usual' : waited
}

function voteForB(raft: Raft): void {
  const { lastIndex, lastTerm, commit } = status(raft)
  const request = { term: term(raft.term + 1), lastIndex, lastTerm, commit, pre: false, transfer: false }
  receive(raft, B, { type: 'vote-request', ...request })
}

t.test('a candidate doubles its wait after each failed election, until a leader is known', async t => {
  const raft = newNode(A, TIMES)
  t.strictSame(
    Array.from({ length: 6 }, () => failElection(raft)),
    ['usual', 75, 150, 300, 400, 400]
  )
  t.ok(raft.electionTimeout <= 15, 'it asks for pre-votes as often as ever')
  receive(raft, B, { type: 'heartbeat', term: raft.term, commit: index(0), context: 0, transfersOver: 0, lease: 0 })
  t.ok(raft.electionTimeout <= 15, 'and misses a leader as soon')
  t.equal(failElection(raft), 'usual')
})

t.test('a candidate does not wait long after a split vote', async t => {
  const raft = newNode(A, TIMES)
  failElection(raft)
  receive(raft, B, preVote(raft))
  receive(raft, B, { type: 'vote-reply', term: raft.term, granted: false, pre: false })
  t.equal(raft.role, 'candidate')
  t.ok(ticksToChange(raft) <= 15)
})

t.test('the failed election of another candidate counts too', async t => {
  const raft = newNode(A, TIMES)
  voteForB(raft)
  ticksToChange(raft)
  receive(raft, C, preVote(raft))
  t.equal(ticksToChange(raft), 2, 'that candidate gets one more heartbeat interval to announce itself')
  t.equal(raft.role, 'candidate')
  t.equal(ticksToChange(raft), 75)
})

const write = (raft: Raft): unknown =>
  step(raft, { type: 'propose', id: 1, proposals: [{ kind: 'command', payload: new Uint8Array(1) }] })

const reply = (raft: Raft, from = B): unknown =>
  receive(raft, from, { type: 'heartbeat-reply', term: term(1), context: 0, lease: 0 })

const storeOnFollowers = (raft: Raft): unknown => [B, C].map(from => acknowledge(raft, from, status(raft).lastIndex))

function run(raft: Raft, count: number): void {
  for (let left = count; left > 0; left--) {
    reply(raft)
    step(raft, { type: 'tick' })
  }
}

const persist = (raft: Raft): unknown => step(raft, { type: 'persisted', index: status(raft).lastIndex, term: term(1) })

/** @returns when a leader steps down whose disk hangs while those of its followers are fast */
function ticksWithHungDisk(raft: Raft): number {
  write(raft)
  return ticksToChange(raft, () => storeOnFollowers(raft))
}

t.test('a leader waits three times as long for its disk as a flush has taken, within limits', async t => {
  const after = (flushTicks: number, laterTicks = 0): number => {
    const raft = electLeader(TIMES)
    write(raft)
    storeOnFollowers(raft)
    run(raft, Math.min(flushTicks, 70))
    if (flushTicks > 70) step(raft, { type: 'flushed' })
    run(raft, flushTicks - 70)
    persist(raft)
    run(raft, laterTicks)
    return ticksWithHungDisk(raft)
  }
  t.strictSame([after(1), after(50), after(170)], [75, 147, 250])
  t.equal(after(170, 15_000), 75, 'it forgets a slow flush within five minutes')
})

t.test('a leader waits up to the longest time for its disk while no other is faster', async t => {
  const raft = electLeader(TIMES)
  write(raft)
  t.equal(
    ticksToChange(raft, () => reply(raft)),
    250
  )
})

t.test('a silent member is stalled only while a write waits for it', async t => {
  const raft = electLeader(TIMES)
  for (let round = 0; round < 3; round++) {
    write(raft)
    persist(raft)
    run(raft, 200)
    acknowledge(raft, B, status(raft).lastIndex)
  }
  write(raft)
  persist(raft)
  run(raft, 249)
  t.strictSame(stalledMembers(raft), [])
  run(raft, 1)
  t.strictSame(stalledMembers(raft), [B, C])
  acknowledge(raft, B, status(raft).lastIndex)
  t.strictSame(stalledMembers(raft), [])
})
