/**
 * Goal: php-fpm and RabbitMQ keep the address and the host name that release 0.1.4 has given them. Method: Debian's
 * programs on one real agent, which is upgraded.
 *
 * Roles: backup, deployer, hypervisor, nginx.
 */
import t from 'tap'
import { enterOwnNetwork, unavailable } from '../rig/index.ts'
import { oldRelease, RELEASES } from '../rig/old-release.ts'
import { appSite, appsUnavailable, containersOf } from '../rig/steps/applications.ts'
import { fetchServers } from './servers-image.ts'
import { type Page, Site, WAIT } from './site.ts'

const old = oldRelease(RELEASES['0.1.4'])
const skip =
  appsUnavailable() ||
  unavailable('restic', 'mkfs.btrfs', 'apt-get') ||
  (old === null && 'the history does not have release 0.1.4')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
fetchServers()
enterOwnNetwork()

const cluster = appSite({ t, hivemind: old?.hivemind })
const site = new Site(cluster)
let first: readonly Page[] = []
const updated = (): readonly Page[] => first.map(page => ({ ...page, version: '2' }))

async function backUp(): Promise<string> {
  await site.type(['app', 'backup', 'site'])
  return await site.type(['backup', 'list', 'site', '-o', 'json'])
}

t.before(async () => {
  site.program = old?.hivemind
  await cluster.init('a')
  await site.deploy()
  await site.enableBackups()
  await site.publish('upgrade', 'update', 'restore')
  first = await site.pages()
})

t.test('the upgrade replaces no replica', async t => {
  const containers = containersOf(cluster)
  await cluster.a.restart()
  site.program = undefined
  t.match(await site.apply('1'), /nothing changes/)
  t.same([await site.pages(), await site.receive('upgrade'), containersOf(cluster)], [first, 'upgrade', containers])
})

t.test('both work after an update, even before the upgrade is finished', async t => {
  await site.apply('2')
  t.same([await site.pages(), await site.receive('update')], [updated(), 'update'])
})

t.test('both work after the restore of a backup without host names, and later backups have them', async t => {
  t.notMatch(await backUp(), /hostNames/)
  await site.receive('restore')
  await site.type(['upgrade', 'finish'])
  await site.type(['app', 'restore', 'site', '--yes', ...WAIT])
  t.same([await site.pages(), await site.receive('restore')], [updated(), 'restore'])
  t.match(await backUp(), `"${first[0]?.hostname}"`)
})
