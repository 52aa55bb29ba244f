/**
 * Goal: each loss of a shipped role is refused in a script and through the API, changes nothing, and goes through with
 * the printed option. Method: a table of losses, on one real agent with nginx, sshd and runc.
 *
 * Roles: all.
 */
import { hash } from 'node:crypto'
import { chmodSync, mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Client } from '@hivemind/api'
import t from 'tap'
import { IMAGE, writeImage } from '../../packages/tools/lab/src/demos/shop.ts'
import { Client as SshClient, serveSink } from '../rig/clients/ssh-clients.ts'
import { enterOwnNetwork, runSystem, unavailable, until } from '../rig/index.ts'
import { appSite, appsUnavailable } from '../rig/steps/applications.ts'
import { ask, casesOn, type Terms } from './cases.ts'
import { checkEveryWay, type LossCase } from './ways.ts'

const skip = appsUnavailable() || unavailable('openssl', 'sshd', 'ssh', 'restic', 'mkfs.btrfs')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const site = appSite({ t, own: 'a' })
chmodSync(site.directory, 0o755) // One role runs as nobody.
const { deployerAsk, resources, roleNamed, setting } = casesOn(site)

const configuration = (name: string, sections: object): Pick<LossCase, 'command' | 'dryRun'> => {
  const file = site.write(`${name}.yaml`, JSON.stringify({ hivemind: 1, ...sections }))
  return { command: `apply -f ${file}`, dryRun: `plan -f ${file}` }
}

const OFFICE = '--to service:office --allow 192.0.2.0/24'

async function addRoute(match: string): Promise<void> {
  await site.a.run(`route add ${match} ${OFFICE}`)
}

const ROUTES: readonly LossCase[] = [
  {
    title: 'a wider allow list',
    async setUp() {
      await site.a.try('route remove wide.test --yes')
      await addRoute('wide.test')
    },
    command: 'route change wide.test --allow 192.0.0.0/8',
    api: ask('nginx', 'route-change', { route: 'wide.test', allow: ['192.0.0.0/8'] }),
    losses: ['opens:wide.test'],
    state: resources('route')
  },
  {
    title: 'the removal of a protected path below an open route',
    setUp: () => addRoute('open.test/admin'),
    command: 'route remove open.test/admin',
    api: (client, { accept }) =>
      client.call('resource-remove', { params: { name: 'route/open.test_admin' }, query: { accept: accept?.join() } }),
    losses: ['opens:open.test/admin'],
    state: resources('route')
  },
  {
    title: 'a route in a file without its allow list',
    async setUp() {
      await site.a.try('route remove filed.test --yes')
      await addRoute('filed.test')
    },
    ...configuration('route', { routes: { 'filed.test': { to: ['service:office'] } } }),
    api: (client, terms) =>
      client.call('resource-change', {
        params: { name: 'route/filed.test' },
        body: { definition: { host: 'filed.test', to: ['service:office'] }, ...terms }
      }),
    losses: ['opens:filed.test'],
    state: resources('route')
  },
  {
    title: "the removal of a host's only certificate",
    async setUp() {
      const [certificate, key] = [site.path('own.pem'), site.path('own.key')]
      const words =
        'req -x509 -newkey rsa:2048 -nodes -days 90 -subj /CN=open.test -addext subjectAltName=DNS:open.test'
      runSystem('openssl', ...words.split(' '), '-keyout', key, '-out', certificate)
      await site.a.run('certificate import', certificate, '--key', key)
    },
    command: 'certificate remove open.test',
    api: ask('certificates', 'certificate-remove', { certificate: 'open.test' }),
    losses: ['unprotects:open.test'],
    state: resources('certificate')
  }
]

const changeUser =
  (name: string, definition: { enabled?: true }) =>
  async (client: Client, terms: Terms): Promise<unknown> =>
    await client.call('resource-change', { params: { name: `user/${name}` }, body: { definition, ...terms } })

