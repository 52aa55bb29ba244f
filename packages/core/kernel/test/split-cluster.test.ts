/** Two voters return after the recovery of a member that did not vote. They are a quorum in their own log. */
import { nodeId } from '@hivemind/base'
import t from 'tap'
import { dissentingMember, returnedNodes } from '../src/index.ts'
import { Cluster } from './fixtures/cluster.ts'
import { clusterDisk, copyOf, recoverDisk } from './fixtures/disk.ts'

const VOTERS = ['a', 'b', 'c'].map(nodeId)
const MEMBERS = ['d', 'e'].map(nodeId)
const OLD = ['a', 'b']

function run(cluster: Cluster, ticks: number): void {
  for (; ticks > 0; ticks--) cluster.tickAll()
}

/** d is recovered, and e follows it. */
function recoveredCluster(): Cluster {
  const cluster = new Cluster(() => {})
  const disk = clusterDisk(VOTERS, MEMBERS, cluster.now, '0.1.2')
  for (const id of [...VOTERS, ...MEMBERS]) cluster.begin(id, copyOf(disk), null)
  cluster.connectPeers()
  cluster.elect(cluster.at('a'))
  run(cluster, 20)
  for (const id of [...VOTERS, 'd']) cluster.crash(cluster.at(id))
  recoverDisk(cluster.at('d').disk, nodeId('d'), [], VOTERS)
  cluster.restart(cluster.at('d'))
  cluster.give(cluster.at('e'), { type: 'vouched', peer: nodeId('d') })
  run(cluster, 900)
  return cluster
}

const phasesOf = (cluster: Cluster): string[] => OLD.map(id => cluster.at(id).kernel.phase)

t.test('two members stop them at their start', async t => {
  const cluster = recoveredCluster()
  for (const id of OLD) cluster.restart(cluster.at(id))
  run(cluster, 2)
  t.same(phasesOf(cluster), ['fenced', 'fenced'])
})

t.test('one member stops nobody, both sides know, and a second one stops them although they have a leader', async t => {
  const cluster = recoveredCluster()
  for (const id of OLD) cluster.setLink([id, 'e'], false)
  for (const id of OLD) cluster.restart(cluster.at(id))
  run(cluster, 1_200)
  t.same(phasesOf(cluster), ['member', 'member'])
  t.ok(OLD.some(id => cluster.at(id).kernel.leadsFrom > 0))
  t.same(
    OLD.map(id => dissentingMember(cluster.at(id).kernel)),
    ['d', 'd']
  )
  t.same(returnedNodes(cluster.at('d').kernel), OLD)

  for (const id of OLD) cluster.setLink([id, 'e'], true)
  run(cluster, 250)
  t.same(phasesOf(cluster), ['fenced', 'fenced'])
  run(cluster, 400)
  t.same(returnedNodes(cluster.at('d').kernel), [])
})
