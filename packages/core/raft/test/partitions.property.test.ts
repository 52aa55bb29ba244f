/**
 * Liveness under partial network partitions: as long as a node has links to and from a quorum, the cluster makes
 * progress within two seconds, with at most two new leaders. RF16, RF17, RF18.
 *
 * Tests all 64 sets of one-way links between three nodes, with every previous leader and with and without closed
 * connections, and random sets between five nodes.
 */
import { type NodeId, prng } from '@hivemind/base'
import * as fc from 'fast-check'
import t from 'tap'
import {
  type Cluster,
  give,
  isQuorumConnected,
  leaderOf,
  newCluster,
  type Outcome,
  PROGRESS_TICKS,
  run,
  tick
} from './fixtures/partitions.ts'

const RUNS = Number(process.env['RUNS'] ?? 150)
const CHANGES_MAX = 2
/** Here two candidates that hear each other once split the vote three times in a row. */
const SPLIT_VOTES: Array<[bits: number, leader: number, notice: Notice, seed: number]> = [
  [358_154, 0, 'none', 361],
  [358_152, 0, 'none', 361]
]
/** Ten seconds; ROUNDS=3000 is a minute. */
const ROUNDS = Number(process.env['ROUNDS'] ?? 500)

/** Which ends of a cut link notice that their connection closed. */
type Notice = 'none' | 'both' | 'receiver'
const NOTICES: readonly Notice[] = ['none', 'both', 'receiver']

/** Start a cluster and make a node its leader; without such a node it has just started. */
function startWithLeader(size: number, seed: number, leader: number): Cluster {
  const cluster = newCluster(size, prng(seed))
  const id = cluster.ids[leader]
  if (id === undefined) return cluster
  for (let round = 0; leaderOf(cluster) === undefined && round < 200; round++) tick(cluster)
  while (leaderOf(cluster) !== id) {
    const now = leaderOf(cluster)
    if (now !== undefined) give(cluster, now, { type: 'transfer', to: id })
    for (let round = 0; round < 10; round++) tick(cluster)
  }
  run(cluster, 60)
  return cluster
}

function cut(cluster: Cluster, bits: number, notice: Notice): void {
  const links = cluster.ids.flatMap(from => cluster.ids.filter(to => to !== from).map(to => `${from}${to}`))
  const gone = new Set(links.filter((_, at) => (bits >> at) % 2 === 1))
  cluster.isConnected = (from: NodeId, to: NodeId) => !gone.has(`${from}${to}`)
  if (notice === 'none') return
  for (const id of cluster.ids)
    for (const peer of cluster.ids) {
      const hearsNothing = gone.has(`${peer}${id}`)
      if (peer !== id && (hearsNothing || (notice === 'both' && gone.has(`${id}${peer}`))))
        give(cluster, id, { type: 'peer-closed', peer })
    }
}

const holds = ({ slowest, changes }: Outcome): boolean => slowest < PROGRESS_TICKS && changes.length <= CHANGES_MAX

const format = ({ slowest, changes }: Outcome): string =>
  `${slowest} ticks without progress, elected: ${changes.join(' ')}`

t.test('three nodes make progress over every set of links that connects a quorum', async t => {
  let connected = 0
  let slowest = 0
  let most = 0
  for (let bits = 0; bits < 64; bits++) {
    for (const leader of [0, 1, 2, 3]) {
      for (const notice of NOTICES) {
        for (const seed of [1, 2]) {
          const cluster = startWithLeader(3, seed * 1_000 + bits, leader)
          cut(cluster, bits, notice)
          if (!cluster.ids.some(id => isQuorumConnected(cluster, id))) continue
          connected++
          const outcome = run(cluster, ROUNDS)
          slowest = Math.max(slowest, outcome.slowest)
          most = Math.max(most, outcome.changes.length)
          const found = `links ${bits.toString(2).padStart(6, '0')}, leader ${cluster.ids[leader]}, notice ${notice}`
          if (!holds(outcome)) t.fail(`${found}, seed ${seed}: ${format(outcome)}`)
        }
      }
    }
  }
  t.ok(connected > 500, `${connected} cases; longest wait ${slowest} ticks, at most ${most} changes of leaders`)
})

t.test('five nodes make progress over random sets of links that connect a quorum', async t => {
  let connected = 0
  const notices = fc.constantFrom(...NOTICES)
  await fc.assert(
    fc.property(fc.nat(2 ** 20 - 1), fc.nat(5), notices, fc.nat(1_000), (bits, leader, notice, seed) => {
      const cluster = startWithLeader(5, seed, leader)
      cut(cluster, bits, notice)
      if (!cluster.ids.some(id => isQuorumConnected(cluster, id))) return
      connected++
      const outcome = run(cluster, ROUNDS)
      if (!holds(outcome)) throw new Error(format(outcome))
    }),
    { numRuns: RUNS, examples: SPLIT_VOTES }
  )
  t.ok(connected > 0, `${connected} of them`)
})
