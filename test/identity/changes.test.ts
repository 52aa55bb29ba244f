/**
 * Goal: php-fpm behind nginx, and RabbitMQ with its messages, work again after each ordinary change without a person.
 * Method: Debian's programs on two real agents, from a file without `hostname` or `restart: true`.
 *
 * Roles: backup, deployer, hypervisor, nginx.
 */
import t from 'tap'
import { enterOwnNetwork, unavailable } from '../rig/index.ts'
import { appSite, appStatus, appsUnavailable } from '../rig/steps/applications.ts'
import { fetchServers } from './servers-image.ts'
import { type Page, Site, WAIT } from './site.ts'

const skip = appsUnavailable() || unavailable('restic', 'mkfs.btrfs', 'apt-get')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
fetchServers()
enterOwnNetwork()

const cluster = appSite({ t })
const site = new Site(cluster)
let expected: readonly Page[] = []

const nodes = async (): Promise<readonly string[]> => [
  ...new Set((await appStatus(cluster, 'site')).replicas.map(({ node }) => node))
]

t.before(async () => {
  await cluster.init('a')
  await site.deploy()
  await site.publish('update', 'restart', 'pause', 'drain', 'restore')
  expected = (await site.pages()).map(page => ({ ...page, version: '2' }))
})

t.test('both work after an update', async t => {
  await site.apply('2')
  t.same([await site.pages(), await site.receive('update')], [expected, 'update'])
})

t.test('both work after a restart', async t => {
  await site.type(['app', 'restart', 'site', 'php', 'queue', ...WAIT])
  t.same([await site.pages(), await site.receive('restart')], [expected, 'restart'])
})

t.test('both work after scaling to 0 and back', async t => {
  await site.pause()
  t.same([await site.pages(), await site.receive('pause')], [expected, 'pause'])
})

t.test('both work after a drain', async t => {
  await cluster.join('b', 'a', ['--voter'])
  await site.type(['node', 'drain', 'a'])
  t.same([await nodes(), await site.pages('b'), await site.receive('drain')], [['b'], expected, 'drain'])
})

t.test('both work after a restore, which brings a consumed message back', async t => {
  await site.enableBackups()
  await site.type(['app', 'backup', 'site'])
  await site.receive('restore')
  await site.type(['app', 'restore', 'site', '--yes', ...WAIT])
  t.same([await site.pages('b'), await site.receive('restore')], [expected, 'restore'])
})

t.test('a restored copy has the messages too', async t => {
  await site.type(['app', 'restore', 'site', '--as', 'copy', '--yes', ...WAIT])
  t.equal(await site.receive('restore', 'copy'), 'restore')
})
