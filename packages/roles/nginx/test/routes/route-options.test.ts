/** What applications need of a route, with the real nginx: headers, passwords, redirects, sockets, large heads. */

import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, readFileSync } from 'node:fs'
import { createServer, type IncomingHttpHeaders } from 'node:http'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { parseMatch } from '@hivemind/contracts'
import t from 'tap'
import { FILES } from '../../src/files.ts'
import { socketAt } from '../../src/routes/instance.ts'
import { uniqueKeyOf } from '../../src/routes/match.ts'
import { writeUserFiles } from '../../src/secrets/user-files.ts'
import { Nginx, route, skip } from '../nginx.ts'

const ODD = 'a $host $(x) "b" \\n; #}'

t.test('nginx applies the options and targets of routes', { skip }, async t => {
  const nginx = new Nginx()
  t.teardown(async () => await nginx.stop())
  const socket = join(nginx.directory, 'temp', 'app.sock')
  const guarded = route('staff.test', '/', 'service:app', { auth: 'nginx.staff' })
  await nginx.start([
    route('app.test', '/', 'service:app'),
    guarded,
    route('app.test', '/über', 'service:app/about'),
    route('headers.test', '/', 'service:app', {
      requestHeaders: [`X-Odd: ${ODD}`, 'Cookie:', 'Host: inner.test'],
      responseHeaders: [`X-Odd: ${ODD}`, 'X-Powered-By:', 'Link: <a>', 'Link: <b>'],
      hsts: '365d'
    }),
    route('staff.test', '/open', 'service:app'),
    route('buffers.test', '/', 'service:app', { directives: ['proxy_buffers 4 4k'] }),
    route('www.test', '/', 'redirect:https://app.test'),
    route('www.test', '/old', 'temporary-redirect:http://b.test:81/new'),
    route('blog.test', '/', 'redirect:https://app.test/blog/'),
    route('socket.test', '/', `unix:${socket}`)
  ])
  const app = await nginx.serve('app', ({ headers, url, socket }, answer) => {
    answer.setHeader('X-Powered-By', 'PHP').setHeader('Set-Cookie', `a=${'x'.repeat(20_000)}`)
    answer.end(JSON.stringify({ ...headers, url, port: socket.remotePort }))
  })
  await nginx.putInstances({ 'service:app': [app], [`unix:${socket}`]: [socketAt(socket, 'a')] })
  const seen = async (host: string, path: string, headers = {}): Promise<IncomingHttpHeaders> =>
    JSON.parse((await nginx.ask(host, path, { headers })).text) as IncomingHttpHeaders

  await t.test('values of headers stay text, and an empty one removes its header', async t => {
    const { text, headers } = await nginx.ask('headers.test', '/', { headers: { cookie: 'a=1', 'x-odd': 'other' } })
    const asked = JSON.parse(text) as IncomingHttpHeaders
    t.same(
      [asked['x-odd'], asked.cookie, asked.host, asked['x-forwarded-proto']],
      [ODD, undefined, 'inner.test', 'http']
    )
    t.same([headers['x-odd'], headers['x-powered-by'], headers['link']], [ODD, undefined, '<a>, <b>'])
    t.same([typeof headers['x-request-id'], headers['strict-transport-security']], ['string', undefined])
  })

  await t.test('large heads pass in both directions, and an upgrade to HTTP/2 is ignored', async t => {
    const headers = await seen('app.test', '/', { cookie: 'c'.repeat(20_000), upgrade: 'h2c', connection: 'upgrade' })
    t.same([headers.cookie?.length, headers.upgrade, headers.connection], [20_000, undefined, undefined])
  })

  await t.test('a connection is not used again after the two seconds for which gunicorn keeps it', async t => {
    const ports = async (): Promise<readonly unknown[]> =>
      await Promise.all(Array.from({ length: 8 }, async () => (await seen('app.test', '/'))['port']))
    const before = await ports()
    await delay(1_900)
    t.same(
      (await ports()).filter(port => before.includes(port)),
      []
    )
  })

  await t.test('a path may have letters of any alphabet', async t => {
    t.equal((await seen('app.test', '/%C3%BCber/uns'))['url'], '/about/uns')
    const forms = ['app.test/über', 'app.test/%C3%BCber', 'app.test/u\u0308ber/'].map(parseMatch)
    t.same(new Set(forms.map(({ path }) => path)), new Set(['/über']))
    t.match(uniqueKeyOf({ host: 'app.test', path: '/über' }), /^route-sha256:\w+$/)
    for (const text of ['a.test/%2F', 'a.test/%C3', 'a.test/a%20b']) t.throws(() => parseMatch(text), SyntaxError, text)
  })

  await t.test('a redirect keeps the rest of the path, and the query', async t => {
    const cases = [
      ['www.test', '/a%2Fb?c=d', '308 https://app.test/a%2Fb?c=d'],
      ['www.test', '/old', '307 http://b.test:81/new'],
      ['www.test', '/old/a%0D%0Ab/?c', '307 http://b.test:81/new/a%0D%0Ab/?c'],
      ['blog.test', '/', '308 https://app.test/blog/'],
      ['blog.test', '/a', '308 https://app.test/blog/a']
    ] as const
    for (const [host, path, expected] of cases) {
      const { status, headers } = await nginx.ask(host, path)
      t.equal(`${status} ${headers.location}`, expected)
    }
  })

  await t.test('a unix socket gets requests', async t => {
    t.equal((await nginx.ask('socket.test', '/')).status, 502)
    const server = createServer((_, answer) => answer.end('by socket')).listen(socket)
    t.teardown(() => server.close().closeAllConnections())
    await once(server, 'listening')
    chmodSync(socket, 0o666)
    t.equal((await nginx.ask('socket.test', '/')).text, 'by socket')
  })

  await t.test('a protected path is not reached through an open one', async t => {
    const paths = ['/users/..%2fopen', '/users/%2E./open/x', '/users/../open', '/open/a..b/..c?/../']
    const statuses = await Promise.all(paths.map(async path => (await nginx.ask('staff.test', path)).status))
    t.same(statuses, [400, 400, 400, 200])
  })

  await t.test('only users of the secret pass, and nobody without it', async t => {
    const status = async (login: string): Promise<number> =>
      (await nginx.ask('staff.test', '/', { headers: { authorization: `Basic ${btoa(login)}` } })).status
    const set = async (value: string | { code: string }): Promise<string | undefined> =>
      (
        await writeUserFiles({
          view: { routes: [guarded] },
          again: () => {},
          secret: async () => {
            if (typeof value === 'string') return value
            throw Object.assign(new Error('no'), value)
          }
        })
      ).get('nginx.staff')
    const hash = (form: string): string =>
      spawnSync('openssl', ['passwd', form, 'right'], { encoding: 'utf8' }).stdout.trim()
    t.equal(await status('ann:right'), 403)
    t.equal(await set(`\uFEFF# staff\r\nann:${hash('-6')}\r\nbob:${hash('-apr1')}`), undefined)
    t.same(await Promise.all(['ann:right', 'bob:right', 'ann:wrong', 'eve:right'].map(status)), [200, 200, 401, 401])
    chmodSync(join(FILES.users, 'nginx.staff'), 0o600) // As an earlier release has written it under umask 077.
    t.equal(await set(readFileSync(join(FILES.users, 'nginx.staff'), 'utf8')), undefined)
    t.equal(await status('bob:right'), 200)
    t.match(await set('ann:right'), /keep their previous users: secret nginx.staff: line 1: expected NAME:HASH/)
    t.match(await set({ code: 'HIVE_SECRET_NO_VOTER' }), /keep their previous users/)
    t.equal(await status('ann:right'), 200)
    t.match(await set({ code: 'HIVE_SECRET_UNKNOWN' }), /admit nobody/)
    t.equal(await status('ann:right'), 403)
  })
})

