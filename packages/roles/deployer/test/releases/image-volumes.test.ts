/** Goal: an update never deletes data at a `VOLUME` of an image without the plan saying so. */
import t from 'tap'
import { REVISION } from '../../src/kinds.ts'
import { Deployer, imageOf } from '../deployer.ts'

t.test('a plan names each VOLUME of an image that has no volume', async t => {
  const deployer = new Deployer()
  const image = { sha256: 'a'.repeat(64), bytes: 1, format: 'rootfs', volumes: ['/var/db/', '/data/main', '/database'] }
  deployer.put('image', imageOf('v1'), image)
  const { notes } = await deployer.plan({ db: { volumes: [{ name: 'data', path: '/data' }] } })
  t.match(notes, [/deletes it: db \(\/var\/db\), db \(\/database\)$/])
})

const redis = { imageSource: 'docker.io/library/redis:7', runtime: {} }

function deployerWithVolumeAt(path: string): Deployer {
  const deployer = new Deployer().finishUpgrade()
  deployer.put('image', imageOf('v1'), { sha256: 'a'.repeat(64), bytes: 1, format: 'rootfs', volumes: [path] })
  return deployer
}

const volumesOfRevisions = (deployer: Deployer): string[][] =>
  deployer
    .rows(REVISION.name)
    .map(({ definition }) => REVISION.schema.parse(definition).spec.volumes.map(({ name }) => name))

t.test('a new database gets a volume, and keeps it whatever its next image declares', async t => {
  const deployer = deployerWithVolumeAt('/data')
  t.match((await deployer.plan({ cache: redis })).notes, [/get a volume .*: cache \(\/data\)$/])
  await deployer.deploy({ cache: redis })
  deployer.put('vm', 'volume.shop_cache.data', {}, { 'hivemind-app': 'shop' })
  t.notOk((await deployer.plan({ cache: redis })).changed)
  t.equal((await deployer.apply({ cache: { runtime: {}, content: 'v2' } })).losses, undefined)
  t.same(volumesOfRevisions(deployer), [['cache.data'], ['cache.data']])
  t.match((await deployer.plan({ cache: { ...redis, replicas: 2 } })).refusals, [/would all write to/])
})

t.test('an image that is built from a database gets a volume too', async t => {
  const deployer = deployerWithVolumeAt('/var/lib/mysql')
  await deployer.deploy({ db: { imageSource: 'build', runtime: {} } })
  t.same(volumesOfRevisions(deployer), [['db.var.lib.mysql']])
})

t.test('for other services, a plan names the data that it deletes', async t => {
  for (const cache of [{ ...redis, replicas: 2 }, { ...redis, imageSource: 'shop' }, { imageSource: 'redis' }]) {
    const deployer = deployerWithVolumeAt('/data')
    await deployer.deploy({ cache })
    t.equal((await deployer.plan({ cache: { ...cache, runtime: {} } })).losses, undefined)
    const { losses } = await deployer.apply({ cache: { ...cache, runtime: {}, environment: { A: '1' } } })
    t.same(losses, ['what cache has written to /data, which is not in a volume'])
    t.same(volumesOfRevisions(deployer), [[], []])
  }
})
