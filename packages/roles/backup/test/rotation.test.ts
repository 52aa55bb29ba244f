/** What `secret rotate` does to the repositories of an application, in the model. */
import assert from 'node:assert/strict'
import { READ_BACK, ROTATED_FOLDERS } from '@hivemind/contracts'
import { keyIdOf } from '@hivemind/system/restic'
import t from 'tap'
import { hasOnlyDamagedBackups } from '../src/health/generations.ts'
import { DAY_MS } from '../src/retention.ts'
import { seedOf, TARGET_SECRET } from '../src/target.ts'
import { hasData } from '../src/view.ts'
import { SHOP, World } from './model.ts'

const folderFor = (key: string): string => `${SHOP}@${keyIdOf(key)}`
const foldersIn = (world: World): string[] =>
  [...world.repositories.keys()].map(path => path.replace('/bucket/', '')).filter(folder => folder.startsWith(SHOP))
const passwordOf = (world: World, folder: string): string => world.repositories.get(`/bucket/${folder}`)?.password ?? ''

async function backedUp(): Promise<World> {
  const world = new World()
  await world.enable()
  // A pinned snapshot keeps its backup on the list, despite the shortest retention.
  world.takeSnapshot(2, true)
  await world.run(15)
  return world
}

async function rotate(world: World, key: string): Promise<void> {
  world.recoveryKey = key
  await world.run(15)
}

t.test('nothing that the old key opens leads to a later backup, and all listed backups stay readable', async t => {
  const world = await backedUp()
  const known = [...world.secrets.values(), seedOf('first')].join()
  const before = world.stored
  await rotate(world, 'second')
  t.same(foldersIn(world), [SHOP, folderFor('second')])
  t.same(
    world.repositories.get(`/bucket/${SHOP}`)?.snapshots.map(({ id }) => id),
    before
  )
  t.notOk(known.includes(passwordOf(world, folderFor('second'))))
  t.equal(world.repositories.get(`/bucket/${folderFor('second')}`)?.snapshots.length, 3, 'two volumes and the image')
  t.ok(world.isRestorable)
  t.same(world.problems, [])
  const folders = [folderFor('second'), SHOP].map(folder => ({ folder, password: passwordOf(world, folder) }))
  t.same(world.passwords, { [SHOP]: folders[0]?.password, folders: { [SHOP]: folders } })
})

t.test('a restored cluster reads the folders of all keys in another place', async t => {
  const world = await backedUp()
  await rotate(world, 'second')
  world.restore()
  for (const [path, repository] of [...world.repositories])
    world.repositories.set(path.replace('/bucket', '/copy'), repository)
  await world.enable({ location: '/copy', readOnly: true })
  await world.run(5)
  const places = world.shop.backups.map(({ secret }) => JSON.parse(world.secrets.get(secret) ?? '').repository)
  t.same(new Set(places), new Set([`/copy/${SHOP}`, `/copy/${folderFor('second')}`]))
  t.ok(world.isRestorable)
})

t.test('many rotations leave only the secrets of folders with listed backups', async t => {
  const world = await backedUp()
  for (let number = 2; number <= 30; number++) await rotate(world, `key ${number}`)
  t.same(
    world.shop.repository?.earlier?.map(({ folder }) => folder),
    [SHOP]
  )
  t.equal(world.secrets.size, 3)
  t.equal(JSON.parse(world.secrets.get(TARGET_SECRET) ?? '').laterSeeds.length, 11)
  t.ok(world.isRestorable)
})

t.test('a backup that was running during the rotation is made again in the new folder', async t => {
  const world = await backedUp()
  world.moods['a'] = 'hangs'
  world.now += DAY_MS
  await world.run(4)
  t.not(world.shop.jobs.length, 0)
  await rotate(world, 'second')
  const secrets = new Set(world.shop.jobs.map(({ secret }) => JSON.parse(world.secrets.get(secret) ?? '').repository))
  t.same(secrets, new Set([`/bucket/${folderFor('second')}`]))
})

t.test('the folder changes only once the upgrade is finished, also for an earlier rotation', async t => {
  const world = await backedUp()
  world.capabilities = [READ_BACK]
  await rotate(world, 'second')
  t.same(foldersIn(world), [SHOP])
  world.capabilities.push(ROTATED_FOLDERS)
  await world.run(15)
  t.same(foldersIn(world), [SHOP, folderFor('second')])
})

t.test('an application with nothing to save keeps its folder, which is still read back', async t => {
  const world = await backedUp()
  for (const name of ['volume.shop_a', 'volume.shop_b', 'shop', 'shop.1', 'shop.db.1']) world.remove(name)
  await rotate(world, 'second')
  world.now += 2 * DAY_MS
  await world.run(10)
  t.same(foldersIn(world), [SHOP])
  t.not(world.reads.length, 0)
})

t.test('a rotation leaves a damaged folder behind, and remembers the damage', async t => {
  for (const isDamaged of [false, true]) {
    const world = await backedUp()
    if (isDamaged) world.damage.set(`/bucket/${SHOP}`, { part: 1, reads: Infinity })
    await world.ask('backup-read-back', { name: SHOP })
    world.moods['a'] = 'hangs'
    world.recoveryKey = 'second'
    await world.run(4)
    t.equal(hasOnlyDamagedBackups(world.shop), isDamaged)
    world.moods['a'] = 'works'
    await world.run(10)
    t.same([hasOnlyDamagedBackups(world.shop), world.problems], [false, []])
  }
})

t.test('the backups in a deleted folder leave the list only on request', async t => {
  const world = await backedUp()
  await rotate(world, 'second')
  world.isChecked = false
  world.repositories.delete(`/bucket/${SHOP}`)
  await t.rejects(world.enable(), /is missing 1 of the listed backups/)
  await world.enable({ forgetMissing: true })
  await world.run(5)
  t.same([world.shop.backups.filter(hasData).length, world.shop.repository?.earlier], [1, []])
})

t.test('a rotation does not hide that the old folder is absent, and goes on when it is back', async t => {
  const world = await backedUp()
  const unmounted = world.repositories.get(`/bucket/${SHOP}`) ?? assert.fail()
  world.isChecked = false
  world.repositories.delete(`/bucket/${SHOP}`)
  await rotate(world, 'second')
  t.same([foldersIn(world), world.problems], [[], [`backup-failed ${SHOP}`, `backup-missing ${SHOP}`]])
  world.repositories.set(`/bucket/${SHOP}`, unmounted)
  await world.run(15)
  t.same([foldersIn(world), world.problems], [[SHOP, folderFor('second')], []])
})
