/**
 * A cluster of an earlier release that uses its roles: three voters with a network of their own each, and a machine
 * of a pool. This process shares the network of `a`, and runs the applications and the cloud provider there.
 *
 * Creates network namespaces as root; starts agents, nginx, sshd, QEMU and runc.
 */
import { execFileSync, spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { createServer as createHttpServer } from 'node:http'
import { type AddressInfo, createServer, type Server } from 'node:net'
import type { Test } from 'tap'
import { FakeProvider, type Machine, TOKEN } from '../../../packages/sdk/clouds/test/fake-provider.ts'
import { freePort, runSystem, type Site, until } from '../../rig/index.ts'
import { Installations, type Release } from '../../rig/installations.ts'
import { guestSite, HOSTS, startGuestHosts } from '../../rig/steps/guests.ts'

export const APP_TOKEN = 'a secret of the team'
export const POOL = {
  provider: 'hetzner',
  region: 'ams3',
  size: 'small',
  image: 'debian-12',
  minimum: 1,
  maximum: 1,
  connections: 100
}
const USER_DATA =
  'exec "$NODE" "$HIVEMIND" join {{peers}} --name {{name}} --token {{token}} --listen "$LISTEN" --data-dir "$DATA"'

/** A team's role, with words that later releases use themselves. It makes machines ready. */
const APP_ROLE = `import { defineAsk, defineRole } from '@hivemind/role'
import { z } from 'zod'

let apps: Array<{ name: string, replicas: number }> = []

export const role = defineRole({
  name: 'app',
  version: '1.0.0',
  holders: 'every',
  kinds: { app: { type: 'object', required: ['replicas'], properties: { replicas: { type: 'integer' } } } },
  watches: { resources: ['app'] },
  secrets: ['app-token'],
  config: z.object({}),
  select: ({ resources }) => resources.map(({ name, definition }) => ({ name, replicas: definition.replicas })),
  reconcile (view) { apps = view },
  publishes: ['connections'],
  every: {
    report: { ms: 1000, run: ({ publish }) => publish('connections', { active: 0, capacity: 100, at: Date.now() }) }
  },
  asks: {
    list: defineAsk(z.object({ minReplicas: z.int().default(0) }), ({ minReplicas }) =>
      apps.filter(({ replicas }) => replicas >= minReplicas), { reads: true }),
    token: defineAsk(z.object({}), async (_, { secret }) => await secret('app-token')),
    'pool-list': defineAsk(z.object({}), () => [{ name: 'pool-of-the-team' }], { reads: true })
  },
  commands: {
    list: { about: 'List apps.', columns: ['name', 'replicas'] },
    token: { about: 'Show the token.' },
    'pool list': { about: 'List the pools of the team.', columns: ['name'] }
  }
})
`

/** The machines of the pool, whose agents run beside that of `a`. */
interface Pool {
  readonly provider: FakeProvider
  /** What new machines install. */
  release: Release
  /** Of the agent of each machine. */
  readonly ports: Map<string, number>
}

interface BusySite {
  readonly site: Site
  readonly programs: Installations
  readonly pool: Pool
}

/** It has no nodes until `startBusySite`. */
export function busySite(t: Test): BusySite {
  const pool: Pool = { provider: new FakeProvider('hetzner'), release: 'old', ports: new Map() }
  const site: Site = guestSite({
    t,
    own: 'a',
    each: name => {
      const port = pool.ports.get(name)
      const besideA = port === undefined ? {} : { host: 'a', address: `${site.network.ip('a')}:${port}` }
      return { hivemind: programs.hivemind(name), ...besideA }
    }
  })
  const programs = new Installations(site.directory)
  pool.provider.changed = (machine, exists) => {
    if (exists) void boot({ site, programs, pool }, machine)
  }
  t.teardown(async () => {
    for (const name of ['web', 'box']) await site.a.try('vm stop', name)
    for (const node of [...site.nodes.values()].reverse()) await node.try('agent stop --processes')
    await pool.provider[Symbol.asyncDispose]()
  })
  return { site, programs, pool }
}

export async function startBusySite({ site, programs, pool }: BusySite) {
  for (const node of HOSTS) programs.install(node, 'old')
  await startGuestHosts(site)
  await addGuests(site)
  await addWebSites(site)
  const echoTarget = await addUsers(site)
  await addPool(site, pool.provider)
  return { echoTarget, accessToken: await addTeam(site) }
}

/** Wait until the pool has so many machines, all ready. */
export async function machinesReady({ site, pool }: BusySite, count: number): Promise<void> {
  await until(
    `${count} ready machines`,
    async () => {
      const { items } = await site.a.client.call('resource-list', { query: { kind: 'machine' } })
      return items.length === count && items.every(({ definition }) => definition['state'] === 'ready')
    },
    300_000
  )
  for (const name of pool.ports.keys()) site.node(name).adoptAgent()
}

async function addGuests(site: Site): Promise<void> {
  const small = ['--memory', '96M', '--network', 'lan']
  await site.run('vm define web --image demo --disk 64M --hint b', ...small)
  await site.run('vm define box --image box --driver container', ...small)
  await site.run('vm start * --detach')
}

async function addWebSites(site: Site): Promise<void> {
  await enable(site, 'host', HOSTS, {})
  await enable(site, 'dns', ['a', 'b'], { zone: 'hive.test', listen: '0.0.0.0:7453', clients: ['198.18.0.0/24'] })
  await enable(site, 'certificates', ['c'], {})
  await enable(site, 'nginx', ['a', 'b'], { port: 8080, httpsPort: 8443 })
  for (const node of ['b', 'c']) {
    const shop = createHttpServer((_, answer) => answer.end('shop'))
    const port = await listen(site, shop)
    const ip = site.network.ip('a')
    await whenReady(site, node, `service register shop --port ${port} --address ${ip} --check http://${ip}:${port}/`)
  }
  await whenReady(site, 'a', 'dns set www.hive.test A 192.0.2.7')
  const key = site.path('shop.key')
  const certificate = site.path('shop.crt')
  const request =
    'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90 ' +
    '-subj /CN=shop.test -addext subjectAltName=DNS:shop.test'
  runSystem('openssl', ...request.split(' '), '-keyout', key, '-out', certificate)
  await whenReady(site, 'a', `certificate import ${certificate} --key ${key}`)
  await whenReady(site, 'a', 'route add shop.test --to service:shop')
  await site.run('route add plain.test/api --to service:shop --timeoutSeconds 120')
}

/** @returns where the users of the ssh proxies may connect; it returns what it gets */
async function addUsers(site: Site): Promise<string> {
  const port = await listen(
    site,
    createServer(socket => {
      socket.on('error', () => {}).pipe(socket)
    })
  )
  const echoTarget = `${site.network.ip('a')}:${port}`
  await enable(site, 'ssh-proxy', ['b', 'c'], { port: 2222, targets: [echoTarget] })
  for (const user of ['ada', 'bob']) {
    execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', site.path(user)])
    await whenReady(site, 'a', `user add ${user}`, readFileSync(site.path(`${user}.pub`), 'utf8'))
  }
  await site.run('user quota ada 50GB/month')
  await site.run('user disable bob --reason left')
  return echoTarget
}

async function addPool(site: Site, provider: FakeProvider): Promise<void> {
  const { url } = await provider.listen()
  await site.run('secret set hetzner-token --roles fleet', { input: TOKEN })
  await site.run('secret set fleet-user-data --roles fleet', { input: USER_DATA })
  await enable(site, 'fleet', ['a'], { providers: { hetzner: { url } } })
  await site.run('resource create pool px -d', JSON.stringify(POOL))
}

/** @returns the access token of the person `ann` */
async function addTeam(site: Site): Promise<string> {
  await site.run('person add ann --permission admin')
  const token = await site.run('access-token create laptop --person ann --permission admin')
  await site.run('secret set app-token --roles app', { input: APP_TOKEN })
  site.write('app/index.ts', APP_ROLE)
  await site.run('role enable', site.path('app'))
  await site.run('resource create app shop -d {"replicas":3}')
  return token.trim()
}

async function enable(site: Site, role: string, nodes: readonly string[], config: object): Promise<void> {
  await site.run('role enable', role, '--on', nodes.join(), '--config', JSON.stringify(config))
}

/** `role enable` of 0.1.1 returns before the role is ready. */
async function whenReady(site: Site, node: string, line: string, ...more: readonly string[]): Promise<void> {
  await until(line, async () => await site.node(node).run(line, ...more), 300_000)
}

async function listen(site: Site, server: Server): Promise<number> {
  site.cleanup.add(() => server.close())
  await new Promise<void>(resolve => server.listen(0, site.network.ip('a'), resolve))
  return (server.address() as AddressInfo).port
}

async function boot({ site, programs, pool }: BusySite, { body }: Machine): Promise<void> {
  const name = String(body['name'])
  pool.ports.set(name, await freePort())
  programs.install(name, pool.release)
  const { address, dataDir, hivemind } = await site.add(name)
  const env = { ...process.env, NODE: process.execPath, HIVEMIND: hivemind, LISTEN: address, DATA: dataDir }
  spawn('sh', ['-c', String(body['user_data'])], { stdio: 'ignore', env })
}
