/** The snapshots before releases are uploaded, ordered and kept beside the regular backups. */
import { newestBackupFirst } from '@hivemind/contracts'
import t from 'tap'
import { DAY_MS, HOUR_MS } from '../src/retention.ts'
import { hasData } from '../src/view.ts'
import { World } from './model.ts'

async function enabled(): Promise<World> {
  const world = new World()
  await world.enable()
  await world.run(10)
  return world
}

const listOf = ({ shop }: World) => shop.backups.filter(hasData).map(({ beforeRelease }) => beforeRelease ?? 'regular')

t.test('the last five stay for a week, a pinned one for good, and none displaces a regular backup', async t => {
  const world = await enabled()
  for (let release = 2; release <= 8; release++) {
    world.takeSnapshot(release, release === 2)
    await world.run(4)
  }
  t.strictSame(listOf(world), [8, 7, 6, 5, 4, 2, 'regular'])
  world.now += 7 * DAY_MS
  await world.run(15)
  t.strictSame(listOf(world), ['regular', 2])
})

t.test('an upload that fails holds up no backup, and is not the newest backup when it succeeds', async t => {
  const world = await enabled()
  world.failsUploads = true
  world.takeSnapshot(2)
  world.now += HOUR_MS
  await world.run(25)
  t.strictSame([listOf(world), world.problems], [['regular'], ['snapshot-upload-failed app/shop']])
  world.failsUploads = false
  await world.run(10)
  t.strictSame([listOf(world), world.problems], [['regular', 2], []])
})

t.test('a snapshot is uploaded after its application was removed', async t => {
  const world = await enabled()
  world.takeSnapshot(2)
  for (const name of ['shop', 'shop.1', 'shop.db.1']) world.remove(name)
  await world.run(10)
  t.strictSame(listOf(world), [2, 'regular'])
})

t.test('a late upload does not outrank a newer backup of a volume that no release mounts', async t => {
  const world = await enabled()
  world.takeSnapshot(2)
  const [regular] = world.shop.backups.filter(hasData)
  const { kind = '', definition } = world.rows.get(regular?.name ?? '') ?? {}
  world.put(kind, 'newer', { definition: { ...definition, subject: 'volume/shop_a', at: world.now + 1 } })
  await world.run(5)
  const all = [...world.shop.backups.filter(hasData), ...(world.view.subjects['volume/shop_a']?.backups ?? [])]
  t.strictSame(
    all.sort(newestBackupFirst).map(one => one.beforeRelease ?? one.name),
    ['newer', 2, regular?.name]
  )
})

t.test('a deployer does not get the error of restic', async t => {
  const world = await enabled()
  world.outage = '/bucket is down'
  world.takeSnapshot(2)
  const input = { name: 'shop', release: 2 }
  await t.rejects(world.ask('snapshot-upload', input), /bucket is down/)
  await t.rejects(
    world.ask('snapshot-upload', input, { scope: {} }),
    /yet: an operator can see why in hivemind problems\./
  )
})
