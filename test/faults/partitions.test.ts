/**
 * Goal: while some host has links to a majority, appends are acknowledged under any partition, one-way or not, and no
 * acknowledged event is lost. `npm run torture -- --faults cuts` tries all 64 partitions of three hosts. Method: three
 * voters in network namespaces on one bridge, which drop packets of a cut link.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import t from 'tap'
import type { Cut } from '../rig/hosts/network.ts'
import { Cleanup, networkUnavailable, until } from '../rig/index.ts'
import { type PartitionResult, partition, partitionCluster } from '../torture/core/partitions.ts'

/** Long enough to be noticed as a failure of the network, and shorter than keepalives need to close a connection. */
const PARTITION_MS = 4_000

const cleanup = new Cleanup()

t.test('a cluster under partitions', { skip: networkUnavailable() }, async t => {
  t.teardown(() => cleanup.run())
  const cluster = await partitionCluster(cleanup)
  const { site, agents } = cluster
  t.teardown(() => site.stop())
  let first = 0
  const cut = async (cuts: (leader: string, others: readonly string[]) => readonly Cut[]): Promise<PartitionResult> => {
    const leader = await site.leader()
    const others = agents.filter(agent => agent !== leader).map(({ name }) => name)
    first += 1_000
    return await partition(cluster, cuts(leader.name, others), first)
  }

  await t.test('a leader that no voter can hear is replaced', async t => {
    const { progressMs, wrong } = await cut((leader, others) => others.map(other => [leader, other] as const))
    t.same(wrong, [])
    t.ok(progressMs, 'the others made progress')
  })

  await t.test('a leader that hears no voter is replaced, although all hear it', async t => {
    const { progressMs, wrong } = await cut((leader, others) => others.map(other => [other, leader] as const))
    t.same(wrong, [])
    t.ok(progressMs, 'the others made progress')
  })

  await t.test('a broken link between the leader and one follower causes no election', async t => {
    const { progressMs, terms, wrong } = await cut((leader, others) => [[leader, others[0] ?? '']])
    t.same(wrong, [])
    t.ok(progressMs)
    t.equal(terms, 0)
  })

  await t.test('without any link nothing is acknowledged, and the cluster recovers', async t => {
    const names = agents.map(({ name }) => name)
    const { progressMs, wrong } = await cut(() =>
      names.flatMap(from => names.filter(to => to !== from).map(to => [from, to] as const))
    )
    t.same(wrong, [])
    t.equal(progressMs, null)
    t.ok(await until('a leader', () => site.leader()))
  })
})

t.test('connections that stalled during a partition are replaced', { skip: networkUnavailable() }, async t => {
  const cleanup = new Cleanup()
  t.teardown(() => cleanup.run())
  const { site, agents } = await partitionCluster(cleanup)
  const { network } = site
  t.teardown(() => site.stop())
  for (const { name } of agents) network.stallAfterLoss(name)
  const leader = await site.leader()
  const [follower] = agents.filter(agent => agent !== leader)
  if (follower === undefined) throw new Error('there is no follower')
  const write = async (): Promise<unknown> => await follower.client.log.append({ type: 'test', payload: {} })
  await write()
  network.cut([[follower.name, leader.name]])
  await until('the follower misses the leader', async () => (await follower.client.status()).leader === null)
  await pause(PARTITION_MS)
  network.cut([])
  await until('the follower to have a leader again', async () => {
    const status = await follower.client.status()
    return status.leader !== null && !status.degraded
  })
  await write()
  const log = agents.map(({ dataDir }) => readFileSync(join(dataDir, 'agent.log'), 'utf8')).join('')
  t.ok(log.includes('replacing stalled connections'))
})
