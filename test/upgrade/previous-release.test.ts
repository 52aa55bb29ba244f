/**
 * Goal: a cluster of release 0.1.1 is upgraded node by node; its clients notice nothing, and all its data stays.
 * Method: real agents of that release run the shipped roles and one of a team. On each node in turn the installed files
 * are replaced and the agent restarts, while web clients, ssh sessions and clients of a guest go on.
 */
import { Resolver } from 'node:dns/promises'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { ROOT } from '../../packaging/assemble.ts'
import { readManifest } from '../../packaging/dependencies.ts'
import { Cleanup, unavailable } from '../support/cleanup.ts'
import { enterOwnNetwork } from '../support/host-network.ts'
import { guestsUnavailable, HOSTS } from '../support/vm-hosts.ts'
import { expectOk, run, until } from '../support/fleet.ts'
import { oldRelease, PREVIOUS_RELEASE } from '../support/old-release.ts'
import { APP_TOKEN, BusyCluster, POOL } from './busy-cluster.ts'
import { get, SteadyClient, Tunnel } from '../support/clients.ts'
import type { Release } from './installations.ts'
import { KINDS, LISTS } from './stored-data.ts'

const missing = guestsUnavailable() || unavailable('nginx', 'sshd', 'ssh', 'openssl', 'unshare')
const old = missing === false ? oldRelease(PREVIOUS_RELEASE) : null
if (old === null) {
  t.pass('', { skip: missing || 'the history does not contain the commit' })
  process.exit()
}
enterOwnNetwork()

type Row = Readonly<Record<string, unknown>>
const { version: VERSION } = readManifest(ROOT)
/** What a starting role or a pool may take on a busy machine. */
const READY_MS = 300_000

const cleanup = new Cleanup()
const cluster = new BusyCluster(cleanup)
const { fleet, hosts, programs } = cluster
const clients: SteadyClient[] = []
const tunnels: Tunnel[] = []
/** What release 0.1.1 has shown of its data. */
let stored: Row | null = null

t.teardown(async () => {
  for (const client of clients) client.stop()
  for (const tunnel of tunnels) tunnel.close()
  await cluster.stop()
  cleanup.run()
})

/** Run a command with the program of a release, whichever the agent of the node has. */
async function hivemind (release: Release, node: string, words: readonly string[], env = {}): Promise<string> {
  const where = ['--data-dir', fleet.agent(node).dataDir, '--timeout', '60s']
  return expectOk(await run([...words, ...where], programs.hivemind(release), { env })).stdout
}

const json = async <Item = Row>(
  release: Release, node: string, line: string
): Promise<{ readonly item: Item, readonly items?: readonly Row[] }> =>
  JSON.parse(await hivemind(release, node, [...line.split(' '), '-o', 'json']))

/** What a program shows of the stored data. Lists of roles are in `item`, as scripts for 0.1.1 expect. */
async function shownBy (release: Release, node: string): Promise<Row> {
  const shown: Record<string, unknown> = {}
  for (const [line, fields] of Object.entries(LISTS)) {
    const { item, items } = await json<readonly Row[] | undefined>(release, node, line)
    const rows = /^(secret|person) /.test(line) ? items : item
    shown[line] = rows?.map(row => fields.map(field => field in row ? row[field] : `no field ${field}`))
  }
  const { items = [] } = await json(release, node, 'resource list')
  shown['resources'] = items.filter(({ kind }) => KINDS.includes(String(kind)))
    .map(({ id, kind, name, definition, tags }) => ({ id, kind, name, definition, tags }))
  return shown
}

/** Wait until every role is ready wherever it should run. */
async function rolesReady (): Promise<void> {
  for (const { name, client } of fleet.agents.values()) {
    await until(`the roles of ${name}`, async () => {
      const { items } = await client.call('role-list')
      const waiting = items.filter(({ here }) => here !== null && !['ready', 'waiting'].includes(here.state))
      if (waiting.length > 0) throw new Error(JSON.stringify(waiting.map(({ name, here }) => ({ name, here }))))
      return true
    }, READY_MS)
  }
}

