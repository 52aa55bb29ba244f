/**
 * Goal: a cluster of release 0.1.2 (data format 3) is upgraded node by node; its clients notice nothing, and all its
 * data stays. Method: real agents of that release run the shipped roles, one of a team, and an application with a
 * volume. Web clients, ssh sessions and clients of a guest and of the application go on during the upgrade.
 *
 * Roles: all.
 */
import { mkdirSync, statSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { commandLineOf, processIds } from '@hivemind/system'
import t from 'tap'
import { get } from '../rig/clients/steady-clients.ts'
import { run, until } from '../rig/index.ts'
import type { Release } from '../rig/installations.ts'
import { type Guest, HOSTS } from '../rig/steps/guests.ts'
import { requireRelease } from './cluster/require-release.ts'

const old = requireRelease('0.1.2')
const upgrade = await import('./cluster/upgrade-steps.ts')
const { site, hivemind, json, step } = upgrade
const FILE = site.path('notes/compose.yaml')

/** Each start of the service adds a line to a file in its volume, which it serves. Release 0.1.2 ignores `ulimits`. */
const composeOf = (version: string, volume: string): string => `name: notes
services:
  web:
    image: box
    command: [/bin/busybox, sh, -c, "echo start ${version} | tee -a /data/index.html; exec /bin/busybox httpd -f -h /data"]
    mem_limit: 32M
    ulimits: { nofile: 777 }
    stop_signal: SIGKILL
    storage_opt: { size: 64M }
    volumes: ["data:/data"]
    x-hivemind: { route: notes.test, port: 80 }
volumes: { data: ${volume} }
`

const PROTECTED = '{ x-hivemind: { backup: daily } }'

async function apply(release: Release, version: string, volume = '{}'): Promise<unknown> {
  writeFileSync(FILE, composeOf(version, volume))
  return (await json(release, 'a', `apply -f ${FILE} --yes --wait 5m`)).item
}

const notes = async (): Promise<string> =>
  await get({ host: site.network.ip('b'), port: 8080, headers: { host: 'notes.test' } })

const logs = async (release: Release, ...words: readonly string[]): Promise<string> =>
  await hivemind(release, 'a', ['hive:app', 'logs', 'notes', ...words])

const listed = async (line: string): Promise<readonly Guest[]> => (await json<readonly Guest[]>('new', 'a', line)).item
const nodeOfVolume = async (): Promise<string> => (await listed('volume list'))[0]?.node ?? ''

/** `node drain` would report that `fleet` and `certificates` have no other node. */
async function setDraining(name: string, draining: boolean): Promise<void> {
  await site.a.client.call('member-drain', { params: { name }, body: { draining } })
}

/** Drain the nodes of one release, that of the volume last, so that it can only go to the other release. */
async function drain(nodes: readonly string[]): Promise<void> {
  const from = await nodeOfVolume()
  for (const node of [...nodes.filter(one => one !== from), from]) await setDraining(node, true)
  await until('all guests on the other nodes', async () => {
    const left = (await listed('vm list')).filter(({ node, state }) => nodes.includes(node) || state !== 'running')
    if (left.length > 0) throw new Error(JSON.stringify(left))
    return !nodes.includes(await nodeOfVolume())
  })
  for (const node of nodes) await setDraining(node, false)
}

/** The service has started on three nodes in turn. */
const MOVED = `200 ${'start one\n'.repeat(3)}`
let lastNode = ''

t.test('a cluster of 0.1.2 serves its clients', async t => {
  await upgrade.startCluster(old)
  mkdirSync(site.path('notes'))
  t.match(await apply('old', 'one'), { outcome: 'serving', release: 1 })
  await upgrade.addClient('the application', notes, /^200 start one\n$/)
  await upgrade.startClients()
  await upgrade.recordData(t, { 'hive:app list': ['app', 'serving'], 'volume list': ['name', 'containers'] })
})

step('nodes of both releases work together', async t => await upgrade.upgradeTwoNodes(t, '0.1.2'))

step('a node with a volume is drained from the old release to the new one, and the other way', async t => {
  const { items = [] } = await json('new', 'a', 'member list')
  const old = HOSTS.filter(node => items.some(({ name, version }) => name === node && version === '0.1.2'))
  const releases: Array<readonly string[]> = [old, HOSTS.filter(node => !old.includes(node))]
  upgrade.removeClient('the application') // A replica with a volume stops while it moves.
  for (const nodes of releases[0]?.includes(await nodeOfVolume()) ? releases : releases.reverse()) await drain(nodes)
  t.equal(await until('its answer', async () => /^200 .*/s.exec(await notes())?.[0]), MOVED)
  await upgrade.addClient('the application', notes, new RegExp(`^${MOVED}$`))
  await upgrade.clientsGoOn(t, 'the drains')
  t.match(await apply('new', 'one'), { changed: false }, 'the new command applies a file to the mixed cluster')
  await t.rejects(apply('new', 'one', PROTECTED), /upgrade finish/, 'a node of 0.1.2 could not mount btrfs')
  t.match(await logs('new', '--since', '1d'), /start one/, 'the new command reads logs in the mixed cluster')
  lastNode = await nodeOfVolume()
})

step('the other nodes are upgraded, and all data is complete', upgrade.upgradeOtherNodes)
step('secrets, people, names and users still work', upgrade.useSecretsAndUsers)
step('roles that release 0.1.2 has enabled report their problems and metrics', upgrade.raiseProblem)

step('the upgrade shows the cluster to no further accounts', async t => {
  t.match(await hivemind('new', 'a', ['config', 'get', 'lite.access']), /lite\.access +owner/)
})

const networkOf = (pid: number): number | undefined => statSync(`/proc/${pid}/ns/net`, { throwIfNoEntry: false })?.ino

/** The workers of nginx on `a`, where this process runs, that are not shutting down. */
const acceptingWorkers = (): readonly number[] =>
  processIds().filter(
    pid => commandLineOf(pid).join(' ').trim() === 'nginx: worker process' && networkOf(pid) === networkOf(process.pid)
  )

step('the upgrade is finished, and clients notice nothing', async t => {
  // With the manifest of 0.1.2, a route does not say that an admin has written it.
  const local = createServer((_, answer) => answer.end('local')).listen(9_000, '127.0.0.1')
  t.teardown(() => local.close().closeAllConnections())
  const earlier = acceptingWorkers()
  t.not(earlier.length, 0)
  await hivemind('old', 'a', ['route', 'add', 'local.test', '--to', 'http://127.0.0.1:9000', '--https', 'off'])
  // For a moment after a reload, workers that do not know the route accept connections beside the new ones.
  await until('the end of the reload', async () => !acceptingWorkers().some(pid => earlier.includes(pid)))
  const request = { host: site.network.ip('a'), port: 8080, headers: { host: 'local.test' } }
  await upgrade.addClient('a route to loopback', async () => await get(request), /^200 local$/)
  await hivemind('new', 'b', ['upgrade', 'finish'])
  await until('the report of the route', async () =>
    /no admin has confirmed.*inheritedTargets/s.test(
      await hivemind('new', 'a', ['route', 'show', 'local.test', '-o', 'json'])
    )
  )
  await upgrade.clientsGoOn(t, 'upgrade finish')
  upgrade.removeClient('a route to loopback')
  await hivemind('new', 'a', ['route', 'remove', 'local.test'])
  const file = `${t.testdir()}/local.yaml`
  writeFileSync(file, 'hivemind: 1\nroutes:\n  applied.test: { to: ["http://127.0.0.1:9000"], https: "off" }\n')
  await hivemind('old', 'a', ['apply', '--yes', '-f', file])
  await until(
    'the route that the old apply has written',
    async () => (await get({ ...request, headers: { host: 'applied.test' } })) === '200 local'
  )
  await hivemind('new', 'a', ['route', 'remove', 'applied.test'])
  await upgrade.showsAll(t, 'new', 'a', 'all data stays')
  t.equal(await nodeOfVolume(), lastNode)
})

step('the unchanged file of the application changes nothing', async t => {
  t.match(await apply('new', 'one'), { changed: false, outcome: 'serving', release: 1 })
  await upgrade.clientsGoOn(t, 'apply')
  upgrade.stopClients()
})

step('the next release of the application finds the data in its volume', async t => {
  t.match(await apply('new', 'two'), { outcome: 'serving', release: 2 })
  t.equal(await until('its answer', async () => /^200 .*two.*/s.exec(await notes())?.[0]), `${MOVED}start two\n`)
  t.match(await logs('new', '--release', '1'), /start one/, 'the log outlives a replica that 0.1.2 has made')
  t.match(await logs('old'), /start two/, 'the old command reads the logs of new nodes')
  const exec = ['hive:app', 'exec', 'notes', 'web', '--data-dir', site.a.dataDir]
  const limits = await run([...exec, '--', '/bin/busybox', 'cat', '/proc/1/limits'])
  t.match(limits, { stdout: /open files +777 / }, 'it runs as under Docker')
})

step('the volume of 0.1.2 is converted for backups, with its data', async t => {
  t.match(await apply('new', 'three', PROTECTED), { outcome: 'serving', release: 3 })
  const exec = ['hive:app', 'exec', 'notes', 'web', '--data-dir', site.a.dataDir]
  await until('btrfs', async () =>
    (await run([...exec, '--', '/bin/busybox', 'cat', '/proc/mounts'])).stdout.includes('/data btrfs')
  )
  t.match(await until('its answer', async () => /^200 .*three.*/s.exec(await notes())?.[0]), `${MOVED}start two\n`)
})

step('the role of the team keeps its name, its kind and its commands', upgrade.useRoleOfTeam)
step('the old program changes the upgraded cluster', upgrade.changeWithOldProgram)

step('the application is removed, and its volume stays', async t => {
  await hivemind('new', 'a', ['hive:app', 'remove', 'notes', '--yes'])
  await until('the end of its replica', async () => !/notes\.web/.test(await hivemind('new', 'a', ['vm', 'list'])))
  t.match(await hivemind('new', 'a', ['volume', 'list']), /notes_data/)
})
