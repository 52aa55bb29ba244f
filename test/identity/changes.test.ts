/**
 * Goal: php-fpm behind nginx, and RabbitMQ with its messages, work again after each ordinary change without a person.
 * Method: Debian's programs on two real agents, from a file without `hostname` or `restart: true`.
 *
 * Roles: backup, deployer, hypervisor, nginx.
 */
import t from 'tap'
import { enterOwnNetwork, unavailable } from '../rig/index.ts'
import { appSite, appStatus, appsUnavailable } from '../rig/steps/applications.ts'
import { apply, deploy, enableBackups, type Page, pages, pause, publish, receive, WAIT } from './servers.ts'
import { fetchServers } from './servers-image.ts'

const skip = appsUnavailable() || unavailable('restic', 'mkfs.btrfs', 'apt-get')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
fetchServers()
enterOwnNetwork()

const site = appSite({ t, timeout: '120s' })
let expected: readonly Page[] = []

const nodes = async (): Promise<readonly string[]> => [
  ...new Set((await appStatus(site, 'site')).replicas.map(({ node }) => node))
]

t.before(async () => {
  await site.init('a')
  await deploy(site)
  await publish(site, 'update', 'restart', 'pause', 'drain', 'restore')
  expected = (await pages(site)).map(page => ({ ...page, version: '2' }))
})

t.test('both work after an update', async t => {
  await apply(site, '2')
  t.same([await pages(site), await receive(site, 'update')], [expected, 'update'])
})

t.test('both work after a restart', async t => {
  await site.run('app restart site php queue', ...WAIT)
  t.same([await pages(site), await receive(site, 'restart')], [expected, 'restart'])
})

t.test('both work after scaling to 0 and back', async t => {
  await pause(site)
  t.same([await pages(site), await receive(site, 'pause')], [expected, 'pause'])
})

t.test('both work after a drain', async t => {
  await site.join('b', 'a', ['--voter'])
  await site.run('node drain a')
  t.same([await nodes(), await pages(site, 'b'), await receive(site, 'drain')], [['b'], expected, 'drain'])
})

t.test('both work after a restore, which brings a consumed message back', async t => {
  await enableBackups(site)
  await site.run('app backup site')
  await receive(site, 'restore')
  await site.run('app restore site --yes', ...WAIT)
  t.same([await pages(site, 'b'), await receive(site, 'restore')], [expected, 'restore'])
})

t.test('a restored copy has the messages too', async t => {
  await site.run('app restore site --as copy --yes', ...WAIT)
  t.equal(await receive(site, 'restore', 'copy'), 'restore')
})
