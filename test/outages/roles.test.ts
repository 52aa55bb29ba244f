/**
 * Goal: during an outage each role either serves correctly or is withdrawn, none of its processes crashes, and
 * `problems` names the cause first. Method: node `b` goes through a table of situations while real clients use it.
 *
 * Roles: dns, floating-ip, host, nginx, package-server, ssh-proxy.
 */
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { globSync, readFileSync } from 'node:fs'
import { commandLineOf } from '@hivemind/system'
import t, { type Test } from 'tap'
import { Client, serveEcho } from '../rig/clients/ssh-clients.ts'
import { enterOwnNetwork, runSystem, type Site, until } from '../rig/index.ts'
import {
  instancesAt,
  outageSite,
  powerOffB,
  problemsOf,
  registration,
  request,
  resolverAt,
  resultsDuring,
  siteUnavailable,
  startGunicorn
} from './site.ts'

const skip = siteUnavailable('ssh', 'sshd')
if (!skip) enterOwnNetwork({ hidesMounts: true })

const FLOATING = '198.18.0.100'
const PACKAGE = '!<arch>\ndebian-binary, the first'
const PACKAGE_PATH = `/${createHash('sha256').update(PACKAGE).digest('hex')}`

let site: Site
let target = ''

const connect = (user: string): Client =>
  new Client([
    '-i',
    site.path(user),
    '-p',
    '2222',
    '-o',
    'ConnectTimeout=10',
    '-W',
    target,
    `nobody@${site.network.ip('b')}`
  ])

const CUT_OFF = 'cut off after the greeting'

async function logIn(): Promise<string> {
  const client = connect('ada')
  client.child.stdin?.end('ping\n')
  if ((await client.ended) !== 0 && client.output === 'hello\n') return CUT_OFF
  return client.output || 'no answer'
}

async function isRefusedBeforeLogin(): Promise<boolean> {
  const client = connect('ada')
  client.child.stdin?.end()
  await client.ended
  return client.errors.includes('kex_exchange_identification')
}

function usersWithKeysOnB(): string {
  const [file = ''] = globSync(`${site.b.dataDir}/roles/ssh-proxy/**/authorized_keys`)
  return readFileSync(file, 'utf8')
    .split('\n')
    .flatMap(line => line.split(' ')[3] ?? [])
    .join()
}

const hasLeftDns = (service: string) => async (): Promise<boolean> =>
  /^a:\d+$/.test(await instancesAt(site, 'a', service))

interface Role {
  readonly use: () => Promise<string>
  readonly correct: RegExp
  readonly isWithdrawn?: () => Promise<boolean>
}

const ROLES: Readonly<Record<string, Role>> = {
  dns: {
    use: async () => await instancesAt(site, 'b', 'shop'),
    correct: /^c:800\d( [a-z]+\.c:800\d)?$|^next\.c:8002$/
  },
  nginx: {
    use: async () => await request(site.network.ip('b')),
    correct: /^200 800/,
    isWithdrawn: hasLeftDns('web')
  },
  'ssh-proxy': { use: logIn, correct: /^hello\nping\n$/, isWithdrawn: hasLeftDns('ssh') },
  'floating-ip': {
    use: async () => await request(FLOATING),
    correct: /^200 800/,
    isWithdrawn: async () =>
      ['a', 'b'].every(node => !runSystem(...site.network.prefix(node), 'ip', 'address').includes(FLOATING))
  },
  'package-server': {
    use: async () => await request(`${site.network.ip('b')}:7455`, PACKAGE_PATH),
    correct: /^200 .*the first$/s
  }
}

/** With these results a client tries another server. Any other result must be correct. */
const NO_ANSWER = /^(no answer|ECONNREFUSED|ETIMEOUT|ESERVFAIL)$/

interface Situation {
  readonly name: string
  /** @returns how to end it */
  readonly begin: (t: Test) => Promise<() => unknown>
  readonly withdrawn: readonly string[]
  readonly endsPrograms?: boolean
  readonly cause?: { readonly problem: string; readonly firstLine: RegExp }
}

const NO_QUORUM = { problem: 'no-quorum cluster', firstLine: /no-quorum|no leader/ }
const FULL_DISK = { problem: 'disk-full node/b', firstLine: /node\/b +disk-full/ }
const firstProblemLine = async (): Promise<string | undefined> =>
  (await site.b.try('problems --timeout 10s')).stdout.split('\n')[0]

