/**
 * Goal: a cluster that does not do its job says so, with the cause, in `status`, the lists of its roles and Prometheus,
 * and a healthy one says nothing. Method: all shipped roles on real agents, with nginx, pebble, runc and fake
 * providers, in a network namespace of their own. HIVEMIND_TEST_HEALTHY_SECONDS=600 makes the healthy phase last ten
 * minutes.
 *
 * Roles: all.
 */
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { dockerArchive } from '../../packages/roles/hypervisor/test/support/tar-archive.ts'
import { FakeAccount, RESERVED } from '../../packages/sdk/clouds/test/fake-account.ts'
import { FakeProvider, TOKEN } from '../../packages/sdk/clouds/test/fake-provider.ts'
import { topOf } from '../rig/clients/why.ts'
import { enterOwnNetwork, expectOk, runSystem, Site, unavailable, until } from '../rig/index.ts'
import { Pebble } from '../rig/programs/pebble.ts'
import { askStatus, endPrograms, stopBalancers } from '../rig/steps/balancers.ts'
import { dashboardQueries, startPrometheus } from './prometheus.ts'

const skip = unavailable(
  'unshare',
  'ip',
  'nginx',
  'sshd',
  'pebble',
  'prometheus',
  'runc',
  'conmon',
  'busybox',
  'openssl'
)
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork({ hidesMounts: true })
for (const line of ['link set lo up', 'link add lan type veth peer name other', 'link set lan up', 'link set other up'])
  runSystem('ip', ...line.split(' '))
runSystem('ip', 'address', 'add', '203.0.113.1/24', 'dev', 'lan')

/** Longer than a problem must last to be shown. */
const HEALTHY_MS = 1_000 * Number(process.env['HIVEMIND_TEST_HEALTHY_SECONDS'] ?? 16)
const ADDRESSES: Readonly<Record<string, string>> = { a: '127.0.0.2', b: '127.0.0.3' }
const PORTS = { nginx: 8_080, shop: 9_001, inner: 9_002, broken: 9_003, late: 9_004, hook: 9_005 } as const

const site = new Site({ each: name => ({ address: `${ADDRESSES[name]}:7946` }) })
const pebble = new Pebble(site.directory)
const provider = await new FakeProvider('hetzner').listen()
const account = await new FakeAccount('hetzner').listen()
const servers = new Map<number, Server>()
const traffic = new Set(['shop.test'])
const clients = setInterval(() => {
  for (const host of traffic) void askStatus({ host: '127.0.0.1', port: PORTS.nginx }, host).catch(() => {})
}, 200)
const path = (name: string): string => site.path(name)

async function serve(port: number, host: string, status = 200): Promise<void> {
  servers.get(port)?.close().closeAllConnections()
  const server = createServer((_, answer) => answer.writeHead(status).end()).listen(port, host)
  servers.set(port, server)
  await once(server, 'listening')
}

const setToken = async (input: string): Promise<unknown> =>
  expectOk(await site.a.try('secret set hetzner-token --roles fleet,floating-ip', { input }))

interface Problem {
  readonly type: string
  readonly object: string
  readonly cause: string
}
/** From the node that runs none of the roles that have them. */
const problems = async (): Promise<readonly Problem[]> =>
  JSON.parse((await site.b.try('problems -o json')).stdout).items
const keyOf = ({ type, object }: Partial<Problem>): string => `${type} ${object}`

function versioned(version: string, reconcile: string): string {
  writeFileSync(
    path(`pages-${version}.ts`),
    `import { defineRole } from '@hivemind/role'
    import { z } from 'zod'
    export const role = defineRole({
      name: 'pages', version: '${version}', holders: 'every', config: z.object({}), select: () => 0,
      reconcile () { ${reconcile} }
    })`
  )
  return path(`pages-${version}.ts`)
}

