/**
 * Goal: the role nginx listens where its settings and its TCP routes say, whatever it has listened on before. Method:
 * the real nginx and PostgreSQL on one node, in a network namespace.
 *
 * Roles: certificates, floating-ip, host, nginx.
 */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { connect } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { connect as connectSecurely } from 'node:tls'
import t from 'tap'
import { enterOwnNetwork, runSystem, Site, unavailable, until } from '../rig/index.ts'
import { isServed } from '../rig/ports.ts'
import { openSession, Postgres, postgresUnavailable, query } from '../rig/programs/postgres.ts'
import { askStatus, endPrograms, stopBalancers } from '../rig/steps/balancers.ts'

const skip = unavailable('unshare', 'ip', 'nginx', 'openssl') || postgresUnavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()
for (const line of [
  'link set lo up',
  'link add lan type veth peer name other',
  'link set lan up',
  'link set other up',
  'address add 203.0.113.1/24 dev lan'
])
  runSystem('ip', ...line.split(' '))

const ONE = '127.0.0.2'
const OTHER = '127.0.0.4'
const FLOATING = '203.0.113.10'
const LOCAL_DATABASE = 'tcp://127.0.0.1:5432'
const site = new Site()
const postgres = new Postgres()
const application = createServer((_, answer) => answer.end('shop')).listen(9_000, '127.0.0.1')
t.teardown(async () => {
  application.close().closeAllConnections()
  await postgres.stop()
  endPrograms(site)
  await stopBalancers(site)
})

const refusal = async (line: string): Promise<string> => (await site.a.try(line)).stderr
const item = async (line: string) => (await site.a.json(`${line}`)).item
const set = async (settings: object): Promise<void> => {
  const all = { port: 8_080, tcpPermitted: [LOCAL_DATABASE], ...settings }
  await site.a.run(`role update nginx --config ${JSON.stringify(all)}`)
}
const hasProblem = async (route: string, cause: RegExp): Promise<void> =>
  void (await until(`${cause} at ${route}`, async () => cause.test((await item(`route show ${route}`)).problem)))
const isShop = async (host: string, port = 8_080): Promise<boolean> =>
  await askStatus({ host, port }, 'shop.test').then(
    status => status === 200,
    () => false
  )
const roleFile = (name: string): string => readFileSync(join(site.a.dataDir, 'roles/nginx', name), 'utf8')
const serverAt = async (host: string, port = 5_432): Promise<string> =>
  await query(host, port, 'select inet_server_addr()')

t.before(async () => {
  await Promise.all([site.init(), postgres.start(['127.0.0.1', '127.0.0.3'])])
  await site.a.run('role enable host')
  await site.a.run(`role enable nginx --set port=8080 --set address=${ONE} --set tcpPermitted=${LOCAL_DATABASE}`)
  await site.a.run('route add shop.test --to http://127.0.0.1:9000 --https on')
})

await t.test('a session with PostgreSQL outlives changes of routes and of instances', async t => {
  t.notMatch(roleFile('nginx.conf'), /stream_module/)
  t.has(await item('route add tcp:5432 --to service:postgres'), { name: 'tcp-5432', match: 'tcp:5432' })
  await hasProblem('tcp:5432', /no instance, and closes connections/)
  await site.a.run('service register postgres --port 5432 --address 127.0.0.1 --check tcp:5432')
  await until('the database', async () => (await serverAt(ONE)) === '127.0.0.1')
  t.has(await item('route show tcp:5432'), { timeoutSeconds: 86_400, key: 'route-tcp:5432' })
  t.has(await item('route test tcp:5432'), { route: 'tcp-5432', instance: '127.0.0.1:5432' })
  const session = openSession(ONE, 5_432)
  t.teardown(session.close)
  const backend = await session.ask('select pg_backend_pid()')
  t.match(backend, /^\d+$/)
  await site.a.run('service register postgres --port 5432 --address 127.0.0.3')
  await until('the other instance', async () => (await serverAt(ONE)) === '127.0.0.3')
  await site.a.run('route add tcp:6432 --to tcp://127.0.0.1:5432')
  await until('the other route', async () => (await serverAt(ONE, 6_432)) === '127.0.0.1')
  await site.a.run('route change tcp:5432 --allow 10.0.0.0/8')
  await until(
    'the refusal',
    async () =>
      await serverAt(ONE).then(
        () => false,
        () => true
      )
  )
  t.equal(await session.ask('select pg_backend_pid()'), backend)
  t.match(roleFile('access.log'), /"TCP 5432" 200 \d+ "-" "-" - tcp-5432 "127.0.0.3:5432"/)
  await site.a.run('route change tcp:5432 --accept opens:tcp:5432 --allow ')
})

await t.test('a TCP route cannot have the ports of the role, nor options of HTTP', async t => {
  t.match(await refusal('route add tcp:8080 --to service:postgres'), /port 8080 is used by the role itself/)
  t.match(await refusal('route add tcp:25 --to service:postgres'), /add tcp:25 to the "tcpPermitted" setting/)
  t.match(await refusal('route change tcp:5432 --cache 1m'), /cache: this option is for HTTP/)
  t.match(await refusal('route purge tcp:5432'), /no route with a cache/)
})

await t.test('a port that another program has leaves out only its route, until it is free', async t => {
  const other = createServer().listen(7_000, ONE)
  await site.a.run('route add tcp:7000 --to service:postgres')
  await hasProblem('tcp:7000', /another program listens at 127.0.0.2:7000/)
  await site.a.run('route add later.test --to http://127.0.0.1:9000')
  await until('a later route', async () => (await askStatus({ host: ONE, port: 8_080 }, 'later.test')) === 200)
  await once(other.close(), 'close')
  t.equal(await until('the route', async () => await serverAt(ONE, 7_000)), '127.0.0.3')
})

