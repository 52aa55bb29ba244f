/** Reading back, damage and repairs over weeks, in the model. */
import { ResticError } from '@hivemind/system/restic'
import t from 'tap'
import { newestFirst } from '../src/cluster-snapshots.ts'
import { duePart, WHOLE } from '../src/health/schedule.ts'
import { DAY_MS } from '../src/retention.ts'
import { secretOf } from '../src/target.ts'
import { SHOP, World } from './model.ts'

const FOLDER = `/bucket/${SHOP}`
const DAMAGED = [`backup-damaged ${SHOP}`]
const lasting = () => ({ part: 7, reads: Infinity })

async function backedUp(): Promise<World> {
  const world = new World()
  await world.enable()
  await world.run(10)
  return world
}

async function passDays(world: World, days: number): Promise<void> {
  for (let left = days; left > 0; left--) {
    world.now += DAY_MS
    await world.run(14)
  }
}

t.test('each part is read once in 30 days, also across an outage and a new holder', async t => {
  const world = await backedUp()
  await passDays(world, 10)
  world.outage = 'connection refused'
  await passDays(world, 3)
  t.strictSame(
    world.problems.filter(one => /(unread|damaged) app/.test(one)),
    [`backup-unread ${SHOP}`]
  )
  world.outage = null
  world.changeHolder()
  await passDays(world, 17)
  t.strictSame([world.reads.length, new Set(world.reads).size, world.problems], [30, 30, []])
})

t.test('a wrong hash that does not repeat is no damage', async t => {
  const world = await backedUp()
  world.damage.set(FOLDER, { part: 7, reads: 1 })
  await passDays(world, 30)
  t.strictSame([world.reads.length, world.problems], [31, []])
})

t.test('damage lasts through holders until a repair, which leaves the old repository alone', async t => {
  const world = await backedUp()
  t.equal(await world.repair(SHOP), undefined)
  world.damage.set(FOLDER, lasting())
  await passDays(world, 30)
  world.changeHolder()
  await world.run(1)
  t.strictSame(world.problems, DAMAGED)
  const old = structuredClone(world.repositories.get(FOLDER))
  t.equal(await world.repair(SHOP), `${SHOP}@2`)
  await world.run(10)
  t.equal(world.repositories.get(`${FOLDER}@2`)?.snapshots.length, 3, 'both volumes and the image are saved again')
  await passDays(world, 3)
  t.strictSame([world.problems, world.repositories.get(FOLDER)], [[], old])
})

t.test('what a node has seen is a problem at once, until one whole read refutes it', async t => {
  const world = await backedUp()
  world.sightings = [{ secret: secretOf(SHOP), at: 1 }]
  await world.run(1)
  t.strictSame(world.problems, DAMAGED)
  await world.run(3)
  world.changeHolder()
  await world.run(3)
  t.strictSame([world.problems, world.reads], [[], ['1/1']])
})

t.test('damage that a prune has seen outlives the holder', async t => {
  const world = await backedUp()
  world.damage.set(FOLDER, { part: 0, reads: Infinity })
  world.pruneError = new ResticError('it cannot prune', 'damaged')
  await passDays(world, 1)
  world.pruneError = null
  world.changeHolder()
  await passDays(world, 1)
  t.strictSame(world.problems, DAMAGED)
})

t.test('backup enable refuses a damaged copy, and notes damage in the present place', async t => {
  const world = await backedUp()
  for (const [path, one] of [...world.repositories]) world.repositories.set(path.replace('bucket', 'copy'), one)
  for (const path of [FOLDER, `/copy/${SHOP}`]) world.damage.set(path, lasting())
  await t.rejects(world.enable({ location: '/copy' }), /no intact copy of app\/shop/)
  t.strictSame(world.problems, [])
  await world.enable()
  world.changeHolder()
  await world.run(3)
  t.strictSame(world.problems, DAMAGED)
})

t.test('a read that hangs delays no backup, and is a problem', async t => {
  const world = await backedUp()
  world.readsHang = true
  await passDays(world, 3)
  t.strictSame(world.problems, [`backup-unread ${SHOP}`, 'backup-unread cluster'])
})