async function enableRoles(): Promise<void> {
  const directory = { agreed: true, directory: pebble.url, caFile: pebble.caFile }
  const settings = {
    nginx: { port: PORTS.nginx, httpsPort: 8_443 },
    certificates: directory,
    host: {},
    dns: { listen: '127.0.0.1:5353', workers: 0 },
    'ssh-proxy': { targets: ['127.0.0.1:9001'] },
    'package-server': {},
    'hivemind-notifier': {},
    hypervisor: { reservedMiB: 0 },
    fleet: { providers: { hetzner: { url: provider.url } } },
    'floating-ip': { providers: { hetzner: { url: account.url } } }
  }
  for (const [role, config] of Object.entries(settings))
    await site.a.run(`role enable ${role} --on a --config`, JSON.stringify(config))
  await site.a.run('role enable --on a', versioned('1.0.0', ''))
}

/** Something of each kind, in good order. */
async function giveWork(): Promise<void> {
  await serve(PORTS.shop, '0.0.0.0')
  await site.a.run(`service register shop --port ${PORTS.shop} --check tcp:${PORTS.shop}`)
  await site.a.run('route add shop.test --to service:shop')
  await site.a.run('address add 203.0.113.20/24')
  writeFileSync(path('hivemind.deb'), 'a package')
  await site.a.run('package add', path('hivemind.deb'))
  for (const [pool, budget] of [
    ['px', 20],
    ['poor', 1]
  ])
    await site.a.run(
      `pool add ${pool} --provider hetzner --region ams3 --size small --image debian-12 --maximum 0`,
      '--budget',
      String(budget)
    )
  writeFileSync(
    path('box.tar'),
    dockerArchive({ Cmd: ['/bin/busybox', 'sleep', '86400'] }, [
      [{ type: 'file', name: 'bin/busybox', text: readFileSync('/bin/busybox') }]
    ])
  )
  await site.a.run('image import box', path('box.tar'))
  await site.a.run('vm define box --driver container --image box --memory 64M')
  await site.a.run('vm start box')
  await until('the certificate', async () => /shop\.test +valid/.test(await site.a.run('certificate list')))
}

interface Fault {
  /** The cause of each problem, by its type and object. */
  readonly causes: Readonly<Record<string, RegExp>>
  /** Commands that show the first of these causes too. */
  readonly lists: readonly string[]
  readonly make: () => Promise<unknown>
  readonly repair: () => Promise<unknown>
}

const all =
  (...lines: readonly string[]) =>
  async (): Promise<void> => {
    for (const line of lines) await site.a.run(line)
  }

/** A service with a route and clients. */
async function publish(name: keyof typeof PORTS): Promise<void> {
  await site.a.run(`service register ${name} --port ${PORTS[name]} --check tcp:${PORTS[name]}`)
  await site.a.run(`route add ${name}.test --to service:${name} --https off`)
  traffic.add(`${name}.test`)
}