function openTunnel (user: string, node: string): Tunnel {
  const tunnel = new Tunnel(cluster.path(user), `${cluster.ip(node)}:2222`, cluster.echoTarget)
  tunnels.push(tunnel)
  return tunnel
}

async function startClients (): Promise<void> {
  const ca = readFileSync(cluster.path('shop.crt'))
  const add = async (name: string, request: () => Promise<string>, expected: RegExp): Promise<void> => {
    await until(`the first answer to ${name}`, async () => expected.test(await request()), READY_MS)
    clients.push(new SteadyClient(name, request, expected))
  }
  for (const node of ['a', 'b']) {
    const host = cluster.ip(node)
    const plain = { host, port: 8080, path: '/api/x', headers: { host: 'plain.test' } }
    const secure = { host, port: 8443, ca, servername: 'shop.test', headers: { host: 'shop.test' } }
    await add(`HTTP through ${node}`, async () => await get(plain), /^200 shop$/)
    await add(`HTTPS through ${node}`, async () => await get(secure), /^200 shop$/)
  }
  for (const node of ['b', 'c']) {
    const tunnel = await until(`a session through ${node}`, async () => {
      const tried = openTunnel('ada', node)
      return await tried.echo() === 'echoed' && tried
    }, READY_MS)
    await add(`ssh through ${node}`, async () => await tunnel.echo(), /^echoed$/)
  }
  const { address: guestAddress } = await hosts.guest('web')
  await hosts.answer('a', guestAddress, /"boots":1/)
  await hosts.ask('a', guestAddress, 'one write')
  await add('the guest', async () => await get({ host: guestAddress }), /"boots":1,"writes":1/)
}

/** Replace the files, and restart the agent, as the Debian package does. */
async function upgrade (t: Test, node: string): Promise<void> {
  programs.install(node, 'new')
  expectOk(await fleet.run(node, ['agent', 'stop']))
  expectOk(await fleet.run(node, ['agent', 'start'], { prefix: fleet.agent(node).prefix }))
  fleet.started(node)
  await clientsGoOn(t, `the upgrade of ${node}`)
}

async function clientsGoOn (t: Test, during: string): Promise<void> {
  await rolesReady()
  for (const client of clients) {
    await client.served()
    t.same(client.failures.splice(0), [], `${client.name} goes on during ${during}`)
  }
}

/** Upgrade the node that `upgrade status` names. @returns its name */
async function upgradeNext (t: Test): Promise<string> {
  const { name } = await until('the next node', async () =>
    (await json<{ next: { name: string } | null }>('new', 'a', `upgrade status --to ${VERSION}`)).item.next)
  await upgrade(t, name)
  return name
}

/** Roles report what they observe a moment after they are ready. */
async function showsAll (t: Test, release: Release, node: string, what: string): Promise<void> {
  let shown: unknown
  await until('all data', async () => {
    shown = await shownBy(release, node).catch(String)
    return JSON.stringify(shown) === JSON.stringify(stored)
  }).catch(() => {})
  t.strictSame(shown, stored, what)
}

t.test('a cluster of 0.1.1 serves its clients', async t => {
  await programs.assemble('old', old.root)
  await programs.assemble('new', ROOT)
  await cluster.start()
  await cluster.machinesReady(1)
  await rolesReady()
  await startClients()
  await until('both guests', async () => (await hosts.guest('box')).state === 'running', READY_MS)
  stored = await shownBy('old', 'a')
  t.notMatch(JSON.stringify(stored), /no field/)
  for (const line of Object.keys(LISTS)) t.ok((stored[line] as readonly unknown[]).length > 0, line)
  await showsAll(t, 'new', 'b', 'the new program shows the data of old agents')
})

