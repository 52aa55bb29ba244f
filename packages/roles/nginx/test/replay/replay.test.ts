/**
 * Goal: a replay sends what a route would get, without waiting for answers, and nothing that changes data unless it is
 * told to. Method: real web servers.
 */
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import type { ServerResponse } from 'node:http'
import { createServer } from 'node:https'
import { type AddressInfo, createServer as createTcpServer } from 'node:net'
import { text } from 'node:stream/consumers'
import type { RecordedRequest, ReplaySummary } from '@hivemind/contracts'
import t from 'tap'
import type { Destination } from '../../src/http-sender.ts'
import { LoadGenerator } from '../../src/replay/load-generator.ts'
import { RouteRequests } from '../../src/replay/outgoing.ts'
import { Replay } from '../../src/replay/replay.ts'
import { endpointOf, instanceAt } from '../../src/routes/instance.ts'
import { Nginx, route } from '../nginx.ts'

const nginx = new Nginx()
t.teardown(async () => await nginx.stop())

const shop = route('shop.test', '/', 'service:shop')
const api = route('shop.test', '/api', 'service:api/v2', { requestHeaders: ['X-Team: a'] })
const sites = route('*.sites.test', '/', 'service:sites')
const all = [shop, api, sites]
const get = (path: string, more: Partial<RecordedRequest> = {}): RecordedRequest => ({
  at: 0,
  method: 'GET',
  path,
  ...more
})

async function replay(
  to: Destination,
  requests: readonly RecordedRequest[],
  { allMethods = false, maxOpen = 1_000 } = {},
  seen: (summary: ReplaySummary) => void = () => {}
): Promise<ReplaySummary | undefined> {
  const sender = new LoadGenerator(to, 600_000)
  const one = new Replay({ route: shop.name, requests: new RouteRequests(shop, all, allMethods), sender, maxOpen })
  const left = [...requests]
  let last: ReplaySummary | undefined
  for await (const { wantsPart, summary } of one.run(new AbortController().signal)) {
    if (wantsPart) one.add(left.splice(0, 10), left.length === 0)
    last = summary
    seen(summary)
  }
  return last
}

t.test('a request is sent only if nginx would give it to the route', async t => {
  const requests = new RouteRequests(shop, all, false)
  for (const path of ['/api', '/api/x?y', '//api/x', '/%61pi', '/x/../api/y', '/x/%2e%2e/api'])
    t.equal(requests.toBalancer(get(path)), 'other route', path)
  t.has(requests.toBalancer(get('/apis?/api', { host: 'www.example.com' })), { headers: { host: 'shop.test' } })
  const wildcard = new RouteRequests(sites, all, false)
  t.has(wildcard.toBalancer(get('/', { host: 'a.sites.test' })), { headers: { host: 'a.sites.test' } })
  t.has(wildcard.toBalancer(get('/', { host: 'shop.test' })), { headers: { host: 'replay.sites.test' } })
})

t.test('an instance gets the path and the headers that the balancer would give it', async t => {
  const requests = new RouteRequests(api, all, false)
  const instance = instanceAt('127.0.0.1', 1, 'a')
  t.has(requests.toInstance(get('/api/orders?a=/b', { headers: { 'x-team': 'b', 'user-agent': 'c' } }), instance), {
    path: '/v2/orders?a=/b',
    headers: { host: 'shop.test', 'x-team': 'a', 'user-agent': 'c' }
  })
  t.has(requests.toInstance(get('/api?a'), instance), { path: '/v2?a' })
})

t.test('a replayed request gets no access that the original request lacked', async t => {
  const requests = new RouteRequests(api, all, false)
  for (const status of [401, 403]) t.equal(requests.toBalancer(get('/api', { status })), 'was denied')
  const write = get('/api', { headers: { 'X-HTTP-Method-Override': 'DELETE' } })
  t.equal(requests.toBalancer(write), 'changes data')
  t.has(new RouteRequests(api, all, true).toBalancer(write), { headers: { 'x-http-method-override': 'DELETE' } })
  t.same(requests.toBalancer(get('/api', { headers: { 'x-hivemind-cluster': 'a', 'x-hivemind-shadow': 'b' } })), {
    method: 'GET',
    path: '/api',
    headers: { host: 'shop.test' }
  })
  for (const path of ['/x/../api/y', '/admin/..%2fapi', '/api/%2E%2E/api'])
    t.equal(requests.toInstance(get(path), instanceAt('127.0.0.1', 1, 'a')), 'other route', path)
})