t.test('the setting ends reading, and a wrong clock does not', async t => {
  const health = { firstFolder: SHOP, generation: 1, dueAt: 365 * DAY_MS }
  t.strictSame([duePart(health, 0, 400 * DAY_MS), duePart(health, 30, 0)], [undefined, WHOLE])
})

t.test('a snapshot of the cluster from a clock that was ahead hides no later one', async t => {
  const world = await backedUp()
  for (const days of [365, -364]) {
    world.now += days * DAY_MS
    await world.run(10)
  }
  const [{ snapshots = [] } = {}] = world.repositories.values()
  const ahead = { id: 'ahead', at: world.now + DAY_MS, tags: ['lineage=0', 'index=1'] }
  t.equal(newestFirst([ahead, ...snapshots])[0], snapshots.at(-1))
})

async function damaged(): Promise<World> {
  const world = await backedUp()
  world.damage.set(FOLDER, lasting())
  world.sightings = [{ secret: secretOf(SHOP), at: 1 }]
  await world.run(3)
  return world
}

const savedReleases = ({ shop }: World) => shop.backups.flatMap(({ beforeRelease }) => beforeRelease ?? [])

t.test('a snapshot stays on its nodes until the repair, which leaves no problem', async t => {
  const world = await damaged()
  world.takeSnapshot(2)
  await world.run(10)
  t.strictSame(savedReleases(world), [])
  await t.rejects(world.ask('snapshot-upload', { name: 'shop', release: 2 }), /hivemind backup repair app\/shop/)
  await world.ask('backup-repair', { name: SHOP })
  t.strictSame([savedReleases(world), world.problems], [[2], []])
})

t.test('an upload during which damage is seen does not count', async t => {
  const world = await backedUp()
  world.takeSnapshot(2)
  await world.run(1)
  t.equal(world.shop.jobs.length, 2)
  world.damage.set(FOLDER, lasting())
  world.sightings = [{ secret: secretOf(SHOP), at: 1 }]
  await world.run(5)
  t.strictSame([savedReleases(world), world.shop.jobs], [[], []])
})

t.test('the backups of a removed application count as damaged after a repair, until they are given up', async t => {
  const world = await damaged()
  const outcomes = async () => (await world.ask('backup-read-back', {})).flatMap(row => Object(row).outcome ?? [])
  for (const name of ['shop', 'shop.1', 'shop.db.1', 'volume.shop_a', 'volume.shop_b']) world.remove(name)
  await t.rejects(world.ask('backup-repair', { name: SHOP }), /all backups of its data are in a damaged folder/)
  t.strictSame(await outcomes(), ['whole', 'damaged'])
  await world.enable()
  world.isChecked = false
  world.repositories.delete(FOLDER)
  await t.rejects(world.enable(), /is missing 1 of the listed backups/)
  await world.enable({ forgetMissing: true })
  t.strictSame([await outcomes(), world.shop.backups], [['whole'], []])
})

t.test('false reports cause one whole read a day, and none if their node lacks the keys', async t => {
  for (const [witness, expected] of [
    ['a', 2],
    ['c', 0]
  ] as const) {
    const world = Object.assign(await backedUp(), { witness })
    for (let at = 1; at <= 5; at++) {
      world.sightings = [{ secret: secretOf(SHOP), at }]
      await world.run(3)
    }
    await passDays(world, 1)
    t.strictSame([world.reads.filter(part => part === '1/1').length, world.problems], [expected, []])
  }
})

t.test('backups go to the next folder by themselves if the creation of the first was interrupted', async t => {
  const world = new World()
  world.remains.add(FOLDER)
  await world.enable()
  await world.run(12)
  t.same(new Set(world.shop.backups.map(({ secret }) => secret)), new Set([secretOf(`${SHOP}@2`)]))
  t.ok(world.isRestorable)
  t.same(world.problems, [])
})

t.test('damage in the second new folder is reported', async t => {
  const world = new World()
  world.remains.add(FOLDER).add(`${FOLDER}@2`)
  await world.enable()
  await world.run(30)
  t.same([world.problems, world.repositories.has(`${FOLDER}@3`)], [DAMAGED, false])
})
