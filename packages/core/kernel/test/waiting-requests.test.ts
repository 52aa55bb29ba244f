/**
 * Goal: join requests without a token, which anybody can send, never keep out a node with a valid one.
 *
 * Method: a real voter gets thousands of requests. Its clock then moves by a day.
 */
import { index, LIMITS, nodeId, ticks, wallMs } from '@hivemind/base'
import type { JoinRequest } from '@hivemind/control'
import t from 'tap'
import { Cluster } from './fixtures/cluster.ts'
import { claimOf, clusterDisk } from './fixtures/disk.ts'

const HASH = 'ab'.repeat(32)
const DAY_MS = 24 * 3_600_000

function founded() {
  const cluster = new Cluster(() => {})
  const leader = cluster.begin(nodeId('a'), clusterDisk([nodeId('a')], [], cluster.now), null)
  leader.kernel.raft.leaseGrantTicks = ticks(0)
  cluster.elect(leader)
  const run = (rounds: number): void => {
    for (; rounds > 0; rounds--) cluster.tickAll()
  }
  run(20)
  const body = { id: 't', secretHash: HASH, role: '', uses: 9, expiresAt: 1e14, voter: false }
  const draft = {
    type: 'token-created',
    version: 1,
    txid: '7a',
    actor: 'operator',
    cause: '',
    reason: '',
    trace: '',
    session: '',
    sequence: 0,
    body
  }
  cluster.give(leader, { type: 'request', id: 1, deadlineTicks: 500, request: { type: 'propose', drafts: [draft] } })
  run(5)
  const ask = (id: string, hasToken = false): void => {
    const message = {
      type: 'join' as const,
      cluster: leader.kernel.control.cluster?.id as never,
      claim: claimOf(id),
      voter: false,
      token: hasToken ? { id: 't', secretHash: HASH } : null
    }
    cluster.deliver({ kind: 'join', from: nodeId(id), to: leader.id, id: 0, message })
    cluster.network = cluster.network.filter(({ kind }) => kind !== 'reply') // The joining nodes are not simulated.
  }
  return { cluster, control: leader.kernel.control, run, ask }
}

t.test('at most 1,000 requests without a token wait, for at most a day', async t => {
  const { cluster, control, run, ask } = founded()
  for (let at = 0; at < 1_100; at++) {
    ask(`n${at}`)
    if (at % 100 === 99) run(6)
  }
  t.equal(control.requests.size, 1_000)
  ask('x', true)
  run(10)
  t.ok(control.members.has(nodeId('x')), 'a node with a token joins')
  cluster.now += DAY_MS
  run(200)
  const left = [...control.requests.values()].filter(({ status }) => status === 'waiting')
  t.equal(left.length, 0)
  t.ok([...control.requests.values()].some(({ code }) => code === 'HIVE_JOIN_EXPIRED'))
})

t.test('a node with a token joins although a leader of release 0.1.0 let requests fill the table', async t => {
  const { control, run, ask } = founded()
  for (let at = 0; at < LIMITS.joinRequestsMax; at++) {
    const request: JoinRequest = {
      id: `J-${at}`,
      claim: claimOf(`n${at}`),
      voter: false,
      token: null,
      via: nodeId('a'),
      status: 'waiting',
      code: '',
      message: '',
      requestedIndex: index(1),
      requestedAt: wallMs(0),
      decidedIndex: index(0),
      decidedBy: ''
    }
    control.requests.set(request.id, request)
  }
  for (let tries = 0; tries < 20 && !control.members.has(nodeId('x')); tries++) {
    ask('x', true)
    run(10)
  }
  t.ok(control.members.has(nodeId('x')))
})