t.test('options that cannot work are refused with the cause', async t => {
  const cases: ReadonlyArray<readonly [to: string, settings: object, cause: RegExp]> = [
    ['service:a', { allow: ['10.0.0.0/33'] }, /^allow "10.0.0.0\/33"/],
    ['service:a', { allow: ['all; x'] }, /^allow/],
    ['service:a', { allow: ['::1'], directives: ['deny 10.0.0.1'] }, /"deny" directive would override/],
    ['service:a', { auth: 'staff' }, /begins with "nginx."/],
    ['service:a', { auth: 'nginx./../x' }, /^auth/],
    ['service:a', { auth: 'nginx.a', directives: ['return 200'] }, /"return" directive would override/],
    ['service:a', { hsts: 'on' }, /such as 365d/],
    ['service:a', { hsts: '1d always' }, /includeSubDomains/],
    ['service:a', { requestHeaders: ['X-A=b'] }, /NAME: VALUE/],
    ['service:a', { responseHeaders: ['A: b\r\nC: d'] }, /one line/],
    ['service:a', { requestHeaders: ['Content-Length: 0'] }, /itself/],
    ['service:a', { spread: true, sticky: 'cookie' }, /^spread/],
    ['files:/srv', { protocol: 'grpc' }, /^protocol/],
    ['service:a', { protocol: 'grpc', cache: '1m' }, /^cache/],
    ['redirect:https://a.test', { cache: '1m' }, /redirect/],
    ['redirect:/relative', {}, /no target/],
    ['redirect:https://a.test/?$x', {}, /no target/],
    ['unix:/run/../etc/a.sock', {}, /no target/],
    ['unix:a.sock', {}, /no target/]
  ]
  for (const [to, settings, cause] of cases) t.throws(() => route('a.test', '/', to, settings), cause, String(cause))
})