async function addUserWithTraffic(name: string): Promise<void> {
  const sink = await serveSink()
  const target = `127.0.0.1:${sink.port}`
  const key = site.path(`${name}.key`)
  runSystem('ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', key)
  await site.a.run(`role update ssh-proxy --yes --set targets=${target}`)
  await site.a.run('user add', name, readFileSync(`${key}.pub`, 'utf8'))
  await until('a session', async () => {
    const client = new SshClient(['-i', key, '-p', '2222', '-W', target, `nobody@${site.network.ip('a')}`])
    client.child.stdin?.end('some traffic')
    await client.ended
    return sink.received() > 0 || Promise.reject(new Error(client.errors))
  })
  await until('the usage', async () => (await site.a.json('user usage', name)).item.bytes > 0)
}

const USERS: readonly LossCase[] = [
  {
    title: 'a file that enables a disabled user',
    setUp: () => site.a.run('user disable ada'),
    ...configuration('enabled', { users: { ada: { enabled: true } } }),
    api: changeUser('ada', { enabled: true }),
    losses: ['opens:user/ada'],
    state: resources('user')
  },
  {
    title: 'a file that leaves out a quota',
    setUp: () => site.a.run('user quota bob 1GB/day'),
    ...configuration('quota', { users: { bob: {} } }),
    api: changeUser('bob', {}),
    losses: ['unprotects:user/bob'],
    state: resources('user')
  },
  {
    title: 'a new user with the name of one that has traffic in this month',
    setUp: () => site.a.run('user remove eve --yes'),
    command: 'user add eve',
    api: (client, terms) =>
      client.call('resource-create', { body: { kind: 'user', name: 'eve', definition: {}, ...terms } }),
    losses: ['repeats:user/eve'],
    state: resources('user')
  }
]

const SECONDARY = { allow: ['192.0.2.1'] }
const TSIG_KEY = site.write(
  'transfer.key',
  `key "hive" { algorithm hmac-sha256; secret "${hash('sha256', '', 'base64')}"; };`
)

const SETTINGS: readonly LossCase[] = [
  {
    title: 'a shorter list of denied targets',
    ...setting('ssh-proxy', 'deny=["*:25"]', { deny: [] }),
    losses: ['opens:ssh-proxy/deny']
  },
  {
    title: 'zone transfers without their key',
    ...setting('dns', `transfer=${JSON.stringify({ ...SECONDARY, keyFile: TSIG_KEY })}`, {
      transfer: { ...SECONDARY, keyFile: '' }
    }),
    losses: ['opens:dns/transfer']
  },
  {
    title: 'name servers without their list of clients',
    ...setting('dns', 'clients=["192.0.2.0/24"]', { clients: undefined }),
    command: 'role update dns --unset clients',
    losses: ['opens:dns/clients']
  },
  {
    title: "a file that leaves out a role's account",
    setUp: () => site.a.run('role enable host --user nobody'),
    ...configuration('account', { roles: { host: {} } }),
    api: async (client, terms) =>
      await client.call(
        'role-enable',
        { body: { source: (await roleNamed('host'))?.source as never, reset: ['user'], ...terms } },
        { deadlineMs: 60_000 }
      ),
    losses: ['unprotects:host'],
    state: async () => (await roleNamed('host'))?.user
  }
]

interface Shop {
  readonly folder?: string
  readonly route?: string
  readonly auth?: string | undefined
  readonly volume?: object
}

function composeFile(name: string, { folder = 'one', route = 'shop.test', volume = {}, ...access }: Shop): string {
  mkdirSync(site.path(`${folder}/shop`), { recursive: true })
  const web = {
    image: IMAGE,
    command: ['httpd', '-f', '-p', '8000'],
    stop_grace_period: '1s',
    storage_opt: { size: '64M' },
    volumes: ['data:/data'],
    'x-hivemind': { route, port: 8000, ...access }
  }
  const users = site.write(`${folder}/shop/users`, `ann:{SHA}${hash('sha1', 'secret', 'base64')}\n`)
  const options = { 'x-hivemind': { size: '64M', ...volume } }
  const file = {
    services: { web },
    volumes: { data: options },
    ...(access.auth && { secrets: { staff: { file: users } } })
  }
  return site.write(`${folder}/shop/${name}.yaml`, JSON.stringify(file))
}

