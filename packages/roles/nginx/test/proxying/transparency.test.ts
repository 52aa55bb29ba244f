/** Through the real nginx, an application and its clients see what they would see without it. */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { request } from 'node:http'
import { connect as connectHttp2 } from 'node:http2'
import { connect } from 'node:net'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import t from 'tap'
import { FILES } from '../../src/files.ts'
import { Nginx, route, skip } from '../nginx.ts'
import { type Answered, application, http1, http2, oddRequests } from '../odd-requests.ts'

if (skip) {
  t.pass('', { skip })
  process.exit()
}

const nginx = new Nginx({ grpcListen: ['unix:http2.sock'] }, config =>
  config.replace('worker_processes auto', 'worker_processes 1').replace('default $scheme;', 'default https;')
)
const CORS = {
  responseHeaders: ['Access-Control-Allow-Origin: *', 'Cache-Control: max-age=600'],
  hsts: '1d',
  timeoutSeconds: 1,
  directives: ['add_header X-Own own always']
}
const GUARDS = { allow: { allow: ['192.0.2.1'] }, auth: { auth: 'nginx.staff' } }
const HINTING = { first: {}, second: {}, cached: { cache: '1m' }, streaming: { streaming: true } }
await nginx.start([
  route('app.test', '/', 'service:app'),
  route('app.test', '/app', 'service:app/'),
  route('app.test', '/hints', 'service:app/'),
  route('app.test', '/t/*', 'service:app/v2'),
  route('base.test', '/', 'service:app/v2'),
  route('write.test', '/', 'service:app'),
  route('app.test', '/own', 'service:app/', { directives: ['proxy_redirect off'] }),
  route('cors.test', '/', 'service:broken', CORS),
  route('cors.test', '/none', 'service:none', CORS),
  route('retry.test', '/', 'service:many'),
  route('events.test', '/', 'service:events', { streaming: true }),
  ...Object.entries(HINTING).map(([name, settings]) => route(`${name}.test`, '/', 'service:app', settings)),
  ...Object.entries(GUARDS).flatMap(([name, guard]) => [
    route(`${name}.test`, '/', 'service:app'),
    route(`${name}.test`, '/admin', 'service:app', guard),
    route(`${name}.test`, '/*'.repeat(256), 'service:app', guard),
    route(`${name}.test`, '/admin/public', 'service:app'),
    route(`${name}.test`, '/users/*/orders', 'service:app', guard),
    route(`all.${name}.test`, '/', 'service:app', guard),
    route(`all.${name}.test`, '/open', 'service:app'),
    route(`all.${name}.test`, '/app', 'service:app/open')
  ])
])
const socketPath = join(nginx.directory, 'web.sock')
const session = connectHttp2('http://app.test', {
  createConnection: () => connect(join(nginx.directory, 'http2.sock'))
})
t.teardown(async () => {
  session.destroy()
  await nginx.stop()
})
const app = await nginx.serve('app', application)
await nginx.putInstances({ 'service:app': [app] })
const direct = http1({ port: app.port })
const first = http1({ socketPath })
const second = http2(session)
const CLIENTS = Object.entries({ 'HTTP/1.1': first, 'HTTP/2': second })
const INTERIM = { 'x-interim': 'yes' }

