/**
 * Goal: one command brings data back, while its service runs and while its node is dead, and keeps what it replaces.
 * Method: three real agents with networks of their own, btrfs, and restic with a repository in a folder.
 *
 * Roles: backup, deployer, hypervisor, nginx.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { lacksForGuests } from '../../packages/roles/hypervisor/test/support/guest-image.ts'
import { get } from '../rig/clients/load.ts'
import { APP, DB, migrationsAt, Shop } from '../rig/fixtures/shop.ts'
import { enterOwnNetwork, expectOk, unavailable, until } from '../rig/index.ts'
import {
  applyFile,
  appSite,
  appStatus,
  appsUnavailable,
  bringBack,
  containersOf,
  HOSTS,
  loseNode
} from '../rig/steps/applications.ts'

const skip = appsUnavailable() || unavailable('restic', 'mkfs.btrfs')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const site = appSite({ t })
const { network } = site
const archive = site.path('db.tar.gz')

const balancer = (): string => network.ip(site.living.name)
const rows = async (): Promise<readonly string[]> => await migrationsAt(balancer())
const write = async (row: string): Promise<unknown> => await get(balancer(), DB, `/cgi-bin/migrations?${row}`)
const restore = async (...words: readonly string[]): Promise<string> =>
  await site.run('app restore', APP, '--yes', '--wait', '3m', ...words)

async function list(...words: readonly string[]): Promise<Array<Record<string, string>>> {
  const { item, items } = await site.json(words)
  return items ?? item.answer
}

const databaseOf = async (app = APP): Promise<{ readonly name: string; readonly node: string }> =>
  await until('a database', async () => (await appStatus(site, app)).replicas.find(({ service }) => service === 'db'))

t.before(async () => {
  await site.voters(HOSTS.length)
  const { recoveryKey } = (await site.json('secret rotate')).item
  const repository = site.path('repository')
  mkdirSync(repository)
  const file = new Shop(site.directory).write('1')
  writeFileSync(
    file,
    readFileSync(file, 'utf8')
      .replace('replicas: 3', 'replicas: 0')
      .replace('interval: 1m', 'interval: 3s')
      .replace('data: {}', 'data: { x-hivemind: { backup: hourly, size: 64M } }')
  )
  expectOk(await applyFile(site, file, ['--yes']))
  await write('saved')
  await site.a.run('backup enable', repository, '--recovery-key-file', '-', { input: recoveryKey })
  await until('backups of the volume and the images', async () => (await list('backup', 'list', APP)).length === 2)
  await write('later')
})

t.test('a restore needs a confirmation, replaces the data of a running service, and can be undone', async t => {
  t.match(await site.try('app restore', APP), { stdout: /volume data: \d+ files/, stderr: /use --yes/ })
  t.match(await restore(), /shop is restored/)
  t.same(await rows(), ['1', 'saved'])
  t.match(await list('vm', 'disks'), [{ name: 'volume.shop_data', why: /a restore has replaced/, expiresAt: null }])
  await restore('--undo')
  t.same(await rows(), ['1', 'saved', 'later'])
})

t.test('backup verify brings up a copy in a sealed network, and leaves nothing behind', async t => {
  const verified = site.try('backup verify --app', APP)
  const sealed = await until('the network of the copy', async () =>
    (await list('resource', 'list', 'network')).find(({ name }) => name?.includes('verify'))
  )
  t.match(sealed, { definition: { sealed: true, gateway: undefined } })
  t.match(await verified, { code: 0, stdout: /a copy has passed its checks/ })
  await until('the end of the copy', async () => (await list('app', 'list')).length === 1)
  t.same([(await list('volume', 'list')).length, (await list('vm', 'disks')).length], [1, 1])
  t.same(await rows(), ['1', 'saved', 'later'])
})

t.test('after the loss of its node a service comes back on another, and the node keeps its copy', async t => {
  const { name, node } = await databaseOf()
  await site.run('vm export', name, archive)
  await loseNode(site, node)
  await restore()
  t.same(await rows(), ['1', 'saved'])

  await bringBack(site, node)
  await until(
    'its two kept volumes',
    async () =>
      (await list('vm', 'disks')).filter(kept => kept['node'] === node && kept['state'] === 'stopped').length === 2
  )
  t.same(containersOf(site, node), [])
  t.same(await until('the balancer that has returned', rows), ['1', 'saved'])
})

t.test('an export goes back into its application with one command', async t => {
  t.match(await site.try('vm import', archive), { stderr: /add --replace/ })
  await site.run('vm import', archive, '--replace')
  t.same(await rows(), ['1', 'saved', 'later'])
})

t.test('a volume of no application is restored under its running container', async t => {
  const { image } = (await appStatus(site, APP)).services[0] ?? {}
  const command = ['sh', '-c', 'echo start >> /data/starts; echo starts=$(wc -l < /data/starts); sleep 999']
  const starts = async (): Promise<string> => (await site.run('vm logs box')).match(/starts=\d/g)?.join() ?? ''
  await site.run('volume define plain --size 16M --backup daily')
  await site.run(
    `vm define box --driver container --image ${image} --memory 32M --volume plain:/data --stop-timeout 1s`
  )
  await site.run('vm define box --command', JSON.stringify(command))
  await site.run('vm start box')
  await site.run('app backup volume/plain')
  await site.run('vm reboot box')
  t.match(await site.run('volume restore plain --yes'), /box: running/)
  t.equal(await starts(), 'starts=1,starts=2,starts=2')
})

t.test('a virtual machine runs again on restored disks, and on its old ones', { skip: lacksForGuests() }, async t => {
  await site.run('image import demo --demo')
  await site.run('vm define web --image demo --memory 100M --disk 32M --backup daily --stop-timeout 1s')
  await site.run('vm start web')
  await site.run('app backup vm/web')
  t.match(await site.run('vm restore-backup web --yes'), /from the backup of .*web: running/s)
  t.match(await site.run('vm restore-backup web --undo --yes'), /web: running/)
  t.match(await site.run('vm disks'), /\nweb .* a restore has replaced them/)
  await site.run('vm stop web')
})
