/**
 * Goal: each loss that needs a backup is refused in a script and through the API, changes nothing, and goes through
 * with the printed option. Method: a table of losses, on two real agents with restic and an S3 server.
 *
 * Roles: backup, deployer, hypervisor, nginx.
 */
import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import t from 'tap'
import { IMAGE, writeImage } from '../../packages/tools/lab/src/demos/shop.ts'
import { button, menu, photograph, show, Visitor } from '../rig/clients/visitor.ts'
import { Backups } from '../rig/fixtures/database/backups.ts'
import { enterOwnNetwork, freePort, runSystem, unavailable, until } from '../rig/index.ts'
import { NO_BROWSER, openBrowser } from '../rig/programs/browser.ts'
import { s3Unavailable } from '../rig/programs/s3.ts'
import { appSite, appsUnavailable } from '../rig/steps/applications.ts'
import { ask, casesOn } from './cases.ts'
import { checkEveryWay, type LossCase } from './ways.ts'

const skip = appsUnavailable() || unavailable('restic', 'mkfs.btrfs') || s3Unavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()
runSystem('ip', 'link', 'set', 'lo', 'up')

const site = appSite({ t })
const { deployerAsk, setting } = casesOn(site)

const ALLOW = ['192.0.2.0/24']

type Named = { readonly name: string }

interface Access {
  readonly route?: string
  readonly port?: number
  readonly allow?: readonly string[]
}

/** @param migration - differs for each release that gets a snapshot */
function composeFile(name: string, access: Access, migration?: number): string {
  const base = { image: IMAGE, storage_opt: { size: '64M' }, volumes: ['data:/data'], stop_grace_period: '1s' }
  const { port = 8000 } = access
  const web = {
    ...base,
    command: ['httpd', '-f', '-p', String(port)],
    'x-hivemind': access.route && { ...access, port }
  }
  const migrate = { ...base, command: ['sh', '-c', `echo ${migration} > /data/v`], deploy: { mode: 'replicated-job' } }
  const file = {
    name,
    services: { web, ...(migration && { migrate }) },
    volumes: { data: { 'x-hivemind': { size: '64M', backup: 'daily' } } }
  }
  return site.write(`${name}/${access.route ?? 'no-route'}.yaml`, JSON.stringify(file))
}

const releaseBlog = async (migration?: number): Promise<unknown> =>
  await site.a.run('apply --yes -f', composeFile('blog', { route: 'blog.test', allow: ALLOW }, migration))

await site.init('a')
await site.join('b', 'a')
await site.a.run('role enable hypervisor --set reservedMiB=0')
await site.a.run('image import', IMAGE, await writeImage(site.directory))
const backups = await Backups.enable(site.cleanup, site)
await releaseBlog()

/** The source has no route to this port, whose rules the copy could get. */
const openStaging = composeFile('staging', { route: 'staging.test', port: 8001 })
let releases = 0

const CASES: readonly LossCase[] = [
  {
    title: 'a shorter retention',
    ...setting('hivemind-backup', 'keepLast=10', { keepLast: 1 }),
    async setUp() {
      await site.a.run('role update hivemind-backup --set keepLast=10')
      // The last backup of each hour stays, and at least two of three are from the same hour.
      for (const _ of [1, 2, 3]) {
        await site.a.run('app backup blog')
        await site.a.run('backup enable', ...backups.place)
      }
    },
    losses: ['deletes:backups/app/blog', 'deletes:backups/cluster', 'unprotects:backups']
  },
  {
    title: 'a copy that more deployers can read than its source',
    async setUp() {
      await site.a.try('access-token create ci --permission deployer --apps pr-* --accept unprotects:nodes')
      await site.a.try('app remove pr-1 --yes')
      await site.a.try('volume remove pr-1_data --yes')
    },
    command: 'app restore blog --as pr-1',
    api: deployerAsk('app-restore', 'app restore blog --as pr-1 --dry-run', ['reveals:pr-1']),
    losses: ['reveals:pr-1'],
    state: async () => (await site.a.json('app list')).items.length
  },
  {
    title: 'an open route to the copy of protected data',
    async setUp() {
      await site.a.try('app restore blog --as staging')
      await site.a.run('apply --yes -f', composeFile('staging', {}))
    },
    command: `apply -f ${openStaging}`,
    dryRun: `plan -f ${openStaging}`,
    api: deployerAsk('app-apply', `plan -f ${openStaging}`, ['opens:staging.test']),
    losses: ['opens:staging.test'],
    state: async () => (await site.a.json('app history staging')).items.length
  },
  {
    title: 'the move of a volume whose snapshot is not uploaded',
    async setUp() {
      await backups.s3.kill()
      await releaseBlog(++releases)
    },
    command: 'volume migrate blog_data',
    api: ask('placement', 'volume-migrate', { name: 'blog_data' }),
    losses: ['deletes:snapshots/blog'],
    async state() {
      const { items } = await site.a.client.call('resource-list', { query: { kind: 'vm' } })
      const replicas = items.filter(({ name }) => /blog.web/.test(name))
      return replicas.map(({ definition }) => definition['move'])
    }
  }
]

for (const loss of CASES)
  await t.test(`${loss.title} is refused until it is accepted`, async t => await checkEveryWay(t, site.a, loss))

await t.test('the console shows a loss in its question, and accepts it', { skip: NO_BROWSER }, async t => {
  await until('the end of the last move', async () => !(await site.a.run('vm list')).includes('migrating'))
  await releaseBlog(++releases)
  const host = site.network.ip('a')
  await site.a.run(`agent https on --listen ${host}:7443`)
  // The browser reaches only the loopback address.
  const relay = createServer(socket => pipeline(socket, connect(7443, host), socket, () => {})).unref()
  await once(relay.listen(7443, '127.0.0.1'), 'listening')
  const { link } = (await site.a.json('person add olga --permission operator')).item
  const browser = await openBrowser()
  t.teardown(() => browser.close())
  const page = await (await Visitor.of(browser)).open(link.replace(host, '127.0.0.1'))
  const volume = async () => (await site.a.json('volume list')).items.find(({ name }: Named) => name === 'blog_data')
  const { node } = await volume()
  const replica = (await site.a.json('vm list')).items.find(({ name }: Named) => /blog.web/.test(name))
  await menu(page).waitFor()
  await show(page, `guests/${replica.name}`)
  await button(page, 'Move').click()
  const dialog = page.getByRole('dialog')
  await dialog.getByText(/^This drops the snapshot of blog .* Wait until the snapshot is uploaded/).waitFor()
  t.match(await dialog.innerText(), '--accept deletes:snapshots/blog')
  await photograph(page, 'loss-question')
  await button(dialog, 'Move').click()
  await until('the move', async () => (await volume()).node !== node)
})

await t.test('a restore with the key from before a rotation is refused until it is accepted', async t => {
  await backups.s3.start()
  const [repository, , keysFile, , keyFile = ''] = backups.place
  const oldKey = site.write('old.key', readFileSync(keyFile, 'utf8'))
  await backups.rotateKey()
  await site.a.run('backup enable', ...backups.place)
  const spare = await site.add('spare')
  const place = `${repository} --keys-file ${keysFile} --recovery-key-file ${oldKey}`
  await checkEveryWay(t, spare, {
    title: '',
    hasYes: false,
    setUp: async () => {},
    command: `backup restore ${place} --name spare --listen 127.0.0.1:${await freePort()} --paused`,
    losses: ['skips:newer-backups'],
    state: async () => existsSync(join(spare.dataDir, 'agent.pid'))
  })
  spare.adoptAgent()
})
