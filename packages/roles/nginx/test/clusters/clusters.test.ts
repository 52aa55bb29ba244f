/** Three real nginx, each for a cluster that names all three: which requests leave, and what the others get. */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { request, type ServerResponse } from 'node:http'
import { join } from 'node:path'
import * as fc from 'fast-check'
import t from 'tap'
import { type MarkedRequest, markOf } from '../../src/clusters/marks.ts'
import { FILES } from '../../src/files.ts'
import { CLUSTER_HEADER } from '../../src/routes/clusters.ts'
import { instanceAt } from '../../src/routes/instance.ts'
import { ADDRESS, CLIENT, KEY, TestCluster, until, unusedPort } from '../cluster.ts'
import { route, skip } from '../nginx.ts'

const named = async (name: string): Promise<TestCluster> => new TestCluster(name, await unusedPort())
const [eu, us, asia] = [await named('eu'), await named('us'), await named('asia')] as const
const clusters = [eu.url, us.url, asia.url]
const gone = instanceAt(ADDRESS, await unusedPort(), 'gone')
const POST = { method: 'POST', body: 'order' }

/** Each test has a host and a service of its own. */
const routeOf = (name: string, settings: object = {}, base = '') =>
  route(`${name}.test`, '/', `service:${name}${base}`, { clusters, ...settings })
const ROUTES = [
  ...['plain', 'circle', 'dead', 'lost', 'busy', 'keys', 'socket'].map(name => routeOf(name)),
  routeOf('based', {}, '/v2'),
  routeOf('cached', { cache: '1h' }),
  routeOf('stream', { streaming: true }),
  routeOf('grouped', { groups: [{ name: '*', weight: 1 }] }),
  routeOf('sticky', { sticky: 'cookie' })
]
const LOCKED = { auth: 'nginx.staff' }
const GUARDED = { allow: [CLIENT, '127.52.0.2', '127.0.0.1'], rate: '2/h', rateBy: 'address' }

t.teardown(async () => {
  for (const one of [eu, us, asia]) await one.stop()
})
if (!skip) {
  await eu.start([...ROUTES, routeOf('guarded'), routeOf('closed', { allow: [CLIENT] }), routeOf('locked', LOCKED)])
  await us.start([
    ...ROUTES,
    routeOf('guarded', GUARDED),
    routeOf('closed'),
    routeOf('locked'),
    route('plain.test', '/admin', 'service:plain', { allow: ['127.0.0.1', ADDRESS] }),
    route('plain.test', '/inner', 'files:/etc'),
    route('plain.test', '/kept', 'service:plain', { cache: '1h' }),
    route('plain.test', '/files', 'files:/etc', { allow: ['127.0.0.1', ADDRESS] })
  ])
  await asia.start(ROUTES)
}

/** Only `us` has an instance, and `eu` knows it. */
async function onlyUs(name: string): Promise<void> {
  await us.serve(name)
  const isInAsia = ROUTES.some(({ host }) => host === `${name}.test`)
  await eu.sees(`${name}.test`, 'this cluster', 'ready', isInAsia ? 'no instance' : 'unusable')
}

t.test(
  'without an instance a request goes to another cluster as it came, and the next comes back',
  { skip },
  async t => {
    t.equal(await eu.answerer('plain.test'), '503')
    await onlyUs('plain')
    const body = 'x'.repeat(300_000)
    const forged = { 'x-forwarded-for': '192.0.2.9', 'x-forwarded-proto': 'https', 'x-real-ip': '192.0.2.9' }
    const answer = await eu.ask('plain.test:81', '/a%2Fb//c?d=%20e', { method: 'POST', body, headers: forged })
    const seen = JSON.parse(answer.text)
    t.has(seen, {
      cluster: 'us',
      method: 'POST',
      url: '/a%2Fb//c?d=%20e',
      body,
      headers: {
        host: 'plain.test:81',
        'x-forwarded-for': CLIENT,
        'x-real-ip': CLIENT,
        'x-forwarded-proto': 'http',
        'x-request-id': answer.headers['x-request-id']
      }
    })
    t.notOk(CLUSTER_HEADER.toLowerCase() in seen.headers)
    t.has(await eu.counts('plain.test'), { requests: 2, away: 1 })
    t.has(await us.counts('plain.test'), { requests: 1, received: 1 }, 'probes are no requests')
    await eu.serve('plain')
    t.equal(await eu.answerer('plain.test'), 'eu')
    await eu.offer('plain')
  }
)

