/** What a balancer says about an instance that was updated, and the headers of its tests. With the real nginx. */
import type { IncomingHttpHeaders } from 'node:http'
import t from 'tap'
import { admissionOf, readinessObstacle } from '../../src/instances/readiness.ts'
import { testHeaders, testInstance } from '../../src/instances/test-request.ts'
import type { Route } from '../../src/routes/route.ts'
import { unusedPort } from '../cluster.ts'
import { Nginx, route, skip } from '../nginx.ts'

const POOL = 'service:shop'
const nginx = new Nginx()
t.teardown(async () => await nginx.stop())

const tested = (host: string, settings: object = {}): Route => route(host, '/', POOL, { test: 'GET /', ...settings })
const shop = tested('shop.test', {
  https: 'off',
  requestHeaders: ['X-Tenant: für $1, "a": \\b', 'X-Forwarded-Host:', 'X-Layer: option'],
  directives: ['proxy_set_header X-Layer "a directive"', 'proxy_set_header Host inside.test']
})
if (skip === false) await nginx.start([shop])

t.test('a test has the headers that nginx sends for its route', { skip }, async t => {
  const seen: IncomingHttpHeaders[] = []
  const instance = await nginx.serve('a', ({ headers }, answer) => answer.end(String(seen.push(headers))))
  await nginx.putInstances({ [POOL]: [instance] })
  await nginx.ask('shop.test', '/')
  await testInstance(instance, shop)
  const [real, test] = seen.map(headers =>
    ['host', 'x-forwarded-host', 'x-forwarded-proto', 'x-tenant', 'x-layer'].map(name => headers[name])
  )
  t.strictSame(test, real)
  t.equal(test?.[0], 'inside.test')
})

t.test('a balancer is ready once it knows, has tested and can reach the instances', { skip }, async t => {
  const instance = await nginx.serve('a', (_, answer) => answer.end())
  const view = { services: { [POOL]: [instance] }, unknownNodes: [] }
  t.match(await readinessObstacle([shop], { ...view, unknownNodes: ['b'] }, view.services), /services of b/)
  t.match(await readinessObstacle([shop], view, {}), /has passed its test/)
  // Another test could take a free port, but not one that this test holds at another address.
  const gone = { ...instance, address: '127.0.0.254' }
  t.match(await readinessObstacle([shop], view, { [POOL]: [gone] }), /cannot reach/)
  t.equal(await readinessObstacle([shop], view, view.services), '')
  t.equal(await readinessObstacle([shop], { ...view, services: {} }, {}), '', 'no other balancer has one either')
})

t.test('a balancer behind NAT does not wait for a replica behind another router', { skip }, async t => {
  const near = await nginx.serve('a', (_, answer) => answer.end())
  const far = { ...near, node: 'b', port: await unusedPort(), nat: 'tunnelled' as const }
  const alone = { services: { [POOL]: [far] }, unknownNodes: [] }
  const both = { ...alone, services: { [POOL]: [near, far] } }
  t.equal(await readinessObstacle([shop], alone, {}), '')
  t.equal(await readinessObstacle([shop], both, both.services), '')
  t.match(await readinessObstacle([shop], both, {}), /has passed its test/)
})

t.test('a test guesses HTTPS and a name for a wildcard first', async t => {
  const sent = (one: Route): readonly string[] =>
    testHeaders(one, { id: '10.0.0.5:80' }).map(headers => `${headers['x-forwarded-proto']}://${headers['host']}`)
  t.same(sent(tested('shop.test')), ['https://shop.test', 'http://shop.test'])
  t.same(sent(tested('shop.test', { https: 'off' })), ['http://shop.test'])
  t.same(sent(tested('*.shop.test')), ['https://www.shop.test', 'http://10.0.0.5:80'])
  t.same(sent(tested('*', { https: 'on' })), ['https://10.0.0.5:80', 'http://10.0.0.5:80'])
})

t.test('a test that expects the redirect of plain HTTP passes, and an error with HTTPS is not excused', async t => {
  let status = 200
  const instance = await nginx.serve('a', ({ headers }, answer) =>
    answer.writeHead(headers['x-forwarded-proto'] === 'https' ? status : 301).end()
  )
  const old = tested('shop.test', { test: 'GET / 301' })
  await t.resolves(testInstance(instance, old))
  status = 500
  await t.rejects(testInstance(instance, old), /status 500, expected 301/)
})

t.test('an instance is admitted when it passes the test now, and nginx sends requests to it', { skip }, async t => {
  let status = 200
  const a = await nginx.serve('a', (_, answer) => answer.writeHead(status).end())
  const b = await nginx.serve('b')
  const view = { services: { [POOL]: [a, b] }, draining: {} }
  const input = { service: 'shop', node: 'a', port: a.port, waitedMs: 0 }
  const state = async (more = {}, routes = [shop], seen = view): Promise<string> =>
    (await admissionOf({ ...input, ...more }, routes, seen)).state
  t.equal(await state({}, [route('shop.test', '/', POOL)]), 'untested')
  t.equal(await state({}, [shop], { ...view, draining: view.services }), 'untested', 'its machine is drained')
  t.equal(await state({ port: b.port }), 'waiting', 'the balancer has another port')
  await nginx.putInstances({})
  t.equal(await state(), 'waiting', 'nginx does not have it')
  await nginx.putInstances(view.services)
  t.equal(await state(), 'admitted')
  status = 503
  t.equal(await state(), 'waiting')
  status = 500
  t.equal(await state(), 'failed')
  while (!nginx.output.includes('ejects instance')) await nginx.ask('shop.test', '/')
  status = 200
  t.match(await admissionOf(input, [shop], view), { state: 'waiting', reason: /has ejected/ })
  t.equal(await state({ waitedMs: 35_000 }), 'admitted', 'no client has come to probe it')
})
