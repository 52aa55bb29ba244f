/**
 * Goal: one command refreshes a staging copy, and its user needs no `vm` command for what remains. Method: a voter and
 * a second node with networks of their own, and restic with a repository in a folder.
 *
 * Roles: backup, deployer, hypervisor, nginx.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { get } from '../rig/clients/load.ts'
import { Shop } from '../rig/fixtures/shop.ts'
import { enterOwnNetwork, expectOk, runSystem, unavailable, until } from '../rig/index.ts'
import { applyFile, appSite, appStatus, appsUnavailable } from '../rig/steps/applications.ts'

const skip = appsUnavailable() || unavailable('restic', 'mkfs.btrfs')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const site = appSite({ t })
const { network } = site
const { file } = new Shop(site.directory)

const REFRESH = 'app restore blog --as staging --replace --wait 2m'

const composeOf = (app: string, volume: string): string => `services:
  web:
    build: image
    command: ["sh", "/site/serve.sh"]
    storage_opt: { size: 64M }
    volumes: ["./site:/site:ro", "${volume}:/data"]
    healthcheck: { test: "! grep -s ${app}-poison /data/migrations", interval: 1s }
    x-hivemind: { route: ${app}.test, port: 8000 }
volumes:
  ${volume}: { x-hivemind: { backup: daily, size: 64M } }
`

async function apply(app: string, volume = 'data', ...words: readonly string[]): Promise<void> {
  writeFileSync(file, composeOf(app, volume))
  expectOk(await applyFile(site, file, ['-p', app, '--yes', ...words]))
}

const list = async (line: string): Promise<Array<Record<string, string>>> => (await site.json(line)).items

/** @param row - is added first */
const rows = async (app: string, row = ''): Promise<string[]> =>
  (await get(network.ip('a'), `${app}.test`, `/cgi-bin/migrations?${row}`)).body.split('\n').filter(Boolean)

t.before(async () => {
  await site.init('a')
  await site.join('b', 'a')
  const { recoveryKey } = (await site.json('secret rotate')).item
  const repository = site.path('repository')
  mkdirSync(repository)
  await apply('blog')
  await rows('blog', 'first')
  await site.a.run('backup enable', repository, '--recovery-key-file', '-', { input: recoveryKey })
  await site.run('app backup blog')
})

t.test('a copy takes a file with the image of its source', async t => {
  await site.run('app restore blog --as staging --wait 2m')
  await apply('staging')
  t.same(await rows('staging', 'trial'), ['first', 'trial'])
})

t.test('a refresh names routes and egress, asks, changes only the copy, and can be undone', async t => {
  await rows('blog', 'second')
  await site.run('app backup blog')
  await rows('blog', 'third')
  t.match(await site.try(REFRESH), {
    stdout: /open routes: staging.test\/\nwarning: these services have egress.*: web\n/,
    stderr: /replace the data of staging \(volume data\) with that of blog/
  })
  t.same(await rows('staging'), ['first', 'trial'])
  t.match(await site.run(`${REFRESH} --yes`), 'to go back: hivemind app restore staging --undo')
  t.same(
    [await rows('staging'), await rows('blog')],
    [
      ['first', 'second'],
      ['first', 'second', 'third']
    ]
  )
  t.match(await site.run('app backup staging'), 'backed up staging_data')
  await site.run('app restore staging --undo --yes')
  t.same(await rows('staging'), ['first', 'trial'])
})

t.test('commands of volumes list and discard the kept disk, and move the volume', async t => {
  t.same(
    (await list('volume disks')).map(({ name }) => name),
    ['staging_data']
  )
  t.match(await site.run('volume discard staging_data --yes'), 'deleted its disks')
  const nodeOfCopy = async () => (await list('volume list')).find(({ name }) => name === 'staging_data')?.['node']
  const other = (await nodeOfCopy()) === 'a' ? 'b' : 'a'
  await site.run(`volume migrate staging_data --to ${other} --yes`)
  t.equal(await nodeOfCopy(), other)
  t.same(
    (await list('app stats staging')).map(({ node }) => node),
    [other]
  )
  await until('the moved data', async () => (await rows('staging')).join() === 'first,trial')
})

const keptIds = async (): Promise<unknown[]> => (await list('volume disks')).map(({ id }) => id).sort()
const idOfCopy = async () => (await list('volume list')).find(({ name }) => name === 'staging_data')?.['id']

const refresh = async (...words: string[]) => expectOk(await site.try(REFRESH, '--yes', ...words))

