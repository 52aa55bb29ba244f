/**
 * Goal: php-fpm and RabbitMQ keep the address and the host name that release 0.1.4 has given them. Method: Debian's
 * programs on one real agent, which is upgraded.
 *
 * Roles: backup, deployer, hypervisor, nginx.
 */
import t from 'tap'
import { enterOwnNetwork, HIVEMIND, unavailable } from '../rig/index.ts'
import { oldRelease, RELEASES } from '../rig/old-release.ts'
import { appSite, appsUnavailable, containersOf } from '../rig/steps/applications.ts'
import { apply, deploy, enableBackups, type Page, pages, publish, receive, WAIT } from './servers.ts'
import { fetchServers } from './servers-image.ts'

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

const site = appSite({ t, hivemind: old?.hivemind, timeout: '120s' })
let first: readonly Page[] = []
const updated = (): readonly Page[] => first.map(page => ({ ...page, version: '2' }))

async function backUp(): Promise<string> {
  await site.run('app backup site')
  return await site.run('backup list site -o json')
}

t.before(async () => {
  await site.init('a')
  await deploy(site)
  await enableBackups(site)
  await publish(site, 'upgrade', 'update', 'restore')
  first = await pages(site)
})

t.test('the upgrade replaces no replica', async t => {
  const containers = containersOf(site)
  await site.a.restart()
  site.a.hivemind = HIVEMIND
  t.match(await apply(site, '1'), /nothing changes/)
  t.same([await pages(site), await receive(site, 'upgrade'), containersOf(site)], [first, 'upgrade', containers])
})

t.test('both work after an update, even before the upgrade is finished', async t => {
  await apply(site, '2')
  t.same([await pages(site), await receive(site, 'update')], [updated(), 'update'])
})

t.test('both work after the restore of a backup without host names, and later backups have them', async t => {
  t.notMatch(await backUp(), /hostNames/)
  await receive(site, 'restore')
  await site.run('upgrade finish')
  await site.run('app restore site --yes', ...WAIT)
  t.same([await pages(site), await receive(site, 'restore')], [updated(), 'restore'])
  t.match(await backUp(), `"${first[0]?.hostname}"`)
})
