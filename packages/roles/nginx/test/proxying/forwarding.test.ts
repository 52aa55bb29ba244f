/** What an instance learns about a request: the host that chose its route, and the client as nginx has seen it. */
import type { IncomingHttpHeaders } from 'node:http'
import t from 'tap'
import { Nginx, route, skip } from '../nginx.ts'

t.test('an instance can trust the host and the forwarding headers', { skip }, async t => {
  const nginx = new Nginx()
  t.teardown(async () => await nginx.stop())
  const instance = await nginx.serve('one', ({ headers }, answer) => answer.end(JSON.stringify(headers)))
  const behindProxy = [
    'proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for',
    'proxy_set_header X-Client $http_cf_connecting_ip'
  ]
  await nginx.start([
    route('shop.test', '/', 'service:web'),
    route('admin.test', '/', 'service:web', { directives: ['deny all'] }),
    route('cached.test', '/', 'service:web', { cache: '10m', rate: '1000/s', directives: ['proxy_set_header A b'] }),
    route('id.test', '/', 'service:web', { directives: ['proxy_set_header X-Trace $request_id'] }),
    route('user.test', '/', 'service:web', { requestHeaders: ['X-User: ann'] }),
    route('cdn.test', '/', 'service:web', { directives: behindProxy }),
    route('*', '/', 'service:web')
  ])
  await nginx.putInstances({ 'service:web': [instance] })
  const seen = async (host: string, path: string, headers = {}): Promise<IncomingHttpHeaders> =>
    JSON.parse((await nginx.ask(host, path, { headers })).text) as IncomingHttpHeaders

  await t.test('the instance gets the host by which the route was chosen', async t => {
    const cases: ReadonlyArray<readonly [header: string, target: string, expected: string]> = [
      ['shop.test:8080', '/', 'shop.test:8080'],
      ['[::1]:8080', '/', '[::1]:8080'],
      ['SHOP.test.', '/', 'shop.test'],
      ['admin.test', 'http://shop.test/', 'shop.test'],
      ['admin.test:1', 'http://shop.test:81/', 'shop.test:81'],
      ['admin.test:1', 'http://shop.test/a:2', 'shop.test'],
      ['shop.test:80@admin.test', '/', 'shop.test'],
      ['admin.test', 'http://cached.test/', 'cached.test']
    ]
    for (const [header, target, expected] of cases) {
      const headers = await seen(header, target)
      t.same([headers.host, headers['x-forwarded-host']], [expected, expected], `${target} with ${header}`)
    }
  })

  await t.test('the instance gets no forwarding header that a client has set', async t => {
    const names = [
      'Forwarded',
      'X-Forwarded-For',
      'X-Forwarded-Host',
      'X-Forwarded-Proto',
      'X-Forwarded-Port',
      'X-FORWARDED-User',
      'X-Real-IP',
      'X-Original-URL',
      'X-Rewrite-URL',
      'X-Host',
      'True-Client-IP',
      'CF-Connecting-IP',
      'Client-IP',
      'X_Forwarded_For',
      'X_Real_IP',
      'X-Forwarded_Proto',
      'X_Request_Id',
      'Proxy'
    ]
    const madeUp = { ...Object.fromEntries(names.map(name => [name, ['made-up', 'made-up']])), 'X-Api-Key': 'kept' }
    for (const host of ['shop.test', 'cached.test']) {
      const headers = await seen(host, '/headers', madeUp)
      t.same(
        Object.keys(headers).filter(name => headers[name]?.includes('made-up')),
        [],
        host
      )
      t.match(headers, { 'x-forwarded-for': 'unix:', 'x-forwarded-proto': 'http', 'x-api-key': 'kept' })
    }
  })

  await t.test('a header with an underscore arrives, unless an application could take it for another one', async t => {
    const headers = await seen('user.test', '/', { api_key: 'kept', X_User: 'root', 'X-Team': 'a', X_Team: 'b' })
    t.same(
      [headers['api_key'], headers['x-user'], headers['x_user'], headers['x_team']],
      ['kept', 'ann', undefined, undefined]
    )
  })

  await t.test('headers are also filtered when a request has hundreds of them', async t => {
    const many = Object.fromEntries(Array.from({ length: 500 }, (_, at) => [`x-${at}`, '1']))
    const headers = await seen('shop.test', '/', { ...many, Forwarded: 'made-up' })
    t.same([headers['x-499'], headers.forwarded], ['1', undefined])
  })

  await t.test('the instance and the client get the same new ID for each request', async t => {
    const ids = new Set<unknown>()
    for (let at = 0; at < 40; at++) {
      const { text, headers } = await nginx.ask(at === 0 ? 'id.test' : 'shop.test', '/')
      const asked = JSON.parse(text) as IncomingHttpHeaders
      if (at === 0) t.equal(asked['x-trace'], headers['x-request-id'], 'also a directive')
      if (asked['x-request-id'] === headers['x-request-id'])
        ids.add(/^[0-9a-f]{32}$/.exec(`${asked['x-request-id']}`)?.[0])
    }
    t.same([ids.size, ids.has(undefined)], [40, false])
  })

  await t.test('a route behind another proxy can pass its forwarding headers on', async t => {
    const headers = await seen('cdn.test', '/', { 'X-Forwarded-For': '192.0.2.1', 'CF-Connecting-IP': '192.0.2.2' })
    t.match(headers, { 'x-forwarded-for': '192.0.2.1, unix:', 'x-client': '192.0.2.2' })
  })
})
