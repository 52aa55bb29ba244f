/**
 * Goal: acknowledged events survive a power cut on ext4 and XFS without manual repair. `npm run torture -- --faults
 * power` runs more of them. Method: each voter has its own file system, which loses its cache during appends.
 */
import type { RandomSource } from '@hivemind/base'
import { prng } from '@hivemind/base'
import t, { type Test } from 'tap'
import { type FileSystem, imagesUnavailable } from '../rig/hosts/disk-image.ts'
import { Cleanup, type Node } from '../rig/index.ts'
import { cutPower, type PowerCluster, powerCluster } from '../torture/core/power-cut.ts'

const cleanup = new Cleanup()
const chance: RandomSource = { prng: prng(1) }
t.teardown(() => cleanup.run())

type Victims = (cluster: PowerCluster) => Promise<readonly Node[]>

const leader: Victims = async ({ site }) => [await site.leader()]
const everybody: Victims = async ({ agents }) => agents

async function survives(t: Test, kind: FileSystem, voters: number, cuts: readonly Victims[]): Promise<void> {
  const cluster = await powerCluster(cleanup, kind, voters)
  t.teardown(() => cluster.site.stop())
  for (const [nth, victims] of cuts.entries()) {
    const before = cluster.ledger.acknowledged.size
    t.same(await cutPower(cluster, await victims(cluster), nth * 1_000, chance), [])
    t.ok(cluster.ledger.acknowledged.size > before, 'some events were acknowledged')
  }
}

t.test(
  'acknowledged events survive power cuts of the leader and of all voters, on ext4',
  { skip: imagesUnavailable('ext4') },
  t => survives(t, 'ext4', 3, [leader, everybody])
)

t.test('acknowledged events survive a power cut of a single voter, on XFS', { skip: imagesUnavailable('xfs') }, t =>
  survives(t, 'xfs', 1, [everybody])
)
