/** A node has idle ticks when it has nothing to do, and none while it waits for something. */
import { nodeId, ticks } from '@hivemind/base'
import t from 'tap'
import { idleTicks } from '../src/index.ts'
import { Cluster } from './fixtures/cluster.ts'
import { clusterDisk, copyOf } from './fixtures/disk.ts'

const ids = (...names: string[]) => names.map(name => nodeId(name))

/** The most idle ticks of a node while the cluster runs. */
function longestIdle(cluster: Cluster, name: string, rounds = 60): number {
  let most = 0
  for (let left = rounds; left > 0; left--) {
    cluster.tickAll()
    most = Math.max(most, idleTicks(cluster.at(name).kernel))
  }
  return most
}

t.test('a healthy node has idle ticks', async t => {
  const cluster = new Cluster(() => undefined)
  const disk = clusterDisk(ids('a', 'b', 'c'), ids('d', 'e', 'f'), cluster.now)
  for (const id of ids('a', 'b', 'c', 'd', 'e', 'f'))
    cluster.begin(id, copyOf(disk), null).kernel.raft.leaseGrantTicks = ticks(0)
  const { kernel } = cluster.at('d')
  t.equal(idleTicks(kernel), 0, 'no member has answered its greeting yet')
  cluster.connectPeers()
  cluster.elect(cluster.at('a'))
  t.ok(longestIdle(cluster, 'd') > 20, 'a member')
  t.ok(longestIdle(cluster, 'b') >= 10, 'a voter, almost until its election timeout')
  t.ok(longestIdle(cluster, 'a') >= 1, 'the leader, between two heartbeats')
  cluster.give(cluster.at('d'), { type: 'request', id: 1, deadlineTicks: 50, request: { type: 'read-index' } })
  t.ok(idleTicks(kernel) < 5, 'a request is pending')
  cluster.crash(cluster.at('e'))
  cluster.connectPeers()
  t.equal(idleTicks(kernel), 0, 'a member that it probes is suspected')
  for (let rounds = 0; rounds < 60; rounds++) cluster.tickAll()
  t.equal(kernel.control.failures.size, 1)
  t.ok(longestIdle(cluster, 'd') > 20, 'the member has failed, and none is suspected')
})

t.test('the only node of a cluster has idle ticks', async t => {
  const cluster = new Cluster(() => undefined)
  cluster.begin(nodeId('a'), clusterDisk(ids('a'), [], cluster.now), null)
  t.ok(longestIdle(cluster, 'a', 200) >= 5)
})

t.test('letting more than the idle ticks pass throws', async t => {
  const cluster = new Cluster(() => undefined)
  const disk = clusterDisk(ids('a', 'b', 'c'), [], cluster.now)
  const { kernel } = cluster.begin(nodeId('a'), disk, null)
  t.throws(() => cluster.give(cluster.at('a'), { type: 'idle', ticks: idleTicks(kernel) + 1, now: kernel.now }))
})
