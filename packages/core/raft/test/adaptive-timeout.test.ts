/**
 * A slow leader stays leader: timeouts adapt to machines on which ticks and replies arrive late.
 *
 * Three nodes, some of which stop for a random time again and again, as a process does that gets little CPU time.
 */
import { draw, type NodeId, nodeId, prng, ticks } from '@hivemind/base'
import t from 'tap'
import type { RaftTimes } from '../src/index.ts'
import { type Cluster, give, leaderOf, newCluster, tick } from './fixtures/partitions.ts'

const TIMES: RaftTimes = {
  heartbeatTicks: ticks(2),
  electionTicksMin: ticks(11),
  quorumTimeoutTicks: ticks(22),
  slackTicksMax: ticks(50)
}
const FIXED: RaftTimes = { ...TIMES, slackTicksMax: ticks(0) }
/** One minute. */
const ROUNDS = 3_000
const SEEDS = Array.from({ length: 20 }, (_, at) => at + 1)

function startCluster(times: RaftTimes, seed: number): Cluster {
  const cluster = newCluster(3, prng(seed), times)
  while (leaderOf(cluster) === undefined) tick(cluster)
  for (let round = 0; round < 50; round++) tick(cluster)
  return cluster
}

/** Let time pass while the nodes that `isSlow` names stop now and then. @returns the number of elections */
function runSlowly(cluster: Cluster, seed: number, pauseMax: number, isSlow: (id: NodeId) => boolean): number {
  const chance = { prng: prng(seed) }
  const stoppedFor = new Map(cluster.ids.map(id => [id, 0]))
  const missed = new Map(cluster.ids.map(id => [id, 0]))
  const before = cluster.elected.length
  for (let round = 0; round < ROUNDS; round++) {
    const isStopped = (id: NodeId): boolean => (stoppedFor.get(id) ?? 0) > 0
    const arrived = cluster.network.filter(({ to }) => !isStopped(to))
    cluster.network = cluster.network.filter(({ to }) => isStopped(to))
    for (const { from, to, message } of arrived) give(cluster, to, { type: 'message', from, message })
    for (const id of cluster.ids) {
      if (isStopped(id)) {
        stoppedFor.set(id, (stoppedFor.get(id) ?? 0) - 1)
        missed.set(id, (missed.get(id) ?? 0) + 1)
        continue
      }
      give(cluster, id, { type: 'tick', missed: missed.get(id) ?? 0 })
      missed.set(id, 0)
      if (isSlow(id) && draw(chance, 5) === 0) stoppedFor.set(id, draw(chance, pauseMax + 1))
    }
  }
  return cluster.elected.length - before
}

/** @param isSlow - whether a node stops now and then, for up to `pauseMax` ticks */
const elections = (
  times: RaftTimes,
  pauseMax: number,
  isSlow: (cluster: Cluster) => (id: NodeId) => boolean
): readonly number[] =>
  SEEDS.map(seed => {
    const cluster = startCluster(times, seed)
    return runSlowly(cluster, seed, pauseMax, isSlow(cluster))
  })

t.test('a leader stays leader although leading makes its machine slow', async t => {
  const leads =
    (cluster: Cluster) =>
    (id: NodeId): boolean =>
      id === leaderOf(cluster)
  t.ok(Math.max(...elections(TIMES, 20, leads)) <= 2, 'pauses of up to 400 ms cost at most two elections a minute')
  t.ok(Math.min(...elections(FIXED, 20, leads)) > 20, 'with fixed timeouts they cost more than twenty')
})

t.test('slow followers do not make their leader step down', async t => {
  const followers = (cluster: Cluster): ((id: NodeId) => boolean) => {
    const leader = leaderOf(cluster)
    return id => id !== leader
  }
  t.ok(Math.max(...elections(TIMES, 25, followers)) <= 1)
  t.ok(Math.max(...elections(FIXED, 25, followers)) > 5, 'with fixed timeouts they do')
})

/** When the leader announces its next heartbeat for, after a late tick; undefined for the usual time. */
function nextAfter(cluster: Cluster, missed: number): ReadonlyArray<number | undefined> {
  cluster.network = []
  give(cluster, leaderOf(cluster) ?? nodeId('a'), { type: 'tick', missed })
  return cluster.network.flatMap(({ message }) => (message.type === 'heartbeat' ? [message.next] : []))
}

t.test('a leader that was stopped for long does not count as slow', async t => {
  const cluster = startCluster(TIMES, 1)
  t.same(nextAfter(cluster, 51), [undefined, undefined])
  t.same(nextAfter(cluster, 10), [21, 21], 'it announces three times its delay, less the shortest election timeout')
})

t.test('a leader that is stopped again and again on a quiet machine does not count as slow', async t => {
  const cluster = startCluster(TIMES, 1)
  for (let stop = 0; stop < 20; stop++) {
    t.same(nextAfter(cluster, 40), [undefined, undefined])
    t.same(nextAfter(cluster, 3), [undefined, undefined], 'nor does the work that waited for it')
    for (let round = 0; round < 110; round++) tick(cluster)
  }
})

t.test('a single pause is forgotten within seconds, and two in a row only after a minute', async t => {
  const after = (pauses: readonly number[], rounds: number): ReadonlyArray<number | undefined> => {
    const cluster = startCluster(TIMES, 1)
    for (const missed of pauses) nextAfter(cluster, missed)
    for (let round = 0; round < rounds; round++) tick(cluster)
    return nextAfter(cluster, 2)
  }
  t.same(after([20], 550), [undefined, undefined])
  t.same(after([20, 40], ROUNDS), [40, 40])
})