t.test('a route that takes no requests of other clusters never judges them by their sender', { skip }, async t => {
  t.equal((await eu.ask('plain.test', '/admin')).status, 503)
  t.equal((await eu.ask('plain.test', '/files/hostname')).status, 503)
})

t.test('a route that takes no requests of other clusters gives them neither files nor its cache', { skip }, async t => {
  await until(async () => (await us.ask('plain.test', '/kept')).headers['x-cache'] === 'HIT')
  for (const path of ['/inner/passwd', '/kept'])
    t.same([(await us.ask('plain.test', path)).status, (await eu.ask('plain.test', path)).status], [200, 503], path)
})

t.test('an instance may answer a request of another cluster with a file of such a route', { skip }, async t => {
  await us.serve('plain', (_, answer) => answer.writeHead(200, { 'x-accel-redirect': '/inner/passwd' }).end())
  t.has(await eu.ask('plain.test', '/', POST), { status: 200, text: readFileSync('/etc/passwd', 'utf8') })
  await us.serve('plain')
})

t.test('a client can neither make up a mark nor use one for another request', { skip }, async t => {
  const real: MarkedRequest = {
    kind: 'outage',
    scheme: 'https',
    client: '2001:db8::1',
    method: 'GET',
    host: 'plain.test',
    path: '/'
  }
  const mark = markOf(KEY, real, Date.now())
  t.has(JSON.parse((await us.ask('plain.test', '/', { headers: { [CLUSTER_HEADER]: mark } })).text).headers, {
    'x-forwarded-for': '2001:db8::1',
    'x-forwarded-proto': 'https'
  })
  const others = [{ method: 'POST' }, { host: 'busy.test' }, { path: '/other' }]
  for (const wrong of [
    '',
    '192.0.2.1',
    mark.replace(/1$/, '2'),
    `${mark} 192.0.2.1`,
    mark.replace('https', 'http'),
    mark.slice(1),
    markOf('x'.repeat(32), real, Date.now()),
    markOf('', real, Date.now()),
    markOf(KEY, real, Date.now() - 400_000),
    ...others.map(other => markOf(KEY, { ...real, ...other }, Date.now()))
  ])
    for (const cluster of [eu, us])
      t.equal(
        await cluster.answerer('plain.test', { headers: { [CLUSTER_HEADER]: wrong } }),
        '421',
        `${cluster.name}: ${wrong}`
      )
  t.equal(
    await us.answerer('plain.test', { headers: { x_hivemind_cluster: mark, [CLUSTER_HEADER]: '192.0.2.1' } }),
    '421'
  )
})

t.test('a mark with any character changed or added is refused', { skip }, async t => {
  const marked = { kind: 'outage', scheme: 'http', client: '192.0.2.1', method: 'GET', path: '/' } as const
  const mark = markOf(KEY, { ...marked, host: 'plain.test' }, Date.now())
  const answers = new Set<string>()
  const change = fc.tuple(fc.nat(mark.length - 1), fc.string({ minLength: 1, maxLength: 1 }), fc.nat(1))
  for (const [at, character, removed] of await fc.sample(change, { seed: 1, numRuns: 100 })) {
    const changed = mark.slice(0, at) + character + mark.slice(at + removed)
    if (changed.trim() !== mark)
      answers.add(await us.answerer('plain.test', { headers: { [CLUSTER_HEADER]: changed } }))
  }
  t.same([...answers], ['421'])
})

t.test('both clusters apply their networks, passwords and limits to the real client', { skip }, async t => {
  await onlyUs('guarded')
  const from = async (from: string): Promise<string> => await eu.answerer('guarded.test', { from })
  t.same([await from(CLIENT), await from(CLIENT), await from(CLIENT)], ['us', 'us', '429'])
  t.same([await from('127.52.0.2'), await from('127.52.0.3')], ['us', '403'])
  await onlyUs('closed')
  t.same([await eu.answerer('closed.test'), await eu.answerer('closed.test', { from: '127.52.0.3' })], ['us', '403'])
  await onlyUs('locked')
  t.equal(await eu.answerer('locked.test'), '401')
})

