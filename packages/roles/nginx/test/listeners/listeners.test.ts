/** What a node plans to listen on, and which instances its TCP routes get. Nothing here connects anywhere. */
import { once } from 'node:events'
import { existsSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import t from 'tap'
import { config } from '../../src/config.ts'
import { FILES } from '../../src/files.ts'
import { InstanceBackoff } from '../../src/listeners/instance-backoff.ts'
import { Listeners } from '../../src/listeners/listeners.ts'
import { renderConfig } from '../../src/nginx/config-text.ts'
import { STREAM_MODULE } from '../../src/nginx/stream-lines.ts'
import { type Instance, instanceAt } from '../../src/routes/instance.ts'
import { permissionProblem } from '../../src/routes/permissions.ts'
import { writeProblem } from '../../src/routes/target-rule.ts'
import { selectView, type View } from '../../src/view.ts'
import { route } from '../nginx.ts'

const skip = !existsSync(STREAM_MODULE) && 'needs nginx with its module for TCP'
const FLOATING = '203.0.113.10'
const self = { id: 'a', name: 'a' }
process.chdir(t.testdir())

const servers = [createServer().listen(0), createServer().listen(0)]
await Promise.all(servers.map(async server => await once(server, 'listening')))
const [port = 0, tcpPort = 0] = servers.map(server => (server.address() as AddressInfo).port)
await Promise.all(servers.map(async server => await once(server.close(), 'close')))
const database = route(`tcp:${tcpPort}`, '/', 'service:db')

async function plan(
  listeners: Listeners,
  over: Partial<View>,
  address = '127.0.0.1',
  instances: readonly Instance[] = []
) {
  const settings = config.parse({ port, address })
  const view = selectView({ self, degraded: false, resources: [], members: [], feeds: [] }, settings)
  const context = { config: settings, self, again: () => {} } as unknown as Parameters<Listeners['plan']>[1]
  return (await listeners.plan({ ...view, ...over }, context, () => instances)).settings
}

t.test('low ports and local targets need an entry in tcpPermitted', async t => {
  const problem = (host: string, to: string, tcpPermitted: string[] = []): string | null =>
    permissionProblem(route(host, '/', to), config.parse({ tcpPermitted }))
  t.match(problem('tcp:1023', 'service:db'), /add tcp:1023 to the "tcpPermitted" setting/)
  for (const host of ['127.1', '0.0.0.0', '169.254.7.7', '[::]', '[::1]', '[fe80::7]', '[::ffff:127.0.0.1]'])
    t.match(problem('tcp:6432', `tcp://${host}:5432`, ['tcp://127.0.0.1:1']), /"tcpPermitted"/, host)
  t.equal(problem('tcp:1024', 'tcp://10.0.0.5:22'), null)
  t.equal(problem('tcp:25', 'tcp://[::1]:26', ['tcp:25', 'tcp://[::1]:26']), null)
  t.equal(problem('x.test', 'http://127.0.0.1:80'), null)
})

t.test('a resource has a closed address only with a permit, or by the choice of an admin', async t => {
  const rule = {
    permitted: ['tcp://127.0.0.1:81'],
    networks: [{ subnet: '10.208.0.0/22', application: 'ci' }],
    services: [],
    behind: null
  }
  const problem = (to: string, more = {}): string | null =>
    writeProblem(route('x.test', '/', to, more), undefined, rule)
  for (const host of [
    '127.1',
    '0.0.0.0',
    '[::1]',
    '[::ffff:127.0.0.1]',
    '169.254.169.254',
    '[fe80::7]',
    '[64:ff9b::a9fe:a9fe]',
    '100.100.100.200',
    '168.63.129.16',
    '[fd00:ec2::254]',
    '10.208.3.4'
  ]) {
    for (const to of [`http://${host}`, `bucket:http://${host}/x`]) {
      t.match(problem(to), /"tcpPermitted"/, to)
      t.equal(problem(to, { adminTargets: [to] }), null, to)
    }
  }
  for (const to of ['http://127.0.0.1:81', 'http://10.208.4.1', 'http://db.test', 'service:db'])
    t.equal(problem(to), null)
  t.match(problem('http://127.0.0.1:82', { adminTargets: ['http://127.0.0.1:83'] }), /loopback/)
})

t.test('a route is left out when the name of its server leads to loopback', async t => {
  const listeners = new Listeners()
  const named = route(`tcp:${tcpPort}`, '/', 'tcp://db.test:5432')
  t.same((await plan(listeners, { routes: [named] }, '127.0.0.1', [instanceAt('127.0.0.1', 5_432, 'db.test')])).tcp, [])
  t.match(listeners.refusal(named), 'add tcp://127.0.0.1:5432 to')
})

t.test('instances that lead into this node, or have a zone, are dropped, and the route stays', { skip }, async t => {
  const agents = { b: { isReachable: true, boot: 1, addresses: ['127.0.0.1'] } }
  const good = [instanceAt('127.0.0.1', 1, 'b'), instanceAt('127.0.0.9', 2, 'a'), instanceAt('10.0.0.5', tcpPort, 'c')]
  const bad = [
    instanceAt('127.0.0.1', 3, 'c'),
    instanceAt('0.0.0.0', 4, 'b'),
    instanceAt('127.0.0.1', tcpPort, 'b'),
    instanceAt('127.0.0.1', port, 'b'),
    instanceAt('fd00::5%eth0', 5, 'a')
  ]
  const { tcp } = await plan(new Listeners(), { routes: [database], agents }, '127.0.0.1', [...bad, ...good])
  t.same(
    tcp?.map(({ instances }) => instances),
    [good.map(({ id }) => id)]
  )
})

t.test('a flapping instance is added ever later, unless there is no other', async t => {
  const backoff = new InstanceBackoff()
  const at = (seconds: number, ...ids: string[]) => backoff.choose(new Map([['db', ids]]), seconds * 1_000).get('db')
  const added = Array.from({ length: 200 }, (_, seconds) => seconds).filter(
    seconds => at(seconds, 'a')?.length === 1 && at(seconds, 'a', 'b')?.length === 2
  )
  t.same(added, [0, 1, 3, 7, 15, 31, 63, 123, 183])
  t.same([backoff.isDue(242_000), backoff.isDue(243_000)], [false, true])
  t.same(at(200, 'b'), ['b'])
  t.same([at(400, 'a', 'b')?.length, at(401, 'a', 'b', 'c')?.length], [2, 3], 'after a calm minute')
})

t.test('a floating address does not take the port of a local service', { skip }, async t => {
  const view = { routes: [database], floating: [FLOATING] }
  t.match((await plan(new Listeners(), view, FLOATING)).tcp, [{ closed: [`0.0.0.0:${tcpPort}`] }])
  const ownServices = [instanceAt('10.0.0.1', tcpPort, 'a')]
  t.same((await plan(new Listeners(), { ...view, ownServices }, FLOATING)).tcp, [])
})

t.test('listeners stay when their floating address is removed, also for a later process', async t => {
  const listeners = new Listeners()
  await t.rejects(plan(new Listeners(), {}, FLOATING), /not a floating address/)
  const before = await plan(listeners, { floating: [FLOATING] }, FLOATING)
  t.same(await plan(listeners, {}, FLOATING), before)
  t.match(listeners.problem, /no longer a floating address/)
  const others = { user: null, lua: 'lua', cacheMiB: 1, trustedProxies: [], proxyProtocol: false, loopName: 'a' }
  writeFileSync(FILES.config, renderConfig([], { ...others, ...before }).text)
  t.same(await plan(new Listeners(), {}, FLOATING), before)
})