/** A test that continues where the one before it ended. */
const step = (title: string, test: (t: Test) => Promise<void>): void => void t.test(title, async inner => {
  if (stored === null) inner.fail('the cluster did not start')
  else await test(inner)
})

step('nodes of both releases work together', async t => {
  t.match(await upgradeNext(t), /^px-/, 'the machine that does not vote is the first')
  const upgraded = await upgradeNext(t)
  const waiting = HOSTS.find(node => node !== upgraded) ?? ''
  await showsAll(t, 'old', upgraded, 'the old program shows the data of a new agent')
  await showsAll(t, 'new', waiting, 'the new program shows the data of an old agent')
  for (const node of [upgraded, waiting]) {
    // A holder of 0.1.1 knows no dry run: it must be refused then, and never carried out.
    await hivemind('new', node, ['vm', 'define', 'tried', '--dry-run']).catch(() => {})
    await t.rejects(hosts.guest('tried'), /is not listed/, `a dry run through ${node} changes nothing`)
  }
  await t.rejects(hivemind('new', upgraded, ['upgrade', 'finish']), /release 0\.1\.1 still runs on /)
  const { address, node } = await hosts.guest('box')
  for (const to of node === upgraded ? [waiting, upgraded] : [upgraded, waiting]) {
    await hivemind(to === upgraded ? 'old' : 'new', to, ['vm', 'migrate', 'box', '--to', to])
    t.equal((await hosts.guest('box')).node, to, 'a container moves between the releases')
    await hosts.answer('a', address, /hello from a container/)
  }
})

step('the other nodes are upgraded, and all data is complete', async t => {
  await upgradeNext(t)
  await upgradeNext(t)
  const { items = [] } = await json('new', 'a', 'member list')
  t.same(items.map(({ version }) => version), Array.from(fleet.agents, () => VERSION))
  for (const release of ['old', 'new'] as const) await showsAll(t, release, 'c', `the ${release} program shows it`)
  t.equal(cluster.provider.machines.size, 1, 'the pool has kept its machine')
})

step('secrets, people, names and users still work', async t => {
  t.equal((await json('new', 'b', 'app token')).item, APP_TOKEN)
  const [, , , machine = ''] = fleet.agents.keys() // On a voter, root needs no token.
  await hivemind('new', machine, ['node', 'tag', 'a', 'zone=ams'], { HIVEMIND_TOKEN: cluster.accessToken })
  await until('the change of ann', async () =>
    /member-tagged/.test(await hivemind('new', 'a', ['log', 'search', '--actor', 'person:ann', '-o', 'json'])))
  for (const node of ['a', 'b']) {
    const resolver = new Resolver({ timeout: 5_000 })
    resolver.setServers([`${cluster.ip(node)}:7453`])
    t.same(await resolver.resolve4('www.hive.test'), ['192.0.2.7'])
    await until('both instances', async () => (await resolver.resolveSrv('shop.service.hive.test')).length === 2)
  }
  t.equal(await openTunnel('ada', 'b').echo(), 'echoed')
  t.equal(await openTunnel('bob', 'b').echo(), 'ended', 'a disabled user stays out')
})

step('roles that release 0.1.1 has enabled report their problems and metrics', async t => {
  await hivemind('new', 'a', ['route', 'add', 'empty.test', '--to', 'service:nothing'])
  await until('the problem', async () =>
    /route\/empty.test.*no-instance/.test(await hivemind('new', 'c', ['problems']))
  )
  t.match(await fleet.agent('a').client.call('metrics'), /^hivemind_nginx_requests_total\{route="shop.test"\} [1-9]/m)
  await hivemind('new', 'a', ['route', 'remove', 'empty.test'])
})

const GUARDED = ['route', 'add', 'guarded.test', '--to', 'service:shop', '--allow', '192.0.2.0/24']

