/**
 * The steps that the upgrade from each release takes, on the one cluster of a test file. On each node in turn the
 * installed files are replaced and the agent restarts.
 *
 * Load it only after `requireRelease`: it creates the network of the cluster.
 */
import { Resolver } from 'node:dns/promises'
import { readFileSync } from 'node:fs'
import t, { type Test } from 'tap'
import { ROOT } from '../../../packaging/assemble.ts'
import { readManifest } from '../../../packaging/dependencies.ts'
import { get, SteadyClient, Tunnel } from '../../rig/clients/steady-clients.ts'
import { expectOk, run, until } from '../../rig/index.ts'
import type { Release } from '../../rig/installations.ts'
import type { OldRelease, Version } from '../../rig/old-release.ts'
import { askGuest, awaitAnswer, guestOf, HOSTS } from '../../rig/steps/guests.ts'
import { APP_TOKEN, busySite, machinesReady, POOL, startBusySite } from './busy-site.ts'
import { ADDED_SECRETS, KINDS, LISTS, type Lists } from './stored-data.ts'

type Row = Readonly<Record<string, unknown>>
const { version: VERSION } = readManifest(ROOT)
/** What a starting role or a pool may take on a busy machine. */
const READY_MS = 300_000

const busy = busySite(t)
export const { site, programs } = busy
let echoTarget = ''
let accessToken = ''
const clients: SteadyClient[] = []
const tunnels: Tunnel[] = []
/** What the old release has shown of its data. */
let stored: Row | null = null
let lists: Lists = LISTS

t.teardown(stopClients)

/** Run a command with the program of a release, whichever the agent of the node has. */
export async function hivemind(release: Release, node: string, words: readonly string[], env = {}): Promise<string> {
  const where = ['--data-dir', site.node(node).dataDir, '--timeout', '60s']
  return expectOk(await run([...words, ...where], programs.hivemind(release), { env })).stdout
}

export const json = async <Item = Row>(
  release: Release,
  node: string,
  line: string
): Promise<{ readonly item: Item; readonly items?: readonly Row[] }> =>
  JSON.parse(await hivemind(release, node, [...line.split(' '), '-o', 'json']))

/** What a program shows of the stored data. Lists of roles are in `item`. */
async function shownBy(release: Release, node: string): Promise<Row> {
  const shown: Record<string, unknown> = {}
  for (const [line, fields] of Object.entries(lists)) {
    const { item, items } = await json<readonly Row[] | undefined>(release, node, line)
    const rows = /^(secret|person) /.test(line) ? items?.filter(({ name }) => !ADDED_SECRETS.includes(`${name}`)) : item
    shown[line] = rows?.map(row => fields.map(field => (field in row ? row[field] : `no field ${field}`)))
  }
  const { items = [] } = await json(release, node, 'resource list')
  shown['resources'] = items
    .filter(({ kind }) => KINDS.includes(String(kind)))
    .map(({ id, kind, name, definition, tags }) => ({ id, kind, name, definition, tags }))
  return shown
}

/** Wait until every role is ready wherever it should run. */
async function rolesReady(): Promise<void> {
  for (const { name, client } of site.nodes.values()) {
    await until(
      `the roles of ${name}`,
      async () => {
        const { items } = await client.call('role-list')
        const waiting = items.filter(({ here }) => here !== null && !['ready', 'waiting'].includes(here.state))
        if (waiting.length > 0) throw new Error(JSON.stringify(waiting.map(({ name, here }) => ({ name, here }))))
        return true
      },
      READY_MS
    )
  }
}

function openTunnel(user: string, node: string): Tunnel {
  const tunnel = new Tunnel(site.path(user), `${site.network.ip(node)}:2222`, echoTarget)
  tunnels.push(tunnel)
  return tunnel
}

export async function addClient(name: string, request: () => Promise<string>, expected: RegExp): Promise<void> {
  await until(`the first answer to ${name}`, async () => expected.test(await request()), READY_MS)
  clients.push(new SteadyClient(name, request, expected))
}

