/**
 * Goal: one command brings data back, while its service runs and while its node is dead, and keeps what it replaces.
 * Method: three real agents with networks of their own, btrfs, and restic with a repository in a folder.
 *
 * Roles: backup, deployer, hypervisor, nginx.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { lacksForGuests } from '../../packages/roles/hypervisor/test/support/guest-image.ts'
import { get } from '../rig/clients/load.ts'
import { APP, DB, migrationsAt, Shop } from '../rig/fixtures/shop.ts'
import { AppHosts, appsUnavailable, HOSTS } from '../rig/steps/applications.ts'
import { Cleanup, unavailable } from '../rig/cleanup.ts'
import { expectOk, until } from '../rig/fleet.ts'
import { enterOwnNetwork } from '../rig/hosts/network.ts'

const skip = appsUnavailable() || unavailable('restic', 'mkfs.btrfs')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const cleanup = new Cleanup()
t.teardown(() => cleanup.run())
const cluster = new AppHosts(cleanup)
const { fleet, network } = cluster
const archive = join(fleet.directory, 'db.tar.gz')

const balancer = (): string => network.ip(cluster.living.name)
const rows = async (): Promise<readonly string[]> => await migrationsAt(balancer())
const write = async (row: string): Promise<unknown> => await get(balancer(), DB, `/cgi-bin/migrations?${row}`)
const restore = async (...words: readonly string[]): Promise<string> =>
  await cluster.hivemind('app', 'restore', APP, '--yes', '--wait', '3m', ...words)

async function list(...words: readonly string[]): Promise<Array<Record<string, string>>> {
  const { item, items } = JSON.parse(await cluster.hivemind(...words, '-o', 'json'))
  return items ?? item.answer
}

const databaseOf = async (app = APP): Promise<{ readonly name: string; readonly node: string }> =>
  await until('a database', async () => (await cluster.status(app)).replicas.find(({ service }) => service === 'db'))

t.before(async () => {
  await fleet.voters(HOSTS.length)
  const { recoveryKey } = JSON.parse(await cluster.hivemind('secret', 'rotate', '-o', 'json')).item
  const repository = join(fleet.directory, 'repository')
  mkdirSync(repository)
  const file = new Shop(fleet.directory).write('1')
  writeFileSync(
    file,
    readFileSync(file, 'utf8')
      .replace('replicas: 3', 'replicas: 0')
      .replace('interval: 1m', 'interval: 3s')
      .replace('data: {}', 'data: { x-hivemind: { backup: hourly, size: 64M } }')
  )
  expectOk(await cluster.apply(file, ['--yes']))
  await write('saved')
  expectOk(await cluster.run(['backup', 'enable', repository, '--recovery-key-file', '-'], 'a', recoveryKey))
  await until('backups of the volume and the images', async () => (await list('backup', 'list', APP)).length === 2)
  await write('later')
})

t.test('a restore needs a confirmation, replaces the data of a running service, and can be undone', async t => {
  t.match(await cluster.run(['app', 'restore', APP]), { stdout: /volume data: \d+ files/, stderr: /use --yes/ })
  t.match(await restore(), /shop is restored/)
  t.same(await rows(), ['1', 'saved'])
  t.match(await list('vm', 'disks'), [{ name: 'volume.shop_data', why: /a restore has replaced/, expiresAt: null }])
  await restore('--undo')
  t.same(await rows(), ['1', 'saved', 'later'])
})

t.test('backup verify brings up a copy in a sealed network, and leaves nothing behind', async t => {
  const verified = cluster.run(['backup', 'verify', '--app', APP])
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
  await cluster.hivemind('vm', 'export', name, archive)
  await cluster.lose(node)
  await restore()
  t.same(await rows(), ['1', 'saved'])

  await cluster.bringBack(node)
  await until(
    'its two kept volumes',
    async () =>
      (await list('vm', 'disks')).filter(kept => kept['node'] === node && kept['state'] === 'stopped').length === 2
  )
  t.same(cluster.containers(node), [])
  t.same(await until('the balancer that has returned', rows), ['1', 'saved'])
})

t.test('an export goes back into its application with one command', async t => {
  t.match(await cluster.run(['vm', 'import', archive]), { stderr: /add --replace/ })
  await cluster.hivemind('vm', 'import', archive, '--replace')
  t.same(await rows(), ['1', 'saved', 'later'])
})

const type = async (line: string): Promise<string> => await cluster.hivemind(...line.split(' '))

t.test('a volume of no application is restored under its running container', async t => {
  const { image } = (await cluster.status(APP)).services[0] ?? {}
  const command = ['sh', '-c', 'echo start >> /data/starts; echo starts=$(wc -l < /data/starts); sleep 999']
  const starts = async (): Promise<string> => (await type('vm logs box')).match(/starts=\d/g)?.join() ?? ''
  await type('volume define plain --size 16M --backup daily')
  await type(`vm define box --driver container --image ${image} --memory 32M --volume plain:/data --stop-timeout 1s`)
  await cluster.hivemind('vm', 'define', 'box', '--command', JSON.stringify(command))
  await type('vm start box')
  await type('app backup volume/plain')
  await type('vm reboot box')
  t.match(await type('volume restore plain --yes'), /box: running/)
  t.equal(await starts(), 'starts=1,starts=2,starts=2')
})

t.test('a virtual machine runs again on restored disks, and on its old ones', { skip: lacksForGuests() }, async t => {
  await type('image import demo --demo')
  await type('vm define web --image demo --memory 100M --disk 32M --backup daily --stop-timeout 1s')
  await type('vm start web')
  await type('app backup vm/web')
  t.match(await type('vm restore-backup web --yes'), /from the backup of .*web: running/s)
  t.match(await type('vm restore-backup web --undo --yes'), /web: running/)
  t.match(await type('vm disks'), /\nweb .* a restore has replaced them/)
  await type('vm stop web')
})