t.test('only safe methods are sent unless all are wanted, and never a request without its body', async t => {
  const got: string[] = []
  const instance = await nginx.serve('a', async (asked, answer) => {
    const { 'x-forwarded-for': client = '-', 'x-hivemind-replay': mark } = asked.headers
    got.push(`${asked.method} ${asked.url} ${client} ${mark} ${await text(asked)}`.trim())
    answer.end()
  })
  const headers = { 'Content-Length': '99', 'x-forwarded-for': '10.0.0.1' }
  const requests = [
    get('/a'),
    get('/b', { method: 'delete', body: 'YQ==', headers }),
    get('/c', { method: 'PUT', lacksBody: true })
  ]
  const to = { ...endpointOf(instance), tls: null }
  t.has(await replay(to, requests), { sent: 1, skipped: { 'changes data': 2 } })
  t.same(got.splice(0), ['GET /a - 1'])
  t.has(await replay(to, requests, { allMethods: true }), { sent: 2, skipped: { 'body not recorded': 1 } })
  t.same(got.sort(), ['DELETE /b - 1 a', 'GET /a - 1'])
})

t.test('requests do not wait for answers, and beyond the limit they are dropped', async t => {
  const held: ServerResponse[] = []
  const instance = await nginx.serve('a', (_, answer) => {
    held.push(answer)
  })
  const requests = Array.from({ length: 45 }, (_, at) => get('/', { at }))
  const summary = await replay({ ...endpointOf(instance), tls: null }, requests, { maxOpen: 40 }, ({ dropped }) => {
    if (dropped === 5 && held.length === 40) for (const answer of held.splice(0)) answer.end()
  })
  t.has(summary, { sent: 40, dropped: 5, statuses: { 200: 40 } })
})

t.test('requests are dropped while the open ones fill their memory', async t => {
  const held: ServerResponse[] = []
  const instance = await nginx.serve('a', (asked, answer) => {
    asked.resume().on('end', () => held.push(answer))
  })
  const requests = Array(130).fill(get('/', { method: 'PUT', body: 'a'.repeat(262_144) }))
  const summary = await replay({ ...endpointOf(instance), tls: null }, requests, { allMethods: true }, now => {
    if (now.sent + now.dropped === 130) for (const answer of held.splice(0)) answer.end()
  })
  t.has(summary, { sent: 128, dropped: 2, statuses: { 200: 128 } })
})

t.test('no request is sent early, and the summary tells how each has ended', async t => {
  const startMs = performance.now()
  let lastMs = 0
  const instance = await nginx.serve('a', ({ url = '' }, answer) => {
    lastMs = performance.now()
    if (url === '/half') answer.writeHead(200, { 'content-length': 9 }).write('a', () => answer.destroy())
    else if (url === '/none') answer.destroy()
    else answer.writeHead(Number(url.slice(1))).end()
  })
  const requests = [
    get('/200', { status: 304 }),
    get('/404', { status: 200 }),
    get('/503'),
    get('/half'),
    get('/none', { at: 300 })
  ]
  t.has(await replay({ ...endpointOf(instance), tls: null }, requests), {
    sent: 5,
    failed: 3,
    refused: 1,
    changed: 1,
    statuses: { '200': 1, '404': 1, '503': 1, 'broken off': 1, reset: 1 }
  })
  t.ok(lastMs - startMs >= 299)
})

t.test('HTTPS follows the header of the PROXY protocol', async t => {
  const key = `${nginx.directory}/key.pem`
  const cert = `${nginx.directory}/cert.pem`
  const words = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=shop.test'.split(' ')
  execFileSync('openssl', [...words, '-keyout', key, '-out', cert], { stdio: 'ignore' })
  const secure = createServer({ key: readFileSync(key), cert: readFileSync(cert) }, (_, answer) => answer.end())
  let header = ''
  const entrance = createTcpServer(socket =>
    socket.once('readable', () => {
      header = String(socket.read(15))
      secure.emit('connection', socket)
    })
  )
  await new Promise<void>(resolve => entrance.listen(0, '127.0.0.1', resolve))
  t.teardown(() => void entrance.close())
  const { port } = entrance.address() as AddressInfo
  const to = { host: '127.0.0.1', port, tls: { rejectUnauthorized: false }, proxyProtocol: true }
  t.has(await replay(to, [get('/')]), { statuses: { 200: 1 } })
  t.equal(header, 'PROXY UNKNOWN\r\n')
})
