/**
 * Goal: `backup enable` before or after `apply` is enough to get every volume back, and whatever a backup leaves out
 * gives exit code 10 and a problem. Method: two real agents, restic with a repository in a folder, and Compose files
 * that say nothing about backups.
 *
 * Roles: backup, deployer, hypervisor.
 */
import { mkdirSync } from 'node:fs'
import t from 'tap'
import { IMAGE, writeImage } from '../../packages/tools/lab/src/demos/shop.ts'
import { enterOwnNetwork, expectOk, unavailable, until } from '../rig/index.ts'
import { appSite, appsUnavailable, loseNode } from '../rig/steps/applications.ts'

const skip = appsUnavailable() || unavailable('restic', 'mkfs.btrfs')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const site = appSite({ t })
const hostPath = site.path('srv')

const service = (zone: string, ...volumes: ReadonlyArray<string | object>) => ({
  image: IMAGE,
  command: ['httpd', '-f'],
  stop_grace_period: '1s',
  storage_opt: { size: '64M' },
  volumes,
  deploy: { placement: { constraints: [`node.labels.${zone} == yes`] } }
})
const SMALL = { 'x-hivemind': { size: '64M' } }

/** The database and a project folder are on b, and the uploads on a. */
const SHOP = {
  services: { db: service('data', 'data:/data', './state:/state'), web: service('front', 'uploads:/data') },
  volumes: { data: SMALL, uploads: SMALL }
}
const PLACES = [
  ['db', '/data'],
  ['db', '/state'],
  ['web', '/data']
] as const

async function apply(app: string, file: object): Promise<void> {
  await site.a.run('apply --yes -f', site.write(`${app}/compose.yaml`, JSON.stringify(file)))
}

async function fill(app: string): Promise<void> {
  await apply(app, SHOP)
  for (const [name, path] of PLACES)
    await site.a.run(`app exec ${app} ${name} -- sh -c`, `echo ${app} ${name} ${path} > ${path}/marker; busybox sync`)
}

let recoveryKey = ''
const enable = async () =>
  await site.a.try('backup enable', site.path('repository'), '--recovery-key-file', '-', { input: recoveryKey })

const gaps = async (): Promise<string[]> =>
  (await site.a.problems('data-not-backed-up')).map(({ object, cause }) => `${object}: ${cause}`)

const startTime = async (app: string) =>
  await site.a.run(`app exec ${app} db -- sh -c`, 'busybox cut -d " " -f 22 /proc/1/stat')

t.before(async () => {
  mkdirSync(site.path('repository'))
  await site.init('a')
  await site.join('b', 'a')
  for (const line of ['role enable hypervisor --set reservedMiB=0', 'node tag b data=yes', 'node tag a front=yes'])
    await site.run(line)
  await site.run('image import', IMAGE, await writeImage(site.directory))
  recoveryKey = (await site.json('secret rotate')).item.recoveryKey
})

t.test('the first backup enable announces the pauses, and backs up an existing application', async t => {
  await fill('early')
  t.match(await enable(), { code: 0, stderr: /^warning: this stops early\/db, early\/web while these volumes are/m })
  const { items } = await site.a.json('backup list early')
  const { parts } = items.find((one: { parts: Array<{ type: string }> }) => one.parts[0]?.type === 'volume')
  t.strictSame(parts.map(({ name }: { name: string }) => name).sort(), [
    'early_data',
    'early_dir.state',
    'early_uploads'
  ])
})

t.test('a later application is backed up without a pause, also by a repeated backup enable', async t => {
  await fill('late')
  const started = await startTime('late')
  t.notMatch(expectOk(await enable()).stderr, 'warning')
  t.match(await site.a.run('app backup late'), /^backed up (late_[\w.]+(, |: )){3}/)
  t.strictSame([await startTime('late'), await gaps()], [started, []])
})

t.test('data without a backup gives exit code 10 and a problem, until the file follows the advice', async t => {
  const bind = { type: 'bind', source: hostPath, target: '/srv' }
  const named = { data: { 'x-hivemind': { size: '64M', backup: 'hourly' } } }
  const { sha256 } = (await site.json('image show', IMAGE)).item
  const mounting = (mount: object) => ({
    db: { ...service('front', 'data:/data', './state:/state', mount), image: `${IMAGE}@sha256:${sha256}` }
  })
  await apply('mixed', { services: mounting(bind), volumes: named })
  const cause = `no backup covers the volume dir.state, the host path ${hostPath}`
  t.match(await site.a.try('app backup mixed'), { code: 10, stdout: 'backed up mixed_data:', stderr: cause })
  t.match(await site.a.try('backup verify --app mixed'), { code: 10, stdout: `is partial: ${cause}` })
  await until('the problem', async () => (await gaps()).join() === `app/mixed: ${cause}`)

  await apply('mixed', {
    services: mounting({ ...bind, 'x-hivemind': { backup: 'none' } }),
    volumes: { ...named, 'dir.state': { 'x-hivemind': { backup: 'daily' } } }
  })
  t.match(await site.a.run('app backup mixed'), /^backed up (mixed_[\w.]+(, |: )){2}/)
  t.match(await site.a.run('backup verify --app mixed'), 'works: a copy has passed its checks')
  await until('the end of the problem', async () => (await gaps()).length === 0)
})

t.test('a dead node does not stop the backup of the other volumes', async t => {
  await loseNode(site, 'b')
  await until('the silence of b', async () => (await site.a.problems()).some(({ object }) => object === 'node/b'))
  t.match(await site.a.try('app backup late'), { code: 10, stderr: /the backup of app\/late lacks late_/ })
  t.match((await site.a.json('backup list late')).items[0].parts, [{ name: 'late_uploads' }])
  await until('the problem', async () => (await site.a.problems('backup-failed'))[0])
})

t.test('after the loss of the node, a restore brings back every volume', async t => {
  await site.a.run('node remove b --force --reason burnt --yes')
  await site.a.run('node tag a data=yes')
  for (const app of ['early', 'late']) {
    await site.a.run(`app restore ${app} --yes`)
    for (const [name, path] of PLACES)
      t.equal(await site.a.run(`app exec ${app} ${name} -- busybox cat ${path}/marker`), `${app} ${name} ${path}\n`)
  }
})