t.test('no request goes in a circle, although each of three clusters takes the others for ready', { skip }, async t => {
  const all = [eu, us, asia]
  for (const one of all) await one.serve('circle')
  for (const one of all) await one.sees('circle.test', ...all.map(other => (other === one ? 'this cluster' : 'ready')))
  const last = await asia.serve('circle')
  for (const one of all) await one.offer('circle')
  t.equal(await eu.answerer('circle.test', POST), '503')
  t.same([await us.counts('circle.test'), await asia.counts('circle.test')], [undefined, undefined])
  await asia.offer('circle', last)
  for (let round = 0; round < 8; round++) t.equal(await eu.answerer('circle.test', POST), 'asia')
})

t.test('a request that reached no instance goes to another cluster, whatever its method', { skip }, async t => {
  await onlyUs('dead')
  await eu.offer('dead', gone)
  const body = 'x'.repeat(300_000)
  t.has(JSON.parse((await eu.ask('dead.test', '/', { method: 'POST', body })).text), { cluster: 'us', body })
  await us.offer('dead', gone)
  t.equal(await eu.answerer('dead.test', POST), '503')
})

t.test('a request that an instance has lost goes to another cluster only if it is repeatable', { skip }, async t => {
  await onlyUs('lost')
  await eu.serve('lost', asked => asked.socket.destroy())
  t.equal(await eu.answerer('lost.test', { method: 'PUT' }), '502')
  t.same([await eu.answerer('lost.test', POST), await eu.answerer('lost.test')], ['502', 'us'])
})

t.test('a streamed request body is not sent a second time', { skip }, async t => {
  await onlyUs('stream')
  t.has(JSON.parse((await eu.ask('stream.test', '/', POST)).text), { cluster: 'us', body: 'order' })
  await eu.offer('stream', gone)
  t.same([await eu.answerer('stream.test', POST), await eu.answerer('stream.test')], ['502', 'us'])
})

t.test('a websocket goes to another cluster in an outage', { skip }, async t => {
  await onlyUs('socket')
  us.nginx.lastServer.on('upgrade', (_, socket) => {
    socket.write('HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n')
    socket.on('error', () => {}).pipe(socket)
  })
  const headers = { host: 'socket.test', connection: 'upgrade', upgrade: 'websocket' }
  const [, socket] = await once(request({ host: ADDRESS, port: eu.port, headers, agent: false }).end(), 'upgrade')
  socket.write('hello')
  t.equal(String((await once(socket, 'data'))[0]), 'hello')
  socket.destroy()
})

t.test('a fresh answer comes from the cache here, until a request that was sent away changes it', { skip }, async t => {
  await onlyUs('cached')
  await eu.serve('cached')
  await until(async () => (await eu.ask('cached.test')).headers['x-cache'] === 'HIT')
  await eu.offer('cached')
  t.same([await eu.answerer('cached.test'), await eu.answerer('cached.test', POST)], ['eu', 'us'])
  t.equal(await eu.answerer('cached.test'), 'us')
  await until(async () => (await eu.ask('cached.test')).headers['x-cache'] === 'HIT')
})

t.test('requests that were sent away count as load here, but not as answers of a group', { skip }, async t => {
  const instance = await us.nginx.serve('us', (_, answer) => answer.writeHead(500).end())
  await us.nginx.putInstances({ 'groups:grouped.test-': [Object.assign(instance, { group: '*', weight: 1 })] })
  await eu.sees('grouped.test', 'this cluster', 'ready', 'no instance')
  t.equal(await eu.answerer('grouped.test'), '500')
  t.same(await eu.control('/groups'), { counts: {}, open: {} })
  t.has(await us.control('/groups'), { counts: { 'grouped.test-|*|errors': 1 } })
  t.has(await eu.control('/waits'), { counts: { 'grouped.test-#away|0': 1 } })
})

