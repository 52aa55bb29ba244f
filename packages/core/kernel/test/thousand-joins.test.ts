/**
 * Goal: a member that was down while a thousand nodes joined has the same state as the others within seconds.
 *
 * Method: real nodes in one process; nodes join one after the other with the same token while a member is down. Time is
 * counted in ticks of 20 ms, and a pull gets its entries within one tick.
 */
import { nodeId, ticks } from '@hivemind/base'
import { exportState } from '@hivemind/control'
import t from 'tap'
import { Cluster } from './fixtures/cluster.ts'
import { claimOf, clusterDisk, copyOf } from './fixtures/disk.ts'

const JOINS = 1_000
const hash = 'ab'.repeat(32)
const SECONDS_TICKS = 50

t.test('a member that was down during 1,000 joins has caught up within two seconds', async t => {
  const cluster = new Cluster(() => {})
  const disk = clusterDisk(['a', 'b', 'c'].map(nodeId), ['d', 'e'].map(nodeId), cluster.now)
  for (const id of ['a', 'b', 'c', 'd', 'e'])
    cluster.begin(nodeId(id), copyOf(disk), null).kernel.raft.leaseGrantTicks = ticks(0)
  cluster.connectPeers()
  const leader = cluster.at('a')
  cluster.elect(leader)
  const run = (rounds: number): void => {
    for (; rounds > 0; rounds--) cluster.tickAll()
  }
  run(20)
  const body = { id: 't', secretHash: hash, role: '', uses: JOINS, expiresAt: 9_999_999, voter: false }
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
  cluster.crash(cluster.at('d'))
  for (let at = 0; at < JOINS; at++) {
    const message = {
      type: 'join' as const,
      cluster: leader.kernel.control.cluster?.id as never,
      claim: claimOf(`n${at}`),
      voter: false,
      token: { id: 't', secretHash: hash }
    }
    cluster.deliver({ kind: 'join', from: nodeId(`n${at}`), to: leader.id, id: 0, message })
    cluster.network = cluster.network.filter(({ kind }) => kind !== 'reply') // The joining nodes are not simulated.
    if (at % 100 === 99) run(6)
  }
  run(20)
  t.equal(leader.kernel.control.members.size, 5 + JOINS)
  const { kernel } = cluster.restart(cluster.at('d'))
  cluster.connectPeers()
  const state = (): string => exportState(kernel.control).hash
  let waited = 0
  while (state() !== exportState(leader.kernel.control).hash && waited < 10 * SECONDS_TICKS) {
    run(1)
    waited++
  }
  t.ok(waited <= 2 * SECONDS_TICKS, `caught up after ${waited} ticks`)
  t.equal(kernel.control.members.size, 5 + JOINS)
  t.equal(kernel.phase, 'member')
})