await t.test('nginx starts again although another program has taken the port of a route', async t => {
  await site.a.run('agent stop --processes')
  await until('the end of nginx', async () => !(await isServed(`${ONE}:7000`)))
  const other = createServer().listen(7_000, ONE)
  t.teardown(() => void other.close())
  await site.a.start()
  t.ok(await until('requests', async () => await isShop(ONE)))
  await hasProblem('tcp:7000', /another program/)
  await site.a.run('route remove tcp:7000')
})

await t.test('it is critical if another program has taken the port for HTTP while nginx was off', async t => {
  await site.a.run('agent stop --processes')
  await until('the end of nginx', async () => !(await isServed(`${ONE}:8080`)))
  const other = createServer().listen(8_080, '::')
  t.teardown(() => void other.close())
  await site.a.start()
  await until('the problem', async () => /critical +role\/nginx.*not-listening/.test(await site.a.run('problems')))
  t.match(await site.a.run('why shop.test'), /critical.*serves no route.*another program listens.*, seen on a\)/)
  await once(other.close(), 'close')
  t.ok(await until('all routes', async () => (await isShop(ONE)) && (await serverAt(ONE, 6_432)) === '127.0.0.1'))
})

await t.test('the address changes between one and all, and open connections stay', async t => {
  const session = openSession(ONE, 6_432)
  t.teardown(session.close)
  t.equal(await session.ask('select 1'), '1')
  await set({})
  t.same([await isShop(ONE), await isShop(OTHER), await serverAt(OTHER, 6_432)], [true, true, '127.0.0.1'])
  await hasProblem('tcp:5432', /127.0.0.3:5432 on this node belongs to a service/)
  await set({ address: OTHER })
  t.same([await isShop(ONE), await isShop(OTHER), await serverAt(OTHER)], [false, true, '127.0.0.3'])
  await set({ address: ONE })
  await until('the end of the old address', async () => !(await isShop(OTHER)))
  t.same([await isShop(ONE), await session.ask('select 2')], [true, '2'])
})

await t.test('all addresses are refused while another program has the port at one of them', async t => {
  const other = createServer().listen(8_080, OTHER)
  t.teardown(() => void other.close())
  t.match(await refusal('role update nginx --config {"port":8080}'), /another program listens at 127.0.0.4:8080/)
})

await t.test('the ports change together with the address, and the PROXY protocol is turned on and off', async t => {
  const key = site.path('shop.key')
  const cert = site.path('shop.crt')
  const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=shop.test'.split(' ')
  runSystem('openssl', ...request, '-addext', 'subjectAltName=DNS:shop.test', '-keyout', key, '-out', cert)
  await site.a.run('role enable certificates')
  await site.a.run(`certificate import ${cert} --key ${key}`)
  const isSecure = async (host: string, port: number): Promise<boolean> => {
    const socket = connectSecurely({ host, port, servername: 'shop.test', ca: readFileSync(cert) })
    return await once(socket, 'secureConnect')
      .then(
        () => true,
        () => false
      )
      .finally(() => socket.destroy())
  }
  await until('HTTPS', async () => await isSecure(ONE, 443))
  await set({ port: 8_081, grpcPort: 8_080 })
  t.same([await isShop(OTHER, 8_081), await isSecure(OTHER, 443), await isServed(`${OTHER}:8080`)], [true, true, true])
  await set({ address: ONE, httpsPort: 8_443, proxyProtocol: true, trustedProxies: ['127.0.0.0/8'] })
  await until('the PROXY protocol', async () => {
    const socket = connect(8_080, ONE)
    socket.write('PROXY TCP4 192.0.2.7 192.0.2.8 1 2\r\nGET / HTTP/1.0\r\nHost: shop.test\r\n\r\n')
    return (await text(socket)).endsWith('shop')
  })
  await set({ address: ONE, httpsPort: 8_443 })
  await until('plain connections', async () => (await isShop(ONE)) && (await isSecure(ONE, 8_443)))
  t.same([await isServed(`${ONE}:443`), await isServed(`${ONE}:8081`)], [false, false])
})

await t.test('a mistyped address is noticed, nginx goes on, and the old one can be set again', async t => {
  const update = site.a.try('role update nginx --set address=203.0.113.99')
  await until('the cause', async () =>
    /does not have the address 203.0.113.99, and it is not a floating address/.test(await site.a.run('role show nginx'))
  )
  t.ok(await isShop(ONE))
  await site.a.run('role update nginx --abort')
  await update
  await site.a.run('route remove later.test')
  await until('a change', async () => (await askStatus({ host: ONE, port: 8_080 }, 'later.test')) === 404)
})

await t.test('a floating address is served as soon as the node gets it, and no other', async t => {
  await site.a.run('role enable floating-ip')
  // It waits for a holder, which there is only when the check passes.
  const added = site.a.run(`address add ${FLOATING}/24 --check tcp:127.0.0.1:6000`).catch(String)
  await until('the floating address', async () => (await site.a.run('address list')).includes(FLOATING))
  await set({ address: FLOATING })
  t.notMatch(runSystem('ip', 'address'), FLOATING)
  t.same([await isShop('127.0.0.1'), await isShop('203.0.113.1')], [true, false], 'loopback is for checks')
  await t.rejects(serverAt('203.0.113.1', 6_432))
  const check = createServer().listen(6_000, '127.0.0.1')
  t.teardown(() => void check.close())
  await until('the address', async () => runSystem('ip', 'address').includes(FLOATING))
  t.same([await isShop(FLOATING), await serverAt(FLOATING, 6_432)], [true, '127.0.0.1'])
  await until('the port that PostgreSQL has at other addresses', async () => await serverAt(FLOATING))
  await added
})
