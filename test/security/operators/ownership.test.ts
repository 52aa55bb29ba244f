/** Goal: only an admin moves something into or out of an admin-only application, and an upgrade stops nothing. */
import t from 'tap'
import { ADMIN, OPERATOR } from '../../../packages/roles/deployer/test/deployer.ts'
import { version } from '../../../packages/roles/deployer/test/model/shop.ts'
import { guest, mounting, network, OF_SHOP, SharedLog, volume } from './shared-log.ts'

const open = (fields: object = {}) => ({ db: { image: 'good', ...mounting('data'), ...fields } })
const closed = (fields: object = {}) => open({ rights: { privileged: true }, ...fields })
const MARK = 'hivemind-admin-only'

const markOf = ({ log }: SharedLog, name = 'volume.shop_data') => log.find('vm', name)?.tags[MARK]
const problemsOf = ({ problems }: SharedLog) => problems.map(({ type, object }) => `${type} ${object}`)

async function serving(services = closed()): Promise<SharedLog> {
  const cluster = new SharedLog()
  await cluster.deploy(services)
  return cluster
}

t.test("an operator's tag hands a volume to an ordinary application", async t => {
  const cluster = new SharedLog()
  t.equal(cluster.write(volume('shop_data')), null)
  await cluster.deploy(open(), OPERATOR)
  t.strictSame(cluster.running, ['shop.db.1 on a'])
})

t.test('an admin-only application adopts a volume once an admin has handed it over', async t => {
  const cluster = new SharedLog()
  cluster.write(volume('shop_data'))
  await t.rejects(cluster.apply(closed()), /hivemind volume define shop_data --app shop/)
  await t.rejects(cluster.ask('volume-define', { name: 'shop_data', app: 'shop' }, OPERATOR), /admin/)
  await cluster.ask('volume-define', { name: 'shop_data', app: 'shop' })
  await cluster.deploy(closed())
  t.strictSame([cluster.running, markOf(cluster)], [['shop.db.1 on a'], 'true'])
})

t.test('an application that becomes admin-only keeps its volume, with one warning', async t => {
  const cluster = await serving(open())
  t.match((await cluster.deploy(closed())).warnings, [/operators could write .*shop_data/])
  t.equal(markOf(cluster), 'true')
  t.equal((await cluster.deploy(closed(version(2)))).warnings, undefined)
})

t.test('a release that needs no admin opens only the volumes that it mounts', async t => {
  const cluster = await serving(closed(mounting('data', 'keys')))
  const dropsKeys = 'deletes:shop/db:/keys'
  const refused = cluster.deploy(open(), { ...ADMIN, accept: [dropsKeys] })
  await t.rejects(refused, /lets operators read vm\/volume.shop_data, because/)
  await cluster.deploy(open(), { ...ADMIN, accept: [dropsKeys, 'opens:shop'] })
  await t.resolves(cluster.deploy(open(version(2)), OPERATOR))
  await t.rejects(cluster.apply(open(mounting('data', 'keys')), OPERATOR), /only an admin .*shop_keys/)
})

t.test('a name needs an admin until an admin has removed its last volume', async t => {
  const cluster = await serving()
  await cluster.removeApplication()
  const names = ['volume.shop_data']
  await t.rejects(cluster.apply(open(), OPERATOR), /the volumes of a removed admin-only application/)
  await t.rejects(cluster.ask('volume-remove', { name: 'shop_data' }, OPERATOR), /is admin-only/)
  await t.rejects(cluster.ask('vm-provision', { names, name: names, detach: true }, OPERATOR), /is admin-only/)
  for (const row of cluster.volumes) cluster.log.remove(row)
  await t.resolves(cluster.apply(open(), OPERATOR))
})

t.test('an external volume stays closed while no replica has it', async t => {
  const cluster = new SharedLog()
  cluster.plant(volume('old', {}))
  await cluster.deploy(open({ volumes: [{ name: 'old', path: '/old', external: true }] }))
  await cluster.removeApplication()
  t.match(cluster.write(guest('reader', mounting('old'))), /volume.old is admin-only/)
  await t.rejects(cluster.ask('vm-define', { name: 'volume.old', tags: [] }, OPERATOR), /only an admin/)
})

t.test('an operator does not change a guest to which an admin has given a volume', async t => {
  const cluster = await serving()
  await cluster.ask('vm-define', { name: 'tool', driver: 'container', image: 'good', volume: ['shop_data:/data'] })
  await cluster.ask('vm-define', { name: 'tool', tags: ['team=bank'] })
  await t.rejects(cluster.ask('vm-define', { name: 'tool', memory: '64M' }, OPERATOR), /is admin-only/)
  await cluster.wait(1_000)
  t.strictSame(problemsOf(cluster), [])
})

t.test(
  "an admin's variables wait for a deployer token, and are open once an ordinary application has had them",
  async t => {
    const cluster = new SharedLog()
    const scope = { apps: ['shop'], hosts: [], grants: ['images'], memoryMiB: 4_096, diskMiB: 65_536 }
    await cluster.store()
    await t.rejects(cluster.apply(open(), OPERATOR), /an admin has stored variables for it/)
    await cluster.deploy(open({ runtime: {} }), { asker: { permission: 'deployer', scope }, author: 'token:ci@a' })
    await cluster.removeApplication()
    await t.resolves(cluster.apply(open(), OPERATOR))
  }
)

t.test('what release 0.1.4 has left is marked or reported, and nothing stops', async t => {
  const cluster = await serving()
  for (const row of cluster.volumes) cluster.plant({ ...row, tags: OF_SHOP })
  cluster.plant(network('shop.default'))
  cluster.plant(volume('shop_spare'))
  cluster.plant(guest('reader', mounting('shop_data')))
  cluster.events.length = 0
  await cluster.wait(60_000)
  t.strictSame([cluster.events, markOf(cluster)], [[], 'lenient'])
  t.strictSame(problemsOf(cluster), [
    'owner-unconfirmed network/shop.default',
    'owner-unconfirmed vm/volume.shop_spare',
    'guest-unconfirmed vm/reader'
  ])
  t.match(cluster.write(network('shop.default', { ...OF_SHOP, [MARK]: 'true' })), /is admin-only/)
  await cluster.deploy(closed(version(2)))
  t.strictSame(cluster.running, ['shop.db.2 on a'])

  cluster.plant(network('shop.default', { ...OF_SHOP, 'hivemind-handed-over': 'shop' }))
  await cluster.ask('vm-define', { name: 'volume.shop_spare', tags: ['hivemind-app=shop'] })
  await cluster.ask('vm-define', { name: 'reader', tags: [`${MARK}=true`] })
  await cluster.wait(1_000)
  t.strictSame([problemsOf(cluster), markOf(cluster), markOf(cluster, 'volume.shop_spare')], [[], 'true', 'true'])
})