function release(name: string, before: Shop, after: Shop, losses: readonly string[]): Omit<LossCase, 'title'> {
  const [earlier, later] = [composeFile(`${name}-before`, before), composeFile(`${name}-after`, after)]
  const state = async (): Promise<unknown> => (await site.a.json('app history shop')).items.length
  return {
    async setUp() {
      await site.a.try('app remove shop --yes')
      // The volume outlives the removal, and may still have the schedules of the previous case.
      await site.a.run('apply --yes --accept unprotects:shop/data,unprotects:shop/data/standby -f', earlier)
    },
    command: `apply -f ${later}`,
    dryRun: `plan -f ${later}`,
    api: deployerAsk('app-apply', `plan -f ${later}`, losses),
    losses,
    state
  }
}

const APPLICATIONS: readonly LossCase[] = [
  {
    title: 'a release without its password, its backups and its standby',
    ...release('override', { auth: 'staff', volume: { backup: 'daily', standby: '1m' } }, {}, [
      'opens:shop.test',
      'unprotects:shop/data',
      'unprotects:shop/data/standby'
    ])
  },
  {
    title: 'another project in a folder of the same name',
    ...release('project', {}, { folder: 'other', route: 'blog.test' }, ['deletes:shop'])
  }
]

/** Says that it is a release with known escapes. */
const OLD_RUNC = site.write(
  'old-runc',
  `#!/bin/sh\ntest "$1" = --version && exec echo 'runc version 1.2.7'\nexec runc "$@"\n`
)
chmodSync(OLD_RUNC, 0o755)

const ORDERS = `import { defineEvent, defineRole } from '@hivemind/role'
const ordered = defineEvent('shop.ordered', {})
export const role = defineRole({ name: 'orders', version: '1.0.0', holders: 'every', events: [ordered], select: () => 0, reconcile () {} })`

const OTHERS: readonly LossCase[] = [
  {
    title: 'a deployer token for nodes whose runc has known escapes',
    async setUp() {
      await site.a.try('access-token revoke ci')
      await site.a.run(`role update hypervisor --set runc=${OLD_RUNC}`)
      await until('the version', async () => (await site.a.try('doctor')).stdout.includes('runc/1.2.7'))
    },
    command: 'access-token create ci --permission deployer --apps shop',
    hasYes: false,
    dryRun: null,
    api(client, terms) {
      const definition = { hash: '0'.repeat(64), permission: 'deployer', owner: '', expiresAt: Date.now() + 600_000 }
      return client.call('resource-create', { body: { kind: 'access-token', name: 'ci', definition, ...terms } })
    },
    losses: ['unprotects:nodes'],
    state: async () => (await site.a.json('access-token list')).items.length
  },
  {
    title: 'an event with a mistyped type',
    setUp: () =>
      site.a.run('role enable', join(t.testdir({ 'orders.ts': ORDERS }), 'orders.ts'), '--ignore-permissions'),
    command: 'log append --type shop.orderd {}',
    hasYes: false,
    losses: ['skips:shop.orderd'],
    state: async () => (await site.a.try('log tail --type shop.orderd')).stdout
  }
]

t.before(async () => {
  await site.init('a')
  await site.join('b', 'a')
  for (const role of ['nginx --on a', 'hypervisor --set reservedMiB=0', 'ssh-proxy --on a', 'certificates', 'dns'])
    await site.a.run(`role enable ${role}`)
  await site.a.run('route add open.test --to service:public')
  for (const user of ['ada', 'bob']) await site.a.run(`user add ${user}`)
  await addUserWithTraffic('eve')
  await site.a.run('image import', IMAGE, await writeImage(site.directory))
})

for (const loss of [...ROUTES, ...USERS, ...SETTINGS, ...APPLICATIONS, ...OTHERS])
  t.test(`${loss.title} is refused until it is accepted`, async t => await checkEveryWay(t, site.a, loss))