step('a new field of a route waits until the upgrade is finished', async t => {
  const definition = JSON.stringify({ host: 'guarded.test', to: ['service:shop'], allow: ['192.0.2.0/24'] })
  for (const words of [
    GUARDED,
    [...GUARDED, '--dry-run'],
    ['resource', 'create', 'route', 'guarded', '-d', definition]
  ])
    await t.rejects(hivemind('new', 'a', words), /"allow" of route.* is new in this release.*hivemind upgrade finish/s)
  await showsAll(t, 'new', 'a', 'nothing has changed')
  await until('the problem', async () => {
    const { items = [] } = await json('new', 'c', 'problems')
    return items.some(({ type, object }) => type === 'upgrade-unfinished' && object === 'role/nginx')
  })
})

step('upgrade finish gives the shipped roles their manifests, and clients notice nothing', async t => {
  const { client } = fleet.agent('a')
  const roles = async () => (await client.call('role-list')).items
  const nginxPids = (): readonly string[] =>
    ['a', 'b'].map(node => readFileSync(join(fleet.agent(node).dataDir, 'roles/nginx/nginx.pid'), 'utf8'))
  const [before, pids] = [await roles(), nginxPids()]
  await clientsGoOn(t, 'the steps before')
  const { item } = await json<{ roles: string[] }>('new', 'b', 'upgrade finish')
  t.comment(`updated ${item.roles.join(', ')}`)
  t.ok(item.roles.includes('nginx'))
  await clientsGoOn(t, 'upgrade finish')
  t.same(nginxPids(), pids)
  await showsAll(t, 'new', 'a', 'all data stays')
  const after = await roles()
  for (const { name, members, selector, config, revision } of before) {
    const updates = item.roles.includes(name) ? 1 : 0
    t.hasStrict(after.find(one => one.name === name), { members, selector, config, revision: revision + updates }, name)
  }
  t.notOk(item.roles.includes('app'), 'the role of the team is not touched')
  t.same((await json('new', 'c', 'upgrade finish')).item['roles'], [], 'it can be repeated')
  await until(
    'the end of the problem',
    async () => !/upgrade-unfinished/.test(await hivemind('new', 'c', ['problems']))
  )
  await hivemind('new', 'a', GUARDED)
  await until('the guarded route', async () =>
    /^403 /.test(await get({ host: cluster.ip('b'), port: 8080, headers: { host: 'guarded.test' } })))
})

step('the role of the team keeps its name, its kind and its commands', async t => {
  await hivemind('new', 'a', ['resource', 'create', 'app', 'blog', '-d', '{"replicas":5}'])
  await t.rejects(hivemind('new', 'a', ['resource', 'create', 'app', 'bad', '-d', '{}']), /replicas/)
  await until('the new app', async () => /blog/.test(await hivemind('new', 'b', ['app', 'list'])))
  t.same((await json('new', 'b', 'app list --minReplicas 4')).item, [{ name: 'blog', replicas: 5 }])
  t.match(await hivemind('new', 'b', ['pool', 'list']), /pool-of-the-team/)
  t.match((await json('new', 'b', 'hive:pool list')).items, [{ name: 'px' }], 'ours has a second spelling')
})

step('the old program changes the upgraded cluster', async t => {
  await hivemind('old', 'a', ['route', 'add', 'late.test', '--to', 'service:shop', '--timeoutSeconds', '90'])
  await until('the route', async () =>
    await get({ host: cluster.ip('b'), port: 8080, headers: { host: 'late.test' } }) === '200 shop')
  await hivemind('old', 'a', ['user', 'enable', 'bob'])
  await until('the user', async () => await openTunnel('bob', 'c').echo() === 'echoed')
  cluster.machineRelease = 'new'
  const larger = JSON.stringify({ ...POOL, minimum: 2, maximum: 2 })
  await hivemind('old', 'a', ['resource', 'change', 'pool/px', '-d', larger])
  await cluster.machinesReady(2)
  await hivemind('old', 'a', ['vm', 'stop', 'box'])
  t.equal((await hosts.guest('box')).state, 'stopped')
})