/** Clients of the web sites, of the ssh proxies and of the virtual machine. */
export async function startClients(): Promise<void> {
  const ca = readFileSync(site.path('shop.crt'))
  for (const node of ['a', 'b']) {
    const host = site.network.ip(node)
    const plain = { host, port: 8080, path: '/api/x', headers: { host: 'plain.test' } }
    const secure = { host, port: 8443, ca, servername: 'shop.test', headers: { host: 'shop.test' } }
    await addClient(`HTTP through ${node}`, async () => await get(plain), /^200 shop$/)
    await addClient(`HTTPS through ${node}`, async () => await get(secure), /^200 shop$/)
  }
  for (const node of ['b', 'c']) {
    const tunnel = await until(
      `a session through ${node}`,
      async () => {
        const tried = openTunnel('ada', node)
        return (await tried.echo()) === 'echoed' && tried
      },
      READY_MS
    )
    await addClient(`ssh through ${node}`, async () => await tunnel.echo(), /^echoed$/)
  }
  const { address: guestAddress } = await guestOf(site, 'web')
  // Its page is a script, which would keep an emulated guest busy. `clientsGoOn` asks for that.
  await addClient('the guest', async () => await get({ host: guestAddress, path: '/no-page' }), /^404 /)
}

export function stopClients(): void {
  for (const client of clients.splice(0)) client.stop()
  for (const tunnel of tunnels.splice(0)) tunnel.close()
}

/** Replace the files, and restart the agent, as the Debian package does. */
async function upgrade(t: Test, node: string): Promise<void> {
  programs.install(node, 'new')
  await site.node(node).run('agent stop')
  await site.node(node).run('agent start', { prefix: site.node(node).prefix })
  site.node(node).adoptAgent()
  await clientsGoOn(t, `the upgrade of ${node}`)
}

export async function clientsGoOn(t: Test, during: string): Promise<void> {
  await rolesReady()
  for (const client of clients) {
    await client.served()
    t.same(client.failures.splice(0), [], `${client.name} goes on during ${during}`)
  }
  const { address } = await guestOf(site, 'web')
  t.match(await awaitAnswer(site, 'a', address, /boots/), /"boots":1,"writes":1/, 'the guest has not been restarted')
}

/** Upgrade the node that `upgrade status` names. @returns its name */
async function upgradeNext(t: Test): Promise<string> {
  const { name } = await until(
    'the next node',
    async () => (await json<{ next: { name: string } | null }>('new', 'a', `upgrade status --to ${VERSION}`)).item.next
  )
  await upgrade(t, name)
  return name
}

/** Roles report what they observe a moment after they are ready. */
export async function showsAll(t: Test, release: Release, node: string, what: string): Promise<void> {
  let shown: unknown
  await until('all data', async () => {
    shown = await shownBy(release, node).catch(String)
    return JSON.stringify(shown) === JSON.stringify(stored)
  }).catch(() => {})
  t.strictSame(shown, stored, what)
}

/** Start the cluster with the old release, and let its virtual machine write to its disk. */
export async function startCluster(old: OldRelease): Promise<void> {
  await programs.assemble('old', old.root)
  await programs.assemble('new', ROOT)
  const started = await startBusySite(busy)
  echoTarget = started.echoTarget
  accessToken = started.accessToken
  await machinesReady(busy, 1)
  await rolesReady()
  const { address } = await guestOf(site, 'web')
  await awaitAnswer(site, 'a', address, /"boots":1/)
  await askGuest(site, 'a', address, 'one write')
  await until('both guests', async () => (await guestOf(site, 'box')).state === 'running', READY_MS)
}

/** Note what the old release shows, for `showsAll`. @param more - lists that only later releases have */
export async function recordData(t: Test, more: Lists = {}): Promise<void> {
  lists = { ...LISTS, ...more }
  stored = await shownBy('old', 'a')
  t.notMatch(JSON.stringify(stored), /no field/)
  for (const line of Object.keys(lists)) t.ok((stored[line] as readonly unknown[]).length > 0, line)
  await showsAll(t, 'new', 'b', 'the new program shows the data of old agents')
}

/** A test that continues where the one before it ended. */
export const step = (title: string, test: (t: Test) => Promise<void>): void =>
  void t.test(title, async inner => {
    if (stored === null) inner.fail('the cluster did not start')
    else await test(inner)
  })

