/**
 * A member whose upstream is cut off uses another one soon, also when it reaches the others only later: after a pause
 * of the process, the connections to them are closed, and the one to the silent peer is still open.
 */
import { nodeId } from '@hivemind/base'
import t from 'tap'
import { Cluster } from './fixtures/cluster.ts'
import { clusterDisk, copyOf } from './fixtures/disk.ts'

/** The upstream may be silent for two seconds before this node looks for another one. */
const TICKS_MAX = 105

/** @returns ticks from the moment when d reaches others until it follows one of them */
function ticksToSwitch(reconnectedAfter: number): number {
  const cluster = new Cluster(() => {})
  const disk = clusterDisk(['a', 'b', 'c'].map(nodeId), [nodeId('d')], cluster.now)
  for (const id of ['a', 'b', 'c', 'd']) cluster.begin(nodeId(id), copyOf(disk), null)
  cluster.connectPeers()
  const d = cluster.at('d')
  d.manual = true
  let silent = ''
  const run = (ticks: number): void => {
    for (; ticks > 0; ticks--) {
      cluster.tickAll()
      if (d.pull !== null && d.pull.from !== silent) cluster.feedPull(d)
    }
  }
  run(100)
  silent = d.pull?.from ?? ''
  const others = ['a', 'b', 'c'].filter(id => id !== silent)
  for (const id of others) cluster.setLink([id, 'd'], false)
  run(reconnectedAfter)
  for (const id of others) cluster.setLink([id, 'd'], true)
  for (let ticks = 0; ticks < 1_000; ticks++) {
    if (d.pull !== null && d.pull.from !== silent) return ticks
    run(1)
  }
  return 1_000
}

t.test('a member leaves a silent upstream as soon as it reaches another voter', async t => {
  const waits = Array.from({ length: 20 }, (_, at) => ticksToSwitch(at * 25))
  t.ok(Math.max(...waits) <= TICKS_MAX, `it waits for ${waits.join(' ')} ticks`)
})