const SITUATIONS: readonly Situation[] = [
  {
    name: 'a restart without a quorum',
    withdrawn: ['floating-ip'],
    cause: NO_QUORUM,
    async begin(t) {
      const ageMs = async (): Promise<number> => (await site.b.client.call('status')).meta.ageMs
      await Promise.all(['a', 'c'].map(async node => await site.node(node).kill()))
      await until('the loss of the quorum', async () => (await problemsOf(site.b)).includes(NO_QUORUM.problem))
      const ageBeforeMs = await ageMs()
      await site.b.restart()
      t.match(await firstProblemLine(), NO_QUORUM.firstLine)
      t.ok((await ageMs()) >= ageBeforeMs, 'the restart does not count as a contact with a leader')
      return async () => await Promise.all(['a', 'c'].map(async node => await site.node(node).start()))
    }
  },
  {
    name: 'a reboot',
    withdrawn: [],
    endsPrograms: true,
    async begin() {
      await powerOffB(site)
      await site.b.start()
      return () => {}
    }
  },
  {
    name: 'a full disk while a service moves',
    withdrawn: ['ssh-proxy'],
    cause: FULL_DISK,
    async begin(t) {
      const free = site.b.fillDisk()
      await until('the proxy to close connections before sshd greets', isRefusedBeforeLogin)
      await site.c.run(`${registration(8002)} --id next`)
      await until('the new instance', async () => (await request(site.network.ip('b'))) === '200 8002')
      await site.c.run('service deregister shop')
      t.equal(await instancesAt(site, 'b', 'shop'), 'next.c:8002')
      t.match((await site.b.try('service deregister wiki --timeout 10s')).stderr, /is full, so the services/)
      return free
    }
  },
  {
    name: 'a full disk while each role gets a change',
    withdrawn: ['nginx', 'ssh-proxy'],
    cause: FULL_DISK,
    async begin(t) {
      const session = connect('eve')
      await session.echo('before')
      const free = site.b.fillDisk()
      site.write('second.deb', PACKAGE.padEnd(8_000_000))
      const changes = [
        'dns set www.hive.internal A 192.0.2.1',
        'address add 198.18.0.101/24 --name second',
        'user remove eve --yes',
        'route add new.test --to service:shop',
        `package add ${site.path('second.deb')}`
      ]
      // Some of them report that b lags, so their exit codes differ.
      const typed = await Promise.all(changes.map(async line => await site.a.try(`${line} --timeout 10s`)))
      t.strictSame(
        typed.filter(({ stdout }) => stdout === ''),
        [],
        'each command has made its change'
      )
      await until('the old package on b', async () => /b +old/.test(await site.a.run('package list')))
      await until('the second address', async () => (await request('198.18.0.101')) === '200 8002')
      await until('the end of the session', () => session.child.exitCode !== null)
      await until('the revocation of her key', () => usersWithKeysOnB() === 'ada')
      await until('the new record', async () => await resolverAt(site, 'b').resolve4('www.hive.internal'))
      return async () => {
        free()
        await until('the new route', async () => (await request(site.network.ip('b'), '/', 'new.test')) === '200 8002')
      }
    }
  }
]

async function setUp(): Promise<void> {
  await site.voters(3)
  target = `${site.network.ip('client')}:${(await serveEcho(site.network.ip('client'))).port}`
  await site.a.run('role enable host')
  for (const role of ['dns', 'nginx', 'floating-ip', 'package-server']) await site.a.run(`role enable ${role} --on a,b`)
  const proxy = { port: 2222, service: 'ssh', targets: [target] }
  await site.a.run('role enable ssh-proxy --on a,b --config', JSON.stringify(proxy))
  for (const port of [8001, 8002]) await startGunicorn(site, 'c', port)
  await site.c.run(registration(8001))
  await site.b.run('service register wiki --port 8080')
  await site.a.run('route add shop.test --to service:shop')
  await site.a.run(`address add ${FLOATING}/24`)
  await site.a.run('package add', site.write('first.deb', PACKAGE))
  for (const user of ['ada', 'eve']) {
    execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', site.path(user)])
    await site.a.run(`user add ${user}`, readFileSync(site.path(`${user}.pub`), 'utf8'))
  }
}

async function untilServing(withdrawn: readonly string[] = []): Promise<void> {
  for (const [name, { use, correct, isWithdrawn }] of Object.entries(ROLES)) {
    if (withdrawn.includes(name)) await until(`${name} to be withdrawn`, async () => await isWithdrawn?.())
    else await until(`${name} to serve`, async () => correct.test(await use()) && (await isWithdrawn?.()) !== true)
  }
}

const programsOfB = (): readonly number[] =>
  site.network.processesOf('b').filter(pid => /^nginx: master|listener\.js/.test(commandLineOf(pid).join(' ')))

/** If the disk fills during a login, the proxy ends it when it has read sshd's log. sshd may be forwarding by then. */
const isRefusal = (result: string, isWithdrawn: boolean): boolean =>
  NO_ANSWER.test(result) || (isWithdrawn && result === CUT_OFF)

const clientsFor = (withdrawn: readonly string[]): Array<() => Promise<string>> =>
  Object.entries(ROLES).map(([name, { use, correct }]) => async () => {
    const result = await use()
    return correct.test(result) || isRefusal(result, withdrawn.includes(name)) ? 'acceptable' : `${name}: ${result}`
  })

t.test('roles serve correctly or are withdrawn', { skip }, async t => {
  site = outageSite(t)
  await setUp()
  await untilServing()
  for (const { name, begin, withdrawn, cause, endsPrograms = false } of SITUATIONS) {
    await t.test(name, async t => {
      await until(
        'b to be ready for the address',
        async () => !(await site.a.run(`address show ${FLOATING} -o json`)).includes('"ready": false')
      )
      await site.a.run(`address move ${FLOATING} --to b`)
      let programs = programsOfB()
      t.equal(programs.length, 2)
      const results = await resultsDuring(clientsFor(withdrawn), 500, async () => {
        const end = await begin(t)
        await untilServing(withdrawn)
        if (endsPrograms) programs = programsOfB()
        if (cause !== undefined) {
          await until(cause.problem, async () => (await problemsOf(site.b)).includes(cause.problem))
          t.match(await firstProblemLine(), cause.firstLine)
        }
        await end()
        await untilServing()
      })
      t.strictSame(results, ['acceptable'])
      const { items } = await site.b.client.call('role-list')
      t.strictSame(
        items.filter(({ here }) => here?.crashes).map(({ name, here }) => `${name}: ${here?.lastEnd}`),
        []
      )
      t.strictSame(programsOfB(), programs, 'nginx and the listener of ssh are still the same processes')
    })
  }
})
