/** Under fast writes, snapshots keep their distance in time, but never fall far behind. */
import { type Index, index, LIMITS, nodeId, ticks } from '@hivemind/base'
import t from 'tap'
import type { Effects } from '../src/effect.ts'
import { snapshotWhenDue } from '../src/replication/snapshot-trigger.ts'
import { Cluster } from './fixtures/cluster.ts'
import { clusterDisk } from './fixtures/disk.ts'
import { draft } from './fixtures/drafts.ts'

/** @returns the entries between snapshots, when so many are applied in each tick */
function distances(perTick: number): number[] {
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

t.test('large entries bring a snapshot early, and only a few of them stay in memory after it', async t => {
  const snapshots: Index[] = []
  const cluster = new Cluster((_node, effect) => {
    if (effect.type === 'take-snapshot') snapshots.push(effect.index)
  })
  const node = cluster.begin(nodeId('a'), clusterDisk([nodeId('a')], [], cluster.now), null)
  cluster.elect(node)
  const drafts = [draft('event-appended', { event: 'large', payload: 'x'.repeat(1_000_000) }, {}, 0)]
  let mostBytes = 0
  for (let id = 1; id <= 80; id++) {
    cluster.give(node, { type: 'request', id, deadlineTicks: 50, request: { type: 'propose', drafts } })
    mostBytes = Math.max(
      mostBytes,
      node.kernel.raft.log.entries.reduce((sum, { payload }) => sum + payload.length, 0)
    )
    if (node.kernel.snapshotting) cluster.give(node, { type: 'snapshot-taken', index: snapshots.at(-1)! })
  }
  t.ok(snapshots.length === 2 || snapshots.length === 3, `${snapshots.length} snapshots`)
  t.ok(mostBytes <= LIMITS.snapshotEveryBytes + LIMITS.logTrailingBytes + LIMITS.entryBytesMax, `${mostBytes} bytes`)
  t.ok(mostBytes > LIMITS.snapshotEveryBytes, 'entries before the snapshot are kept for slow followers')
})