/** Gives a cluster an instance that answers nothing, and waits until it has enough requests to be overloaded. */
async function overload(cluster: TestCluster, name: string) {
  const held: ServerResponse[] = []
  const open: Array<Promise<unknown>> = []
  let holds = true
  await cluster.serve(name, ({ url }, answer) => {
    if (holds && url?.endsWith('/held') === true) held.push(answer)
    else answer.end(JSON.stringify({ cluster: cluster.name, url }))
  })
  /** The request is marked as coming from another cluster, so that nginx does not send it away. */
  const add = async (): Promise<void> => {
    const marked = { kind: 'outage', scheme: 'http', client: CLIENT, method: 'GET', path: '/held' } as const
    const mark = markOf(KEY, { ...marked, host: `${name}.test` }, Date.now())
    open.push(cluster.ask(`${name}.test`, '/held', { headers: { [CLUSTER_HEADER]: mark } }))
    await until(() => held.length === open.length)
  }
  await Promise.all(Array.from({ length: 60 }, add))
  await until(async () => {
    await add()
    const probe = {
      kind: 'probe',
      scheme: 'http',
      client: CLIENT,
      method: 'GET',
      host: `${name}.test`,
      path: '/'
    } as const
    const { text } = await cluster.ask(probe.host, '/', {
      headers: { [CLUSTER_HEADER]: markOf(KEY, probe, Date.now()) }
    })
    return JSON.parse(text).isOverloaded
  })
  return async (): Promise<void> => {
    holds = false
    for (const answer of held) answer.end()
    await Promise.all(open)
  }
}

t.test('requests leave while instances are overloaded, and stay again afterwards', { skip }, async t => {
  await onlyUs('busy')
  const relieve = await overload(eu, 'busy')
  t.equal(await eu.answerer('busy.test', POST), 'us')
  await eu.check()
  t.has(eu.watcher.exchangeOf({ name: 'busy.test-' }), { isSending: true })
  await relieve()
  t.equal(await eu.answerer('busy.test'), 'eu')
})

t.test('a request that the other cluster refuses comes back, with its path replaced once', { skip }, async t => {
  await onlyUs('based')
  const reliefs = await Promise.all([overload(eu, 'based'), overload(us, 'based')])
  t.same(JSON.parse((await eu.ask('based.test', '/x?y', POST)).text), { cluster: 'eu', url: '/v2/x?y' })
  await eu.sees('based.test', 'this cluster', 'overloaded', 'no instance')
  await until(() =>
    new RegExp(`POST /x.*:${us.port} : `).test(readFileSync(join(eu.nginx.directory, FILES.accessLog), 'utf8'))
  )
  for (const relieve of reliefs) await relieve()
})

t.test('in an outage, sticky clients get the cookie of their new instance', { skip }, async t => {
  await onlyUs('sticky')
  const { text, headers } = await eu.ask('sticky.test')
  t.match([JSON.parse(text).cluster, headers['set-cookie']?.length], ['us', 1])
})

t.test('the secret is changed in three steps without a refusal, and a wrong one is named', { skip }, async t => {
  const next = 'n'.repeat(32)
  await onlyUs('keys')
  for (const value of [`${KEY}\n${next}`, `${next}\n${KEY}`, next])
    for (const one of [eu, us]) {
      await one.setSecret(value)
      await eu.sees('keys.test', 'this cluster', 'ready', value.startsWith(KEY) ? 'no instance' : 'unusable')
      t.equal(await eu.answerer('keys.test'), 'us')
    }
  t.match((await eu.sees('keys.test', 'this cluster', 'ready', 'unusable'))[2], {
    failure: /does not accept the secret/
  })
})

t.test('a request stays here when the other cluster is down', { skip }, async t => {
  for (const one of [eu, us]) await one.setSecret(KEY)
  await onlyUs('plain')
  const relieve = await overload(eu, 'plain')
  await us.stop()
  t.equal(await eu.answerer('plain.test', POST), 'eu')
  await eu.sees('plain.test', 'this cluster', 'unusable', 'no instance')
  await relieve()
  t.notMatch(eu.nginx.output + asia.nginx.output + us.nginx.output, /lua|\[(alert|crit)\]/)
})