export async function upgradeTwoNodes(t: Test, from: Version): Promise<void> {
  t.match(await upgradeNext(t), /^px-/, 'the machine that does not vote is the first')
  const upgraded = await upgradeNext(t)
  const waiting = HOSTS.find(node => node !== upgraded) ?? ''
  await showsAll(t, 'old', upgraded, 'the old program shows the data of a new agent')
  await showsAll(t, 'new', waiting, 'the new program shows the data of an old agent')
  for (const node of [upgraded, waiting]) {
    await hivemind('new', node, ['vm', 'define', 'tried', '--dry-run']).catch(() => {})
    await t.rejects(guestOf(site, 'tried'), /is not listed/, `a dry run through ${node} changes nothing`)
  }
  await t.rejects(hivemind('new', upgraded, ['upgrade', 'finish']), { message: `release ${from} still runs on ` })
  const { address, node } = await guestOf(site, 'box')
  for (const to of node === upgraded ? [waiting, upgraded] : [upgraded, waiting]) {
    await hivemind(to === upgraded ? 'old' : 'new', to, ['vm', 'migrate', 'box', '--to', to])
    t.equal((await guestOf(site, 'box')).node, to, 'a container moves between the releases')
    await awaitAnswer(site, 'a', address, /hello from a container/)
  }
}

export async function upgradeOtherNodes(t: Test): Promise<void> {
  await upgradeNext(t)
  await upgradeNext(t)
  const { items = [] } = await json('new', 'a', 'member list')
  t.same(
    items.map(({ version }) => version),
    Array.from(site.nodes, () => VERSION)
  )
  for (const release of ['old', 'new'] as const) await showsAll(t, release, 'c', `the ${release} program shows it`)
  t.equal(busy.pool.provider.machines.size, 1, 'the pool has kept its machine')
}

export async function useSecretsAndUsers(t: Test): Promise<void> {
  t.equal((await json('new', 'b', 'app token')).item, APP_TOKEN)
  const [, , , machine = ''] = site.nodes.keys() // On a voter, root needs no token.
  await hivemind('new', machine, ['node', 'tag', 'a', 'zone=ams'], { HIVEMIND_TOKEN: accessToken })
  await until('the change of ann', async () =>
    /member-tagged/.test(await hivemind('new', 'a', ['log', 'search', '--actor', 'person:ann', '-o', 'json']))
  )
  for (const node of ['a', 'b']) {
    const resolver = new Resolver({ timeout: 5_000 })
    resolver.setServers([`${site.network.ip(node)}:7453`])
    t.same(await resolver.resolve4('www.hive.test'), ['192.0.2.7'])
    await until('both instances', async () => (await resolver.resolveSrv('shop.service.hive.test')).length === 2)
  }
  t.equal(await openTunnel('ada', 'b').echo(), 'echoed')
  t.equal(await openTunnel('bob', 'b').echo(), 'ended', 'a disabled user stays out')
}

export async function raiseProblem(t: Test): Promise<void> {
  await hivemind('new', 'a', ['route', 'add', 'empty.test', '--to', 'service:nothing'])
  await until('the problem', async () =>
    /route\/empty.test.*no-instance/.test(await hivemind('new', 'c', ['problems']))
  )
  t.match(await site.a.client.call('metrics'), /^hivemind_nginx_requests_total\{route="shop.test"\} [1-9]/m)
  await hivemind('new', 'a', ['route', 'remove', 'empty.test'])
}

export async function useRoleOfTeam(t: Test): Promise<void> {
  await hivemind('new', 'a', ['resource', 'create', 'app', 'blog', '-d', '{"replicas":5}'])
  await t.rejects(hivemind('new', 'a', ['resource', 'create', 'app', 'bad', '-d', '{}']), /replicas/)
  await until('the new app', async () => /blog/.test(await hivemind('new', 'b', ['app', 'list'])))
  t.same((await json('new', 'b', 'app list --minReplicas 4')).item, [{ name: 'blog', replicas: 5 }])
  t.match(await hivemind('new', 'b', ['pool', 'list']), /pool-of-the-team/)
  t.match((await json('new', 'b', 'hive:pool list')).items, [{ name: 'px' }], 'ours has a second spelling')
}

export async function changeWithOldProgram(t: Test): Promise<void> {
  await hivemind('old', 'a', ['route', 'add', 'late.test', '--to', 'service:shop', '--timeoutSeconds', '90'])
  await until(
    'the route',
    async () => (await get({ host: site.network.ip('b'), port: 8080, headers: { host: 'late.test' } })) === '200 shop'
  )
  await hivemind('old', 'a', ['user', 'enable', 'bob'])
  await until('the user', async () => (await openTunnel('bob', 'c').echo()) === 'echoed')
  busy.pool.release = 'new'
  const larger = JSON.stringify({ ...POOL, minimum: 2, maximum: 2 })
  await hivemind('old', 'a', ['resource', 'change', 'pool/px', '-d', larger])
  await machinesReady(busy, 2)
  await hivemind('old', 'a', ['vm', 'stop', 'box'])
  t.equal((await guestOf(site, 'box')).state, 'stopped')
}