const FAULTS: readonly Fault[] = [
  {
    causes: {
      'provider-refuses pool/px': /401 .*unauthorized/,
      'below-minimum pool/px': /0 ready machines.*401/,
      'provider-refuses pool/poor': /401/,
      'budget-exhausted budget/poor': /budget of 1\.00/
    },
    lists: ['fleet list', 'scale status', 'pool list'],
    async make() {
      await setToken('revoked')
      await all('pool change px --minimum 1 --maximum 1', 'pool change poor --maximum 1')()
    },
    async repair() {
      await setToken(TOKEN)
      await site.a.run('pool change poor --maximum 0')
    }
  },
  {
    causes: { [`provider-refuses address/${RESERVED}`]: /401 .*unauthorized/ },
    lists: ['address list'],
    make: all(`address add ${RESERVED}/24 --provider hetzner`),
    repair: all()
  },
  {
    causes: { 'no-node address/203.0.113.30': /none of them runs the role/ },
    lists: ['address list'],
    make: all('address add 203.0.113.30/24 --nodes b'),
    repair: all('address remove 203.0.113.30', 'address add 203.0.113.30/24 --nodes a')
  },
  {
    causes: {
      'renewal-failed certificate/shop.test': /ECONNREFUSED/,
      'order-failed certificate/new.test': /ECONNREFUSED/
    },
    lists: ['certificate list', 'role doctor certificates'],
    async make() {
      await pebble.close()
      await all('certificate renew shop.test', 'certificate add new.test')()
    },
    async repair() {
      await pebble.open()
      await all('certificate renew shop.test', 'certificate renew new.test')()
    }
  },
  {
    causes: { 'expires-soon certificate/own.test': /expires at/ },
    lists: ['certificate list'],
    make: async () => await importCertificate(1),
    repair: async () => await importCertificate(90)
  },
  {
    causes: {
      'no-instance route/late.test': /service late that passes/,
      'check-fails service/late': /ECONNREFUSED/,
      'service-down service/late': /no working instance/
    },
    lists: ['route list'],
    make: async () => await publish('late'),
    repair: async () => await serve(PORTS.late, '0.0.0.0')
  },
  {
    causes: {
      'connection-refused route/inner.test': /127\.0\.0\.1 only/,
      'loopback-only service/inner': /127\.0\.0\.1 only/
    },
    lists: ['route list'],
    make: async () => await serve(PORTS.inner, '127.0.0.1').then(async () => await publish('inner')),
    repair: async () => await serve(PORTS.inner, '0.0.0.0')
  },
  {
    causes: { 'server-errors route/broken.test': /status 500/ },
    lists: ['route list'],
    make: async () => await serve(PORTS.broken, '0.0.0.0', 500).then(async () => await publish('broken')),
    repair: async () => await serve(PORTS.broken, '0.0.0.0')
  },
  {
    causes: { 'route-refused route/odd': /"expires" directive invalid value/ },
    lists: ['route list'],
    make: async () =>
      await site.a.run(
        'resource create route odd -d',
        JSON.stringify({
          host: 'odd.test',
          path: '/',
          to: ['service:shop'],
          https: 'off',
          directives: ['expires soon']
        })
      ),
    repair: all('route remove odd')
  },
  {
    causes: { 'no-node vm/huge': /no node can run it/ },
    lists: ['vm list'],
    make: all('vm define huge --driver container --image box --memory 4000G', 'vm start huge --detach'),
    repair: all('vm define huge --memory 64M')
  },
  {
    causes: { 'guest-fails vm/crash': /exit code 1|keeps crashing/ },
    lists: ['vm list'],
    make: all(
      'vm define crash --driver container --image box --memory 64M --command ["/bin/busybox","false"]',
      'vm start crash --detach'
    ),
    repair: all('vm stop crash')
  },
  {
    causes: { 'update-stopped role/pages': /exited 3 times/ },
    lists: ['role doctor pages'],
    make: async () => await site.a.run('role update pages --detach', versioned('1.1.0', 'process.exit(3)')),
    repair: all('role update pages --abort')
  }
]

async function importCertificate(days: number): Promise<void> {
  const words = `req -x509 -newkey rsa:2048 -nodes -days ${days} -subj /CN=own.test -addext subjectAltName=DNS:own.test`
  runSystem('openssl', ...words.split(' '), '-keyout', path('own.key'), '-out', path('own.pem'))
  await site.a.run('certificate import', path('own.pem'), '--key', path('own.key'))
}

const CAUSES = new Map(FAULTS.flatMap(({ causes }) => Object.entries(causes)))

/** Do something for each fault, while another loop notes after how many seconds each problem `isDone`. */
async function timed(
  step: 'make' | 'repair',
  isDone: (found: Problem | undefined, cause: RegExp) => boolean
): Promise<string> {
  const begunMs = new Map<string, number>()
  const seconds = new Map<string, number>()
  const steps = (async () => {
    for (const fault of FAULTS) {
      await fault[step]()
      for (const key of Object.keys(fault.causes)) begunMs.set(key, performance.now())
    }
  })()
  await Promise.all([
    steps,
    until(`the problems after "${step}"`, async () => {
      await delay(1_000)
      const found = await problems()
      for (const [key, atMs] of begunMs) {
        if (
          !seconds.has(key) &&
          isDone(
            found.find(one => keyOf(one) === key),
            CAUSES.get(key) ?? /^/
          )
        )
          seconds.set(key, Math.round((performance.now() - atMs) / 1_000))
      }
      if (seconds.size === CAUSES.size) return true
      throw new Error(`${[...CAUSES.keys()].filter(key => !seconds.has(key)).join(', ')}: ${JSON.stringify(found)}`)
    })
  ])
  return [...seconds].map(([key, count]) => `${count} s ${key}`).join('\n')
}