const manual = readFileSync(new URL('../../../../../docs/reference/routes.md', import.meta.url), 'utf8')
const section = /^## Headers\n(.*?)^#/ms.exec(manual)?.[1] ?? ''
/** The headers in the first column of the manual's table. */
const LISTED = new Set(
  section
    .toLowerCase()
    .match(/^\| `[^|]+/gm)
    ?.join()
    .match(/[\w-]+/g)
)
const unlisted = (headers: object): object =>
  Object.fromEntries(Object.entries(headers).filter(([name]) => !LISTED.has(name)))

function comparable({ headers: { 'x-seen': text = '{}', ...headers }, ...answer }: Answered): object {
  const seen = JSON.parse(String(text))
  return { ...answer, headers: unlisted(headers), seen: { ...seen, headers: unlisted(seen.headers ?? {}) } }
}
const urlSeen = ({ headers }: Answered): string | undefined => JSON.parse(String(headers['x-seen'] ?? '{}')).url

await t.test('200 odd requests and their answers differ only in the headers that the manual lists', async t => {
  await first('app.test', { path: '/hints', headers: INTERIM })
  for (const prefix of ['', '/app', '/hints']) {
    const differences = []
    for (const odd of await oddRequests(200)) {
      const asked = { ...odd, headers: { ...odd.headers, ...(prefix === '/hints' && INTERIM) } }
      const expected = comparable(await direct('app.test', asked))
      for (const [version, send] of CLIENTS) {
        const found = comparable(await send('app.test', { ...asked, path: prefix + asked.path }))
        if (!isDeepStrictEqual(found, expected)) differences.push({ version, found, expected })
      }
    }
    t.same(differences.slice(0, 2), [], `${differences.length} differ below ${prefix}/`)
  }
})

await t.test('the first interim answer of a route has a read repeated, and later ones are dropped', async t => {
  const asked = { path: '//a%2Fb?c', headers: { ...INTERIM, 'x-answer': 0 } }
  const write = { ...asked, method: 'POST', body: Buffer.alloc(200_000, 'ab') }
  for (const name of Object.keys(HINTING)) {
    const host = `${name}.test`
    const send = name === 'first' ? first : second
    t.match(await send(host, asked), { status: 307, headers: { location: `//${host}//a%2Fb?c` } }, name)
    for (const one of [asked, write]) t.has(comparable(await send(host, one)), comparable(await direct(host, one)))
  }
  t.equal((await second('write.test', write)).status, 502, 'a write must not be repeated')
  t.equal((await second('write.test', write)).status, 200)
})

await t.test('a stream after an interim answer arrives at once, and ends when its client leaves', async t => {
  const ends: Array<Promise<unknown>> = []
  const events = await nginx.serve('events', (_, answer) => {
    ends.push(once(answer, 'close'))
    answer.writeProcessing()
    answer.write('event')
  })
  await nginx.putInstances({ 'service:app': [app], 'service:events': [events] })
  await first('events.test', { path: '/' })
  const [answer] = await once(request({ socketPath, headers: { host: 'events.test' } }).end(), 'response')
  t.equal(String(await once(answer, 'data')), 'event')
  answer.destroy()
  await Promise.all(ends)
  nginx.lastServer.close()
  t.equal((await first('events.test', { path: '/' })).status, 502)
})

await t.test('no spelling of a path gets past allow or auth', async t => {
  const paths = {
    '': String.raw`/admin%2Fx /%61dmin //admin /./admin /x/../admin /x/..%2Fadmin /admin/..%2fx /admin/%2e%2E/x
      /%2Fadmin /x/..;/admin /x\..\admin /x/..%5Cadmin /admin/..# /users/a%2Fb/orders /users//orders /users/%2e/orders
      /ADMIN /Admin/x /%41dmin /admin;x /admin%3Bx/y /;x/admin /.;/admin /admin\x /\admin /Users/1/ORDERS
      /users;a/1;b/orders;c /.\admin //x/admin /\x/admin /users;a%2fb/1/orders`,
    'all.': String.raw`/open%2Fx //open/x /%2Fopen /./open /x/..%2Fopen /open/..;/x /open/..\x /app/..%2Fapp/x
      /app/.%2e`
  }
  for (const [version, send] of CLIENTS)
    for (const guard of Object.keys(GUARDS)) {
      const passed = []
      for (const [host, list] of Object.entries(paths))
        for (const path of list.split(/\s+/))
          if (![400, 401, 403].includes((await send(`${host}${guard}.test`, { path })).status)) passed.push(path)
      t.same(passed, [], `${guard}, ${version}`)
      t.equal(urlSeen(await send(`all.${guard}.test`, { path: '/app/a%2Fb//c' })), '/open/a%2Fb//c')
      for (const path of ['/Administrator', '/x;admin', '/x/ADMIN', '/USERS/1', '/?/ADMIN'])
        t.equal(urlSeen(await send(`${guard}.test`, { path })), path)
      t.equal(urlSeen(await send(`${guard}.test`, { path: '/admin/public/X;y' })), '/admin/public/X;y')
    }
})

