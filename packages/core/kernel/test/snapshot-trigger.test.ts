/** Under fast writes, snapshots keep their distance in time, but never fall far behind. */
import { index, LIMITS, nodeId, ticks } from '@hivemind/base'
import t from 'tap'
import type { Effects } from '../src/effect.ts'
import { snapshotWhenDue } from '../src/replication/snapshot-trigger.ts'
import { Cluster } from './fixtures/cluster.ts'
import { clusterDisk } from './fixtures/disk.ts'

/** @returns the entries between snapshots, when so many are applied in each tick */
function distances (perTick: number): number[] {
  const cluster = new Cluster(() => {})
  const { kernel } = cluster.begin(nodeId('a'), clusterDisk([nodeId('a')], [], cluster.now), null)
  const found: number[] = []
  while (found.length < 5) {
    const effects: Effects = []
    kernel.tick = ticks(kernel.tick + 1)
    kernel.control.appliedIndex = index(kernel.control.appliedIndex + perTick)
    snapshotWhenDue(kernel, effects)
    if (effects.length === 0) continue
    found.push(kernel.control.appliedIndex - kernel.snapshotIndex)
    Object.assign(kernel, { snapshotting: false, snapshotIndex: kernel.control.appliedIndex })
  }
  return found.slice(2)
}

t.test('snapshots follow the entries, then the time, then four times the entries', async t => {
  const { snapshotEveryEntries: every, snapshotPauseTicks: pause } = LIMITS
  t.same(distances(10), [every, every, every])
  t.same(distances(200), [200 * pause, 200 * pause, 200 * pause])
  t.same(distances(1_000), [4 * every, 4 * every, 4 * every])
})
