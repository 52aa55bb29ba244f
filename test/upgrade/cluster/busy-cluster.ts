/**
 * A cluster of an earlier release that uses its roles: three voters with a network of their own each, and a machine
 * of a pool. This process shares the network of `a`, and runs the applications and the cloud provider there.
 *
 * Creates network namespaces as root; starts agents, nginx, sshd, QEMU and runc.
 */
import { execFileSync, spawn } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer as createHttpServer } from 'node:http'
import { type AddressInfo, createServer, type Server } from 'node:net'
import { FakeProvider, type Machine, TOKEN } from '../../../packages/sdk/clouds/test/fake-provider.ts'
import { type Cleanup, expectOk, freePort, type Site, until } from '../../rig/index.ts'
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

/** As a team wrote it for 0.1.1, with words that later releases use themselves. It makes machines ready. */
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

export class BusyCluster {
  readonly hosts: Site
  readonly site: Site
  readonly programs: Installations
  readonly provider = new FakeProvider('hetzner')
  /** What new machines of the pool install. */
  machineRelease: Release = 'old'
  /** Where the users of the ssh proxies may connect; it returns what it gets. */
  echoTarget = ''
  /** Access token of the person `ann`. */
  accessToken = ''
  readonly #servers: Server[] = []
  readonly #machinePorts = new Map<string, number>()

  constructor(cleanup: Cleanup) {
    this.hosts = guestSite({
      cleanup,
      own: 'a',
      each: name => {
        const port = this.#machinePorts.get(name)
        const besideA = port === undefined ? {} : { address: `${this.ip('a')}:${port}`, prefix: [] }
        return { hivemind: this.programs.hivemind(name), ...besideA }
      }
    })
    cleanup.add(() => this.hosts.network.killProcesses()) // After a failure, nginx and sshd outlive their agents.
    this.site = this.hosts
    this.programs = new Installations(this.site.directory)
    this.provider.changed = (machine, exists) => {
      if (exists) void this.#boot(machine)
    }
  }

  ip(node: string): string {
    return this.hosts.network.ip(node)
  }

  path(name: string): string {
    return this.site.path(name)
  }

  async start(): Promise<void> {
    for (const node of HOSTS) this.programs.install(node, 'old')
    await startGuestHosts(this.hosts)
    await this.#addGuests()
    await this.#addWebSites()
    await this.#addUsers()
    await this.#addPool()
    await this.#addTeam()
  }

  /** Wait until the pool has so many machines, all ready. */
  async machinesReady(count: number): Promise<void> {
    await until(
      `${count} ready machines`,
      async () => {
        const { items } = await this.site.a.client.call('resource-list', { query: { kind: 'machine' } })
        return items.length === count && items.every(({ definition }) => definition['state'] === 'ready')
      },
      300_000
    )
    for (const name of this.#machinePorts.keys()) this.site.node(name).adoptAgent()
  }

  async stop(): Promise<void> {
    for (const name of ['web', 'box']) await this.site.a.try('vm stop', name)
    for (const name of [...this.site.nodes.keys()].reverse()) await this.site.node(name).try('agent stop --processes')
    for (const server of this.#servers) server.close()
    await this.provider[Symbol.asyncDispose]()
    await this.site.stop()
  }

  async #addGuests(): Promise<void> {
    const { hosts: site } = this
    const small = ['--memory', '96M', '--network', 'lan']
    await site.run('vm define web --image demo --disk 64M --hint b', ...small)
    await site.run('vm define box --image box --driver container', ...small)
    await site.run('vm start * --detach')
  }

  async #addWebSites(): Promise<void> {
    const { hosts: site } = this
    await this.#enable('host', HOSTS, {})
    await this.#enable('dns', ['a', 'b'], { zone: 'hive.test', listen: '0.0.0.0:7453', clients: ['198.18.0.0/24'] })
    await this.#enable('certificates', ['c'], {})
    await this.#enable('nginx', ['a', 'b'], { port: 8080, httpsPort: 8443 })
    for (const node of ['b', 'c']) {
      const port = await this.#listen(createHttpServer((_, answer) => answer.end('shop')))
      const where = ['--port', String(port), '--address', this.ip('a'), '--check', `http://${this.ip('a')}:${port}/`]
      await this.#whenReady(node, ['service', 'register', 'shop', ...where])
    }
    await this.#whenReady('a', ['dns', 'set', 'www.hive.test', 'A', '192.0.2.7'])
    const key = this.path('shop.key')
    const certificate = this.path('shop.crt')
    execFileSync(
      'openssl',
      [
        'req',
        '-x509',
        '-newkey',
        'ec',
        '-pkeyopt',
        'ec_paramgen_curve:P-256',
        '-nodes',
        '-days',
        '90',
        '-subj',
        '/CN=shop.test',
        '-addext',
        'subjectAltName=DNS:shop.test',
        '-keyout',
        key,
        '-out',
        certificate
      ],
      { stdio: 'ignore' }
    )
    await this.#whenReady('a', ['certificate', 'import', certificate, '--key', key])
    await this.#whenReady('a', ['route', 'add', 'shop.test', '--to', 'service:shop'])
    await site.run('route add plain.test/api --to service:shop --timeoutSeconds 120')
  }

