/**
 * Goal: as the README says, one command deploys a Compose file, updates it without a failed request, and rolls a broken
 * release back. Method: one real agent with buildah, runc and nginx; `applications.test.ts` has three, and much more.
 *
 * Roles: certificates, deployer, hypervisor, nginx.
 */
import t from 'tap'
import { AppHosts, appsUnavailable } from '../support/app-hosts.ts'
import { Cleanup } from '../support/cleanup.ts'
import { enterOwnNetwork } from '../support/host-network.ts'
import { get, Load } from './load.ts'
import { migrationsAt, Shop, WEB } from './shop.ts'

const skip = appsUnavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const cleanup = new Cleanup()
const cluster = new AppHosts(cleanup)
const shop = new Shop(cluster.fleet.directory)
const address = cluster.network.ip('a')
let load: Load | null = null
t.teardown(async () => {
  await load?.stop()
  cleanup.run()
})

t.test('one command deploys an application on a new cluster', async t => {
  await cluster.fleet.init('a')
  const { code, rollout, stderr } = await cluster.apply(shop.write('1'), ['--yes'])
  t.match({ code, ...rollout }, { code: 0, outcome: 'serving', release: 1 }, stderr)
  t.same(await get(address, WEB), { status: 200, body: '1' })
  load = new Load([address], WEB)
})

t.test('a changed file replaces the release', async t => {
  t.match(await cluster.apply(shop.write('2')), { code: 0, rollout: { outcome: 'serving', release: 2 } })
  t.same(await get(address, WEB), { status: 200, body: '2' })
})

t.test('a release that fails its test is rolled back', async t => {
  t.match(await cluster.apply(shop.write('3', 'unfit')), { code: 1, rollout: { outcome: 'rolled-back', release: 3 } })
  t.same(await get(address, WEB), { status: 200, body: '2' })
})

t.test('no request has failed, and the volume has kept its data', async t => {
  await load?.stop()
  t.same(load?.failures, [])
  t.same([...load?.answers.keys() ?? []], ['1', '2'])
  t.same(await migrationsAt(address), ['1', '2', '3'])
})