/** How many files of volumes the nodes have, and how many loop devices use their files. */
const footprint = (): number[] =>
  [
    runSystem('find', site.directory, '-xdev', '-name', 'volume.ext4'),
    runSystem('losetup', '--noheadings', '-O', 'BACK-FILE')
  ].map(text => text.split('\n').filter(path => path.startsWith(`${site.directory}/`)).length)

t.test('a refresh deletes the disks of earlier refreshes, says so first, and spares that of a restore', async t => {
  const ofRestore = await idOfCopy()
  await site.run('app restore staging --yes --wait 2m')
  const first = await idOfCopy()
  const { stderr } = await refresh()
  t.notMatch(stderr, 'this deletes')
  const second = await idOfCopy()
  const before = footprint()
  const announcement = new RegExp(`this deletes the disks kept by earlier refreshes.*\\(${first}, `)
  const asked = await site.try(REFRESH)
  t.match(asked.stdout + asked.stderr, announcement)
  t.strictSame(await keptIds(), [ofRestore, first].sort())
  t.match((await refresh()).stderr, announcement)
  t.strictSame(await keptIds(), [ofRestore, second].sort())
  t.strictSame(footprint(), before)
  t.match(await site.run('volume disks'), /^staging_data +. +stopped +[\d.]+ MiB +\d+ min ago /m)
})

t.test('a refresh whose service fails deletes nothing, even when that service is stopped', async t => {
  const before = await keptIds()
  const present = await idOfCopy()
  await rows('blog', 'staging-poison')
  await site.run('app backup blog')
  await site.a.run('app exec blog web -- busybox sed -i /poison/d /data/migrations')
  await refresh('--detach')
  await until('its failing check', async () => (await site.run('app logs staging --health')).includes('poison'))
  await site.run('app stop staging --yes --wait 2m')
  t.strictSame(await keptIds(), [...before, present].sort())
  t.equal((await appStatus(site, 'staging')).restore?.discarding?.length, 1)
  await site.run('app restore staging --undo --yes --wait 2m')
  await site.run('app start staging --wait 2m')
  t.strictSame([await idOfCopy(), await rows('staging')], [present, ['first', 'second']])
  t.strictSame(
    (await keptIds()).filter(id => before.includes(id)),
    before
  )
})

t.test('the advice leads back to the data after apply --empty and volume remove', async t => {
  const follow = async (text: string): Promise<string> => await site.run(/: hivemind (.+)/.exec(text)?.[1] ?? text)
  await apply('blog', 'fresh', '--empty', 'fresh')
  const removed = await site.run('volume remove blog_data --yes')
  await until('the kept disk', async () => (await site.run('volume disks')).includes('blog_data'), 30_000)
  t.match(await follow(removed), /^blog_data /m)
  await follow((await site.try('app restore blog --before-release 2 --yes')).stderr)
  t.same(await rows('blog'), ['first', 'second', 'third'])
})

t.test('app logs shows what a failing health check has printed', async t => {
  t.equal(await site.run('app logs staging --health'), '')
  await rows('staging', 'staging-poison')
  const printed = await until('a failure', async () => (await site.run('app logs staging --health')) || undefined)
  t.match(printed, /\| staging-poison$/m)
})

t.test('what a service got ahead of the first rollout is in the snapshot before that release', async t => {
  const service = 'build: image, storage_opt: { size: 64M }, stop_signal: SIGKILL, volumes: ["data:/data"]'
  writeFileSync(
    file,
    `services:
  db: { ${service}, command: [busybox, sleep, "3600"] }
  migrate: { ${service}, command: [sh, -c, "echo migrated > /data/rows"], depends_on: [db] }
  worker: { ${service}, command: [busybox, sleep, "3600"],
    depends_on: { migrate: { condition: service_completed_successfully } } }
volumes:
  data: { x-hivemind: { backup: daily, size: 64M } }
`
  )
  const read = async (): Promise<string> => await site.a.run('app exec moved db -- busybox cat /data/rows')
  const dump = site.path('rows')
  writeFileSync(dump, 'dump\n')
  expectOk(await applyFile(site, file, ['-p', 'moved', '--yes', '--no-start']))
  await site.run(`app cp moved ${dump} db:/data/copied`)
  await t.rejects(site.run('app start moved db'), /moved_data before the snapshot of release 1/)
  await site.run('app start moved db --force --wait 2m')
  await site.run(`app cp moved ${dump} db:/data/rows`)
  await site.run('app start moved --wait 2m')
  t.equal(await read(), 'migrated\n')
  await site.run('app restore moved --before-release 1 --yes --wait 2m')
  t.equal(await read(), 'dump\n')
})