  async #addUsers(): Promise<void> {
    const port = await this.#listen(
      createServer(socket => {
        socket.on('error', () => {}).pipe(socket)
      })
    )
    this.echoTarget = `${this.ip('a')}:${port}`
    await this.#enable('ssh-proxy', ['b', 'c'], { port: 2222, targets: [this.echoTarget] })
    for (const user of ['ada', 'bob']) {
      execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', this.path(user)])
      await this.#whenReady('a', ['user', 'add', user, readFileSync(this.path(`${user}.pub`), 'utf8')])
    }
    await this.hosts.run('user quota ada 50GB/month')
    await this.hosts.run('user disable bob --reason left')
  }

  async #addPool(): Promise<void> {
    const { url } = await this.provider.listen()
    await this.#setSecret('hetzner-token', 'fleet', TOKEN)
    await this.#setSecret('fleet-user-data', 'fleet', USER_DATA)
    await this.#enable('fleet', ['a'], { providers: { hetzner: { url } } })
    await this.hosts.run('resource create pool px -d', JSON.stringify(POOL))
  }

  async #addTeam(): Promise<void> {
    const { hosts: site } = this
    await site.run('person add ann --permission admin')
    const token = ['access-token', 'create', 'laptop', '--person', 'ann', '--permission', 'admin']
    this.accessToken = (await site.run(token)).trim()
    await this.#setSecret('app-token', 'app', APP_TOKEN)
    mkdirSync(this.path('app'))
    writeFileSync(this.path('app/index.ts'), APP_ROLE)
    await site.run('role enable', this.path('app'))
    await site.run('resource create app shop -d {"replicas":3}')
  }

  async #enable(role: string, nodes: readonly string[], config: object): Promise<void> {
    await this.hosts.run('role enable', role, '--on', nodes.join(), '--config', JSON.stringify(config))
  }

  /** `role enable` of 0.1.1 returns before the role is ready. */
  async #whenReady(node: string, words: readonly string[]): Promise<void> {
    await until(words.join(' '), async () => expectOk(await this.site.node(node).try(words)), 300_000)
  }

  async #setSecret(name: string, role: string, input: string): Promise<void> {
    await this.site.a.run('secret set', name, '--roles', role, '--timeout', '60s', { input })
  }

  async #listen(server: Server): Promise<number> {
    this.#servers.push(server)
    await new Promise<void>(resolve => server.listen(0, this.ip('a'), resolve))
    return (server.address() as AddressInfo).port
  }

  async #boot({ body }: Machine): Promise<void> {
    const name = String(body['name'])
    this.#machinePorts.set(name, await freePort())
    this.programs.install(name, this.machineRelease)
    const { address, dataDir, hivemind } = await this.site.add(name)
    const env = { ...process.env, NODE: process.execPath, HIVEMIND: hivemind, LISTEN: address, DATA: dataDir }
    spawn('sh', ['-c', String(body['user_data'])], { stdio: 'ignore', env })
  }
}