await t.test('a path that could leave the base of its target is normalised', async t => {
  for (const [path, url] of Object.entries({
    '/t/a': '/v2',
    '/%74/a+b/%2F': '/v2/%2F',
    '/t/a/..%2Fa/x?%2F': '/v2/x?%2F',
    '/t/a/../../t/a/%3F%0A': '/v2/%3F%0A',
    '/t/a/..\\x': '/v2/..%5Cx',
    '/t%2Fa/x/y': '/v2/x/y',
    '//t/a/x': '/v2/x',
    '/app//x.y/z': '/x.y/z'
  }))
    t.equal(urlSeen(await first('app.test', { path })), url, path)
})

await t.test('a redirect of the application stays below the prefix', async t => {
  for (const [host, path, location, expected = location] of [
    ['app.test', '/app/x', '/login?next=%2F', '/app/login?next=%2F'],
    ['app.test', '/app', '/apple', '/app/apple'],
    ['app.test', '/app', 'https://app.test/', 'https://app.test/app/'],
    ['app.test', '/app', '/app/login'],
    ['app.test', '/app', '//other.test/a'],
    ['app.test', '/app', 'http://app.test:81/a'],
    ['app.test', '/app', '?a'],
    ['app.test', '/t/%C3%BC/x', '/v2/y', '/t/%C3%BC/y'],
    ['app.test', '/t/a', '/v22'],
    ['app.test', '/own', '/login'],
    ['app.test', '/app', 'https://app.test?a', 'https://app.test/app/?a'],
    ['base.test', '/', '/v2?a', '/?a'],
    ['base.test', '/', '/v2//other.test', '/other.test']
  ] as ReadonlyArray<readonly [string, string, string, string?]>)
    t.equal((await first(host, { path, headers: { 'x-location': location } })).headers.location, expected)
})

await t.test('errors of the balancer have the headers of their route, and count as failed requests', async t => {
  const broken = await nginx.serve('broken', ({ url, socket }) => {
    if (url === '/reset') socket.destroy()
  })
  await nginx.putInstances({ 'service:broken': [broken] })
  const headers = {
    'access-control-allow-origin': '*',
    'strict-transport-security': 'max-age=86400',
    'x-own': 'own',
    'cache-control': /^no-store$/,
    'x-request-id': /^\w+$/
  }
  for (const [path, status] of Object.entries({ '/reset': 502, '/none': 503, '/hang': 504 }))
    t.match(await first('cors.test', { path }), { status, headers })
  t.notOk((await first('app.test', { path: '/' })).headers['x-own'])
  const { counts } = JSON.parse((await nginx.ask('', '/waits', { socket: FILES.control })).text)
  t.equal(counts['cors.test-none#failed|0'], 1)
  const abandoned = Object.keys(counts).filter(key => /^cors.test.*#abandoned/.test(key))
  t.same(
    abandoned.map(key => counts[key]),
    [1],
    'only the request that has timed out was abandoned'
  )
})

await t.test('a request gets three attempts, also on reused connections', async t => {
  let attempts = 0
  const many = await Promise.all(
    [...'abcde'].map(
      async name =>
        await nginx.serve(name, ({ url, socket }, answer) => {
          if (url === '/') return void answer.end()
          attempts++
          socket.destroy()
        })
    )
  )
  await nginx.putInstances({ 'service:many': many })
  await Promise.all(Array.from({ length: 60 }, async () => await first('retry.test', { path: '/' })))
  t.same([(await first('retry.test', { path: '/reset' })).status, attempts], [502, 3])
})

t.same(nginx.output.match(/(\[(alert|crit)\]|runtime error|failed to run).*/g), null, 'nginx and Lua have not failed')