site.cleanup.add(() => endPrograms(site))
t.teardown(async () => {
  clearInterval(clients)
  await site.a.try('vm stop *')
  // The files of a container that has crashed stay mounted.
  for (const mount of readFileSync('/proc/mounts', 'utf8').split(' '))
    if (mount.startsWith(`${site.directory}/`)) runSystem('umount', mount)
  for (const server of servers.values()) server.close().closeAllConnections()
  await Promise.all([pebble.stop(), provider[Symbol.asyncDispose](), account[Symbol.asyncDispose]()])
  await stopBalancers(site)
})

t.setTimeout(HEALTHY_MS + 600_000)
await t.test('all shipped roles', { timeout: HEALTHY_MS + 600_000 }, async t => {
  await site.init('a')
  await site.join('b', 'a')
  await pebble.start(PORTS.nginx)
  await setToken(TOKEN)
  await serve(PORTS.hook, '127.0.0.1')
  const hook = { input: `http://127.0.0.1:${PORTS.hook}/` }
  await site.a.run('secret set hivemind-webhook --roles hivemind-notifier', hook)
  const prometheus = await startPrometheus(site, ['a'])
  t.teardown(prometheus.stop)
  await enableRoles()
  await giveWork()

  await t.test('a healthy cluster reports nothing', { timeout: HEALTHY_MS + 120_000 }, async t => {
    const seen: unknown[] = []
    for (const endMs = performance.now() + HEALTHY_MS; performance.now() < endMs; await delay(2_000))
      seen.push(...(await problems()), ...(await prometheus.alerts()))
    t.same(seen, [])
    t.match(await site.a.run('status'), /HEALTHY/)
  })

  await t.test('each fault shows with its cause', async t => {
    t.comment(await timed('make', (found, cause) => cause.test(found?.cause ?? '')))
    t.match(await site.a.run('status'), /CRITICAL/)
    for (const { lists, causes } of FAULTS) {
      for (const line of lists)
        t.match((await site.b.try(line)).stdout, Object.values(causes)[0] ?? '', `so does ${line} on b`)
    }
    t.match(await site.a.run('role logs nginx'), /a: nginx: .*Connection refused/)
  })

  await t.test('why names the cause at its top, also on a node that does not vote', async t => {
    const causes = {
      'late.test': /service\/late: .*ECONNREFUSED/,
      'inner.test': /service\/inner: .*127\.0\.0\.1 only/,
      huge: /no node can run it/,
      'pool/px': /401/,
      'role/pages': /exited 3 times/
    }
    for (const [missed, cause] of Object.entries(causes))
      t.match(topOf((await site.b.try('why', missed)).stdout), cause, missed)
  })

  await t.test('Prometheus has an alert for each, and data for the dashboard', async t => {
    await until('the alerts', async () => {
      const firing = (await prometheus.alerts()).map(keyOf)
      return [...CAUSES.keys()].every(key => firing.includes(key))
    })
    // A scrape lacks the metrics of a role that answers late.
    for (const query of dashboardQueries())
      t.ok(await until(query, async () => (await prometheus.query(query)).length > 0), query)
  })

  await t.test('each problem ends when it is repaired', async t => {
    t.comment(await timed('repair', found => found === undefined))
    await until('the end of all problems and alerts', async () => {
      const left = [...(await problems()), ...(await prometheus.alerts())]
      if (left.length > 0) throw new Error(JSON.stringify(left))
      return true
    })
    t.match(await site.a.run('status'), /HEALTHY/)
  })

  await t.test('routes without a balancer are critical', async t => {
    await site.a.run('role disable nginx --yes')
    await until('the problem', async () =>
      /role nginx is disabled, so nobody serves/.test(await site.a.run('problems'))
    )
    t.match(await site.a.run('status'), /CRITICAL/)
  })
})
